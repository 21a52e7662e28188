/** The event that caused a plan (docs/develop/scheduler.md#the-dc-records-why-it-plans). */
import {
  type ClusterEvent,
  type EventCode,
  type PlanCauseKind,
  parsePlanCause,
  type RecordedPlanCause,
} from "../model/index.ts";
import { readOperation } from "./read-facts.ts";

/** Clocks are known to some milliseconds: a cause on the other node may seem to come later. */
export const CLOCK_ERROR_MS = 50;

/** Longest time between two events that one step of an agent logs. */
const STEP_MS = 250;
/** Longest time until the DC hears of an event on the other node. */
const MESSAGE_MS = 1000;
/** The same if packets are lost, or a host is overloaded. */
const SLOW_MS = 5000;
/** Longest time for which a meeting waits, or a lost peer for its fencing. */
const RING_MS = 600_000;

/** The events that can stand for a cause. Without any, the plan's own event tells the cause. */
const EVENTS: Readonly<Record<PlanCauseKind, readonly EventCode[]>> = {
  aside: ["stepsAside", "asideEnded"],
  attribute: ["commandGiven"],
  cleanup: ["commandGiven", "failuresForgotten"],
  clock: [],
  configuration: ["cibCommitted"],
  dropped: ["resourcesDropped"],
  failure: ["operationFinished"],
  fenced: ["fencingEnded"],
  meeting: ["dcChanged"],
  path: [],
  quorum: ["quorumChanged"],
  result: [],
  ring: ["ringChanged"],
  serviceWatch: ["serviceLeaves", "moveChecked"],
  shutdown: ["commandGiven"],
  takeover: ["takeoverAllowed"],
  time: [],
  unblock: ["commandGiven"],
};

/** The commands that can stand for a cause, as `commandGiven` names them. */
const COMMANDS: Partial<Record<PlanCauseKind, readonly string[]>> = {
  attribute: ["setTransientAttributes"],
  cleanup: ["cleanup", "refresh", "failcountReset", "restartResource"],
  shutdown: ["stopNode"],
  unblock: ["unblockQuorum"],
};

/** Causes that come about a while after their event. */
const DELAYED: readonly PlanCauseKind[] = ["dropped", "meeting", "ring"];

/** The cause of the plan at `index` among ordered events; undefined: no event stands for it. */
export function findPlanEvent(
  events: readonly ClusterEvent[],
  index: number,
): ClusterEvent | undefined {
  const plan = events[index];
  if (plan === undefined) return undefined;
  if (plan.fields["cause"] === undefined) return inferEvent(events, index, plan);
  const cause = parsePlanCause(plan.fields);
  if (cause === null) return undefined;
  const atWallMs = plan.atWallMs - cause.msAgo;
  const isDelayed = DELAYED.includes(cause.kind);
  const withinMs = isDelayed ? RING_MS : cause.kind === "attribute" ? MESSAGE_MS : SLOW_MS;
  // The events of one step are logged when it has ended, and a long step has taken its time.
  const untilMs = atWallMs + (cause.msAgo === 0 ? CLOCK_ERROR_MS : STEP_MS);
  const found = listAround(events, index, { fromMs: atWallMs - withinMs, untilMs })
    .filter((event) => standsFor(event, cause))
    .filter(({ node }) => !isDelayed || node === plan.node);
  return found.findLast((event) => event.atWallMs <= atWallMs) ?? found[0];
}

function standsFor(event: ClusterEvent, { kind, node, name }: RecordedPlanCause): boolean {
  const { code, fields } = event;
  if (!EVENTS[kind].includes(code)) return false;
  if (code === "commandGiven") return COMMANDS[kind]?.includes(fields["what"] ?? "") === true;
  if (code !== "operationFinished") return true;
  return event.node === node && fields["resource"] === name && hasFailed(event);
}

function hasFailed(event: ClusterEvent): boolean {
  return readOperation(event)?.isFailure === true;
}

/**
 * The events between two times, of which the first is not after the event at `index`. Later events
 * count only from the other node, whose clock may be off.
 */
function listAround(
  events: readonly ClusterEvent[],
  index: number,
  { fromMs, untilMs }: { readonly fromMs: number; readonly untilMs: number },
): readonly ClusterEvent[] {
  let [first, last] = [index, index];
  while ((events[first - 1]?.atWallMs ?? -Infinity) >= fromMs) first--;
  while ((events[last + 1]?.atWallMs ?? Infinity) <= untilMs) last++;
  const later = events
    .slice(index + 1, last + 1)
    .filter(({ node }) => node !== events[index]?.node);
  return [...events.slice(first, index), ...later].filter(({ atWallMs }) => atWallMs <= untilMs);
}

// A stored plan may have no cause; see migrations/README.md. But its DC has planned as soon as it
// could, so an event after which it stayed idle has not caused a later plan.

/** Events that make such a DC plan, with the longest time that an idle DC needs for it. */
const REACTION_MS: Partial<Record<EventCode, number>> = {
  asideEnded: STEP_MS,
  cibCommitted: STEP_MS,
  commandGiven: MESSAGE_MS,
  dcChanged: SLOW_MS,
  drainEnded: MESSAGE_MS,
  failuresForgotten: MESSAGE_MS,
  fencingEnded: SLOW_MS,
  moveChecked: STEP_MS,
  operationFinished: SLOW_MS,
  serviceLeaves: STEP_MS,
  stepsAside: STEP_MS,
  stopping: SLOW_MS,
  takeoverAllowed: SLOW_MS,
};

function inferEvent(
  events: readonly ClusterEvent[],
  index: number,
  plan: ClusterEvent,
): ClusterEvent | undefined {
  const { node, atWallMs } = plan;
  const span = { fromMs: atWallMs - SLOW_MS, untilMs: atWallMs + CLOCK_ERROR_MS };
  const near = listAround(events, index, span);
  const wasBusy = near.some(
    (event) =>
      (event.code === "transitionFinished" || event.code === "transitionAborted") &&
      event.node === node &&
      atWallMs - event.atWallMs <= STEP_MS,
  );
  const found = near.filter((event) => {
    const reactionMs = REACTION_MS[event.code];
    if (reactionMs === undefined) return false;
    if (event.code === "operationFinished" && !hasFailed(event)) return false;
    return wasBusy || atWallMs - event.atWallMs <= reactionMs;
  });
  return found.findLast((event) => event.atWallMs <= atWallMs) ?? found[0];
}
