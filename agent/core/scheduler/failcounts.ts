import type { Instant } from "../../../base/index.ts";
import { type ResourceId, withoutNumber } from "../model/index.ts";
import type { Copy, Facts, Resource } from "./facts.ts";
import { addScores } from "./score.ts";

/** Failures of a resource on a node that have not expired, all operations together. */
export function countFailures(facts: Facts, copy: Copy): number {
  const { count, expiresAt } = sumFailures(copy);
  return expiresAt !== null && facts.now >= expiresAt ? 0 : count;
}

/** True when a history or a failcount under that id is of this resource, or of a twin of it. */
export function isOfResource({ isUnique, id, baseId }: Resource, known: ResourceId): boolean {
  return isUnique ? known === id : withoutNumber(known) === baseId;
}

/** All failures of a resource on a node, and the time at which they expire; null: never. */
export function sumFailures({ resource, node }: Copy): {
  count: number;
  expiresAt: Instant | null;
} {
  const own = node.failcounts.filter((each) => isOfResource(resource, each.resource));
  const count = own.reduce((sum, each) => addScores(sum, each.count), 0);
  // Two times of 0 mean that the time of the failure was not recorded.
  const dated = own.filter(
    (x) => x.count > 0 && (x.lastFailureAt > 0 || x.lastFailureAtWallMs > 0),
  );
  const { failureTimeoutMs } = resource.settings;
  if (dated.length === 0 || failureTimeoutMs === 0) return { count, expiresAt: null };
  return { count, expiresAt: Math.max(...dated.map((x) => x.lastFailureAt)) + failureTimeoutMs };
}
