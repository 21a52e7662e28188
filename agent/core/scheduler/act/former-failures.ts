import { type ResourceHistory, withoutNumber } from "../../model/index.ts";
import { ORDER } from "../binding.ts";
import { isRedefined, type KnownFailure } from "../calls/changed-calls.ts";
import { isConfigured } from "../calls/operation-settings.ts";
import type { Copy, Facts } from "../facts.ts";
import { countFailures, isOfResource } from "../failcounts.ts";
import { memo } from "../memo.ts";
import type { Operations } from "../operations.ts";
import { requireAction } from "./add-action.ts";

/**
 * Forgets the failures of removed resources, and of operations whose definition has changed since:
 * whoever corrects a parameter or a timeout need not clean up as well.
 */
export function clearFormerFailures(operations: Operations): void {
  const { facts, orderings } = operations;
  for (const node of facts.nodes.filter(({ isOnline }) => isOnline)) {
    const historiesOf = memo((_baseId: string): ResourceHistory[] => []);
    for (const each of node.history?.resources ?? []) {
      historiesOf(withoutNumber(each.resource)).push(each);
    }
    for (const resource of facts.primitives) {
      const request = { resource, node, task: "clear_failcount" };
      if (resource.isOrphan) {
        const isRemoved = resource.parent === null && facts.options.stopsOrphans;
        if (!isRemoved || countFailures(facts, request) === 0) continue;
        orderings.push([requireAction(operations, request), [resource, "stop"], ORDER]);
      } else if (!node.isUnclean && !node.isLeaving) {
        // A node in standby is included, because the failure may have put it there.
        if (!hasFormerFailure(facts, request, historiesOf(resource.baseId))) continue;
        requireAction(operations, request, "the failed operation has been redefined");
      }
    }
  }
}

function hasFormerFailure(facts: Facts, copy: Copy, known: readonly ResourceHistory[]): boolean {
  const { resource, node } = copy;
  const histories = known.filter((each) => isOfResource(resource, each.resource));
  const counts = node.failcounts.filter((each) => isOfResource(resource, each.resource));
  const isFormer = (failure: KnownFailure): boolean => {
    const { operation: task, intervalMs, definition } = failure;
    if (definition === undefined) return false;
    const isRemoved = intervalMs > 0 && !isConfigured(resource, { task, intervalMs });
    return isRemoved || isRedefined(facts, copy, failure);
  };
  const isAnyFormer =
    counts.some((count) => isFormer({ ...count, ...count.last })) ||
    histories.some(({ records }) => records.some(isFormer));
  return isAnyFormer && !histories.some(isInDoubt);
}

/**
 * True when the last operation failed, and may have left the resource active: it is stopped first.
 * Without that failure it would be probed with its present parameters, and anything from the former
 * ones would stay, such as another address.
 */
function isInDoubt({ records }: ResourceHistory): boolean {
  const single = records.filter(({ intervalMs }) => intervalMs === 0);
  const newest = single.sort((a, b) => a.callId - b.callId).at(-1);
  return newest?.definition !== undefined && newest.operation !== "monitor";
}
