import type {
  Cib,
  Constraint,
  DefaultsOwner,
  NodeName,
  Problem,
  ResourceId,
} from "../../model/index.ts";
import { quote, renderNearNames } from "../near-names.ts";
import { listResources } from "../resource-tree.ts";
import { resourcesNamedIn } from "./named-in-constraint.ts";

/**
 * Result of one change to the CIB. With problems the CIB is a best effort, made only so that the
 * changes after it can be checked too; it never becomes the configuration.
 */
export interface Edit {
  readonly cib: Cib;
  readonly notes: readonly string[];
  readonly problems: readonly Problem[];
}

/** An edit that refuses the change for the given reasons and leaves the CIB alone. */
export function refuse(cib: Cib, ...problems: readonly Problem[]): Edit {
  return { cib, notes: [], problems };
}

export function edited(cib: Cib, notes: readonly string[] = []): Edit {
  return { cib, notes, problems: [] };
}

type OptionalList = "alerts" | "fencingLevels" | "tags" | `${DefaultsOwner}DefaultSets`;

/** The CIB with one of its optional lists replaced; an empty list is left out. */
export function withList<Name extends OptionalList>(
  cib: Cib,
  name: Name,
  list: NonNullable<Cib[Name]>,
): Cib {
  const next = { ...cib, [name]: list };
  if (list.length === 0) delete next[name];
  return next;
}

export function namesResource(constraint: Constraint, id: ResourceId): boolean {
  return resourcesNamedIn(constraint).includes(id);
}

/** Removes the constraints that match, with a note for each. */
export function removeConstraints(cib: Cib, matches: (constraint: Constraint) => boolean): Edit {
  const removed = cib.constraints.filter(matches);
  if (removed.length === 0) return edited(cib);
  const constraints = cib.constraints.filter((constraint) => !matches(constraint));
  const notes = removed.map(({ id }) => `Removing constraint: ${id}`);
  return edited({ ...cib, constraints }, notes);
}

/** The code of a refusal, and the word for the thing that is missing. */
interface Sought {
  readonly code: string;
  readonly noun: string;
}

type Known = readonly { readonly id: string }[];

export function missingId({ code, noun }: Sought, wanted: string, known: Known): Problem {
  const ids = known.map(({ id }) => id);
  const expected = `does not exist; there are ${renderNearNames(wanted, ids) || "none"}`;
  return { code, path: `${noun} ${quote(wanted)}`, found: "", expected };
}

/** One such problem for each id that nothing in `known` has. */
export function checkIdsExist(
  sought: Sought,
  ids: readonly string[],
  known: Known,
): readonly Problem[] {
  const missing = ids.filter((wanted) => !known.some(({ id }) => id === wanted));
  return missing.map((id) => missingId(sought, id, known));
}

/** The problem of an id that stands twice in one list. */
export function namedTwice(path: string, id: string): Problem {
  return { code: "named-twice", path, found: "", expected: `${quote(id)} is named twice` };
}

/** The problem of a resource that does not exist; `clause` says what refers to it, or is "". */
export function missingResource(cib: Cib, id: ResourceId, clause = ""): Problem {
  const known = listResources(cib).map((resource) => resource.id);
  const rest =
    known.length === 0
      ? "no resource is configured"
      : `the resources are ${renderNearNames(id, known)}`;
  const expected = `does not exist${clause}; ${rest}`;
  return { code: "no-such-resource", path: `resource ${quote(id)}`, found: "", expected };
}

/** The problem of a node that is not in the cluster; `clause` says what refers to it, or is "". */
export function missingNode(nodes: readonly NodeName[], name: NodeName, clause = ""): Problem {
  const expected = `is not in this cluster${clause}; the nodes are ${renderNearNames(name, nodes)}`;
  return { code: "no-such-node", path: `node ${quote(name)}`, found: "", expected };
}
