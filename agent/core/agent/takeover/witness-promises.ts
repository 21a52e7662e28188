/** Connects the promises of `witness/promises.ts` to the peer, the disk and the log. */

import type { Instant } from "../../../../base/index.ts";
import { knowsProperty, type PromiseReport, readProperty } from "../../model/index.ts";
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

export function settlePromises(state: AgentState, now: Instant): AgentStep {
  if (state.witness === null) return withoutEffects(state);
  return inTurn(timePromise(state, now), [
    (next) => exchange(next, now),
    (next) => store(next, now),
  ]);
}

/** Times the silence of a lost owner in tokens and ARP. The witness times its own part. */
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

/** The addresses that this agent will find had been released, which lifted the peer's promise. */
export function noteRightsLost(state: AgentState): AgentStep {
  return withoutEffects({ ...state, witness: state.witness && stopRelying(state.witness) });
}

function exchange(state: AgentState, now: Instant): AgentStep {
  const { witness, meeting, cib } = state;
  if (witness === null || !hasPeer(state) || !isMeetingOver(state)) return withoutEffects(state);
  const isSilent =
    isWitnessSilent(witness) &&
    witnessInForce(state) !== null &&
    readProperty(cib.properties, "witness-fail-static");
  const { state: promises, report } = exchangePromises(witness.promises, {
    isSilent,
    isOwner: isSilent && isOwner(state, witness),
    isPeerAble: knowsProperty(meeting.peerHello, "witness-fail-static"),
  });
  const next = withPromises(state, promises);
  return report === null
    ? withoutEffects(next)
    : send(next, { kind: "witnessPromise", report }, now);
}

/** A new agent that finds a promise assumes that the witness is still down, until it answers. */
function isWitnessSilent({ trouble, answeredAt, promises }: Witness): boolean {
  return trouble !== null || (answeredAt === null && (promises.isGiven || promises.isHeld));
}

/** A node stays the owner between the stop and the start of a restart. */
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
  // A new object would wake every client that watches the status.
  if (promises === state.witness?.promises) return state;
  return { ...state, witness: state.witness && { ...state.witness, promises } };
}
