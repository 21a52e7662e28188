/** Decides what this node does with its watchdog, and tells the heartbeat process and the peer. */

import type { Instant } from "../../../../base/index.ts";
import { CLUSTER } from "../../journal/index.ts";
import {
  isPeerNeverMet,
  type WatchdogFacts,
  type WatchdogFeeding,
  wasEvicted,
} from "../../model/index.ts";
import { mayKeep } from "../../witness/index.ts";
import { witnessInForce } from "../queries/fencing-due.ts";
import { listLeftHere } from "../queries/left-at-loss.ts";
import { listActiveExclusive } from "../queries/ownership.ts";
import { hasPeer } from "../queries/ring-members.ts";
import { noticeSkewMs, resetWaitMs, usesWatchdog } from "../queries/watchdog-wait.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { send } from "../updates/ring-updates.ts";

/** Tells the heartbeat process and the peer what has changed. */
export function settleSelfFencing(state: AgentState, now: Instant): AgentStep {
  if (state.ring === null) return withoutEffects(state);
  return inTurn(state, [
    (next) => (isOverdue(next, now) ? resetThisHost(next, CLUSTER) : withoutEffects(next)),
    settleFeeding,
    (next) => tellPeer(next, now),
  ]);
}

/**
 * Time at which this host must reset unless it has given up its resources; null: it may keep them.
 * The peer counts its wait from the last sign of life that it had from this node.
 */
export function letGoDeadline(state: AgentState, now: Instant): Instant | null {
  const { selfFencing, survey, identity } = state;
  if (!usesWatchdog(state) || hasPeer(state) || selfFencing.isResetting) return null;
  if (survey !== "done") return null;
  const apartMs = noticeSkewMs(identity.config.tokenTimeoutMs);
  const signedAt = lastSignAt(state, now);
  if (signedAt === null || hasLetGo(state, now)) return null;
  // After a restart it is unknown what the earlier agent wrote to the witness, and when.
  const hasStarted = isPeerNeverMet(state.arbitration);
  return signedAt + (hasStarted ? apartMs : spareMs(state) - apartMs);
}

/** Time of the last sign of life that the peer had; null: this node may keep its resources. */
function lastSignAt(state: AgentState, now: Instant): Instant | null {
  const { arbitration, identity } = state;
  // Its own link is down, or the peer went on without it: it began to give everything up at once.
  if (arbitration.peer === "lost" && wasEvicted(arbitration)) {
    return arbitration.lostUntilAt - identity.config.tokenTimeoutMs;
  }
  const witness = witnessInForce(state);
  const separation = witness?.separation ?? null;
  if (witness === null || separation === null || mayKeep(witness, now)) return null;
  const renewedAt = (witness.heldUntilAt ?? separation.beganAt) - witness.times.holdMs;
  return Math.max(separation.beganAt, renewedAt);
}

/**
 * Time that the peer waits beyond the watchdog's timeout; both nodes compute it in the same way.
 */
function spareMs(state: AgentState): number {
  const { here } = state.selfFencing;
  const asPeer = { ...state.selfFencing, there: here };
  return (resetWaitMs({ ...state, selfFencing: asPeer }) ?? 0) - (here?.timeoutMs ?? 0);
}

function hasLetGo(state: AgentState, now: Instant): boolean {
  const active = listActiveExclusive(state);
  if (active.length === 0) return true;
  const left = listLeftHere(state, now);
  return active.every((id) => left.has(id));
}

function isOverdue(state: AgentState, now: Instant): boolean {
  const dueAt = letGoDeadline(state, now);
  return dueAt !== null && now >= dueAt;
}

function settleFeeding(state: AgentState): AgentStep {
  const { selfFencing } = state;
  const isUsed = usesWatchdog(state);
  const isResetting = isUsed && selfFencing.isResetting;
  const feeding: WatchdogFeeding = isUsed ? (isResetting ? "starved" : "fed") : "off";
  if (feeding === selfFencing.feeding) return withoutEffects(state);
  const told = { ...state, selfFencing: { ...selfFencing, feeding, isResetting } };
  return perform(told, { kind: "watchdog", feeding });
}

/** Does not wait for the meeting: a probe may hold that up until this host has been reset. */
function tellPeer(state: AgentState, now: Instant): AgentStep {
  const { selfFencing, ring } = state;
  const { here, told, isResetting } = selfFencing;
  const isSame = told?.facts === here && told.isResetting === isResetting;
  const isKnown = isSame && told.ring === ring;
  if (here === null || isKnown || !hasPeer(state)) return withoutEffects(state);
  const telling = { ring, facts: here, isResetting };
  const noted = { ...state, selfFencing: { ...selfFencing, told: telling } };
  return send(noted, { kind: "watchdog", facts: here, isResetting }, now);
}

export function acceptWatchdog(state: AgentState, facts: WatchdogFacts): AgentStep {
  const noted = { ...state, selfFencing: { ...state.selfFencing, here: facts } };
  const { timeoutMs, problem } = facts;
  const line = log(problem === "" ? "info" : "warning", "watchdogChanged", { timeoutMs, problem });
  return perform(noted, line);
}

/**
 * Stops feeding the watchdog, because a resource cannot be stopped or an operator wants the reset.
 */
export function resetThisHost(state: AgentState, client: string): AgentStep {
  if (!usesWatchdog(state) || state.selfFencing.isResetting) return withoutEffects(state);
  const resetting = { ...state, selfFencing: { ...state.selfFencing, isResetting: true } };
  const timeoutMs = state.selfFencing.here?.timeoutMs ?? 0;
  return perform(resetting, log("error", "hostResets", { client, timeoutMs }));
}

/** Takes in the peer's report of its watchdog, and whether it is being reset. */
export function acceptPeerWatchdog(
  state: AgentState,
  { facts, isResetting }: { readonly facts: WatchdogFacts; readonly isResetting: boolean },
  now: Instant,
): AgentState {
  const peerResetsSince = isResetting ? now : null;
  return { ...state, selfFencing: { ...state.selfFencing, there: facts, peerResetsSince } };
}
