/** Requests for changes: passed on to the DC, and planned there. */
import { groupBy, type Instant } from "../../../../base/index.ts";
import { applyChanges } from "../../configuration/index.ts";
import { estimateTimes } from "../../history/index.ts";
import { isUnheard } from "../../messaging/index.ts";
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
import { fileNameOfQuery } from "../../model/index.ts";
import { listCloned, planOnce } from "../../scheduler/index.ts";
import { schedulerInput } from "../queries/ask-scheduler.ts";
import { explainPeerTooOld, hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Asker } from "../state/asker.ts";
import { answer } from "../updates/answer.ts";
import { dropEvent, withoutEffects } from "../updates/effects.ts";
import { send } from "../updates/ring-updates.ts";
import { warnOfWeakOptions } from "./weak-options.ts";

// Predicts what changes would do, without making them.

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
  const transition = planOnce(input);
  return {
    kind: "applied",
    cibVersion: "",
    notes: [...result.notes, ...warnOfWeakOptions(state, result.cib, now)],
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
  const without = planOnce({ ...present, wallNowMs: changed.wallNowMs ?? 0 });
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
  const byResource = groupBy(actions, (action) => orderOf(action)?.resource);
  const isTouched = ({ resource }: OperationRequest, operation: string, node?: string): boolean =>
    (byResource.get(resource) ?? []).some((action) => {
      const isThere = node === undefined || action.node === node;
      return isThere && orderOf(action)?.operation === operation;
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

// Requests that the DC has to serve: they are passed on, and its answers come back.

/**
 * Longest time that the DC may take for a request before its client is told that no answer has
 * come, in milliseconds.
 */
const FORWARDED_MAX_MS = 120_000;

/** Most requests that may wait for the DC's answer. */
const FORWARDED_MAX = 256;

/** Requests that a particular node has to serve, with their names in messages. */
const OF_NODE = {
  drill: "drill",
  inspectNow: "check",
  query: "query",
  readFiles: "files",
  tryMonitor: "check",
} as const;

export function forward(
  state: AgentState,
  asked: { readonly requestId: number; readonly request: ApiRequest },
  now: Instant,
): AgentStep {
  const asker: Asker = { from: "here", requestId: asked.requestId };
  if (!hasPeer(state) && isOfNode(asked.request)) {
    const text = `${OF_NODE[asked.request.kind]} of ${asked.request.node}: the node is offline`;
    return answer(state, asker, { kind: "failed", text }, now);
  }
  if (!hasPeer(state) || state.dc === null) {
    const soon = "no DC yet: the nodes are still agreeing on one; try again in a moment";
    const text = explainPeerTooOld(state) ?? soon;
    return answer(state, asker, { kind: "failed", text }, now);
  }
  if (state.forwarded.length >= FORWARDED_MAX) {
    const text = `${FORWARDED_MAX} requests are already waiting for ${state.dc}; try again`;
    return answer(state, asker, { kind: "failed", text }, now);
  }
  const request = requestForPeer(state, asked.request);
  if (request === null) {
    const text = `${state.identity.peer.name} cannot answer this before its upgrade`;
    return answer(state, asker, { kind: "failed", text }, now);
  }
  const endsAt = now + FORWARDED_MAX_MS;
  const forwarded = [...state.forwarded, { requestId: asked.requestId, endsAt }];
  return send(
    { ...state, forwarded },
    { kind: "forward", requestId: asked.requestId, request },
    now,
  );
}

/** The request in a form that the peer knows; null: there is none. */
function requestForPeer({ meeting }: AgentState, request: ApiRequest): ApiRequest | null {
  if (request.kind !== "query" || meeting.peerHello?.queries?.includes(request.query.kind)) {
    return request;
  }
  const name = fileNameOfQuery(request.query);
  return name === null ? null : { kind: "readFiles", node: request.node, names: [name] };
}

export function acceptForwardReply(
  state: AgentState,
  message: { readonly requestId: number; readonly reply: ApiReply },
): AgentStep {
  const { requestId, reply } = message;
  const isOpen = state.forwarded.some((entry) => entry.requestId === requestId);
  if (!isOpen) return dropEvent(state);
  const forwarded = state.forwarded.filter((entry) => entry.requestId !== requestId);
  return { state: { ...state, forwarded }, effects: [{ kind: "reply", requestId, reply }] };
}

/** The DC is gone: whether it did what was asked is not known, and the answer says so. */
export function failForwarded(state: AgentState): AgentStep {
  const peer = state.identity.peer.name;
  const text = `${peer} was lost while handling this request: check the configuration`;
  const effects = state.forwarded.map(
    ({ requestId }) => ({ kind: "reply", requestId, reply: { kind: "failed", text } }) as const,
  );
  return { state: { ...state, forwarded: [] }, effects };
}

/** Fails the requests for which the DC has taken too long, or which do not reach it. */
export function settleForwarded(state: AgentState, now: Instant): AgentStep {
  const { channel, forwarded, identity } = state;
  // This runs after every event, and usually nothing waits.
  if (forwarded.length === 0) return withoutEffects(state);
  const isDeaf = channel !== null && isUnheard(channel);
  const isOver = ({ endsAt }: { readonly endsAt: Instant }): boolean => isDeaf || now >= endsAt;
  const late = forwarded.filter(isOver);
  if (late.length === 0) return withoutEffects(state);
  const text = isDeaf
    ? `messages to ${identity.peer.name} do not arrive, and this may still be done later: ` +
      '"lbctl status" says what to do'
    : `${state.dc ?? "the DC"} has not answered: check the configuration`;
  const effects = late.map(
    ({ requestId }) => ({ kind: "reply", requestId, reply: { kind: "failed", text } }) as const,
  );
  return { state: { ...state, forwarded: forwarded.filter((one) => !isOver(one)) }, effects };
}

/** True for a request that only the node itself can answer, whether it is the DC or not. */
export function isOfNode(
  request: ApiRequest,
): request is ApiRequest & { readonly kind: keyof typeof OF_NODE } {
  return Object.hasOwn(OF_NODE, request.kind);
}
