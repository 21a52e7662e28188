import type { Action, MonitorTrial, OperationRequest, Transition } from "../../model/index.ts";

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
  return task.kind === "operation" ? task.order : null;
}
