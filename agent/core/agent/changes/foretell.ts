/** Predicts from the histories how long a transition interrupts what runs. */
import { usualTimeMs } from "../../history/index.ts";
import type {
  Absence,
  Action,
  MonitorTrial,
  NodeHistory,
  OperationRequest,
  ResourceId,
  Transition,
} from "../../model/index.ts";

/** Operations that count towards an outage; the others are instant, or run beside the service. */
const TIMED: ReadonlySet<string> = new Set([
  "start",
  "stop",
  "promote",
  "demote",
  "migrate_to",
  "migrate_from",
]);

interface Span {
  readonly beganMs: number;
  readonly endsMs: number;
}

/**
 * The time from the first stop to the last start of the resources that are restarted or moved, if
 * each operation takes as long as it did last time. Null: there are none. A migration does not
 * count, because it has no outage.
 */
export function estimateDowntime(
  { actions }: Pick<Transition, "actions">,
  histories: readonly NodeHistory[],
): Absence | null {
  const orders = actions.flatMap((action) => orderOf(action) ?? []);
  const returning = orders.filter(({ operation }) => operation === "start");
  const isBack = ({ resource }: OperationRequest): boolean =>
    returning.some((start) => start.resource === resource);
  const gone = new Set<ResourceId>(
    orders
      .filter((order) => order.operation === "stop" && isBack(order))
      .map((one) => one.resource),
  );
  for (const { operation, resource } of orders) {
    if (operation === "migrate_to") gone.delete(resource);
  }
  if (gone.size === 0) return null;
  let isWhole = true;
  const spans = new Map<number, Span>();
  const away: Span[] = [];
  // An action comes after those that it waits for, so their ends are known.
  for (const action of actions) {
    const order = orderOf(action);
    const known = order === null ? 0 : usualTimeMs(histories, { ...order, node: action.node });
    const beganMs = Math.max(0, ...action.after.map((id) => spans.get(id)?.endsMs ?? 0));
    const span = { beganMs, endsMs: beganMs + (known ?? 0) };
    spans.set(action.id, span);
    if (known === null || action.task.kind === "fence") isWhole = false;
    if (order !== null && gone.has(order.resource)) away.push(span);
  }
  const beganMs = Math.min(...away.map((span) => span.beganMs));
  const endsMs = Math.max(...away.map((span) => span.endsMs));
  return { ms: endsMs - beganMs, isWhole };
}

/**
 * Lists the recurring monitors that a change adds to running resources. A resource that is not
 * running yet has no trial. For one that is restarted, the trial runs on the old copy.
 */
export function listTrials(
  { actions }: Pick<Transition, "actions">,
  without: Pick<Transition, "actions">,
): readonly MonitorTrial[] {
  const known = new Set(without.actions.flatMap(trialOf).map(keyOf));
  const isTouched = ({ resource }: OperationRequest, operation: string, node?: string): boolean =>
    actions.some((action) => {
      const order = orderOf(action);
      const isThere = node === undefined || action.node === node;
      return isThere && order?.resource === resource && order.operation === operation;
    });
  return actions
    .flatMap(trialOf)
    .filter((trial) => !known.has(keyOf(trial)))
    .flatMap((trial): readonly MonitorTrial[] => {
      const { node, order } = trial;
      if (!isTouched(order, "start")) return [trial];
      const isRestarted = isTouched(order, "stop", node);
      return isRestarted ? [{ ...trial, isRestarted }] : [];
    });
}

/**
 * Lists the starts by which a change moves a resource to another node, or restarts the copies of a
 * clone on both. Each is returned as a `validate-all`, which asks whether it could start there.
 */
export function listArrivals(
  { actions }: Pick<Transition, "actions">,
  without: Pick<Transition, "actions">,
): readonly MonitorTrial[] {
  const orders = (from: readonly Action[], operation: string): readonly MonitorTrial[] =>
    from.flatMap((action) => {
      const order = orderOf(action);
      return order?.operation === operation ? [{ node: action.node, order }] : [];
    });
  const due = new Set(orders(without.actions, "start").map(keyOf));
  const stops = orders(actions, "stop");
  return orders(actions, "start")
    .filter((start) => !due.has(keyOf(start)))
    .filter(({ node, order }) =>
      stops.some((stop) => stop.order.resource === order.resource && stop.node !== node),
    )
    .map(({ node, order }) => {
      const start = { node, order: { ...order, operation: "validate-all" } };
      const isOwn = (stop: MonitorTrial): boolean =>
        stop.node === node && stop.order.resource === order.resource;
      return stops.some(isOwn) ? { ...start, isRestarted: true } : start;
    });
}

function trialOf({ node, task }: Action): readonly MonitorTrial[] {
  const isRecurring =
    task.kind === "operation" && task.order.operation === "monitor" && task.order.intervalMs > 0;
  return isRecurring ? [{ node, order: task.order }] : [];
}

function keyOf({ node, order }: MonitorTrial): string {
  return [node, order.resource, order.intervalMs, order.digest].join(" ");
}

function orderOf({ task }: Action): OperationRequest | null {
  return task.kind === "operation" && TIMED.has(task.order.operation) ? task.order : null;
}
