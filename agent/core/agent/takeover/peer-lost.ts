/**
 * From the first silence of the peer to the takeover, in the order in which it happens
 * (docs/develop/ownership.md):
 *
 *   1. suspected ──token timeout──▶ 2. lost ──3. quorum, 4. evidence──▶ 5. gone, or 6. withheld
 *
 * The end of the file steps through all that beforehand, for the profile `instant`.
 */

import { findServer, type Instant } from "../../../../base/index.ts";
import {
  decidePresence,
  isClaiming,
  isForbidden,
  isSilentEarly,
  type Loss,
  noteHeard,
  noteLoss,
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
  type LeftToOthers,
  listPrimitives,
  type PeerVoice,
  type ProbeAnswer,
  type RingReason,
} from "../../model/index.ts";
import {
  endOverruling,
  FENCING_FIRST_MS,
  isReleaseBinding,
  mayTakeOver,
  noteApart,
  notePeerWord,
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
  usesWatchdog,
  weighAnswers,
  witnessInForce,
} from "../queries/fencing-due.ts";
import { isWorkUnderWay } from "../queries/inspected.ts";
import { markLeftThere } from "../queries/left-at-loss.ts";
import {
  isService,
  isServing,
  listInHandover,
  listOnlyMarked,
  listUnreleasedIds,
} from "../queries/ownership.ts";
import {
  findResultOnPeer,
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
import { hasSameWatchContext, isLinkFlapping } from "../queries/watched-service.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { RingChange } from "../state/ring-part.ts";
import { NO_TERMS, NOTHING_OWN, type TakeoverPart } from "../state/takeover-part.ts";
import { explainTakeoverHold } from "../status/describe-warnings.ts";
import { dropEvent, log, perform, withoutEffects } from "../updates/effects.ts";
import { notePeerSign } from "../updates/fencing-updates.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { notePlaced } from "../updates/takeover-updates.ts";
import { markAfterRelease, markAtLoss, markAtStart } from "./peer-mark.ts";
import { overruleWitness } from "./witness-events.ts";

// 1. The peer is suspected.

/** Half of the token timeout has passed in silence: the peer's addresses are probed. */
export function notePeerSuspected(state: AgentState, now: Instant): AgentState {
  const arbitration = noteSuspicion(state.arbitration, listEvidence(state, now), now);
  return { ...state, arbitration, witness: state.witness && noteSuspected(state.witness) };
}

/** The suspicion was wrong. */
export function notePeerHeard(state: AgentState): AgentState {
  return { ...state, arbitration: noteHeard(state.arbitration) };
}

// 2. It is lost. Both nodes work out from the same facts what each may restart by itself, so no
// resource is on both lists.

/** The way in which the peer stopped being a member. */
interface Parting {
  readonly reason: RingReason;
  readonly hasPeerReleased: boolean;
}

/**
 * This part in a new ring. Without the peer, this node notes what it may restart by itself, starts
 * to ask for the peer's addresses, and tells the witness.
 */
export function takeoverAfterRing(
  state: AgentState,
  change: RingChange,
  now: Instant,
): Partial<TakeoverPart> {
  const { arbitration, witness } = state;
  if (isRingOfTwo(change)) {
    const together = witness && noteTogether(witness);
    const forgotten = { terms: NO_TERMS, failedTakeover: null, faultAtLoss: null };
    return { arbitration: notePeerJoined(arbitration), witness: together, ...forgotten };
  }
  // An operator's word that the peer is off does not outlast a ring with that peer.
  const own: Partial<TakeoverPart> = hasPeer(state)
    ? { ...noteOwn(state, now), wasUnblocked: false, isServiceStranded: false }
    : {};
  if (change.reason === "started") return { peerMark: markAtStart(state), ...own };
  const graceMs = isFencingBacked(state) ? FENCING_FIRST_MS : 0;
  const isFree = !mayHoldUnawares(state, change, now) && isReleaseComplete(state, change);
  const hasPeerReleased = change.hasPeerReleased && isFree;
  const loss = lossOf(state, change, now);
  const hasReleased = loss.hasReleased && hasPeerReleased;
  // Until its hello, nothing shows that the peer's agent has seen this ring.
  const isUnconfirmed = hasPeer(state) && state.meeting.peerHello === null;
  const apart = {
    ...change,
    hasPeerReleased,
    graceMs,
    isUnconfirmed,
    ...findShortWait(state, change, now),
  };
  // The guard has left the addresses to a peer that it hears, whatever an operator has said of it.
  const isPeerOn = change.reason === "evicted" && arbitration.peerVoice !== "silent";
  return {
    ...own,
    ...(hasPeerReleased && { peerMark: markAfterRelease(state, own.peerMark ?? state.peerMark) }),
    faultAtLoss: change.reason === "peerUnwell" ? judgeStandby(state, true).fault : null,
    // An evicted node was away for a token timeout or longer: nothing is surely its own.
    ...(change.reason === "evicted" ? { ownAtLoss: NOTHING_OWN } : {}),
    ...(loss.leftForMs
      ? { peerLeftUntilAt: now + loss.leftForMs, hasPeerLeftRecord: keepsRecord(state) }
      : {}),
    arbitration: noteLoss(arbitration, { ...loss, hasReleased }, now),
    witness: witness && noteApart(isPeerOn ? endOverruling(witness) : witness, apart, now),
    lastRelease: hasPeerReleased ? { at: now, resources: listStartedOnPeer(state) } : null,
  };
}

/** The peer's guard counts from its last token, or from its word about the short wait. */
function findShortWait(state: AgentState, { silentForMs }: RingChange, now: Instant) {
  if (silentForMs === undefined || !hasPeer(state) || !usesShortWait(state)) return {};
  return { shortSince: Math.max(now - silentForMs, state.terms.receivedAt) };
}

function keepsRecord({ peerFacts }: AgentState): boolean {
  return peerFacts?.stance !== undefined;
}

/**
 * For peers up to 0.3.0, and their upgrade: without an ownership record, a new heartbeat process
 * knows what an earlier one has left only once its agent has probed it.
 */
function mayHoldUnawares(state: AgentState, { reason }: Parting, now: Instant): boolean {
  if (reason !== "peerUnwell" || now >= (state.peerLeftUntilAt ?? now)) return false;
  if (state.hasPeerLeftRecord && keepsRecord(state)) return false;
  const isPending = (id: string) => findResultOnPeer(state, id) === "pending";
  return state.meeting.peerHello === null || listAddressIds(state.cib).some(isPending);
}

/**
 * A guard releases only addresses, and servers follow those. A peer whose agent has ended beside
 * servers and no address has released nothing, so its next agent is awaited.
 */
function isReleaseComplete(state: AgentState, { reason }: Parting): boolean {
  if (reason !== "peerUnwell") return true;
  const addresses = new Set(listAddressIds(state.cib));
  // The record does not show what a peer has taken over while it could not hear this node.
  if (state.arbitration.peerVoice === "deaf" && mayServeWithoutAddress(state)) return false;
  const { peer } = state.ownership;
  if (peer.some((one) => one.state === "held" && addresses.has(one.resource))) return true;
  return !peer.some((one) => !addresses.has(one.resource) && isService(state, "peer", one));
}

function mayServeWithoutAddress({ cib }: AgentState): boolean {
  if (listAddressIds(cib).length === 0) return true;
  return listPrimitives(cib).some(({ id }) => cloneOf(cib, id)?.isPromotable === true);
}

function noteOwn(state: AgentState, now: Instant): Partial<TakeoverPart> {
  const peerMark = markAtLoss(state, now);
  return { ownAtLoss: listOwn(state), peerMark, isPeerBound: findPeerBound(state) };
}

/** Only a meeting that is over shows that the peer has the same properties. */
function findPeerBound(state: AgentState): boolean {
  const isAble = state.meeting.peerHello?.backsFencing === true;
  return isAble && isFencingBacked(state) && isMeetingOver(state);
}

/** Begins to probe whether the peer still holds its addresses, or has taken over this node's. */
export function doubtPeer(state: AgentState, parting: Parting, now: Instant): AgentState {
  const arbitration = noteLoss(state.arbitration, lossOf(state, parting, now), now);
  return { ...state, arbitration };
}

/** Facts that arbitration has to know when the peer stops being a member. */
function lossOf(state: AgentState, parting: Parting, now: Instant): Loss {
  const { reason, hasPeerReleased } = parting;
  // A node without its agent may still run servers. An agent that is being restarted is back soon.
  const isUnwell = reason === "peerUnwell";
  const isToBeFenced = isUnwell && mustFencePeer(state);
  const restartTurns = Math.ceil(HELD_FOR_AGENT_MAX_MS / state.identity.config.tokenTimeoutMs);
  const isAwaited = (isToBeFenced && !hasPeerReleased) || !isReleaseComplete(state, parting);
  const joinTurns = reason === "evicted" && isReleaseBinding(witnessInForce(state)) ? 0 : 1;
  const turns = isAwaited ? restartTurns : joinTurns;
  // A new cluster whose peer is said to be off has nothing that both nodes could start at once.
  const isNew = state.wasUnblocked && state.cib.resources.length === 0;
  const startTurns = isNew ? 0 : state.identity.local.id;
  return {
    reason,
    hasReleased: hasPeerReleased && !isToBeFenced && !(isUnwell && usesWatchdog(state)),
    targets: listEvidence(state, now),
    turns: reason === "started" ? startTurns : turns,
    leftForMs: isUnwell && !hasPeerReleased ? HELD_FOR_AGENT_MAX_MS : 0,
  };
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
  const startsAlone = quorum.isQuorate && !hasPeer(state) && state.arbitration.reason === "started";
  if (!startsAlone) return perform(changed, line);
  return perform(doubtPeer(changed, { reason: "started", hasPeerReleased: false }, now), line);
}

/** Notes whether this host has another address in the place of its node's. */
export function noteOwnAddress(state: AgentState, isForeign: boolean): AgentStep {
  return withoutEffects({ ...state, hasForeignAddress: isForeign });
}

/** An operator confirms that the other node is off, so this one need not wait for it. */
export function unblockQuorum(state: AgentState): AgentState {
  return { ...notePlaced(overruleWitness(state), listOnlyMarked(state)), wasUnblocked: true };
}

// 4. Evidence comes in. That of the witness is in witness-events.ts.

/** Notes a sign of a lost peer. If it counted as gone, each node keeps what it has from now on. */
export function notePeerVoice(state: AgentState, voice: PeerVoice, now: Instant): AgentState {
  const wasGone = decidePresence(state.arbitration) === "offline";
  const ownAtLoss = voice === "deaf" && wasGone ? listOwn(state) : state.ownAtLoss;
  const arbitration = noteVoice(state.arbitration, voice, now);
  const witness = state.witness && notePeerWord(state.witness, now);
  return { ...notePeerSign(state, now), ownAtLoss, arbitration, witness };
}

/** The probe of a member; those of `arbitration` count from 1. */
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
  // A peer that crashes meanwhile is no member any more when its silence is reported.
  const how = { waitMs: 2 * state.identity.config.tokenTimeoutMs, requests: 1 };
  const targets = listPeerHosts(state);
  return perform(state, { kind: "probeAddresses", probeId: MEMBER_PROBE_ID, targets, ...how });
}

export function acceptProbe(
  state: AgentState,
  probed: { readonly probeId: number; readonly answers: readonly ProbeAnswer[] },
  now: Instant,
): AgentStep {
  if (probed.probeId === MEMBER_PROBE_ID && hasPeer(state)) {
    const answersPings = probed.answers.some(({ answeredBy }) => answeredBy !== null);
    const isKnown = probed.answers.some(({ couldAsk }) => couldAsk);
    return withoutEffects(isKnown ? { ...state, answersPings } : state);
  }
  if (state.arbitration.openProbeId !== probed.probeId) return dropEvent(state);
  const arbitration = noteProbed(state.arbitration, weighAnswers(state, probed.answers, now), now);
  const isSilent = isClaiming(arbitration);
  // Computed once for each period of silence, because a run of the scheduler takes time.
  // But a node that has become fit meanwhile would never ask the witness.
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

/** A peer can be lost in the middle of a move, before the address or its server has started. */
function hasStrandedService(state: AgentState, now: Instant): boolean {
  if (hasPeer(state) || !awaitsFencing(state, now) || isServing(state, "peer")) return false;
  const own = [...state.ownAtLoss.started, ...listUnreleasedIds(state, "local")];
  const servers = listPrimitives(state.cib)
    .filter(({ id, agent }) => findServer(agent.type) !== null && cloneOf(state.cib, id) === null)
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
  const effects: readonly AgentEffect[] = probe === null ? [] : [{ ...probe, ...hosts }];
  const isFreed = wasHeld && decidePresence(arbitration) === "offline";
  if (!isFreed) return { state: stepped, effects };
  const peer = state.identity.peer.name;
  const left = withPeerHistory(stepped, markLeftThere(stepped));
  const freed = withPlanDue(forgetGone(left), "takeover");
  return perform(freed, ...effects, log("warning", "takeoverAllowed", { peer }));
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
    isLinkFlapping: isLinkFlapping(state, now),
  };
}

// 6. A takeover that is withheld is logged: nothing else explains an outage in which nothing
// happens.

/** Gathering evidence takes time, so a takeover within this time does not count as withheld. */
const SAID_AFTER_MS = 1000;
/** Least time between two reasons. */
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

// With the profile `instant`, the heartbeat process holds the addresses before this agent gets to
// them (docs/decisions/0038). It may hold only what the steps above would start first.

/** Time for which the premises must have held; and at most, because rules may depend on time. */
const PREPARED_AFTER_MS = 200;
const PREPARED_FOR_MS = 10_000;
/** With more resources the steps would hold up this process, and the starts take longer anyway. */
const PREPARED_RESOURCES_MAX = 24;
const PREPARED_STARTS_MAX = 4;

type StepAgent = (state: AgentState, event: AgentEvent, now: Instant) => AgentStep;

/** Prepares the takeover, and withdraws it in the very step that changes one of its premises. */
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
