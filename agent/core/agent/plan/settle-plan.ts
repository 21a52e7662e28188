/** The DC plans and walks transitions. */

import { earliest, type Instant } from "../../../../base/index.ts";
import { isAboutToDecide } from "../../arbitration/index.ts";
import type { Action, Decision, ResourceState, Transition } from "../../model/index.ts";
import { scheduleTransition } from "../../scheduler/index.ts";
import {
  abortWalk,
  beginWalk,
  isWalkOver,
  markBegun,
  readyActions,
} from "../../transition/index.ts";
import { isServing } from "../queries/active.ts";
import { schedulerInput } from "../queries/ask-scheduler.ts";
import { listHeldBack, withDrain } from "../queries/drain.ts";
import { isAutoRecovering } from "../queries/effective-values.ts";
import { isStartDoubtful } from "../queries/fencing-due.ts";
import { isDcHere, isMeetingOver, isRingOfTwo } from "../queries/ring-members.ts";
import { avoidedUntil, ENDS } from "../queries/unsteady-peer.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { PlanPart } from "../state/plan-part.ts";
import type { RingChange } from "../state/ring-part.ts";
import { inTurn, log, perform, takeId, withoutEffects } from "../updates/effects.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { send } from "../updates/ring-updates.ts";
import { askAgain, endProspect } from "../updates/takeover-updates.ts";
import { addressesAtOnce, startsBehind, startsForPeer } from "./addresses-at-once.ts";
import { addressesStay } from "./addresses-stay.ts";
import { listLateStarts } from "./late-starts.ts";
import { isProbeOf, promoteAfterProbes } from "./promote-after-probes.ts";
import { passSlowStarts, slowStartDeadline } from "./slow-starts.ts";

/** Most plans in one period before a pause: a plan without effect must not loop. */
const PLANS_IN_SPAN_MAX = 32;

/** Length of that period, and of the pause, in milliseconds. */
const PLAN_REST_MS = 1000;

/** Begins an action. Actions concern several parts, so the step supplies this function. */
type BeginAction = (state: AgentState, action: Action, now: Instant) => AgentStep;

/** Goes on with the walk, and plans when that is due and nothing is under way. */
export function settlePlan(given: AgentState, now: Instant, begin: BeginAction): AgentStep {
  if (!isDcHere(given)) return withoutEffects({ ...given, walk: null, isPlanDue: false });
  const state = settleSteadiness(given, now);
  if (state.walk !== null) return advanceWalk(passSlowStarts(state, now), now, begin);
  const isTimeDue = (state.plan?.recheckAt ?? now + 1) <= now;
  if (!mayPlan(state, now) || !(state.isPlanDue || isTimeDue)) return withoutEffects(state);
  return beginTransition(state, now, begin);
}

/** Time at which the plan changes without an event; null: never, or not here. */
export function planDeadline(state: AgentState, now: Instant): Instant | null {
  if (!isDcHere(state)) return null;
  if (state.walk !== null) return slowStartDeadline(state, now);
  const restsUntilAt = state.isPlanDue ? state.planRate.restsUntilAt : null;
  // A plan that is overdue but not allowed yet waits for an event; a timer would fire for nothing.
  return earliest(
    [state.plan?.recheckAt ?? null, restsUntilAt, avoidedUntil(state)].filter(
      (at) => at !== null && at > now,
    ),
  );
}

function mayPlan(state: AgentState, now: Instant): boolean {
  const isReady = state.survey === "done" && !state.isDropping && isMeetingOver(state);
  if (now < state.planRate.restsUntilAt) return false;
  // A plan that a standby made now would be out of date at once, and delay the takeover.
  const isEarly = isAboutToDecide(state.arbitration, now);
  if (isEarly && !isServing(state, state.localHistory)) return false;
  return isReady && state.ring !== null && !isStartDoubtful(state, now);
}

function beginTransition(state: AgentState, now: Instant, begin: BeginAction): AgentStep {
  const whole = scheduleTransition(schedulerInput(state, now));
  const late = listLateStarts(state, whole, now);
  if (late.length > 0) {
    return settlePlan(
      late.reduce((next, id) => askAgain(next, id, now), state),
      now,
      begin,
    );
  }
  const scheduled = isAutoRecovering(state, now) ? addressesStay(state, whole) : whole;
  const actions = withDrain(state, addressesAtOnce(promoteAfterProbes(scheduled.actions)));
  const plan = { ...scheduled, actions };
  const { id: transitionId, taken } = takeId(endProspect(state));
  const planned = { ...taken, planRate: countPlan(state, now), isPlanDue: false, plan };
  // A node that leaves decides by itself when it has nothing left: a walk would only lead to the
  // next plan.
  if (plan.actions.every(({ task }) => task.kind === "shutdown")) return withoutEffects(planned);
  const walk = beginWalk(transitionId, plan);
  const decisions = wordsOfDecisions(plan, state.plan?.states ?? []);
  const fields = { transitionId, actions: plan.actions.length, decisions };
  return inTurn({ ...planned, walk }, [
    (next) => perform(next, log("info", "transitionStarted", fields)),
    (next) => advanceWalk(next, now, begin),
  ]);
}

function countPlan(state: AgentState, now: Instant): AgentState["planRate"] {
  const { at, count } = state.planRate;
  const isNewSpan = now - at >= PLAN_REST_MS;
  const plans = isNewSpan ? 1 : count + 1;
  const restsUntilAt = plans >= PLANS_IN_SPAN_MAX ? now + PLAN_REST_MS : now;
  return { at: isNewSpan ? now : at, count: plans, restsUntilAt };
}

function advanceWalk(state: AgentState, now: Instant, begin: BeginAction): AgentStep {
  const current = state.walk;
  if (current === null) return withoutEffects(state);
  const walk = state.isPlanDue ? abortWalk(current) : current;
  if (isWalkOver(walk)) return finishWalk({ ...state, walk }, now, begin);
  const due = readyActions(walk);
  const held = listHeldBack(state, walk, due);
  const ready = due.filter((action) => !held.includes(action));
  if (ready.length === 0) return withoutEffects({ ...state, walk });
  const there = startsForPeer(state, walk, ready);
  const others = [
    ...ready.filter((action) => !there.includes(action)),
    ...startsBehind(walk, ready, state.identity.local.name),
  ];
  const begun = { ...state, walk: markBegun(walk, [...others, ...there], now) };
  const message = { kind: "actions", transitionId: walk.transitionId, actions: there } as const;
  return inTurn(begun, [
    (next) => (there.length === 0 ? withoutEffects(next) : send(next, message, now)),
    ...others.map((action) => (next: AgentState) => begin(next, action, now)),
    (next) => advanceWalk(next, now, begin),
  ]);
}

function finishWalk(state: AgentState, now: Instant, begin: BeginAction): AgentStep {
  const transitionId = state.walk?.transitionId ?? 0;
  const isAborted = state.walk?.isAborting === true;
  const event = isAborted ? "transitionAborted" : "transitionFinished";
  return inTurn({ ...state, walk: null, isPlanDue: true }, [
    (next) => perform(next, log("info", event, { transitionId })),
    (next) => settlePlan(next, now, begin),
  ]);
}

/** The ring has ended, and with it the transition: another one is planned in the next ring. */
export function planAfterRing(
  state: AgentState,
  change: RingChange,
  now: Instant,
): Partial<PlanPart> {
  const hasAgentEnded = !isRingOfTwo(change) && change.reason === "peerUnwell";
  const peerEnds = hasAgentEnded ? [...state.peerEnds, now].slice(-ENDS) : state.peerEnds;
  return { walk: null, isPlanDue: true, slowStarts: [], peerEnds };
}

/** The peer counts as steady again once its agent has kept running. */
function settleSteadiness(state: AgentState, now: Instant): AgentState {
  const until = avoidedUntil(state);
  return until === null || now < until ? state : withPlanDue({ ...state, peerEnds: [] });
}

/**
 * A summary of a plan, for the log and the timeline: `move virtual_ip, move webserver`. `before` is
 * what the plan before it knew of the resources.
 */
export function wordsOfDecisions(
  { actions, decisions }: Pick<Transition, "actions" | "decisions">,
  before: readonly Pick<ResourceState, "resource" | "activeOn">[],
): string {
  const ranThere = ({ resource, to }: Decision): boolean =>
    before.some((one) => one.resource === resource && one.activeOn.some((node) => node === to));
  // After a cleanup nothing is known of a resource that runs: it is probed, not started.
  const isLookedAt = (decision: Decision): boolean =>
    decision.what === "start" &&
    ranThere(decision) &&
    actions.some((action) => isProbeOf(action, decision.resource ?? ""));
  // Nor is anything restarted that is ordered after it.
  const unsaid = decisions.some(isLookedAt) ? ["leave", "restart"] : ["leave"];
  return decisions
    .filter((decision) => !unsaid.includes(decision.what) && !isLookedAt(decision))
    .map(({ what, resource, from }) => `${what} ${resource ?? from ?? ""}`.trim())
    .join(", ");
}
