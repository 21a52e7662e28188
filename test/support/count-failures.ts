import { INFINITY_SCORE, type NodeHistory, type ResourceId } from "../../agent/core/model/index.ts";

/** The failures of a resource on this node, all operations together, saturated at infinity. */
export function countFailures(history: NodeHistory, resource: ResourceId): number {
  const sum = history.failcounts
    .filter((failcount) => failcount.resource === resource)
    .reduce((total, failcount) => total + failcount.count, 0);
  return Math.min(sum, INFINITY_SCORE);
}
