/**
 * Answers the peer's guard when the peer's agent is down
 * (docs/develop/ownership.md#without-an-agent-the-guard-keeps-the-address). That guard keeps
 * serving, and sends one of two things in its heartbeat tokens: an offer to hand its addresses to
 * this node, or a request to restore addresses that no host has. The answer is in `state.offer`.
 */

import { type Instant, isSameAddress } from "../../../../base/index.ts";
import { compareCibVersion, isPeerNeverMet, type TokenFacts } from "../../model/index.ts";
import { listAddresses } from "../queries/addresses-elsewhere.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { listBarred } from "../queries/barred-resources.ts";
import { placeWithoutPeer } from "../queries/claim.ts";
import { findNic, listDeadNics } from "../queries/dead-nics.ts";
import { cloneOf, metaOf, viewOf } from "../queries/effective-values.ts";
import { mustFencePeer } from "../queries/fencing-due.ts";
import { isWorkUnderWay } from "../queries/inspected.ts";
import { isHeld } from "../queries/ownership.ts";
import { countVotes, hasOtherFiles, hasPeer } from "../queries/ring-members.ts";
import { explainNotReady } from "../queries/standby-verdict.ts";
import { lacksDevice } from "../queries/watchdog-wait.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { withoutEffects } from "../updates/effects.ts";
import { isOfferedFailing, probeOffered } from "./probe-offered.ts";

/** How long an answer is reused. Each takes a run of the scheduler, and an offer can last days. */
const ANSWER_EVERY_MS = 900;
/** If fencing takes longer than this, the peer's guard may restore its addresses meanwhile. */
const FENCING_MAX_MS = 15_000;
/** Time after which a failed takeover is tried again, unless a probe shows that the peer serves. */
const TAKEOVER_AGAIN_MS = 300_000;
/** How long a new agent waits for the owner's agent. It must exceed any delay of lb-backoff. */
const JOINT_START_MS = 5000;

const CANNOT_RUN = "not all of the addresses may run here";

/** Updates this node's answer to the offer or request of the peer's guard, if there is one. */
export function settleOffer(state: AgentState, now: Instant): AgentStep {
  const { peerFacts, offer, arbitration } = state;
  const isHeard = hasPeer(state) || arbitration.peerVoice !== "silent";
  if (peerFacts?.stance === "offers" && isHeard) return answerOffer(state, peerFacts, now);
  const isRequested = peerFacts?.signal === "asks" && state.heartbeat.linksUp.includes(true);
  if (isRequested) return withoutEffects(answerRestoreRequest(state, peerFacts, now));
  return withoutEffects(offer ? { ...state, offer: null, offeredService: null } : state);
}

/** The next time at which a refused offer may become acceptable; null if none is known. */
export function offerDeadline(state: AgentState, now: Instant): Instant | null {
  return state.offer === null ? null : jointStartEndsAt(state, now);
}

/**
 * Accepts the offer if this node would serve all addresses well, or if clients fail on the peer.
 */
function answerOffer(state: AgentState, facts: TokenFacts, now: Instant): AgentStep {
  const { offer } = state;
  const postponement = findObstacle(state, now) ?? findWait(state, now);
  if (postponement !== null) return withoutEffects(refuseForNow(state, postponement));
  if (now < (offer?.validUntil ?? now)) return withoutEffects(state);
  const startable = listStartable(state, facts, now);
  const isWhole = startable.length === facts.holds.length;
  const doubt = isWhole ? findDoubt(state, now) : CANNOT_RUN;
  // If clients fail on the peer, even a doubtful or partial takeover is better than none.
  const isLastResort = doubt !== null && startable.length > 0;
  const refusal = isLastResort && isOfferedFailing(state) ? null : doubt;
  const answered = { ...state, offer: { validUntil: now + ANSWER_EVERY_MS, refusal } };
  return isLastResort ? probeOffered(answered, now) : withoutEffects(answered);
}

/**
 * Answers a request to restore addresses that no host has. If this node cannot start them, it
 * declines the takeover with a reason, which allows the peer's guard to restore them.
 */
function answerRestoreRequest(state: AgentState, facts: TokenFacts, now: Instant): AgentState {
  if (now < (state.offer?.validUntil ?? now)) return state;
  const holds = listMissingIps(state, now);
  const isStartable = listStartable(state, { ...facts, holds }, now).length > 0;
  const failure = findTakeoverFailure(state, isStartable, now);
  const obstacle = failure ?? findObstacle(state, now) ?? (isStartable ? null : CANNOT_RUN);
  return {
    ...state,
    offer: { validUntil: now + ANSWER_EVERY_MS, refusal: holds.length === 0 ? null : obstacle },
    failedTakeover: failure === null ? state.failedTakeover : { at: now, failure },
  };
}

/** Lists the addresses that should be running on one host, and that this node does not hold. */
function listMissingIps(state: AgentState, now: Instant): readonly string[] {
  return listAddresses(viewOf(state, now, state.identity.peer.name))
    .filter(({ id }) => !isHeld(state, "local", id) && cloneOf(state.cib, id) === null)
    .filter(({ id }) => metaOf(state, id, now)["target-role"] !== "Stopped")
    .map(({ parameters }) => parameters["ip"] ?? "");
}

/** Says what went wrong in this node's attempt to take over; null if nothing did. */
function findTakeoverFailure(state: AgentState, isStartable: boolean, now: Instant): string | null {
  if (isFencingStuck(state, now)) return "fencing did not succeed";
  const [barred] = isStartable ? [] : listBarred(state, now);
  return barred === undefined ? null : `${barred.resource} did not start`;
}

/** Refuses the offer without an expiry time, so that the answer is checked again at every step. */
function refuseForNow(state: AgentState, refusal: string): AgentState {
  return state.offer?.refusal === refusal
    ? state
    : { ...state, offer: { validUntil: null, refusal } };
}

/** Says why this node could not take over even if the peer released; null if it could. */
function findObstacle(state: AgentState, now: Instant): string | null {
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

/** Says why it is better to wait for a moment while the peer still serves; null if it is not. */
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
 * The time until which a new agent waits for the peer's agent to start too; null if it does not
 * wait. Agents that failed together are usually repaired together. The wait for quorum is too short
 * for that, because a busy host spends much of it before it sends its first token.
 */
function jointStartEndsAt(state: AgentState, now: Instant): Instant | null {
  if (!isPeerNeverMet(state.ring) || state.wasUnblocked || isOfferedFailing(state)) return null;
  const endsAt = state.meeting.beganAt + JOINT_START_MS;
  return now < endsAt ? endsAt : null;
}

/** Says why clients would be served worse here than on the peer; null if no reason is known. */
function findDoubt(state: AgentState, now: Instant): string | null {
  const { failedTakeover: last, offeredService } = state;
  if (last !== null && (offeredService?.isServed || now < last.at + TAKEOVER_AGAIN_MS)) {
    return `in the last takeover, ${last.failure}`;
  }
  return explainNotReady(state);
}

/** True if the fence device fails or hangs, and no witness is about to decide in its place. */
function isFencingStuck(state: AgentState, now: Instant): boolean {
  const { open } = state.fencing;
  if (open === null || (state.isPeerBound && isWitnessWell(state))) return false;
  const isLate = open.phase === "running" && now >= open.beganAt + open.delayMs + FENCING_MAX_MS;
  return isLate || open.failedAttempts > 0;
}

/**
 * Lists the offered addresses that are no reason to refuse: those that would start here, and those
 * that need not move because they are deleted, cloned, disabled or unmanaged.
 */
function listStartable(state: AgentState, { holds, cibVersion }: TokenFacts, now: Instant) {
  const { cib, identity } = state;
  const addresses = listAddresses(viewOf(state, now, identity.peer.name));
  const placements = placeWithoutPeer(state, now);
  const deadNics = listDeadNics(state, now);
  return holds.filter((ip) => {
    const address = addresses.find(({ parameters }) => isSameAddress(parameters["ip"] ?? "", ip));
    // An unknown address has been deleted, unless this node's configuration is the older one.
    if (address === undefined) return compareCibVersion(cib.version, cibVersion) >= 0;
    const { id } = address;
    if (deadNics.some(({ nic }) => nic === findNic(state, address))) return false;
    if (placements[id] === identity.local.name || cloneOf(cib, id) !== null) return true;
    if (metaOf(state, id, now)["target-role"] === "Stopped") return true;
    // The peer's guard keeps an unmanaged address, provided that it has the same configuration.
    return compareCibVersion(cib.version, cibVersion) === 0 && listUnmanaged(state, now).has(id);
  });
}
