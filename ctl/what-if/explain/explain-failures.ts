/** Remedies that let a resource be tried again where it has failed. */
import { findWhole } from "../../../agent/core/configuration/index.ts";
import {
  type NodeName,
  primitivesOf,
  type ResourceId,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import type { CausePlace, Remedy } from "./explanation.ts";

/** The resource and the node whose failures are meant; null: all nodes. */
export interface FailurePlace extends Pick<CausePlace, "input" | "readiness" | "resource"> {
  readonly node: NodeName | null;
}

/**
 * A cleanup for each resource whose failures count on the node: this one, or members of its group.
 * A cleanup helps only once the cause is gone. If the nodes have checked their readiness since the
 * failure, their findings say whether it is.
 */
export function remediesOfFailures(place: FailurePlace, name = "it"): readonly Remedy[] {
  const { input, resource, node } = place;
  const own = withoutNumber(resource);
  const whole = findWhole(input.cib, own);
  const related = whole === null ? [own] : primitivesOf(whole).map(({ id }) => id);
  const ids = new Set(
    input.histories
      .filter((history) => node === null || history.node === node)
      .flatMap(({ failcounts }) => failcounts)
      .filter(({ count }) => count > 0)
      .map((failcount) => withoutNumber(failcount.resource)),
  );
  const meant = ids.has(own) ? [own] : related.filter((id) => ids.has(id));
  return (meant.length === 0 ? [own] : meant).flatMap((id) => remediesOne(place, id, name));
}

function remediesOne(place: FailurePlace, id: ResourceId, name: string): readonly Remedy[] {
  const { readiness, node } = place;
  const where = node === null ? "" : ` on ${node}`;
  const cleanup: Remedy = {
    command: `lbctl resource cleanup ${id}${node === null ? "" : ` node=${node}`}`,
    effect: `tries ${name} again${where}, once the cause is fixed`,
  };
  const found = readiness
    ?.filter((one) => one.node === node)
    .flatMap(({ findings }) => findings)
    .filter(({ resource, severity }) => resource === id && severity === "blocks");
  if (found === undefined || found.length === 0) return [cleanup];
  if (found.some(({ fix }) => fix === cleanup.command)) {
    return [{ ...cleanup, effect: `forgets its failures${where}, so that ${name} is tried again` }];
  }
  const check = `lbctl resource check ${id}`;
  if (found.some(({ fix, lookAt }) => (fix || lookAt) === check)) {
    return [{ command: check, effect: "checks whether the cause is fixed" }];
  }
  // A finding that the resource is forbidden there only repeats the failure, so it is left out.
  return found
    .filter(({ code }) => code !== "forbidden")
    .map(({ text, fix, lookAt }) => ({ command: fix || lookAt, effect: `still wrong: ${text}` }));
}
