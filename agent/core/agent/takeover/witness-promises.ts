/**
 * While the witness is down, the standby promises not to take over, so that the owner can serve
 * without a witness lease. The witness module has that protocol. This file connects it to the
 * peer, the disk and the log.
 */

import type { Instant } from "../../../../base/index.ts";
import { type PromiseReport, readProperty } from "../../model/index.ts";
import {
  exchangePromises,
  isPeerUnleased,
  notePromisesWritten,
  type Promises,
  stopRelying,
  storePromises,
  type Witness,
} from "../../witness/index.ts";
import { witnessInForce } from "../queries/fencing-due.ts";
import { isServing } from "../queries/ownership.ts";
import { promiseTimeoutMs } from "../queries/promise-timeout.ts";
import { hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { dropEvent, inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { send } from "../updates/ring-updates.ts";

/** Exchanges promises with the peer, and writes them to disk when they change. */
export function settlePromises(state: AgentState, now: Instant): AgentStep {
  if (state.witness === null) return withoutEffects(state);
  return inTurn(timePromise(state, now), [
    (next) => exchange(next, now),
    (next) => store(next, now),
  ]);
}

/**
 * Measures, for `witness-promise-timeout`, how long a lost owner has sent no heartbeat and answered
 * no probe. The witness module separately measures how long that owner has not written to etcd.
 */
function timePromise(state: AgentState, now: Instant): AgentState {
  const { witness, arbitration } = state;
  if (witness === null) return state;
  const { peer, peerVoice, targets, answers, couldAsk } = arbitration;
  const isUnanswered = targets.length > 0 && answers.length === 0 && couldAsk;
  const isSilent =
    isPeerUnleased(witness) && peer === "lost" && peerVoice === "silent" && isUnanswered;
  const afterMs = isSilent ? promiseTimeoutMs(state, now) : null;
  if (afterMs === (witness.promiseTimeout?.afterMs ?? null)) return state;
  const promiseTimeout = afterMs === null ? null : { silentSince: now, afterMs };
  return { ...state, witness: { ...witness, promiseTimeout } };
}

/**
 * Stops relying on the peer's promise. Before this agent started, the guard had released the
 * addresses, and that freed the peer from its promise.
 */
export function noteRightsLost(state: AgentState): AgentStep {
  return withoutEffects({ ...state, witness: state.witness && stopRelying(state.witness) });
}

function exchange(state: AgentState, now: Instant): AgentStep {
  const { witness, cib } = state;
  if (witness === null || !hasPeer(state) || !isMeetingOver(state)) return withoutEffects(state);
  const isSilent =
    isWitnessSilent(witness) &&
    witnessInForce(state) !== null &&
    readProperty(cib.properties, "witness-fail-static");
  const { state: promises, report } = exchangePromises(witness.promises, {
    isSilent,
    isOwner: isSilent && isOwner(state, witness),
  });
  const next = withPromises(state, promises);
  return report === null
    ? withoutEffects(next)
    : send(next, { kind: "witnessPromise", report }, now);
}

/** A new agent that finds a stored promise assumes that the witness is down until it answers. */
function isWitnessSilent({ trouble, answeredAt, promises }: Witness): boolean {
  return trouble !== null || (answeredAt === null && (promises.isGiven || promises.isHeld));
}

/** True if this node serves. It stays the owner between the stop and the start of a restart. */
function isOwner(state: AgentState, { promises }: Witness): boolean {
  if (state.stopping !== null) return false;
  if (isServing(state, "local")) return true;
  return promises.isHeld && !isServing(state, "peer");
}

function store(state: AgentState, now: Instant): AgentStep {
  if (state.witness === null) return withoutEffects(state);
  const { state: promises, write } = storePromises(state.witness.promises, now);
  if (write === null) return withoutEffects(state);
  return perform(withPromises(state, promises), { kind: "writePromises", promises: write });
}

export function acceptPromiseReport(state: AgentState, received: PromiseReport): AgentStep {
  if (state.witness === null) return dropEvent(state);
  return withoutEffects(withPromises(state, { ...state.witness.promises, received }));
}

/** Notes the end of a write of the promises, and logs if this node's promise began or ended. */
export function acceptPromisesWritten(
  state: AgentState,
  problem: string | null,
  now: Instant,
): AgentStep {
  if (state.witness === null) return dropEvent(state);
  const before = state.witness.promises;
  const promises = notePromisesWritten(before, problem, now);
  const next = withPromises(state, promises);
  const isGiven = promises.stored?.isGiven === true;
  if (problem !== null || isGiven === (before.stored?.isGiven === true))
    return withoutEffects(next);
  return perform(next, log("info", "witnessChanged", { is: isGiven ? "promised" : "released" }));
}

function withPromises(state: AgentState, promises: Promises): AgentState {
  // Unchanged promises keep the same state object, or every client of the status would be woken.
  if (promises === state.witness?.promises) return state;
  return { ...state, witness: state.witness && { ...state.witness, promises } };
}
