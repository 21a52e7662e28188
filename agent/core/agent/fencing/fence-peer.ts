/**
 * Fencing of the peer within the agent: who requests it, who gets the result, and what it frees.
 * `core/fencing` chooses the devices and their order.
 */
import type { Instant } from "../../../../base/index.ts";
import { decidePresence, headStartMs } from "../../arbitration/index.ts";
import {
  beginFencing,
  cancelFencing,
  confirmFencing,
  type FenceDevice,
  type FencingFacts,
  type FencingLevel,
  type FencingStep,
  mayFence,
  mergeRecords,
  noteFenceEnd,
  stepFencing,
} from "../../fencing/index.ts";
import { CLUSTER } from "../../journal/index.ts";
import {
  type Action,
  type ActionTask,
  type ApiRequest,
  type FenceOutcome,
  type FencingRecord,
  isLostBySilence,
  isPeerNeverMet,
  readProperty,
  wasEvicted,
} from "../../model/index.ts";
import { forgetGone } from "../operations/histories.ts";
import { endAction, setAttributes, shareAttributes } from "../operations/local-operations.ts";
import { findFencingDue, hasWitnessDecided } from "../queries/fencing-due.ts";
import { isServing } from "../queries/ownership.ts";
import { hasPeer, isMeetingOver, isRingOfTwo } from "../queries/ring-members.ts";
import { isLying, usableLevels } from "../queries/usable-devices.ts";
import { leastWaitMs, resetWaitMs, usesWatchdog } from "../queries/watchdog-wait.ts";
import type { AgentState, AgentStep, Part } from "../state/agent-state.ts";
import type { Asker } from "../state/asker.ts";
import type { FencingPart, FencingWaiter } from "../state/fencing-part.ts";
import type { Purpose } from "../state/operations-part.ts";
import type { RingChange } from "../state/ring-part.ts";
import { answer, answerEach } from "../updates/answer.ts";
import { dropEvent, inTurn, log, perform, takeId, withoutEffects } from "../updates/effects.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { forgetPeerFacts, send } from "../updates/ring-updates.ts";
import { notePeerFenced } from "../updates/takeover-updates.ts";

/**
 * Stands in for a device when watchdogs fence: the other host is told to reset, and this one waits.
 */
const WATCHDOG: FenceDevice = {
  device: "watchdog",
  agent: { standard: "stonith", provider: null, type: "watchdog" },
  parameters: {},
};

/** Stands in for the incarnation of a lost node that may still be running. */
const DOUBTED = "doubted";

export function fenceForPlan(
  state: AgentState,
  { task, node }: Pick<Action, "node"> & { readonly task: ActionTask & { readonly kind: "fence" } },
  purpose: Purpose,
  now: Instant,
): AgentStep {
  const { method, delayMs = 0 } = task;
  const letsTargetWin = isPeerToWin(state);
  const behindMs = letsTargetWin ? headStartMs(state.identity.config.tokenTimeoutMs) : 0;
  const delay = { delayMs: delayMs + behindMs, isDelayed: true };
  const request = { target: node, method, client: CLUSTER, ...delay, letsTargetWin };
  const fencing = beginFencing(state.fencing, request, now);
  const waiter: FencingWaiter = { kind: "action", purpose };
  return settleFencing(
    { ...state, fencing, fencingWaiters: [...state.fencingWaiters, waiter] },
    now,
  );
}

function fenceForPerson(
  state: AgentState,
  wanted: { readonly method: "reboot" | "off"; readonly client: string; readonly asker: Asker },
  now: Instant,
): AgentStep {
  const { method, client, asker } = wanted;
  const target = state.identity.peer.name;
  const asked = { target, method, client, delayMs: 0, isDelayed: false, letsTargetWin: false };
  const fencing = beginFencing(state.fencing, asked, now);
  const waiter: FencingWaiter = { kind: "person", asker };
  return settleFencing(
    { ...state, fencing, fencingWaiters: [...state.fencingWaiters, waiter] },
    now,
  );
}

/** An operator confirms that the other node is off. */
function confirmByPerson(state: AgentState, client: string, now: Instant): AgentStep {
  const target = state.identity.peer.name;
  const about = { target, client, endedAtWallMs: now + state.wallAheadMs };
  const fencing = confirmFencing(state.fencing, about);
  return inTurn({ ...state, fencing }, [
    (next) => perform(next, log("warning", "fencingEnded", { ...about, isOk: true })),
    (next) => free(next, true, now),
  ]);
}

/** Advances the open fencing, and asks for a new plan when a lost peer becomes due for one. */
export function settleFencing(state: AgentState, now: Instant): AgentStep {
  const isDue = findFencingDue(state, now);
  const noted =
    isDue === state.isFencingDue ? state : withPlanDue({ ...state, isFencingDue: isDue }, "ring");
  const answers = !hasPeer(noted) && noted.arbitration.answers.length > 0;
  // The peer answers again before a device was used: only the path between the agents is cut.
  const wanted = hasWitnessDecided(noted, now) ? leaveToWitness(noted) : noted;
  const needed = answers ? forgetFencing(wanted) : wanted;
  const { open } = needed.fencing;
  if (open === null) return withoutEffects(needed);
  const facts = factsOf(needed, now);
  // A node that answers is not off, whatever a device has said.
  const isRunning = answers && open.phase === "confirming";
  const seen = isRunning ? { ...facts, targetLife: open.life } : facts;
  return take(needed, stepFencing(needed.fencing, seen), now);
}

export function acceptFenceEnd(
  state: AgentState,
  event: { readonly callId: number; readonly outcome: FenceOutcome },
  now: Instant,
): AgentStep {
  const step = noteFenceEnd(state.fencing, event, factsOf(state, now));
  if (step === null) return dropEvent(state);
  return take(state, step, now);
}

/**
 * This part in a new ring. A peer that is back ends its fencing; a lost one was heard until now.
 */
export function fencingAfterRing(
  state: AgentState,
  change: RingChange,
  now: Instant,
): Partial<FencingPart> {
  const { selfFencing } = state;
  if (!isRingOfTwo(change)) {
    // A pause of this node is no sign of life from a peer that is off.
    const isStillOff = wasEvicted(change) && state.arbitration.offSince !== null;
    if (isPeerNeverMet(change) || isStillOff) return {};
    return { selfFencing: { ...selfFencing, heardUntil: now } };
  }
  const { fencing, fencingWaiters } = forgetFencing(state);
  const back = { selfFencing: { ...selfFencing, peerResetsSince: null } };
  return { fencing, fencingWaiters, peerLife: change.peerIncarnation, ...back };
}

/** Cancels a fencing that is no longer needed, unless a person wants it or a device has begun. */
function forgetFencing(state: AgentState): AgentState {
  const isAsked = state.fencingWaiters.some(({ kind }) => kind === "person");
  if (isAsked || state.fencing.open?.phase !== "waiting") return state;
  return { ...state, fencing: cancelFencing(state.fencing), fencingWaiters: [] };
}

/** An attempt that is under way runs to its end, or a host might stay off. No other one follows. */
function leaveToWitness(state: AgentState): AgentState {
  const fencingWaiters = state.fencingWaiters.filter(({ kind }) => kind === "person");
  return forgetFencing({ ...state, fencingWaiters });
}

function take(state: AgentState, step: FencingStep, now: Instant): AgentStep {
  const { fencing, order, ended } = step;
  const taken = { ...state, fencing };
  if (order !== null) {
    const { target, method, device, parameters } = order.order;
    const begun = log("warning", "fencingBegun", { target, method, device });
    const next = takeId(taken).taken;
    if (method !== "on" && isLying(state, device)) {
      const outcome = {
        kind: "failed",
        reason: `not used: it said that ${target} was off while it ran`,
      } as const;
      return acceptFenceEnd(next, { callId: order.callId, outcome }, now);
    }
    if (device !== WATCHDOG.device) {
      // A device that is configured for other nodes only is passed over by its agent.
      const lines = mayFence(parameters, target) ? [begun] : [];
      return perform(next, ...lines, { kind: "fence", ...order });
    }
    return inTurn(next, [
      (told) => perform(told, begun),
      (told) => send(told, { kind: "resetHost", client: fencing.open?.client ?? CLUSTER }, now),
      (told) => acceptFenceEnd(told, { callId: order.callId, outcome: { kind: "done" } }, now),
    ]);
  }
  if (ended === null) return withoutEffects(taken);
  const { target, method, isOk, by, tookMs, reason } = ended;
  const fields = { target, method, isOk, by: by.join(" "), tookMs, reason };
  return inTurn(taken, [
    (next) => perform(next, log(isOk ? "warning" : "error", "fencingEnded", fields)),
    (next) => (isOk ? finish(next, ended, now) : tellPersons(next, ended, now)),
  ]);
}

function finish(state: AgentState, ended: FencingRecord, now: Instant): AgentStep {
  return ended.method === "on" ? noteUnfenced(state, now) : free(state, false, now);
}

/** Frees the resources of the fenced node for a takeover, unless it is back already. */
function free(state: AgentState, isConfirmed: boolean, now: Instant): AgentStep {
  if (hasPeer(state)) return endWaiters(state, now);
  const fenced = notePeerFenced({ ...state, isFencingDue: false }, isConfirmed, now);
  const freed = forgetGone(forgetPeerFacts(fenced));
  const isWaitedFor =
    state.walk !== null && state.fencingWaiters.some(({ kind }) => kind === "action");
  // A plan that waits for this fencing goes on. Otherwise a new plan is needed.
  return endWaiters(isWaitedFor ? freed : withPlanDue(freed, "fenced"), now);
}

/** Resources that require unfencing look for this attribute, as those of Pacemaker do. */
function noteUnfenced(state: AgentState, now: Instant): AgentStep {
  const atS = String(Math.floor((now + state.wallAheadMs) / 1000));
  return inTurn(setAttributes(state, { "#node-unfenced": atS }), [
    (next) => shareAttributes(next, now),
    (next) => endWaiters(next, now),
  ]);
}

function endWaiters(state: AgentState, now: Instant): AgentStep {
  const notes = [`Node: ${state.identity.peer.name} fenced`];
  return inTurn(
    { ...state, fencingWaiters: [] },
    state.fencingWaiters.map((waiter): Part => {
      if (waiter.kind === "action") {
        return (next) => endAction(next, waiter.purpose, { isOk: true, now });
      }
      return (next) => answer(next, waiter.asker, { kind: "done", notes }, now);
    }),
  );
}

/** Reports a failed attempt to the operators who asked. A plan keeps waiting for success. */
function tellPersons(state: AgentState, ended: FencingRecord, now: Instant): AgentStep {
  const text = `unable to fence node ${ended.target}: ${ended.reason}`;
  const actions = state.fencingWaiters.filter(({ kind }) => kind === "action");
  const asked = state.fencingWaiters.flatMap((waiter) =>
    waiter.kind === "person" ? [waiter.asker] : [],
  );
  const left = { ...state, fencingWaiters: actions };
  // Without a waiting plan, the fencing ends with this failure.
  const fencing = actions.length === 0 ? cancelFencing(state.fencing) : state.fencing;
  return answerEach({ ...left, fencing }, asked, { kind: "failed", text }, now);
}

function factsOf(state: AgentState, now: Instant): FencingFacts {
  const { properties } = state.cib;
  const { tokenTimeoutMs } = state.identity.config;
  const isDoubted = usesWatchdog(state) && decidePresence(state.arbitration) === "held";
  // A lost node whose tokens still arrive is not off, whatever a device has said.
  const heardLife = state.arbitration.peerVoice === "silent" ? null : state.peerLife;
  const life = hasPeer(state) ? (state.ring?.peerIncarnation ?? null) : heardLife;
  return {
    now,
    wallMs: now + state.wallAheadMs,
    // Nothing confirms a watchdog's reset: a lost node counts as running until its time is up.
    targetLife: isDoubted ? (state.fencing.open?.life ?? DOUBTED) : life,
    formerLife: state.peerLife,
    isAwaited: isDoubted,
    noticedWithinMs: leastWaitMs(state.selfFencing.there?.timeoutMs ?? 0, tokenTimeoutMs),
    timeoutMs: readProperty(properties, "stonith-timeout"),
    attemptsMax: readProperty(properties, "stonith-max-attempts"),
    nextCallId: state.nextId,
    levels: () => levelsOf(state, now),
  };
}

function levelsOf(state: AgentState, now: Instant): readonly FencingLevel[] {
  const { identity, fencing } = state;
  if (usesWatchdog(state)) return resetWaitMs(state) === null ? [] : [[WATCHDOG]];
  const target = fencing.open?.target ?? identity.peer.name;
  return usableLevels(state, { by: identity.local.name, target }, now);
}

/** Two nodes that lose each other both try to fence. The serving node should win. */
function isPeerToWin(state: AgentState): boolean {
  if (hasPeer(state) || !isLostBySilence(state.arbitration)) return false;
  const serves = isServing(state, "local");
  const peerServes = isServing(state, "peer");
  return serves === peerServes ? state.identity.local.id > state.identity.peer.id : peerServes;
}

/** Fences the peer, confirms that it is off, or clears the history of fencings. */
export function acceptFencingRequest(
  state: AgentState,
  asker: Asker,
  request: ApiRequest & { readonly kind: "fencing" },
  now: Instant,
): AgentStep {
  const { what, node, by: client } = request;
  const { peer, local } = state.identity;
  const fail = (text: string): AgentStep => answer(state, asker, { kind: "failed", text }, now);
  if (what === "forget") return forgetRecords(state, asker, now);
  const isOnline = node === local.name || (node === peer.name && hasPeer(state));
  if (what === "confirm" && isOnline) {
    return fail(`node "${node}" is online, so its resources must not be taken over`);
  }
  if (node !== peer.name) {
    const why =
      node === local.name ? "cannot fence itself, and the other node is offline" : "unknown";
    return fail(`node "${node}": ${why}`);
  }
  if (what !== "confirm") return fenceForPerson(state, { method: what, client, asker }, now);
  const notes = [`Node: ${node} confirmed fenced`];
  return inTurn(state, [
    (next) => confirmByPerson(next, client, now),
    (next) => answer(next, asker, { kind: "done", notes }, now),
  ]);
}

function forgetRecords(state: AgentState, asker: Asker, now: Instant): AgentStep {
  const fencing = { ...state.fencing, records: [] };
  return inTurn({ ...state, fencing }, [
    (next) => send(next, { kind: "fencings", records: [] }, now),
    (next) => answer(next, asker, { kind: "done", notes: [] }, now),
  ]);
}

// Shares the records of fencings between the nodes. A fenced node has lost its own records, and
// needs to know why it was reset.

/** Sends the records to the peer when it joins, and whenever they change. */
export function shareFencings(state: AgentState, now: Instant): AgentStep {
  const { ring, fencingsTold } = state;
  const { records } = state.fencing;
  const isKnown = fencingsTold?.ring === ring && fencingsTold.records === records;
  const isDue = records.length > 0 && !isKnown && hasPeer(state) && isMeetingOver(state);
  if (!isDue) return withoutEffects(state);
  const told = { ...state, fencingsTold: { ring, records } };
  return send(told, { kind: "fencings", records }, now);
}

/** Takes in the peer's records. An empty list means that an operator has cleared the history. */
export function acceptFencings(state: AgentState, there: readonly FencingRecord[]): AgentState {
  const records = there.length === 0 ? [] : mergeRecords(state.fencing.records, there);
  const fencingsTold = { ring: state.ring, records };
  return { ...state, fencing: { ...state.fencing, records }, fencingsTold };
}
