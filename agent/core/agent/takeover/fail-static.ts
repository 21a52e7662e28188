/**
 * Answers a peer's guard that has no agent (docs/decisions/0007). It offers its addresses, or asks
 * whether it may put them back.
 */

import { type Instant, isSameAddress } from "../../../../base/index.ts";
import { compareCibVersion, isPeerNeverMet, type TokenFacts } from "../../model/index.ts";
import { listAddresses } from "../queries/addresses-elsewhere.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { listBarred } from "../queries/barred-resources.ts";
import { placeWithoutPeer } from "../queries/claim.ts";
import { findNic, listDeadNics } from "../queries/dead-nics.ts";
import { cloneOf, metaOf, viewOf } from "../queries/effective-values.ts";
import { lacksDevice, mustFencePeer } from "../queries/fencing-due.ts";
import { isWorkUnderWay } from "../queries/inspected.ts";
import { isHeld } from "../queries/ownership.ts";
import { countVotes, hasOtherFiles, hasPeer } from "../queries/ring-members.ts";
import { explainNotReady } from "../queries/standby-verdict.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { withoutEffects } from "../updates/effects.ts";
import { isOfferedFailing, probeOffered } from "./probe-offered.ts";

/** An answer takes a run of the scheduler, and an offer may stand for days. */
const ANSWER_EVERY_MS = 900;
/** Clients get their address back if a fence device takes longer. The fencing goes on. */
const FENCING_MAX_MS = 15_000;
/** Time until a failed takeover is tried again, if no probe shows that the peer serves. */
const TAKEOVER_AGAIN_MS = 300_000;
/** How long a new agent waits for the owner's agent. It must exceed any delay of lb-backoff. */
const JOINT_START_MS = 5000;

const CANNOT_RUN = "not all of the addresses may run here";

/** Decides whether this node would take the addresses of the peer's guard. */
export function settleOffer(state: AgentState, now: Instant): AgentStep {
  const { peerFacts, offer, arbitration } = state;
  const isHeard = hasPeer(state) || arbitration.peerVoice !== "silent";
  if (peerFacts?.stance === "offers" && isHeard) return answerOffer(state, peerFacts, now);
  const isAsked = peerFacts?.signal === "asks" && state.heartbeat.linksUp.includes(true);
  if (isAsked) return withoutEffects(answerRequest(state, peerFacts, now));
  return withoutEffects(offer ? { ...state, offer: null, offeredService: null } : state);
}

/** The next time at which a refused offer may become acceptable; null: none is known. */
export function offerDeadline(state: AgentState, now: Instant): Instant | null {
  return state.offer === null ? null : jointStartEndsAt(state, now);
}

function answerOffer(state: AgentState, facts: TokenFacts, now: Instant): AgentStep {
  const { offer } = state;
  const delay = findDelay(state, now) ?? findWait(state, now);
  if (delay !== null) return withoutEffects(withDelay(state, delay));
  if (now < (offer?.validUntil ?? now)) return withoutEffects(state);
  const startable = listStartable(state, facts, now);
  const isWhole = startable.length === facts.holds.length;
  const doubt = isWhole ? findDoubt(state, now) : CANNOT_RUN;
  // Once clients fail on the peer, any attempt is better than none.
  const isLastResort = doubt !== null && startable.length > 0;
  const refusal = isLastResort && isOfferedFailing(state) ? null : doubt;
  const answered = { ...state, offer: { validUntil: now + ANSWER_EVERY_MS, refusal } };
  return isLastResort ? probeOffered(answered, now) : withoutEffects(answered);
}

/** No host has the addresses. This node leaves them to the peer only if it cannot start them. */
function answerRequest(state: AgentState, facts: TokenFacts, now: Instant): AgentState {
  if (now < (state.offer?.validUntil ?? now)) return state;
  const holds = listAddresses(viewOf(state, now, state.identity.peer.name))
    .filter(({ id }) => !isHeld(state, "local", id) && cloneOf(state.cib, id) === null)
    .filter(({ id }) => metaOf(state, id, now)["target-role"] !== "Stopped")
    .map(({ parameters }) => parameters["ip"] ?? "");
  const isStartable = listStartable(state, { ...facts, holds }, now).length > 0;
  const [barred] = isStartable ? [] : listBarred(state, now);
  const failure = isFencingStuck(state, now)
    ? "fencing did not succeed"
    : barred && `${barred.resource} did not start`;
  const obstacle = failure ?? findDelay(state, now) ?? (isStartable ? null : CANNOT_RUN);
  return {
    ...state,
    offer: { validUntil: now + ANSWER_EVERY_MS, refusal: holds.length === 0 ? null : obstacle },
    failedTakeover: failure === undefined ? state.failedTakeover : { at: now, failure },
  };
}

function withDelay(state: AgentState, refusal: string): AgentState {
  return state.offer?.refusal === refusal
    ? state
    : { ...state, offer: { validUntil: null, refusal } };
}

/** What would delay a takeover, besides the peer's hold on its addresses; null: nothing. */
function findDelay(state: AgentState, now: Instant): string | null {
  if (state.survey !== "done") return "this node is still probing its resources";
  if (state.isDropping) return "this node is still stopping resources";
  if (countVotes(state, now).isWaiting) return "this node has no quorum";
  if (hasOtherFiles(state)) return "the cluster files differ";
  if (lacksDevice(state)) return "fencing is on, and has no device";
  return mustFencePeer(state) || isWitnessWell(state) ? null : "the witness does not answer";
}

function isWitnessWell(state: AgentState): boolean {
  return (state.witness?.trouble ?? null) === null;
}

/** What is worth waiting for while the peer still serves; null: nothing. */
function findWait(state: AgentState, now: Instant): string | null {
  if (hasPeer(state)) return null;
  if (mustFencePeer(state) && now < state.arbitration.lostUntilAt) {
    return "its agent gets time to restart before it is fenced";
  }
  if (jointStartEndsAt(state, now) !== null) return "the other agent gets time to start";
  return state.retries.length > 0 && isWorkUnderWay(state)
    ? "a failed start is being retried"
    : null;
}

/**
 * Agents that failed together are usually repaired together. The wait for quorum does not cover
 * that, because a busy host spends much of it before its first token. Null: there is no such wait.
 */
function jointStartEndsAt(state: AgentState, now: Instant): Instant | null {
  if (!isPeerNeverMet(state.ring) || state.wasUnblocked || isOfferedFailing(state)) return null;
  const endsAt = state.meeting.beganAt + JOINT_START_MS;
  return now < endsAt ? endsAt : null;
}

/** Why clients would fare worse here than on a host that serves them; null: nothing is known. */
function findDoubt(state: AgentState, now: Instant): string | null {
  const { failedTakeover: last, offeredService } = state;
  if (last !== null && (offeredService?.isServed || now < last.at + TAKEOVER_AGAIN_MS)) {
    return `in the last takeover, ${last.failure}`;
  }
  return explainNotReady(state);
}

/** True when a device fails or hangs, and no witness is about to decide in its place. */
function isFencingStuck(state: AgentState, now: Instant): boolean {
  const { open } = state.fencing;
  if (open === null || (state.isPeerBound && isWitnessWell(state))) return false;
  const isLate = open.phase === "running" && now >= open.beganAt + open.delayMs + FENCING_MAX_MS;
  return isLate || open.failedAttempts > 0;
}

/** The offered addresses that would start here, or are not meant to. */
function listStartable(state: AgentState, { holds, cibVersion }: TokenFacts, now: Instant) {
  const { cib, identity } = state;
  const addresses = listAddresses(viewOf(state, now, identity.peer.name));
  const placements = placeWithoutPeer(state, now);
  const deadNics = listDeadNics(state, now);
  return holds.filter((ip) => {
    const address = addresses.find(({ parameters }) => isSameAddress(parameters["ip"] ?? "", ip));
    // It has been deleted, unless this node's configuration is the older one.
    if (address === undefined) return compareCibVersion(cib.version, cibVersion) >= 0;
    const { id } = address;
    if (deadNics.some(({ nic }) => nic === findNic(state, address))) return false;
    if (placements[id] === identity.local.name || cloneOf(cib, id) !== null) return true;
    if (metaOf(state, id, now)["target-role"] === "Stopped") return true;
    // The guard does not release an address that it knows to be unmanaged.
    return compareCibVersion(cib.version, cibVersion) === 0 && listUnmanaged(state, now).has(id);
  });
}
