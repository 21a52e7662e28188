/** The DC plans and walks transitions. */

import { earliest, type Instant } from "../../../../base/index.ts";
import { decidePresence, isAboutToDecide } from "../../arbitration/index.ts";
import { CLUSTER } from "../../journal/index.ts";
import type { Action } from "../../model/index.ts";
import { scheduleTransition } from "../../scheduler/index.ts";
import {
  abortWalk,
  beginWalk,
  isWalkOver,
  markBegun,
  readyActions,
} from "../../transition/index.ts";
import { mayKeep } from "../../witness/index.ts";
import { inTurn, log, perform, takeId, withoutEffects } from "../effects.ts";
import { isServing } from "../fencing/fencing-due.ts";
import { resetThisHost } from "../fencing/self-fencing.ts";
import { noteActionEnd } from "../operations/end-action.ts";
import { endLockOf } from "../operations/peer-history.ts";
import { isCarriedOutHere, runTask } from "../operations/run-task.ts";
import { countVotes } from "../ring/count-votes.ts";
import { hasPeer, isDcHere, isMeetingOver } from "../ring/ring-part.ts";
import { send } from "../ring/send-message.ts";
import { avoidedUntil, settleSteadiness } from "../ring/unsteady-peer.ts";
import type { AgentState, AgentStep } from "../state.ts";
import { endProspect } from "../takeover/claim.ts";
import { witnessInForce } from "../takeover/witness-in-force.ts";
import { addressesAtOnce } from "./addresses-at-once.ts";
import { schedulerInput } from "./ask-scheduler.ts";
import { promoteAfterProbes } from "./promote-after-probes.ts";
import { passSlowStarts, slowStartDeadline } from "./slow-starts.ts";
import { startsBehind, startsForPeer } from "./starts-together.ts";
import { wordsOfDecisions } from "./words-of-decisions.ts";

/** Most plans in one period before a pause: a plan without effect must not loop. */
const PLANS_IN_SPAN_MAX = 32;

/** Length of that period, and of the pause, in milliseconds. */
const PLAN_REST_MS = 1000;

/** Goes on with the walk, and plans when that is due and nothing is under way. */
export function settlePlan(given: AgentState, now: Instant): AgentStep {
  if (!isDcHere(given)) return withoutEffects({ ...given, walk: null, isPlanDue: false });
  const state = settleSteadiness(given, now);
  if (state.walk !== null) return advanceWalk(passSlowStarts(state, now), now);
  const isTimeDue = (state.plan?.recheckAt ?? now + 1) <= now;
  if (!mayPlan(state, now) || !(state.isPlanDue || isTimeDue)) return withoutEffects(state);
  return beginTransition(state, now);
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

/**
 * True while a node without its peer must not act. It has just started or was evicted, and an
 * address may be held by a host that it cannot hear. Or it still waits for the peer, or lacks the
 * witness's consent.
 */
export function isStartDoubtful(state: AgentState, now: Instant): boolean {
  if (hasPeer(state)) return false;
  const { reason } = state.arbitration;
  const isUnsure = reason === "started" || reason === "evicted";
  const isHeld = decidePresence(state.arbitration) === "held";
  // A peer that is fenced first has nothing any more.
  const mayBeElsewhere = isUnsure && isHeld && !state.isFencingDue;
  const witness = witnessInForce(state);
  const lacksWitness = witness !== null && !mayKeep(witness, now);
  return mayBeElsewhere || lacksWitness || countVotes(state, now).isWaiting;
}

function beginTransition(state: AgentState, now: Instant): AgentStep {
  const scheduled = scheduleTransition(schedulerInput(state, now));
  const plan = { ...scheduled, actions: addressesAtOnce(promoteAfterProbes(scheduled.actions)) };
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
    (next) => advanceWalk(next, now),
  ]);
}

function countPlan(state: AgentState, now: Instant): AgentState["planRate"] {
  const { at, count } = state.planRate;
  const isNewSpan = now - at >= PLAN_REST_MS;
  const plans = isNewSpan ? 1 : count + 1;
  const restsUntilAt = plans >= PLANS_IN_SPAN_MAX ? now + PLAN_REST_MS : now;
  return { at: isNewSpan ? now : at, count: plans, restsUntilAt };
}

function advanceWalk(state: AgentState, now: Instant): AgentStep {
  const current = state.walk;
  if (current === null) return withoutEffects(state);
  const walk = state.isPlanDue ? abortWalk(current) : current;
  if (isWalkOver(walk)) return finishWalk({ ...state, walk }, now);
  const ready = readyActions(walk);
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
    ...others.map((action) => (next: AgentState) => dispatch(next, action, now)),
    (next) => advanceWalk(next, now),
  ]);
}

function dispatch(state: AgentState, action: Action, now: Instant): AgentStep {
  const transitionId = state.walk?.transitionId ?? 0;
  if (action.task.kind === "deleteHistory" && action.task.isByDc === true) {
    const ended = endLockOf(state, { node: action.node, resource: action.task.resource });
    return noteActionEnd(ended, { transitionId, actionId: action.id, isOk: true });
  }
  if (isCarriedOutHere(state, action)) {
    return runTask(state, action, { transitionId, from: "here", now });
  }
  // Without the peer nothing can fence this node, so the action waits. If the peer may take over
  // meanwhile, this host resets itself by its watchdog.
  if (!hasPeer(state)) {
    const isOwn = action.node === state.identity.local.name;
    const isHeld = decidePresence(state.arbitration) === "held";
    return isOwn && isHeld ? resetThisHost(state, CLUSTER) : withoutEffects(state);
  }
  return send(state, { kind: "action", transitionId, action }, now);
}

function finishWalk(state: AgentState, now: Instant): AgentStep {
  const transitionId = state.walk?.transitionId ?? 0;
  const isAborted = state.walk?.isAborting === true;
  const event = isAborted ? "transitionAborted" : "transitionFinished";
  return inTurn({ ...state, walk: null, isPlanDue: true }, [
    (next) => perform(next, log("info", event, { transitionId })),
    (next) => settlePlan(next, now),
  ]);
}
