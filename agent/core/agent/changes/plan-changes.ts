/** Predicts what changes would do, without making them. */

import type { Instant } from "../../../../base/index.ts";
import { applyChanges } from "../../configuration/index.ts";
import { estimateTimes } from "../../history/index.ts";
import type {
  Action,
  ApiReply,
  ApiRequest,
  ClonedResource,
  Forecast,
  MonitorTrial,
  NodeHistory,
  OperationRequest,
  SchedulerInput,
  Transition,
} from "../../model/index.ts";
import { listCloned, scheduleTransition } from "../../scheduler/index.ts";
import { schedulerInput } from "../queries/ask-scheduler.ts";
import type { AgentState } from "../state/agent-state.ts";

/**
 * The answer to a dry run: what the scheduler would decide once the changes were made, and its
 * input. Every node knows enough to answer by itself.
 */
export function planChanges(
  state: AgentState,
  request: ApiRequest & { readonly kind: "apply" },
  now: Instant,
): ApiReply {
  const { changes, by, atWallMs } = request;
  const nodes = state.identity.config.nodes.map((node) => node.name);
  const result =
    changes.length === 0
      ? { kind: "changed" as const, cib: state.cib, notes: [] }
      : applyChanges(state.cib, changes, { stamp: { by, atWallMs }, nodes });
  if (result.kind === "refused") return result;
  const present = schedulerInput(state, now);
  const input = { ...schedulerInput({ ...state, cib: result.cib }, now), wallNowMs: atWallMs };
  const transition = scheduleTransition(input);
  return {
    kind: "applied",
    cibVersion: "",
    notes: result.notes,
    savedOn: [],
    decisions: transition.decisions,
    input: dateInput(input, atWallMs),
    ...(changes.length === 0 ? {} : { forecast: makeForecast(present, input, transition) }),
  };
}

/** From one plan only: the agent must not stall. `lbctl` simulates further plans by itself. */
function makeForecast(
  present: SchedulerInput,
  changed: SchedulerInput,
  transition: Transition,
): Forecast {
  const without = scheduleTransition({ ...present, wallNowMs: changed.wallNowMs ?? 0 });
  return {
    anyway: without.decisions.filter(({ what }) => what !== "leave"),
    absence: estimateTimes([transition], changed.histories).absence,
    trials: listTrials(transition, without),
    arrivals: listArrivals(transition, without),
    clones: listNewClones(present, changed),
  };
}

function listNewClones(
  present: SchedulerInput,
  changed: SchedulerInput,
): readonly ClonedResource[] {
  const keyOf = ({ resource, meta }: ClonedResource): string =>
    `${resource} ${meta["CRM_meta_clone_max"]}`;
  const known = new Set(listCloned(present).map(keyOf));
  return listCloned(changed).filter((one) => !known.has(keyOf(one)));
}

/**
 * The same input with wall-clock times in the place of instants, which mean nothing outside of the
 * agent that took them. Nothing changes for the scheduler: it compares them with `now` alone.
 */
export function dateInput(input: SchedulerInput, wallMs: number): SchedulerInput {
  const offsetMs = wallMs - input.now;
  return {
    ...input,
    now: wallMs,
    histories: input.histories.map((history) => shiftHistory(history, offsetMs)),
  };
}

function shiftHistory(history: NodeHistory, offsetMs: number): NodeHistory {
  return {
    ...history,
    resources: history.resources.map((entry) => ({
      ...entry,
      records: entry.records.map((record) => ({
        ...record,
        changedAt: record.changedAt + offsetMs,
      })),
    })),
    failcounts: history.failcounts.map((failcount) => ({
      ...failcount,
      lastFailureAt: failcount.lastFailureAt + offsetMs,
    })),
  };
}

/**
 * Lists the recurring monitors that a change adds to running resources. A resource that is not
 * running yet has no trial. For one that is restarted, the trial runs on the old copy.
 */
function listTrials(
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
