/** A node that stops: its resources leave it first, then it says goodbye. */

import type { Instant } from "../../../../base/index.ts";
import { isProbe, markLeftActive, releaseLocks, unmarkLeftActive } from "../../history/index.ts";
import { isQuiet, isUnheard } from "../../messaging/index.ts";
import type {
  ApiReply,
  NodeHistory,
  NodeName,
  ResourceId,
  ResourceState,
} from "../../model/index.ts";
import { describePresent } from "../../scheduler/index.ts";
import { isWalkBusy } from "../../transition/index.ts";
import { findUnlimitedRight } from "../../witness/index.ts";
import { findLeftRing, isStartDoubtful } from "../queries/acting-alone.ts";
import { listActiveIds, sortLeft } from "../queries/active.ts";
import { schedulerInput } from "../queries/ask-scheduler.ts";
import { listNotYetExempt } from "../queries/left-at-loss.ts";
import { explainPeerTooOld, hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Asker } from "../state/asker.ts";
import { answerEach } from "../updates/answer.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { planAgain } from "../updates/plan-updates.ts";
import { dropResources } from "./drop-resources.ts";
import { changeHistory, probeUnknown, setAttributes, shareAttributes } from "./local-operations.ts";

//   running ──asked──▶ emptying ──nothing held that the cluster manages──▶ left
//                                  (what is not managed stays, and the peer is told so first)
//      ▲                  └─a resource that cannot be stopped: refused─┐
//      └───────────────────────────────────────────────────────────────┘

/** Longest wait for a disk. The pings of the heartbeat process wake this agent to end it. */
const RECORD_WAIT_MS = 5000;

/**
 * Begins to stop this node; a second request joins the first. The attributes make the scheduler
 * move its resources away, and show people why. `shutdown` is the time of the request in wall-clock
 * seconds, from which locks count (shutdown-lock).
 */
export function beginStopping(state: AgentState, asker: Asker | null, now: Instant): AgentStep {
  const under = state.stopping ?? {
    askers: [],
    beganAt: now,
    had: listActiveIds(state.localHistory),
    hasLeft: false,
    tookMs: 0,
  };
  const askers = [...under.askers, ...(asker === null ? [] : [asker])];
  const sinceS = Math.max(1, Math.floor((now + state.wallAheadMs) / 1000));
  const shutdown = state.localHistory.attributes["shutdown"] ?? String(sinceS);
  const marked = setAttributes(state, { standby: "on", shutdown });
  return inTurn({ ...marked, stopping: { ...under, askers } }, [
    (next) => shareAttributes(next, now),
    (next) => planAgain(next, { kind: "shutdown", node: state.identity.local.name }),
  ]);
}

/** Leaves the cluster once no managed resource is active here. */
export function settleStopping(state: AgentState, now: Instant): AgentStep {
  const { stopping } = state;
  if (stopping === null || stopping.hasLeft || isBusy(state)) return withoutEffects(state);
  // The DC would probe what was forgotten too, but only in its next plan.
  return inTurn(state, [(next) => probeUnknown(next, now), (next) => leaveIfEmpty(next, now)]);
}

function leaveIfEmpty(state: AgentState, now: Instant): AgentStep {
  const mine = listActiveIds(state.localHistory);
  const states = describePresent(schedulerInput(state, now));
  // A resource that could not be stopped is left alone like an unmanaged one, and still runs.
  const blocked = mine.find((id) => find(states, id)?.isBlocked === true);
  if (blocked !== undefined) {
    const remedy = `fix it and run "lbctl resource cleanup ${blocked}"`;
    return refuse(state, `resource "${blocked}" could not be stopped; ${remedy}`, now);
  }
  const { name } = state.identity.local;
  const managed = mine.filter((id) => isManagedOn(find(states, id), name));
  if (managed.length === 0) return leaveBehind(state, mine, now);
  // Where no plan may be made, this node has to empty itself.
  const isOnItsOwn = hasPeer(state)
    ? state.meeting.problem !== null || isPeerDeaf(state)
    : isStartDoubtful(state, now);
  return isOnItsOwn ? dropResources(state, managed, now) : withoutEffects(state);
}

/**
 * Leaves unmanaged resources active here. The peer has to know of them before it hears the goodbye,
 * which says that nothing is held. Otherwise it would start a second copy.
 */
function leaveBehind(state: AgentState, unmanaged: readonly ResourceId[], now: Instant): AgentStep {
  // What is being probed may not run here at all, and would be kept for this node in vain.
  const isProbing = [...state.orders.values()].some(
    ({ order }) => isProbe(order) && unmanaged.includes(order.resource),
  );
  if (isProbing || state.drains.draining.length > 0) return withoutEffects(state);
  const unbound = listUnbound(state);
  if (unbound.length > 0) return awaitRecord(state, unbound, now);
  const untold = state.localHistory.resources.filter(
    ({ resource, wasLeftActive }) => unmanaged.includes(resource) && wasLeftActive !== true,
  );
  if (unmanaged.length > 0 && isPeerDeaf(state)) return withoutEffects(state);
  if (untold.length === 0 || !hasPeer(state)) return leave(state, now);
  const names = untold.map(({ resource }) => resource).join(" ");
  return inTurn(state, [
    (next) => perform(next, log("warning", "resourcesLeftActive", { resources: names })),
    ...untold.map(
      ({ resource }) =>
        (next: AgentState): AgentStep =>
          changeHistory(next, resource, markLeftActive, now),
    ),
  ]);
}

/** Lists the unmanaged resources that the peer could start once this node has stopped. */
function listUnbound(state: AgentState): readonly ResourceId[] {
  const { witness } = state;
  if (witness === null || hasPeer(state) || findUnlimitedRight(witness) === null) {
    return listNotYetExempt(state);
  }
  const isAboutToBind = witness.trouble === null && witness.records?.own?.canExpire === true;
  return isAboutToBind ? listNotYetExempt(state) : [];
}

/** The peer's disk or the store usually binds the peer within moments. */
function awaitRecord(state: AgentState, unbound: readonly ResourceId[], now: Instant): AgentStep {
  const { stopping, witness, identity } = state;
  if (stopping === null || witness === null) return withoutEffects(state);
  const waitMs = witness.times.passesStartedMs + RECORD_WAIT_MS;
  if (now < stopping.beganAt + waitMs) return withoutEffects(state);
  if (hasPeer(state)) {
    const peer = identity.peer.name;
    const why = `${peer} could not store that ${unbound.join(", ")} stays here unmanaged`;
    return refuse(state, `${why}; repair the disk of ${peer}`, now);
  }
  return dropResources({ ...state, stopping: { ...stopping, givenUp: unbound } }, unbound, now);
}

function isBusy(state: AgentState): boolean {
  const isWriting =
    state.openCommit !== null || state.adopting !== null || state.heldAnswers.length > 0;
  const isSurveying = state.survey !== "done" && state.ring !== null;
  // The goodbye would overtake earlier messages, and end the ring in which they count.
  const isTalking = state.channel !== null && !isQuiet(state.channel) && !isPeerDeaf(state);
  // A peer that gets no messages finishes no action, so only this node's are awaited.
  const isWalking =
    state.walk !== null &&
    isWalkBusy(state.walk) &&
    !(isPeerDeaf(state) && state.orders.size === 0);
  return isWalking || isWriting || isSurveying || state.isDropping || isTalking;
}

/** A firewall may let tokens through and no messages: then the peer plans nothing for this node. */
function isPeerDeaf(state: AgentState): boolean {
  if (state.channel !== null) return isUnheard(state.channel);
  return hasPeer(state) && explainPeerTooOld(state) !== null;
}

/** With etcd, a goodbye frees the peer from its lease. So it has to be on the disk first. */
function leave(state: AgentState, now: Instant): AgentStep {
  const { stopping } = state;
  if (stopping === null) return withoutEffects(state);
  const ring = findLeftRing(state);
  const { note } = stopping;
  if (ring !== null && note?.ring !== ring) {
    const noting = { ...stopping, note: { ring, askedAt: now, is: "open" } } as const;
    return perform({ ...state, stopping: noting }, { kind: "writeLeftRing", ring });
  }
  const isOpen = ring !== null && note?.is === "open" && now < note.askedAt + RECORD_WAIT_MS;
  if (isOpen) return withoutEffects(state);
  // With fencing, a node that starts alone takes nothing over by the witness in any case.
  const isUnbound =
    ring !== null && note?.is !== "stored" && state.markOnDisk.sure.fencing === "off";
  return inTurn(state, [
    (next) => answerAll(next, { kind: "done", notes: listNotes(next, isUnbound) }, now),
    (next) => sayGoodbye(next, isUnbound, now),
  ]);
}

/** The write of the goodbye has ended. */
export function acceptLeftRingWritten(
  state: AgentState,
  { ring, problem }: { readonly ring: number; readonly problem: string | null },
): AgentStep {
  const { stopping } = state;
  if (stopping?.note?.ring !== ring) return withoutEffects(state);
  const note = { ...stopping.note, is: problem === null ? "stored" : "failed" } as const;
  return withoutEffects({ ...state, stopping: { ...stopping, note } });
}

function listNotes(state: AgentState, isUnbound: boolean): readonly string[] {
  const { stayed } = sortLeft(state);
  const peer = state.identity.peer.name;
  const givenUp = state.stopping?.givenUp?.join(", ");
  return [
    stayed !== "" && `Left running, because it is not managed: ${stayed}`,
    givenUp !== undefined &&
      `Stopped, because ${peer} does not know that it is unmanaged: ${givenUp}`,
    isUnbound &&
      `Warning: the disk did not record this stop, so ${peer} needs the witness to serve`,
  ].filter((note) => note !== false);
}

function sayGoodbye(state: AgentState, isUnbound: boolean, now: Instant): AgentStep {
  const { stopping } = state;
  if (stopping === null) return withoutEffects(state);
  const tookMs = now - stopping.beganAt;
  const left = { ...state, stopping: { ...stopping, askers: [], hasLeft: true, tookMs } };
  const { moved, stopped, stayed } = sortLeft(left);
  const line = log("info", "stopping", {
    tookMs,
    ...(moved === "" ? {} : { moved }),
    ...(stopped === "" ? {} : { stopped }),
    ...(stayed === "" ? {} : { stayed }),
  });
  return perform(left, line, { kind: "leave", ...(isUnbound && { isUnbound }) }, { kind: "exit" });
}

/**
 * A node that cannot let go of a resource stays: a goodbye would free the peer to start it.
 * Resources that have already stopped are not locked to it, and may run anywhere.
 */
function refuse(state: AgentState, why: string, now: Instant): AgentStep {
  const text = `node ${state.identity.local.name} keeps running: ${why}, then stop the node again`;
  const unmarked = setAttributes(state, { standby: "", shutdown: "" });
  const kept = state.localHistory.resources.filter(
    ({ lockedSinceS, wasLeftActive }) => lockedSinceS !== undefined || wasLeftActive === true,
  );
  return inTurn(unmarked, [
    ...kept.map(({ resource }) => (next: AgentState): AgentStep => {
      const change = (history: NodeHistory) =>
        unmarkLeftActive(releaseLocks(history, resource), resource);
      return changeHistory(next, resource, change, now);
    }),
    (next) => answerAll(next, { kind: "failed", text }, now),
    (next) => withoutEffects({ ...next, stopping: null }),
    (next) => shareAttributes(next, now),
  ]);
}

function answerAll(state: AgentState, reply: ApiReply, now: Instant): AgentStep {
  return answerEach(state, state.stopping?.askers ?? [], reply, now);
}

/** Copies of a clone are managed or not, each by itself. */
function isManagedOn(found: ResourceState | undefined, node: NodeName): boolean {
  if (found === undefined) return true;
  return found.activeOn.includes(node) ? !found.unmanagedOn.includes(node) : found.isManaged;
}

function find(states: readonly ResourceState[], id: ResourceId): ResourceState | undefined {
  return states.find((entry) => entry.resource === id);
}
