import { OCF_STATUS } from "../../../base/index.ts";
import type { NodeHistory, NodeName, ResourceId } from "../model/index.ts";

/**
 * Time that an operation of a resource took when it last succeeded, in milliseconds: on this node
 * where that is known, else on another; null: no success is known.
 */
export function usualTimeMs(
  histories: readonly NodeHistory[],
  asked: { readonly resource: ResourceId; readonly operation: string; readonly node: NodeName },
): number | null {
  let elsewhereMs: number | null = null;
  for (const { node, resources } of histories) {
    const entry = resources.find(({ resource }) => resource === asked.resource);
    const record = entry?.records.find(
      ({ operation, intervalMs, outcome }) =>
        operation === asked.operation &&
        intervalMs === 0 &&
        outcome.kind === "exited" &&
        outcome.status === OCF_STATUS.ok,
    );
    if (record === undefined) continue;
    if (node === asked.node) return record.ranForMs;
    elsewhereMs ??= record.ranForMs;
  }
  return elsewhereMs;
}
