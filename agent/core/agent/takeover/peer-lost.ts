/**
 * The takeover, step by step, from the first missed token to the verdict
 * (docs/develop/ownership.md):
 *
 *   1. suspected ──token timeout──▶ 2. lost ──3. quorum, 4. evidence──▶ 5. gone, or 6. withheld
 *
 * The last part of the file computes these steps in advance, for the profile `instant`.
 */

import { type Instant, identifyServer } from "../../../../base/index.ts";
import {
  decidePresence,
  isClaiming,
  isForbidden,
  isSilentEarly,
  needsNeighbours,
  noteHeard,
  noteLoss,
  noteLossyLink,
  notePeerJoined,
  noteProbed,
  noteSuspicion,
  noteTargets,
  noteVoice,
  SILENT_PROBES_NEEDED,
  stepArbitration,
  type Veto,
} from "../../arbitration/index.ts";
import { listDevices } from "../../fencing/index.ts";
import {
  type AgentEffect,
  type AgentEvent,
  HELD_FOR_AGENT_MAX_MS,
  isAddressAgent,
  isInstant,
  isPeerAgentDown,
  isPeerNeverMet,
  type LeftToOthers,
  listPrimitives,
  type PeerLoss,
  type PeerReception,
  type ProbeTarget,
} from "../../model/index.ts";
import {
  endOverruling,
  FENCING_FIRST_MS,
  isReleaseBinding,
  mayTakeOver,
  noteApart,
  notePeerToken,
  noteSuspected,
  noteTogether,
} from "../../witness/index.ts";
import { forgetGone, withPeerHistory } from "../operations/histories.ts";
import { lacksArpEvidence, listAddressIds, listPeerHosts } from "../queries/addresses-elsewhere.ts";
import { findWhetherTakesOver, placeWithoutPeer } from "../queries/claim.ts";
import { cloneOf } from "../queries/effective-values.ts";
import {
  awaitsFencing,
  isFencingBacked,
  listEvidence,
  mayPeerStillRun,
  mustFencePeer,
  needsPing,
  weighAnswers,
  witnessInForce,
} from "../queries/fencing-due.ts";
import { isWorkUnderWay } from "../queries/inspected.ts";
import { markLeftThere } from "../queries/left-at-loss.ts";
import {
  isServing,
  listInHandover,
  listOnlyMarked,
  listUnreleasedIds,
} from "../queries/ownership.ts";
import {
  hasPeerAddress,
  listPromotedHere,
  listStartedHere,
  listStartedOnPeer,
} from "../queries/recent-results.ts";
import {
  countVotes,
  hasOtherFiles,
  hasPeer,
  isDcHere,
  isMeetingOver,
  isRingOfTwo,
} from "../queries/ring-members.ts";
import { usesShortWait } from "../queries/short-wait.ts";
import { judgeStandby } from "../queries/standby-verdict.ts";
import { hasSameWatchContext } from "../queries/watched-service.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { RingChange } from "../state/ring-part.ts";
import { NO_TERMS, NOTHING_OWN, type TakeoverPart } from "../state/takeover-part.ts";
import { explainTakeoverHold } from "../status/describe-warnings.ts";
import { dropEvent, log, perform, withoutEffects } from "../updates/effects.ts";
import { notePeerSign } from "../updates/fencing-updates.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { notePlaced } from "../updates/takeover-updates.ts";
import {
  areAddressesReleased,
  classifyLoss,
  keepsOwnershipRecord,
  mayRunServersAlone,
} from "./classify-loss.ts";
import { markAfterRelease, markAtLoss, markAtStart } from "./peer-mark.ts";
import {
  acceptReach,
  isPeerSaidOff,
  NEIGHBOUR_PROBE_ID,
  noteTakeover,
} from "./unheard-takeover.ts";
import { overruleWitness } from "./witness-events.ts";

// 1. The peer is suspected.

/** Half of the token timeout has passed in silence: the peer's addresses are probed. */
export function notePeerSuspected(
  state: AgentState,
  isLinkLossy: boolean,
  now: Instant,
): AgentState {
  const suspected = noteSuspicion(state.arbitration, listEvidence(state, now), now);
  const arbitration = isLinkLossy ? noteLossyLink(suspected) : suspected;
  return { ...state, arbitration, witness: state.witness && noteSuspected(state.witness) };
}

/** The suspicion was wrong. */
export function notePeerHeard(state: AgentState): AgentState {
  return { ...state, arbitration: noteHeard(state.arbitration) };
}

// 2. The peer is lost. Both nodes compute from the same facts which resources each may restart by
// itself, so no resource is on both lists.

/**
 * Returns the takeover's state for a new ring. If the peer is gone from it, this node notes what it
 * may restart by itself, starts to probe the peer's addresses, and informs the witness.
 */
export function takeoverAfterRing(
  state: AgentState,
  change: RingChange,
  now: Instant,
): Partial<TakeoverPart> {
  const { arbitration, witness } = state;
  if (isRingOfTwo(change)) {
    const together = witness && noteTogether(witness);
    // An operator's confirmation that the peer is off ends here too.
    const forgotten = {
      terms: NO_TERMS,
      failedTakeover: null,
      faultAtLoss: null,
      wasUnblocked: false,
    };
    return { arbitration: notePeerJoined(arbitration), witness: together, ...forgotten };
  }
  const own: Partial<TakeoverPart> = hasPeer(state)
    ? { ...noteOwn(state, now), isServiceStranded: false }
    : {};
  const loss = classifyLoss(state, change, now);
  if (loss === "neverMet") return { peerMark: markAtStart(state), ...own };
  const lost: Partial<TakeoverPart> = {
    ...own,
    faultAtLoss: isPeerAgentDown(change) ? judgeStandby(state, true).fault : null,
    arbitration: arbitrationAfterLoss(state, loss, now),
    witness: witnessAfterLoss(state, change, loss, now),
    lastRelease: null,
  };
  if (areAddressesReleased(loss)) {
    const peerMark = markAfterRelease(state, own.peerMark ?? state.peerMark);
    return { ...lost, peerMark, lastRelease: { at: now, resources: listStartedOnPeer(state) } };
  }
  switch (loss) {
    case "evicted":
      // The peer may have started anything, so this node restarts nothing without evidence.
      return { ...lost, ownAtLoss: NOTHING_OWN };
    case "agentDownWithAddresses": {
      const peerLeftUntilAt = now + HELD_FOR_AGENT_MAX_MS;
      return { ...lost, peerLeftUntilAt, hasPeerLeftRecord: keepsOwnershipRecord(state) };
    }
    default:
      return lost;
  }
}

/** Starts to probe whether the peer still holds its addresses, or has taken over this node's. */
export function doubtPeer(
  state: AgentState,
  loss: "neverMet" | "evicted",
  now: Instant,
): AgentState {
  return { ...state, arbitration: arbitrationAfterLoss(state, loss, now) };
}

function arbitrationAfterLoss(state: AgentState, loss: PeerLoss, now: Instant) {
  const targets = listEvidence(state, now);
  const timeoutsToWait = countTimeoutsToWait(state, loss);
  return noteLoss(state.arbitration, { loss, targets, timeoutsToWait }, now);
}

/** Number of token timeouts that the peer gets to come back before a takeover may begin. */
function countTimeoutsToWait(state: AgentState, loss: PeerLoss): number {
  const forRestart = Math.ceil(HELD_FOR_AGENT_MAX_MS / state.identity.config.tokenTimeoutMs);
  switch (loss) {
    case "neverMet": {
      // Two nodes that start at the same moment wait for different times, so that the second finds
      // the address of the first. An empty cluster has nothing that both could start.
      const isEmpty = state.wasUnblocked && state.cib.resources.length === 0;
      return isEmpty ? 0 : state.identity.local.id;
    }
    case "evicted":
      return isReleaseBinding(witnessInForce(state)) ? 0 : 1;
    case "agentDownWithAddresses":
      // The agent may only be restarting, which is no reason to fence its host.
      return mustFencePeer(state) || mayRunServersAlone(state) ? forRestart : 1;
    case "agentDownWithServers":
      return forRestart;
    default:
      return 1;
  }
}

function witnessAfterLoss(state: AgentState, change: RingChange, loss: PeerLoss, now: Instant) {
  const { witness, arbitration, meeting } = state;
  if (witness === null) return null;
  // A peer that evicts this node and is heard is running, whatever an operator has said about it.
  const isPeerOn = loss === "evicted" && arbitration.peerVoice !== "silent";
  const facts = {
    ...change,
    loss,
    graceMs: isFencingBacked(state) ? FENCING_FIRST_MS : 0,
    // Only the peer's hello proves that its agent has seen the ring that has just ended.
    isUnconfirmed: hasPeer(state) && meeting.peerHello === null,
    ...findShortWait(state, change, now),
  };
  return noteApart(isPeerOn ? endOverruling(witness) : witness, facts, now);
}

/**
 * The start of the witness's short wait. The peer's guard counts it from its last token, or from
 * the message in which it agreed to that wait, whichever is later.
 */
function findShortWait(state: AgentState, { silentForMs }: RingChange, now: Instant) {
  if (silentForMs === undefined || !hasPeer(state) || !usesShortWait(state)) return {};
  return { shortSince: Math.max(now - silentForMs, state.terms.receivedAt) };
}

function noteOwn(state: AgentState, now: Instant): Partial<TakeoverPart> {
  const peerMark = markAtLoss(state, now);
  const { peerHello } = state.meeting;
  const peerKnowsUnheard = peerHello ? peerHello.isUnheard !== undefined : state.peerKnowsUnheard;
  const isPeerBound = findPeerBound(state);
  return { ownAtLoss: listOwn(state), peerMark, isPeerBound, peerKnowsUnheard };
}

/**
 * True if the peer also lets the witness decide when fencing fails. Only a finished meeting proves
 * that it has the same properties.
 */
function findPeerBound(state: AgentState): boolean {
  const isAble = state.meeting.peerHello?.backsFencing === true;
  return isAble && isFencingBacked(state) && isMeetingOver(state);
}

/**
 * Lists the resources that are only on this node when the ring of two ends, and those that the DC
 * here was restarting in place. The peer cannot have them, because a start here follows a confirmed
 * stop there.
 */
export function listOwn(state: AgentState): LeftToOthers {
  const started = [...listStartedHere(state), ...listRestarting(state, "start")];
  const promoted = [...listPromotedHere(state), ...listRestarting(state, "promote")];
  const open = listInHandover(state);
  return {
    started: [...new Set(started)].filter((id) => !open.includes(id)),
    promoted: [...new Set(promoted)],
  };
}

/** Lists the resources that the DC here is restarting on this node, at any stage. */
function listRestarting(state: AgentState, up: "start" | "promote"): readonly string[] {
  if (state.walk === null || !isDcHere(state)) return [];
  const { name } = state.identity.local;
  const orders = state.walk.actions.flatMap(({ node, task }) =>
    node === name && task.kind === "operation" ? [task.order] : [],
  );
  const idsOf = (operation: string): readonly string[] =>
    orders.filter((order) => order.operation === operation).map(({ resource }) => resource);
  const down = idsOf(up === "start" ? "stop" : "demote");
  return idsOf(up).filter((id) => down.includes(id));
}

// 3. Quorum says whether one node may act at all.

/**
 * Notes a change of quorum. When a node that started alone stops waiting for its peer, the
 * addresses are probed again.
 */
export function settleQuorum(state: AgentState, now: Instant): AgentStep {
  const quorum = countVotes(state, now);
  if (quorum.isQuorate === state.wasQuorate) return withoutEffects(state);
  const changed = withPlanDue({ ...state, wasQuorate: quorum.isQuorate }, "quorum");
  const line = log("info", "quorumChanged", { isQuorate: quorum.isQuorate });
  const startsAlone = quorum.isQuorate && !hasPeer(state) && isPeerNeverMet(state.arbitration);
  if (!startsAlone) return perform(changed, line);
  return perform(doubtPeer(changed, "neverMet", now), line);
}

/** Notes whether this host has another address in the place of its node's. */
export function noteOwnAddress(state: AgentState, isForeign: boolean): AgentStep {
  return withoutEffects({ ...state, hasForeignAddress: isForeign });
}

/** An operator confirms that the other node is off, so this one need not wait for it. */
export function unblockQuorum(state: AgentState): AgentState {
  const placed = notePlaced(overruleWitness(state), listOnlyMarked(state));
  return { ...placed, wasUnblocked: !hasPeer(state) };
}

// 4. Evidence comes in. That of the witness is in witness-events.ts.

/**
 * Notes that tokens of a lost peer have started or stopped arriving. If the peer had counted as
 * gone, each node keeps what it has from now on.
 */
export function notePeerVoice(state: AgentState, voice: PeerReception, now: Instant): AgentState {
  const wasGone = decidePresence(state.arbitration) === "offline";
  const ownAtLoss = voice === "deaf" && wasGone ? listOwn(state) : state.ownAtLoss;
  const arbitration = noteVoice(state.arbitration, voice, now);
  const witness = state.witness && notePeerToken(state.witness, now);
  return { ...notePeerSign(state, now), ownAtLoss, arbitration, witness };
}

/** Id of the ping to a peer that is still a member. The probes of `arbitration` count from 1. */
const MEMBER_PROBE_ID = 0;

/** A firewall may have changed, so each inspection is followed by another ping. */
export function pingAgain(state: AgentState): AgentStep {
  return withoutEffects({ ...state, pingedAtEpoch: null });
}

/** Finds out whether the peer answers pings at all, where that will matter once it is lost. */
export function pingMember(given: AgentState, now: Instant): AgentStep {
  const pingedAtEpoch = hasPeer(given) ? given.cib.version.epoch : null;
  if (pingedAtEpoch === given.pingedAtEpoch) return withoutEffects(given);
  const state = { ...given, pingedAtEpoch };
  const isProtected = listDevices(state.cib).length > 0 || state.witness?.keepsRecords === true;
  if (!hasPeer(state) || !isProtected || lacksArpEvidence(state, now)) return withoutEffects(state);
  // The wait exceeds the token timeout, so a peer that crashes meanwhile is lost before this probe
  // ends, and does not count as one that drops pings.
  const how = { waitMs: 2 * state.identity.config.tokenTimeoutMs, requests: 1 };
  const targets = listPeerHosts(state);
  return perform(state, { kind: "probeAddresses", probeId: MEMBER_PROBE_ID, targets, ...how });
}

export function acceptProbe(
  state: AgentState,
  probed: Omit<AgentEvent & { readonly kind: "addressesProbed" }, "kind">,
  now: Instant,
): AgentStep {
  if (probed.probeId === NEIGHBOUR_PROBE_ID)
    return acceptReach(state, probed.reach ?? "unknown", now);
  if (probed.probeId === MEMBER_PROBE_ID && hasPeer(state)) {
    const answersPings = probed.answers.some(({ answeredBy }) => answeredBy !== null);
    const isKnown = probed.answers.some(({ couldAsk }) => couldAsk);
    return withoutEffects(isKnown ? { ...state, answersPings } : state);
  }
  if (state.arbitration.openProbeId !== probed.probeId) return dropEvent(state);
  const answers = weighAnswers(state, probed.answers, now);
  const arbitration = noteProbed(state.arbitration, answers, now, probed);
  const isSilent = isClaiming(arbitration);
  // The scheduler is slow, so it runs once for each period of silence. With a witness a negative
  // result is checked again, or a node that has become able to serve would never ask for the lease.
  const mayBeFitNow = !state.wouldTakeOver && !hasPeer(state) && witnessInForce(state) !== null;
  const isFound = isSilent && isClaiming(state.arbitration) && !mayBeFitNow;
  const wouldTakeOver = isFound
    ? state.wouldTakeOver
    : isSilent && findWhetherTakesOver(state, now);
  // An answer is a sign of life: the wait for that host's watchdog starts again.
  const isThere = arbitration.answers.length > 0 && !hasPeer(state);
  const signed = isThere ? notePeerSign(state, now) : state;
  const isServiceStranded = hasStrandedService(state, now);
  const noted = { ...signed, arbitration, wouldTakeOver, isServiceStranded };
  const isGone = isSilentEarly(arbitration, now) && hasPeerAddress(state);
  if (isGone && !isForbidden(findVeto(noted, now))) {
    return perform(noted, { kind: "peerSilent" });
  }
  const [is] = arbitration.answers;
  const { peer, wasAnswered } = state.arbitration;
  const isNews = peer === "lost" && is !== undefined && !wasAnswered;
  if (!isNews) return withoutEffects(noted);
  const fields = { peer: state.identity.peer.name, ip: is.ip, answeredBy: is.answeredBy ?? "" };
  return perform(noted, log("warning", "peerHeld", fields));
}

/** True if the peer was lost in the middle of a move, and no host has the address or its server. */
function hasStrandedService(state: AgentState, now: Instant): boolean {
  if (hasPeer(state) || !awaitsFencing(state, now) || isServing(state, "peer")) return false;
  const own = [...state.ownAtLoss.started, ...listUnreleasedIds(state, "local")];
  const servers = listPrimitives(state.cib)
    .filter((one) => identifyServer(one) !== null && cloneOf(state.cib, one.id) === null)
    .map(({ id }) => id);
  const missing = [...listAddressIds(state.cib), ...servers].filter((id) => !own.includes(id));
  if (missing.length === 0) return false;
  const placements = placeWithoutPeer(state, now);
  return missing.some((id) => placements[id] === state.identity.local.name);
}

// 5. The verdict.

/**
 * Probes addresses when that is due, and frees the peer's resources once the evidence allows it.
 */
export function settleArbitration(state: AgentState, now: Instant): AgentStep {
  const wasHeld = decidePresence(state.arbitration) === "held";
  // The list is built only while probing: it can be long, and this runs for every event.
  const asked = state.arbitration.isProbing
    ? noteTargets(state.arbitration, listEvidence(state, now))
    : state.arbitration;
  const { state: arbitration, probe } = stepArbitration(asked, now, findVeto(state, now));
  const stepped = arbitration === state.arbitration ? state : { ...state, arbitration };
  const hosts = needsPing(state) ? { hosts: state.identity.peer.addresses } : {};
  const effects: readonly AgentEffect[] =
    probe === null ? [] : [{ ...probe, ...hosts, ...chooseLinks(state, probe.targets) }];
  const isFreed = wasHeld && decidePresence(arbitration) === "offline";
  if (!isFreed) return { state: stepped, effects };
  const peer = state.identity.peer.name;
  const left = withPeerHistory(stepped, markLeftThere(stepped));
  const noted = { ...left, unheard: noteTakeover(state, now) };
  const freed = withPlanDue(forgetGone(noted), "takeover");
  const reach = noted.unheard?.isQuiet ? "nobody" : "unknown";
  const fields = noted.unheard === null ? { peer } : { peer, reach };
  return perform(freed, ...effects, log("warning", "takeoverAllowed", fields));
}

/** Says on which links a probe also checks that this host hears its neighbours. */
function chooseLinks(state: AgentState, targets: readonly ProbeTarget[]) {
  const { arbitration, identity } = state;
  // A peer that is known to be off serves nobody.
  if (!needsNeighbours(arbitration) || isPeerSaidOff(state)) return {};
  // With this profile the heartbeat process takes over from a member before an answer could come.
  if (isInstant(identity.config) && state.wereBothSeen) return {};
  const neighboursOf = targets.filter(({ isHost }) => isHost !== true);
  if (neighboursOf.length === 0) return {};
  return { neighboursOf, isRepeated: arbitration.probedAt !== null };
}

function findVeto(state: AgentState, now: Instant): Veto {
  const witness = witnessInForce(state);
  return {
    hasOtherFiles: hasOtherFiles(state),
    isDropping: state.isDropping,
    isPeerHolding: state.ceded.some(({ isHeard }) => isHeard),
    mustFence: awaitsFencing(state, now),
    lacksWitness: witness !== null && !mayTakeOver(witness, now),
    mayStillRun: mayPeerStillRun(state, now),
  };
}

// 6. A withheld takeover is logged with its reason. Otherwise the log would be silent during such
// an outage.

/** Gathering evidence takes time, so a takeover within this time does not count as withheld. */
const SAID_AFTER_MS = 1000;
/** Minimum time between two logged reasons. */
const SAID_EVERY_MS = 10_000;

export function settleWithheld(state: AgentState, now: Instant): AgentStep {
  const { withheld, ring, survey, identity } = state;
  const isLost = ring !== null && !hasPeer(state) && survey === "done";
  const isHeld = isLost && decidePresence(state.arbitration) === "held";
  const peer = identity.peer.name;
  if (!isHeld) {
    if (withheld === null) return withoutEffects(state);
    const ended = { ...state, withheld: null };
    if (withheld.said === null) return withoutEffects(ended);
    const fields = { peer, isOver: true, forMs: now - withheld.sinceAt };
    return perform(ended, log("info", "takeoverWithheld", fields));
  }
  if (withheld === null)
    return withoutEffects({ ...state, withheld: { sinceAt: now, said: null } });
  const { sinceAt, said } = withheld;
  const isDue = now >= (said === null ? sinceAt + SAID_AFTER_MS : said.at + SAID_EVERY_MS);
  if (!isDue) return withoutEffects(state);
  const hold = explainTakeoverHold(state, now);
  if (hold === null) return withoutEffects(state);
  const { kind, ...words } = hold;
  // The probe between two answers of an address is no new reason.
  if (said !== null && (kind === said.kind || kind === "probing")) return withoutEffects(state);
  const noted = { ...state, withheld: { sinceAt, said: { kind, at: now } } };
  const fields = { peer, isOver: false, forMs: now - sinceAt, ...words };
  return perform(noted, log("warning", "takeoverWithheld", fields));
}

// With the profile `instant`, the heartbeat process adds the addresses without waiting for this
// agent (docs/decisions/0038). It may add only those that the steps above would start first.

/** Time for which the state must be stable before a takeover is prepared. */
const PREPARED_AFTER_MS = 200;
/** Time after which it is prepared again, because rules may depend on the date. */
const PREPARED_FOR_MS = 10_000;
/** With more resources the steps would hold up this process, and the starts take longer anyway. */
const PREPARED_RESOURCES_MAX = 24;
const PREPARED_STARTS_MAX = 4;

type StepAgent = (state: AgentState, event: AgentEvent, now: Instant) => AgentStep;

/** Prepares the takeover, and withdraws it in the same step in which any of its inputs changes. */
export function settlePrepared(
  state: AgentState,
  before: AgentState,
  now: Instant,
  step: StepAgent,
): AgentStep {
  const { ring, prepared } = state;
  if (ring === null || !isInstant(state.identity.config)) return withoutEffects(state);
  const isSame = hasSameWatchContext(state, before) && state.downNics === before.downNics;
  if (isSame && now < (prepared.dueAt ?? now + 1)) return withoutEffects(state);
  const isAtRest = isSame && isMeetingOver(state) && !isWorkUnderWay(state);
  const isPrepared = isAtRest && !state.arbitration.isProbing;
  const starts = isPrepared ? listFirstStarts(state, now, step) : [];
  const dueAt = ring.hasPeer ? now + (isPrepared ? PREPARED_FOR_MS : PREPARED_AFTER_MS) : null;
  const next = { ...state, prepared: { dueAt, isTold: starts.length > 0 } };
  if (starts.length === 0 && !prepared.isTold) return withoutEffects(next);
  return perform(next, { kind: "prepareTakeover", ring: ring.ring, starts });
}

function listFirstStarts(state: AgentState, now: Instant, step: StepAgent) {
  const isMany = state.ownership.local.length > PREPARED_RESOURCES_MAX;
  if (isMany || lacksArpEvidence(state, now)) return [];
  return foreseeLoss(state, now, step)
    .flatMap((effect) => (effect.kind === "runOperation" ? [effect.order] : []))
    .filter(({ operation, agent }) => operation === "start" && isAddressAgent(agent))
    .slice(0, PREPARED_STARTS_MAX);
}

/** The effects that a crash of the peer would have now, up to the first ones of the takeover. */
export function foreseeLoss(
  given: AgentState,
  from: Instant,
  step: StepAgent,
): readonly AgentEffect[] {
  if (given.ring?.hasPeer !== true) return [];
  const report = {
    kind: "ringChanged",
    ring: { ...given.ring.ring, seq: given.ring.ring.seq + 1 },
    members: [given.identity.local.name],
    reason: "tokenLost",
    peerIncarnation: null,
    hasPeerReleased: false,
  } as const;
  let now = from;
  let { state, effects } = step(given, { kind: "heartbeat", report }, now);
  for (let turn = 0; turn < SILENT_PROBES_NEEDED; turn++) {
    const probe = effects.find((effect) => effect.kind === "probeAddresses");
    if (probe === undefined) break;
    const answers = probe.targets.map(({ ip }) => ({ ip, answeredBy: null, couldAsk: true }));
    now += probe.waitMs;
    ({ state, effects } = step(
      state,
      { kind: "addressesProbed", probeId: probe.probeId, answers },
      now,
    ));
  }
  return effects;
}
