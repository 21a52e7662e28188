import { OCF_STATUS } from "../../../base/index.ts";
import type {
  Absence,
  Action,
  NodeHistory,
  NodeName,
  OperationRequest,
  ResourceId,
  Transition,
} from "../model/index.ts";

const TIMED = [
  "start",
  "stop",
  "promote",
  "demote",
  "migrate_to",
  "migrate_from",
  "reload",
  "reload-agent",
];

/** True for an operation that changes what runs; the others are instant, or run beside it. */
export function isTimed({ operation }: OperationRequest): boolean {
  return TIMED.includes(operation);
}

/**
 * The duration of plans that follow one another, if each operation takes as long as it did last
 * time. `totalMs` is null if one has never run, or a node is fenced. `absence` is the time from the
 * first stop to the last start of the resources that are restarted or moved; null: there are none.
 */
export function estimateTimes(
  plans: readonly Pick<Transition, "actions">[],
  histories: readonly NodeHistory[],
): { readonly totalMs: number | null; readonly absence: Absence | null } {
  const interrupted = listInterrupted(plans.flatMap(({ actions }) => actions));
  const awayAtMs: number[] = [];
  let totalMs = 0;
  let isWhole = true;
  for (const { actions } of plans) {
    const planAtMs = totalMs;
    const endsAtMs = new Map<number, number>();
    // An action comes after those that it waits for, so their ends are known.
    for (const { id, node, task, after } of actions) {
      const order = task.kind === "operation" && isTimed(task.order) ? task.order : null;
      const ownMs = order === null ? 0 : usualTimeMs(histories, { ...order, node });
      if (ownMs === null || task.kind === "fence") isWhole = false;
      const beganMs = Math.max(planAtMs, ...after.map((other) => endsAtMs.get(other) ?? 0));
      const endsMs = beganMs + (ownMs ?? 0);
      endsAtMs.set(id, endsMs);
      totalMs = Math.max(totalMs, endsMs);
      if (order !== null && interrupted.has(order.resource)) awayAtMs.push(beganMs, endsMs);
    }
  }
  const ms = Math.max(...awayAtMs) - Math.min(...awayAtMs);
  return {
    totalMs: isWhole ? totalMs : null,
    absence: interrupted.size === 0 ? null : { ms, isWhole },
  };
}

/** Resources that are stopped and started again. A migration has no outage. */
function listInterrupted(actions: readonly Action[]): ReadonlySet<ResourceId> {
  const orders = actions.flatMap(({ task }) => (task.kind === "operation" ? [task.order] : []));
  const idsOf = (wanted: string) =>
    new Set(orders.filter(({ operation }) => operation === wanted).map((one) => one.resource));
  const [started, migrated] = [idsOf("start"), idsOf("migrate_to")];
  return new Set([...idsOf("stop")].filter((id) => started.has(id) && !migrated.has(id)));
}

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
