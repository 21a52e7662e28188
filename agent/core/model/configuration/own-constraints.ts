/**
 * Constraints that an agent adds for itself, to keep something away from a node for a while. They
 * are generated, so their names are not meant for people.
 */
import type { NodeName, ResourceId } from "../names.ts";

interface Cause {
  /** Stands between the resource and the node in the name. */
  readonly mark: string;
  /** The words before and after the name of the node. */
  readonly words: readonly [before: string, after: string];
}

const CAUSES = {
  unasked: {
    mark: "-asked-for-by-",
    words: ["", " asks the network first whether another host has the address"],
  },
  hanging: { mark: "-hangs-on-", words: ["the server hangs on ", ""] },
  starting: { mark: "-starts-slowly-on-", words: ["the server is still being started on ", ""] },
  ending: { mark: "-keeps-ending-on-", words: ["the server keeps ending on ", ""] },
  unserved: { mark: "-serves-badly-on-", words: ["clients were not served on ", ""] },
  unreached: { mark: "-has-no-path-to-", words: ["the network does not lead clients to ", ""] },
  aside: { mark: "-steps-aside-from-", words: ["", " has stepped aside"] },
  unsteady: { mark: "-leaves-unsteady-", words: ["the agent of ", " keeps ending"] },
} as const satisfies Readonly<Record<string, Cause>>;

const ALL: readonly Cause[] = Object.values(CAUSES);

/** Name of the constraint that keeps a resource away from a node. */
export function ownConstraintId(
  resource: ResourceId,
  cause: keyof typeof CAUSES,
  node: NodeName,
): string {
  return `${resource}${CAUSES[cause].mark}${node}`;
}

/** True for the name of such a constraint. */
export function isOwnConstraint(id: string): boolean {
  return ALL.some(({ mark }) => id.includes(mark));
}

/** The meaning of such a constraint, in words; null: the id is that of another constraint. */
export function tellOwnConstraint(id: string): string | null {
  for (const { mark, words } of ALL) {
    const at = id.indexOf(mark);
    if (at >= 0) return words.join(id.slice(at + mark.length));
  }
  return null;
}
