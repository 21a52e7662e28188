/**
 * An exception in an optional part switches off that part only
 * (docs/develop/processes.md#an-exception-in-an-optional-part-switches-off-that-part-only). The
 * state is immutable and effects are data, so a step that throws has changed nothing.
 *
 *   running ──exception──▶ off ──backoff──▶ restarted ──stable──▶ running
 *                           ▲───exception─────┘
 */
import { earliest, type Instant, messageOf, oneLine } from "../../../../base/index.ts";
import type { OptionalPart, PartFailure } from "../../model/index.ts";
import { NOT_WATCHED, watchAfterRing } from "../../service-watch/index.ts";
import { isPartOff } from "../queries/failed-parts.ts";
import { hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep, Part } from "../state/agent-state.ts";
import type { Asker } from "../state/asker.ts";
import type { FailedParts } from "../state/checks-part.ts";
import { describeStatus } from "../status/describe-status.ts";
import { answer } from "../updates/answer.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { send } from "../updates/ring-updates.ts";

/** The backoff doubles with each failure. The cause may be a shortage that passes at any time. */
const BACKOFF_FIRST_MS = 1000;
const BACKOFF_MAX_MS = 60_000;
/** A restarted part is reported, and keeps its backoff, until it has run for this long. */
const STABLE_AFTER_MS = 600_000;
/** The same after a lack of file descriptors or memory, which shows again at once. */
const SHORTAGE_OVER_MS = 10_000;
const PROBLEM_MAX_CHARACTERS = 200;

/** The parts whose data a status shows. */
const SHOWN_PARTS: readonly OptionalPart[] = ["watch", "drift", "inspection"];

/** Runs a step of an optional part, unless that is off. */
export function runOptional(
  state: AgentState,
  part: OptionalPart,
  now: Instant,
  step: Part,
): AgentStep {
  if (isPartOff(state, part)) return withoutEffects(state);
  try {
    return step(state);
  } catch (error) {
    return switchOff(state, { part, problem: messageOf(error) }, now);
  }
}

/** Switches a part off until its backoff is over. */
export function switchOff(
  state: AgentState,
  thrown: Pick<PartFailure, "problem" | "wasShort"> & {
    readonly part: OptionalPart;
    readonly stack?: string;
  },
  now: Instant,
): AgentStep {
  const { part, stack = "", wasShort } = thrown;
  if (isPartOff(state, part)) return withoutEffects(state);
  const { here } = state.failedParts;
  const last = here.find(({ failure }) => failure.part === part);
  const count = (last?.failure.count ?? 0) + 1;
  const problem = oneLine(thrown.problem, PROBLEM_MAX_CHARACTERS);
  const backoffMs = Math.min(BACKOFF_MAX_MS, BACKOFF_FIRST_MS * 2 ** (count - 1));
  const failure = { part, problem, count, isOff: true, ...(wasShort && { wasShort }) };
  const entry = { failure, dueAt: now + backoffMs };
  const off = withHere(forgetOwn(state, part), [...here.filter((one) => one !== last), entry]);
  return perform(off, log("error", "partFailed", { part, problem, backoffMs, stack }));
}

/** Results that nothing renews must not be acted on, and may be what caused the exception. */
function forgetOwn(state: AgentState, part: OptionalPart): AgentState {
  const { inspections, serviceWatch } = state;
  if (part === "inspection")
    return { ...state, inspections: { ...inspections, here: null, hostHere: null } };
  if (part !== "watch") return state;
  // The last verdict stays: without it the service might move back to a broken host.
  const { departure } = serviceWatch;
  return { ...state, serviceWatch: { ...NOT_WATCHED, departure }, isWatchShared: false };
}

/** Restarts the parts whose backoff is over, and keeps the peer informed. */
export function settleOptional(state: AgentState, now: Instant): AgentStep {
  const { here } = state.failedParts;
  const due = here.filter(({ dueAt }) => now >= dueAt);
  if (due.length === 0) return share(state, now);
  const restarted = due
    .filter(({ failure }) => failure.isOff)
    .map(({ failure }) => ({
      failure: { ...failure, isOff: false },
      dueAt: now + (failure.wasShort ? SHORTAGE_OVER_MS : STABLE_AFTER_MS),
    }));
  const lines = restarted.map(({ failure: { part } }) => log("info", "partRestarted", { part }));
  return inTurn(withHere(state, [...here.filter((one) => !due.includes(one)), ...restarted]), [
    (next) => perform(next, ...lines),
    (next) => share(next, now),
  ]);
}

export function optionalDeadline(state: AgentState, now: Instant): Instant | null {
  return isShareDue(state) ? now : earliest(state.failedParts.here.map(({ dueAt }) => dueAt));
}

function isShareDue(state: AgentState): boolean {
  return !state.failedParts.isShared && hasPeer(state) && isMeetingOver(state);
}

function share(state: AgentState, now: Instant): AgentStep {
  if (!isShareDue(state)) return withoutEffects(state);
  const failures = state.failedParts.here.map(({ failure }) => failure);
  const failedParts = { ...state.failedParts, isShared: true };
  return send({ ...state, failedParts }, { kind: "partFailures", failures }, now);
}

function withHere(state: AgentState, here: FailedParts["here"]): AgentState {
  return { ...state, failedParts: { ...state.failedParts, here, isShared: false } };
}

/** Takes in the peer's failures, and drops the results of its parts that are off. */
export function acceptPartFailures(state: AgentState, there: readonly PartFailure[]): AgentState {
  const { failedParts, inspections, serviceWatch } = state;
  const isOffIn = (all: readonly PartFailure[], part: OptionalPart): boolean =>
    all.some((one) => one.part === part && one.isOff);
  // A restarted watch has lost this node's view too, so both are sent again.
  const isWatchNew = isOffIn(there, "watch") !== isOffIn(failedParts.there, "watch");
  return {
    ...state,
    failedParts: { ...failedParts, there },
    ...(isWatchNew && { serviceWatch: watchAfterRing(serviceWatch), isWatchShared: false }),
    ...(isOffIn(there, "inspection") && {
      inspections: { ...inspections, there: null, hostThere: null },
    }),
  };
}

/** Answers with the status. If that throws and works without one part, that part is at fault. */
export function answerStatus(state: AgentState, asker: Asker, now: Instant): AgentStep {
  const whole = tryStatus(state, now);
  if (whole.kind === "status") return answer(state, asker, whole, now);
  const { problem } = whole;
  const without = (part: OptionalPart) => switchOff(state, { part, problem }, now);
  const faulty = SHOWN_PARTS.find((part) => tryStatus(without(part).state, now).kind === "status");
  const text = `no status, because of an internal error: ${problem}; failover still works`;
  return inTurn(state, [
    () => without(faulty ?? "status"),
    (next) => {
      const rest = tryStatus(next, now);
      return answer(next, asker, rest.kind === "status" ? rest : { kind: "failed", text }, now);
    },
  ]);
}

function tryStatus(state: AgentState, now: Instant) {
  try {
    return { kind: "status", status: describeStatus(state, now) } as const;
  } catch (error) {
    return { kind: "thrown", problem: messageOf(error) } as const;
  }
}
