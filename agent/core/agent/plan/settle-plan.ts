/** The DC's plan: when it is made again, and which starts are held back or passed by. */
import { earliest, type Instant } from "../../../../base/index.ts";
import { isAboutToDecide, isLostPeerHeard } from "../../arbitration/index.ts";
import { findWhole } from "../../configuration/index.ts";
import {
  type Action,
  type Decision,
  INFINITY_SCORE,
  isAddressAgent,
  isPeerAgentDown,
  isPeerNeverMet,
  planCauseFields,
  type ResourceId,
  type ResourceState,
  type Transition,
  withContents,
  withoutNumber,
} from "../../model/index.ts";
import { planOnce } from "../../scheduler/index.ts";
import {
  abortWalk,
  actionsUnderWay,
  beginWalk,
  isWalkOver,
  markBegun,
  markEnded,
  readyActions,
  type Walk,
} from "../../transition/index.ts";
import { isStartDoubtful } from "../queries/acting-alone.ts";
import { listActiveIds } from "../queries/active.ts";
import { lacksArpEvidence } from "../queries/addresses-elsewhere.ts";
import { asideOf } from "../queries/asides.ts";
import { schedulerInput } from "../queries/ask-scheduler.ts";
import { decideClaim, findWhetherTakesOver } from "../queries/claim.ts";
import { nextLeavingAt } from "../queries/disk-waits.ts";
import {
  cloneOf,
  findPrimitive,
  isAutoRecovering,
  isForEveryNode,
} from "../queries/effective-values.ts";
import { mustFencePeer } from "../queries/fencing-due.ts";
import { hasJustFailed, isWell } from "../queries/hanging-copies.ts";
import { isIsolated } from "../queries/isolation.ts";
import { isServing } from "../queries/ownership.ts";
import { findPlanCause } from "../queries/plan-causes.ts";
import { hasFailedHere } from "../queries/recent-results.ts";
import {
  avoidedUntil,
  ENDS,
  hasPeer,
  isDcHere,
  isMeetingOver,
  isRingOfTwo,
} from "../queries/ring-members.ts";
import { keepsAddresses } from "../queries/stateful-units.ts";
import { listProbeTargets } from "../queries/takeover-evidence.ts";
import { listWatchedIds } from "../queries/watched-service.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { PlanPart } from "../state/plan-part.ts";
import type { RingChange } from "../state/ring-part.ts";
import { inTurn, log, perform, takeId, withoutEffects } from "../updates/effects.ts";
import { withPlanDue, withPlanTrigger } from "../updates/plan-updates.ts";
import { send } from "../updates/ring-updates.ts";
import { askAgain, endProspect } from "../updates/takeover-updates.ts";
import { addressesAtOnce, listAhead, startsBehind, togetherForPeer } from "./addresses-at-once.ts";
import { listPostponed, unlessPostponed, withDrainLimits } from "./plan-drains.ts";
import {
  listOwedPosts,
  sendLeftoverPosts,
  trackNotifications,
  withOwedPosts,
} from "./post-notifications.ts";
import { planRollbacks, stopAfterNetwork } from "./roll-back-moves.ts";

// The DC plans and walks transitions.

/** Most plans in one period before a pause: a plan without effect must not loop. */
const PLANS_IN_SPAN_MAX = 32;

/** Length of that period, and of the pause, in milliseconds. */
const PLAN_REST_MS = 1000;

/** Begins an action. Actions concern several parts, so the step supplies this function. */
type BeginAction = (state: AgentState, action: Action, now: Instant) => AgentStep;

/** Goes on with the walk, and plans when that is due and nothing is under way. */
export function settlePlan(given: AgentState, now: Instant, begin: BeginAction): AgentStep {
  if (!isDcHere(given)) {
    return sendLeftoverPosts({ ...given, walk: null, isPlanDue: false, planTrigger: null }, now);
  }
  const state = dateTrigger(settleSteadiness(given, now), now);
  if (state.walk !== null) return advanceWalk(passSlowStarts(state, now), now, begin);
  const isTimeDue = (state.plan?.recheckAt ?? now + 1) <= now;
  if (!mayPlan(state, now) || !(state.isPlanDue || isTimeDue)) return withoutEffects(state);
  return beginTransition(isTimeDue ? withPlanTrigger(state, "time") : state, now, begin);
}

/** A plan may have to wait, and the timeline finds the event of its cause by the time. */
function dateTrigger(state: AgentState, now: Instant): AgentState {
  const { planTrigger, walk, isPlanDue } = state;
  if (planTrigger === null) return state;
  // A failure that has made no plan due must not be blamed for a later one.
  if (walk === null && !isPlanDue) return { ...state, planTrigger: null };
  return planTrigger.at === null ? { ...state, planTrigger: { ...planTrigger, at: now } } : state;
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
  if (isEarly && !isServing(state, "local")) return false;
  return isReady && state.ring !== null && !isStartDoubtful(state, now);
}

function beginTransition(state: AgentState, now: Instant, begin: BeginAction): AgentStep {
  const whole = planOnce(schedulerInput(state, now));
  const late = listLateStarts(state, whole, now);
  if (late.length > 0) {
    return settlePlan(
      late.reduce((next, id) => askAgain(next, id, now), state),
      now,
      begin,
    );
  }
  const scheduled = isAutoRecovering(state, now) ? addressesStay(state, whole) : whole;
  const ordered = promoteAfterProbes(scheduled.actions);
  const together = addressesAtOnce(ordered);
  const actions = withDrainLimits(state, stopAfterNetwork(state, together), now);
  const rollbacks = planRollbacks(state, now);
  const isRollback = rollbacks.length > 0;
  const plan = {
    ...scheduled,
    actions: isRollback ? rollbacks : withOwedPosts(state, actions),
    recheckAt: earliest([scheduled.recheckAt, nextLeavingAt(state, now)]),
  };
  const { id: transitionId, taken } = takeId(endProspect(state));
  const cause = findPlanCause(state, plan, now);
  const planned = {
    ...taken,
    planRate: countPlan(state, now),
    isPlanDue: false,
    plan,
    planTrigger: null,
    planCause: plan.actions.length > 0 ? cause : (state.planCause ?? cause),
  };
  // A node that leaves decides by itself when it has nothing left: a walk would only lead to the
  // next plan.
  if (plan.actions.every(({ task }) => task.kind === "shutdown")) return withoutEffects(planned);
  // The end of the drain makes the next plan due.
  const postponed = listPostponed(state, plan.actions);
  const isIdle = ({ id, task }: Action): boolean =>
    postponed.has(id) || task.kind === "point" || task.kind === "shutdown";
  if (postponed.size > 0 && plan.actions.every(isIdle)) return withoutEffects(planned);
  const walk = beginWalk(transitionId, plan);
  const decisions = isRollback
    ? "roll back a move"
    : wordsOfDecisions(plan, state.plan?.states ?? []);
  const why = planCauseFields({ ...cause, msAgo: now - cause.at });
  const fields = { transitionId, actions: plan.actions.length, decisions, ...why };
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
  const ahead = new Set(listAhead(walk, due));
  const ready = due.filter((action) => !ahead.has(action));
  if (ready.length === 0) return withoutEffects({ ...state, walk });
  const there = togetherForPeer(state, walk, ready);
  const postponed = listPostponed(state, walk.actions);
  const others = [
    ...ready.filter((one) => !there.includes(one)).map((one) => unlessPostponed(one, postponed)),
    ...startsBehind(walk, ready, state.identity.local.name),
  ];
  const all = [...others, ...there];
  const begun = trackNotifications({ ...state, walk: markBegun(walk, all, now) }, all);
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
  const ended = { ...state, walk: null, owedPosts: listOwedPosts(state) };
  return inTurn(withPlanDue(ended, "followUp"), [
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
  // A guard that has outlived its agent reports the same end again when it releases.
  const isKnown = isPeerAgentDown(state.ring) && state.peerFacts !== null;
  const hasAgentEnded = !isRingOfTwo(change) && !isKnown && isPeerAgentDown(change);
  const peerEnds = hasAgentEnded ? [...state.peerEnds, now].slice(-ENDS) : state.peerEnds;
  // The peer keeps its own list.
  const owedPosts = listOwedPosts(state)
    .filter(({ node }) => node === state.identity.local.name)
    .map((post) => ({ ...post, isLeftover: true }));
  const { isPlanDue, planTrigger } = withPlanDue(state, "ring");
  return {
    walk: null,
    isPlanDue,
    planTrigger,
    planCause: null,
    slowStarts: [],
    peerEnds,
    owedPosts,
  };
}

/** The peer counts as steady again once its agent has kept running. */
function settleSteadiness(state: AgentState, now: Instant): AgentState {
  const until = avoidedUntil(state);
  return until === null || now < until ? state : withPlanDue({ ...state, peerEnds: [] }, "time");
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

// An address that is ordered after a cloned server is restarted with a copy that has failed. That
// does nothing for either, and takes longer than the start of the server. So the address stays.

/** The plan without such restarts. Their actions become points, so that the order holds. */
function addressesStay(state: AgentState, plan: Transition): Transition {
  const { decisions, actions } = plan;
  const recovered = decisions.filter(({ what }) => what === "recover");
  const isCopy = ({ resource }: Decision) =>
    isForEveryNode(state.cib, withoutNumber(resource ?? ""));
  if (recovered.length === 0 || !recovered.every(isCopy)) return plan;
  const staying = new Set(
    decisions
      .filter(({ what, from }) => what === "restart" && recovered.some((one) => one.from === from))
      .flatMap(({ resource }) => resource ?? [])
      .filter((resource) => isSameAddress(state, actions, resource)),
  );
  if (staying.size === 0) return plan;
  return {
    ...plan,
    decisions: decisions.filter(({ resource }) => resource === null || !staying.has(resource)),
    actions: actions.map((action): Action => {
      const { task } = action;
      if (task.kind !== "operation" || !staying.has(task.order.resource)) return action;
      const { resource, operation } = task.order;
      // Its monitor goes on. If that has to change, the next plan says so.
      return { ...action, task: { kind: "point", name: `${resource} ${operation}` } };
    }),
  };
}

/** True for an address that would be started as it runs now, and that nobody asked to restart. */
function isSameAddress(state: AgentState, actions: readonly Action[], id: ResourceId): boolean {
  return actions.some(({ node, task }) => {
    if (task.kind !== "operation" || task.order.resource !== id) return false;
    const { operation, agent, digest } = task.order;
    if (operation !== "start" || !isAddressAgent(agent)) return false;
    const history = node === state.localHistory.node ? state.localHistory : state.peerHistory;
    const records = history.resources.find(({ resource }) => resource === id)?.records ?? [];
    const last = records
      .filter(({ intervalMs }) => intervalMs === 0)
      .toSorted((a, b) => a.callId - b.callId)
      .at(-1);
    return last?.digest === digest;
  });
}

/**
 * Lets promotions wait for the probes of the same resource on all nodes. The scheduler, as that of
 * Pacemaker, orders only starts after probes: a copy that already runs would be promoted before a
 * probe has shown whether another one is promoted.
 */
export function promoteAfterProbes(actions: readonly Action[]): readonly Action[] {
  return actions.map((action) => {
    const { task } = action;
    if (task.kind !== "operation" || task.order.operation !== "promote") return action;
    const resource = withoutNumber(task.order.resource);
    const missing = actions
      .filter((other) => isProbeOf(other, resource) && !action.after.includes(other.id))
      .filter((other) => !waitsFor(actions, other, action.id))
      .map(({ id }) => id);
    if (missing.length === 0) return action;
    return { ...action, after: [...action.after, ...missing].sort((a, b) => a - b) };
  });
}

/** True for an action that finds out whether a resource is active on a node. */
function isProbeOf({ task }: Action, resource: string): boolean {
  if (task.kind !== "operation" || task.order.operation !== "monitor") return false;
  return task.order.intervalMs === 0 && withoutNumber(task.order.resource) === resource;
}

/** True when an action can begin only after that one, directly or not. */
function waitsFor(actions: readonly Action[], action: Action, id: number): boolean {
  const byId = new Map(actions.map((each) => [each.id, each]));
  const seen = new Set<number>();
  const open = [...action.after];
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    if (next === id) return true;
    if (seen.has(next)) continue;
    seen.add(next);
    open.push(...(byId.get(next)?.after ?? []));
  }
  return false;
}

// Silence shows where an address is not, and only at that time. While the nodes do not hear each
// other, the peer may start what this node leaves stopped, as after a standby. So an address that
// is wanted here later is probed again first: the few requests of its start may all get lost.

/** A plan within this time after the peer was found gone is the takeover itself. */
const TAKEOVER_MS = 1000;
/** The same where only pings were the evidence: a start repeats an ARP check, but no ping. */
const PINGED_TAKEOVER_MS = 100;

/** Lists the addresses that `next` brings to this node without recent evidence. */
function listLateStarts(state: AgentState, next: Transition, now: Instant): readonly ResourceId[] {
  if (hasPeer(state) || hasFirmEvidence(state)) return [];
  if (isLostPeerHeard(state.arbitration)) return [];
  const isGone = state.arbitration.peer === "gone";
  const { name } = state.identity.local;
  const active = new Set(listActiveIds(state.localHistory));
  // A blocked or unmanaged address keeps its place in the plan after it has gone from the host.
  const stuck = (state.plan?.states ?? []).filter((one) => one.isBlocked || !one.isManaged);
  const wasHere = (id: ResourceId): boolean =>
    state.plan?.placements[id] === name && stuck.every(({ resource }) => resource !== id);
  // A failed address was probed when it failed, but its recovery may have waited for another walk.
  const isRecovered = (id: ResourceId): boolean =>
    hasFailedHere(state, id) && next.actions.some((action) => isStartOf(action, id));
  const coming = [...listWatchedIds(state)].filter((id) => {
    const isComing = next.placements[id] === name && !wasHere(id) && !active.has(id);
    return isGone ? isComing || isRecovered(id) : isComing && state.ownAtLoss.started.includes(id);
  });
  return coming.length > 0 && isGone && isTakeover(state, now) ? [] : coming;
}

/** The pings for a recovery are out of date if the stop of the failed address ends late. */
export function pingAfterSlowStop(
  state: AgentState,
  before: AgentState,
  orderId: number,
  now: Instant,
): AgentState {
  const { peer, freedAt } = state.arbitration;
  if (peer !== "gone" || now - freedAt < PINGED_TAKEOVER_MS || hasFirmEvidence(state)) return state;
  const order = before.orders.get(orderId)?.order;
  if (order?.operation !== "stop" || !listWatchedIds(state).has(order.resource)) return state;
  const isOutdated = hasFailedHere(before, order.resource) && lacksArpEvidence(state, now);
  return isOutdated ? askAgain(state, order.resource, now) : state;
}

function isStartOf({ task }: Action, id: ResourceId): boolean {
  return (
    task.kind === "operation" && task.order.operation === "start" && task.order.resource === id
  );
}

/**
 * True right after the peer was found gone, unless this node became fit for the service during the
 * silence: then it has claimed nothing yet, and a peer that only hears has had no time to let go.
 */
function isTakeover(state: AgentState, now: Instant): boolean {
  const { freedAt } = state.arbitration;
  if (now - freedAt >= TAKEOVER_MS) return false;
  if (isPeerAgentDown(state.arbitration)) return true;
  if (now - freedAt >= PINGED_TAKEOVER_MS && lacksArpEvidence(state, now)) return false;
  // An isolated host claims nothing on purpose.
  if (decideClaim(state, now) || isIsolated(state, now)) return true;
  // Asking again is of use only if it ends in a claim.
  return listProbeTargets(state, now).length === 0 || !findWhetherTakesOver(state, now);
}

/** True when the peer is off, or cannot start anything without this node's knowledge. */
function hasFirmEvidence(state: AgentState): boolean {
  const { offSince } = state.arbitration;
  const isOff = offSince !== null || (isPeerNeverMet(state.arbitration) && state.wasUnblocked);
  return isOff || mustFencePeer(state) || state.witness?.keepsRecords === true;
}

// If a cloned server starts slowly on one node, the resources that wait for it go to the node whose
// copy works. Otherwise the address would be down for the whole start.

/** Most servers start within a second, and a move of the address takes a fraction of one. */
const PATIENCE_MS = 1000;
/** Least patience with a copy that has failed. Clients are waiting, and the other copy works. */
const RECOVERY_MIN_MS = 200;

/** Stops waiting for starts that take long, where another copy works: a new plan follows. */
function passSlowStarts(state: AgentState, now: Instant): AgentState {
  const { walk } = state;
  if (walk === null) return state;
  const slow = listStarts(state, walk).filter((start) => now >= slowAt(state, start));
  return slow.filter((start) => !isRestartInPlace(state, start)).reduce(passOne, state);
}

/**
 * True for a server with data: its clients had better wait than write to the other node's older
 * data. Also true while the other node is aside, unless the copy has failed since then.
 */
function isRestartInPlace(state: AgentState, { action, resource }: Start): boolean {
  if (keepsAddresses(state, resource)) return true;
  const { localHistory, peerHistory } = state;
  const isHere = action.node === localHistory.node;
  const [own, other] = isHere ? [localHistory, peerHistory] : [peerHistory, localHistory];
  const aside = asideOf(state, other.node);
  const failures = own.failcounts.filter((one) => one.resource === resource);
  return aside !== null && failures.every(({ lastFailureAt }) => lastFailureAt < aside.sinceAt);
}

/** Time at which a start under way takes too long; null: none can. */
function slowStartDeadline(state: AgentState, now: Instant): Instant | null {
  if (state.walk === null) return null;
  const deadlines = listStarts(state, state.walk).map((start) => slowAt(state, start));
  return earliest(deadlines.filter((at) => at > now));
}

interface Start {
  readonly action: Action;
  readonly resource: ResourceId;
  readonly beganAt: Instant;
}

/** Starts under way of copies that have to run on every node. */
function listStarts({ cib }: AgentState, walk: Walk): readonly Start[] {
  // Most clusters have no clone, and need no search of their configuration at each step.
  if (!cib.resources.some(({ kind }) => kind === "clone")) return [];
  return actionsUnderWay(walk).flatMap((action): readonly Start[] => {
    const { task, id } = action;
    if (task.kind !== "operation" || task.order.operation !== "start") return [];
    const { resource } = task.order;
    const beganAt = walk.begun.get(id);
    return beganAt === undefined || !isForEveryNode(cib, resource)
      ? []
      : [{ action, resource, beganAt }];
  });
}

/** After a failure, a start is slow when it takes twice as long as that of the other copy did. */
function slowAt(state: AgentState, { action, resource, beganAt }: Start): Instant {
  const { localHistory, peerHistory } = state;
  const isHere = action.node === localHistory.node;
  const [own, other] = isHere ? [localHistory, peerHistory] : [peerHistory, localHistory];
  const records = other.resources.find((entry) => entry.resource === resource)?.records;
  const usualMs = records?.find(({ operation }) => operation === "start")?.ranForMs;
  const hasFailed = own.failcounts.some((one) => one.resource === resource);
  const isRecovery = hasFailed && isAutoRecovering(state, beganAt);
  const isBetter = usualMs !== undefined && !hasJustFailed(other, resource, beganAt);
  if (!isRecovery || !isBetter) return beganAt + PATIENCE_MS;
  return beganAt + Math.min(PATIENCE_MS, Math.max(RECOVERY_MIN_MS, 2 * usualMs));
}

function passOne(state: AgentState, { action, resource, beganAt }: Start): AgentState {
  const { walk, identity, localHistory, peerHistory } = state;
  const isHere = action.node === identity.local.name;
  const other = isHere ? peerHistory : localHistory;
  if (
    walk === null ||
    !isWell(other, resource) ||
    !isWaitedFor(state, walk, { action, resource, beganAt })
  )
    return state;
  const slow = { transitionId: walk.transitionId, actionId: action.id, resource, isHere };
  return {
    ...state,
    walk: markEnded(walk, action.id, false),
    slowStarts: [...state.slowStarts, slow],
  };
}

/** True when a resource that is colocated with the clone waits for this start. */
function isWaitedFor(state: AgentState, walk: Walk, start: Start): boolean {
  const { cib, localHistory, peerHistory } = state;
  const {
    resource,
    action: { id, node },
  } = start;
  const clone = cloneOf(cib, findPrimitive(cib, resource)?.id ?? "")?.clone;
  if (clone === undefined) return false;
  const copies = [clone, ...withContents(clone.child)].map((one) => one.id);
  const tied = cib.constraints.flatMap((one) =>
    one.kind === "colocation" && one.score >= INFINITY_SCORE && copies.includes(one.withResource)
      ? [one.resource]
      : [],
  );
  const isTied = (other: ResourceId): boolean =>
    [other, findWhole(cib, other)?.id].some((one) => tied.includes(one ?? ""));
  // An address that has stayed beside the copy has no start in the plan, but its clients wait.
  const active = listActiveIds(node === localHistory.node ? localHistory : peerHistory);
  if (isAutoRecovering(state, start.beganAt) && active.some(isTied)) return true;
  return walk.actions.some((action) => {
    if (action.node !== node || walk.begun.has(action.id)) return false;
    if (action.task.kind !== "operation" || action.task.order.operation !== "start") return false;
    return isTied(action.task.order.resource) && waitsFor(walk.actions, action, id);
  });
}
