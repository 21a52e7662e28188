/**
 * Decides from evidence alone whether this node may take over what the peer had.
 *
 * States of the peer as seen here (`lost` is also how a node that has just started sees it):
 *
 *   member ──no member any more──▶ lost ──its addresses are silent──▶ gone
 *     │ ▲                            │                                  │
 *     │ └────────a ring of two───────┴──────────────────────────────────┤
 *     └────────goodbye or unwell, and nothing held any more────────────▶┘
 *
 * The rules, strongest first (docs/decisions/0004): an orderly goodbye frees at once; otherwise
 * every address that the peer may hold is asked for on the service network, and as long as one of
 * them answers, or this node cannot ask because its own link is down, nothing is taken over. A
 * peer whose tokens still come is there, whatever its addresses say.
 *
 * Packets get lost, so one silence proves little: an address is asked for many times
 * (docs/decisions/0022). And silence is evidence only for a host that hears somebody: while none of
 * its neighbours answers, this host is probably the one that is cut off (docs/decisions/0085).
 */
import { assertNever, earliest, type Instant } from "../../../base/index.ts";
import {
  HELD_FOR_AGENT_MAX_MS,
  isLostBySilence,
  isQuick,
  leaseLifetimeSec,
  type NeighboursFound,
  type PeerLoss,
  type PeerReception,
  type ProbeAnswer,
  type ProbeTarget,
  REQUEST_GAP_MIN_MS,
  type Reach,
  type RingReason,
  storedReasonOf,
} from "../model/index.ts";

/** Probes in a row that must stay silent before an address counts as free. */
export const SILENT_PROBES_NEEDED = 3;

/** The same on a link that has just lost tokens, where requests get lost too. */
const SILENT_PROBES_ON_LOSSY_LINK = 8;

/**
 * Time after which silence counts although no neighbour answers, in milliseconds. The neighbours
 * may have failed together with the peer, and there may be clients that this host does not know.
 */
export const ISOLATED_WAIT_MS = 5000;

/**
 * After this much of that wait, one probe a second is enough. Routers limit the rate of ARP
 * requests, so frequent ones could be the very reason why the gateway does not answer.
 */
const ISOLATED_HURRY_MS = 1000;

/**
 * Requests that must stay without an answer once a host has answered in the same silence: then a
 * lost packet is the likelier cause. With 30 % of all packets lost, one in 10^8 such series is
 * wrong.
 */
export const SILENT_REQUESTS_NEEDED = 30;

/** The longest time between two requests of a probe, in milliseconds. */
export const REQUEST_GAP_MAX_MS = 10;

/** Requests of one probe for all its addresses: many addresses are asked for less often each. */
export const REQUESTS_OF_PROBE_MAX = 40;

/** Bounds of the time that one probe waits for an answer, in milliseconds. */
export const PROBE_WAIT_MIN_MS = 20;
/** The upper bound of that time, in milliseconds. */
export const PROBE_WAIT_MAX_MS = 100;

/** Time between two probes of a held peer, in milliseconds: its lease may end at any moment. */
export const HELD_PROBE_GAP_MS = 100;

/**
 * The same when no address answers but something else forbids the takeover, such as the peer's
 * tokens.
 */
export const VETOED_PROBE_GAP_MS = 1000;

/**
 * Silence that is older than this proves nothing, in milliseconds: this node was paused, and unread
 * packets may contradict it.
 */
export const SILENCE_COUNTS_MS = 400;

/** Oldest unanswered ping that allows a takeover. A start repeats an ARP check, but no ping. */
const HOST_SILENCE_COUNTS_MS = 300;

/** All that is known of the peer and of the addresses that it may hold. */
export interface Arbitration {
  readonly tokenTimeoutMs: number;
  readonly peer: "member" | "lost" | "gone";
  readonly reason: RingReason;
  /** Earliest moment for a takeover while `lost`. */
  readonly lostUntilAt: Instant;
  /** Until then the peer's addresses may be there without an agent; null: it has left none. */
  readonly leftUntilAt: Instant | null;
  /** True from half of the token timeout on, and while the peer is lost. */
  readonly isProbing: boolean;
  /** Time of its goodbye, fencing or confirmation; null: none, or it has been heard since. */
  readonly offSince: Instant | null;
  /** True if that was a goodbye. `reason` cannot tell: a doubt of this node's own replaces it. */
  readonly isOffByGoodbye: boolean;
  /** Last time at which the peer's resources were freed, by its silence or by its own release. */
  readonly freedAt: Instant;
  readonly targets: readonly ProbeTarget[];
  readonly openProbeId: number | null;
  readonly nextProbeId: number;
  readonly nextProbeAt: Instant | null;
  readonly silentProbes: number;
  /** Last beginning or end of a probe; null: none has ended. */
  readonly probedAt: Instant | null;
  /** Last end of a probe. */
  readonly probeEndedAt: Instant;
  /** Time at which half of the needed silence was reached; null: it is not. */
  readonly halfSilentAt: Instant | null;
  /** A host has answered since the peer fell silent. */
  readonly wasAnswered: boolean;
  /** Whether tokens arrive from a peer that is not a member, and whether it hears this node. */
  readonly peerVoice: PeerReception;
  /** The addresses that answered last, with the hardware address. */
  readonly answers: readonly ProbeAnswer[];
  /** False when the last probe could not ask for every address. */
  readonly couldAsk: boolean;
  /** Since then neither the addresses nor any known neighbour has answered; null: one has. */
  readonly isolatedSince: Instant | null;
  /** Whom this host reaches, by the probes of this silence; null: no neighbour was probed. */
  readonly reach: Reach | null;
  /** The gateway has answered the first probe of this silence, on a link that loses nothing. */
  readonly isLinkProven: boolean;
  /** Tokens were lost shortly before this silence. */
  readonly isLinkLossy: boolean;
}

/** Effects of arbitration; the agent passes them on. */
export interface ProbeOrder {
  readonly kind: "probeAddresses";
  readonly probeId: number;
  readonly targets: readonly ProbeTarget[];
  readonly waitMs: number;
  /** Requests for each address in that time. */
  readonly requests: number;
}

export type PeerPresence = "online" | "offline" | "held";

/** A node that has just started: the peer's state is unknown. */
export function initialArbitration(tokenTimeoutMs: number, now: Instant): Arbitration {
  return {
    tokenTimeoutMs,
    peer: "lost",
    reason: "started",
    lostUntilAt: now + tokenTimeoutMs,
    leftUntilAt: null,
    offSince: null,
    isOffByGoodbye: false,
    freedAt: now,
    isProbing: false,
    targets: [],
    openProbeId: null,
    nextProbeId: 1,
    nextProbeAt: null,
    silentProbes: 0,
    probedAt: null,
    probeEndedAt: now,
    halfSilentAt: null,
    wasAnswered: false,
    peerVoice: "silent",
    answers: [],
    couldAsk: true,
    isolatedSince: null,
    reach: null,
    isLinkProven: false,
    isLinkLossy: false,
  };
}

/** Time for which one probe waits for an answer, in milliseconds. */
export function probeWaitMs(tokenTimeoutMs: number): number {
  return between(PROBE_WAIT_MIN_MS, Math.floor(tokenTimeoutMs / 10), PROBE_WAIT_MAX_MS);
}

/** Number of requests that one probe asks for each of `targetCount` addresses. */
export function requestsOfProbe(tokenTimeoutMs: number, targetCount: number): number {
  const wished = Math.floor(tokenTimeoutMs / 100);
  const gapMs = between(REQUEST_GAP_MIN_MS, wished, REQUEST_GAP_MAX_MS);
  const most = Math.max(1, Math.floor(REQUESTS_OF_PROBE_MAX / Math.max(1, targetCount)));
  return Math.min(most, Math.floor(probeWaitMs(tokenTimeoutMs) / gapMs));
}

function between(least: number, wished: number, most: number): number {
  return Math.min(most, Math.max(least, wished));
}

/** The peer is a member of this ring: all doubt ends. */
export function notePeerJoined(state: Arbitration): Arbitration {
  const heard = { ...stopProbing(state), offSince: null };
  return { ...heard, peer: "member", reason: "joined", peerVoice: "silent" };
}

/**
 * Tokens from a peer that is not a member have begun or stopped. A peer that counted as gone but is
 * only deaf is there after all: when it falls silent, its addresses have to be probed.
 */
export function noteVoice(state: Arbitration, voice: PeerReception, now: Instant): Arbitration {
  const offSince = voice === "silent" ? state.offSince : null;
  const heard = { ...state, peerVoice: voice, offSince };
  if (voice !== "deaf" || state.peer !== "gone") return heard;
  const nextProbeAt = now + probeWaitMs(state.tokenTimeoutMs);
  return { ...heard, peer: "lost", isProbing: true, nextProbeAt, lostUntilAt: now };
}

/**
 * True when the peer's tokens hold its resources, so that it would report a takeover itself. A peer
 * that counted as gone may have taken anything before it was heard again.
 */
export function isHeldByVoice({ peer, peerVoice }: Arbitration): boolean {
  return peerVoice !== "silent" && peer !== "gone";
}

/** Half of the token timeout has passed in silence: begin to ask for the addresses. */
export function noteSuspicion(
  state: Arbitration,
  targets: readonly ProbeTarget[],
  now: Instant,
): Arbitration {
  if (state.isProbing) return noteTargets(state, targets);
  const afresh = { silentProbes: 0, halfSilentAt: null, wasAnswered: false, answers: [] };
  return { ...state, ...afresh, isProbing: true, targets, nextProbeAt: now };
}

/** The link has lost tokens shortly before the peer fell silent. */
export function noteLossyLink(state: Arbitration): Arbitration {
  return { ...state, isLinkLossy: true };
}

/** The peer was heard again before the token timeout. */
export function noteHeard(state: Arbitration): Arbitration {
  return state.peer === "member" ? stopProbing(state) : state;
}

/** Facts that are known when the peer stops being a member. */
export interface LossFacts {
  readonly loss: PeerLoss;
  /** Addresses that the peer may hold. */
  readonly targets: readonly ProbeTarget[];
  /** Number of token timeouts that the peer gets to come back. A silent peer gets none. */
  readonly timeoutsToWait: number;
}

/** Notes that the peer is no longer a member, and decides whether its addresses must be probed. */
export function noteLoss(state: Arbitration, facts: LossFacts, now: Instant): Arbitration {
  const { loss, targets, timeoutsToWait } = facts;
  const reason = storedReasonOf(loss);
  const gone: Arbitration = { ...stopProbing(state), peer: "gone", reason, freedAt: now };
  const lost: Arbitration = {
    ...noteSuspicion(state, targets, now),
    peer: "lost",
    reason,
    lostUntilAt: now + state.tokenTimeoutMs * timeoutsToWait,
    leftUntilAt: null,
    offSince: null,
  };
  switch (loss) {
    case "leftCleanly":
      return { ...gone, offSince: now, isOffByGoodbye: true };
    case "released":
      return { ...gone, offSince: null, isOffByGoodbye: false };
    case "silent":
      // The token timeout that has just passed was the peer's time to come back.
      return { ...lost, lostUntilAt: now };
    case "neverMet":
    case "evicted":
      // These losses can arise without any packet from the peer, so a fenced peer may still be off.
      return { ...lost, offSince: state.offSince };
    case "agentDownWithAddresses":
      return { ...lost, leftUntilAt: now + HELD_FOR_AGENT_MAX_MS };
    case "restarted":
    case "timedOut":
    case "ownAgentHung":
    case "leftWithAddresses":
    case "agentDownWithServers":
    case "agentDownUnprobed":
    case "releasedBeforeFencing":
      return lost;
    default:
      return assertNever(loss);
  }
}

/** The peer was fenced, or an operator says that it is off. That holds until it is heard again. */
export function noteFenced(state: Arbitration, now: Instant): Arbitration {
  return { ...stopProbing(state), peer: "gone", offSince: now, isOffByGoodbye: false };
}

/**
 * The addresses that the peer may hold have changed, because a drop ended here or the configuration
 * changed: silence of other addresses proves nothing for these.
 */
export function noteTargets(state: Arbitration, targets: readonly ProbeTarget[]): Arbitration {
  const isSame =
    targets.length === state.targets.length &&
    targets.every(({ ip, nic, isHost }, index) => {
      const known = state.targets[index];
      return ip === known?.ip && nic === known.nic && isHost === known.isHost;
    });
  if (!state.isProbing || isSame) return state;
  // Without targets no probe follows that would replace the last answers.
  const answers = targets.length === 0 ? [] : state.answers;
  return { ...state, targets, answers, silentProbes: 0, halfSilentAt: null };
}

/**
 * An address has gone from this node, and cannot be put back: a peer that counted as gone may have
 * taken it over. No probe asked for it before, because it was here.
 */
export function noteElsewhere(
  state: Arbitration,
  targets: readonly ProbeTarget[],
  now: Instant,
): Arbitration {
  if (state.peer !== "gone") return state;
  return { ...noteSuspicion(state, targets, now), peer: "lost", lostUntilAt: now };
}

/** The result of a probe about this host's own link; see the event `addressesProbed`. */
interface LinkFound {
  readonly neighbours?: NeighboursFound;
  readonly reach?: Reach;
}

/** A probe ended. Answers of a probe that is no longer open are dropped by the caller. */
export function noteProbed(
  given: Arbitration,
  answers: readonly ProbeAnswer[],
  now: Instant,
  { neighbours, reach }: LinkFound = {},
): Arbitration {
  const state = forgetOldSilence(given, now);
  const answered = answers.filter((answer) => answer.answeredBy !== null);
  const couldAsk = answers.every((answer) => answer.couldAsk);
  const isSilent = answered.length === 0 && couldAsk;
  // The targets may have changed since the probe began.
  const isWhole = state.targets.every(({ ip }) => answers.some((answer) => answer.ip === ip));
  // The link is back: the peer hears this node again, and needs time to notice and let go.
  const hasLinkAgain = couldAsk && !state.couldAsk;
  const hearsAt = hasLinkAgain ? now + state.tokenTimeoutMs : state.lostUntilAt;
  const isolatedSince = isSilent && neighbours === "silent" ? (state.isolatedSince ?? now) : null;
  const isEvidence = isolatedSince === null || now - isolatedSince >= ISOLATED_WAIT_MS;
  const isFirstAnswered = state.probedAt === null && reach === "clients" && !state.isLinkLossy;
  const probed = {
    ...state,
    isolatedSince,
    reach: isSilent ? nextReach(state.reach, reach, isolatedSince !== null && isEvidence) : null,
    isLinkProven: isSilent && (state.isLinkProven || isFirstAnswered),
    lostUntilAt: Math.max(state.lostUntilAt, hearsAt),
    openProbeId: null,
    probedAt: now,
    probeEndedAt: now,
    silentProbes: isSilent && isWhole ? state.silentProbes + Number(isEvidence) : 0,
    wasAnswered: state.wasAnswered || answered.length > 0,
    answers: state.targets.length === 0 ? [] : answered,
    offSince: answered.length === 0 ? state.offSince : null,
    couldAsk,
  };
  const isHalf = 2 * probed.silentProbes >= silentProbesNeeded(probed);
  // An isolated host may have made no claim, so the peer's time to let go begins now.
  const claimedAt =
    state.reach === "nobody" && probed.reach !== "nobody" ? null : state.halfSilentAt;
  const judged = { ...probed, halfSilentAt: isHalf ? (claimedAt ?? now) : null };
  return { ...judged, nextProbeAt: now + probeGapMs(judged, isSilent, now) };
}

/** Packets get lost, so a host that has been answered is isolated only after the whole wait. */
function nextReach(before: Reach | null, found: Reach | undefined, hasWaited: boolean) {
  const wasAnswered = before === "clients" || before === "unknown";
  return found === "nobody" && wasAnswered && !hasWaited ? "unknown" : (found ?? before);
}

/** True if the next probe has to show that this host hears anybody, or its silence says nothing. */
export function needsNeighbours({ answers, isLinkProven, peer }: Arbitration): boolean {
  // An address that answers proves the link. So does the gateway, up to the token timeout.
  return answers.length === 0 && !(isLinkProven && peer === "member");
}

/** Time before the next probe: requests are broadcasts, which every host has to read. */
function probeGapMs(state: Arbitration, isSilent: boolean, now: Instant): number {
  const { tokenTimeoutMs } = state;
  const isDue = state.peer === "lost" && now >= state.lostUntilAt;
  // A host's own address does not expire, so frequent probes gain nothing.
  const isHost = state.targets.every((target) => target.isHost === true);
  if (!isSilent && isDue && isHost) return VETOED_PROBE_GAP_MS;
  // An answer comes at once: without a gap the next request would follow it every millisecond.
  if (!isSilent) return isDue ? HELD_PROBE_GAP_MS : probeWaitMs(tokenTimeoutMs);
  const isolatedMs = now - (state.isolatedSince ?? now);
  if (isDue && isolatedMs >= ISOLATED_HURRY_MS && isolatedMs < ISOLATED_WAIT_MS) {
    const untilNextMs = Math.min(VETOED_PROBE_GAP_MS, ISOLATED_WAIT_MS - isolatedMs);
    return Math.max(0, untilNextMs - probeWaitMs(tokenTimeoutMs));
  }
  // The wait of an isolated host is long, so short probes leave a gap.
  const isWaiting = isDue && state.isolatedSince !== null && state.silentProbes === 0;
  if (isWaiting) return PROBE_WAIT_MAX_MS - probeWaitMs(tokenTimeoutMs);
  if (!isSilentEnough(state, now)) return 0;
  // No host has it, but something else holds back the takeover, or its time has not come.
  return isDue ? VETOED_PROBE_GAP_MS : Math.max(0, Math.floor(tokenTimeoutMs / 20) - 100);
}

/** Reasons that forbid every takeover, whatever the addresses say. */
export interface Veto {
  /** The nodes run with different cluster files. */
  readonly hasOtherFiles: boolean;
  /** This node is still stopping its resources, and must probe their addresses before a restart. */
  readonly isDropping: boolean;
  /** The guard hears the peer hold an address that this node has left to it. Absent: not. */
  readonly isPeerHolding?: boolean;
  /** The peer has to be fenced; silent addresses are not enough. */
  readonly mustFence: boolean;
  /** There is a witness, and it has not decided for this node. */
  readonly lacksWitness: boolean;
  /** The peer may still run what it could not stop, until its watchdog has surely reset it. */
  readonly mayStillRun: boolean;
}

/** True when any reason forbids a takeover. */
export function isForbidden(veto: Veto): boolean {
  return Object.values(veto).some((holds) => holds);
}

/**
 * Starts the next probe when it is due, and frees the peer's resources when the evidence allows it.
 */
export function stepArbitration(
  given: Arbitration,
  now: Instant,
  veto: Veto,
): { readonly state: Arbitration; readonly probe: ProbeOrder | null } {
  const state = forgetOldSilence(given, now);
  const isAllowed = !isForbidden(veto) && isPeerSilent(state, now);
  if (isAllowed && !needsLastPing(state, now)) {
    return { state: { ...stopProbing(state), peer: "gone", freedAt: now }, probe: null };
  }
  const isDue = isAllowed || (state.nextProbeAt !== null && now >= state.nextProbeAt);
  if (!state.isProbing || !isDue || state.openProbeId !== null || state.targets.length === 0) {
    return { state, probe: null };
  }
  const probeId = state.nextProbeId;
  const { tokenTimeoutMs, targets } = state;
  // Once the evidence is complete, only the token timeout is awaited.
  const isComplete = state.peer === "member" && isSilentEnough(state, now);
  const how = {
    waitMs: probeWaitMs(tokenTimeoutMs),
    requests: isComplete ? 1 : requestsOfProbe(tokenTimeoutMs, targets.length),
  };
  // A probe that begins on time continues the silence, also after the long gap of a veto.
  const probedAt = state.probedAt === null ? null : now;
  const open = { openProbeId: probeId, nextProbeId: probeId + 1, nextProbeAt: null, probedAt };
  return {
    state: { ...state, ...open },
    probe: { kind: "probeAddresses", probeId, targets, ...how },
  };
}

/** True if a veto has ended in the long gap between two pings. */
function needsLastPing({ targets, probeEndedAt }: Arbitration, now: Instant): boolean {
  return now - probeEndedAt > HOST_SILENCE_COUNTS_MS && targets.some(({ isHost }) => isHost);
}

function forgetOldSilence(state: Arbitration, now: Instant): Arbitration {
  const { probedAt, silentProbes, nextProbeAt, openProbeId } = state;
  const countsUntilAt = Math.max(nextProbeAt ?? 0, probedAt ?? now) + SILENCE_COUNTS_MS;
  if (silentProbes === 0 || now <= countsUntilAt) return state;
  const next = openProbeId === null ? { nextProbeAt: now } : {};
  return { ...state, ...next, silentProbes: 0, halfSilentAt: null };
}

/**
 * True when this node has taken over, or is about to: a peer that hears this and is not heard gives
 * way. The claim is made at half of the evidence, so that the peer has let go when the evidence is
 * complete.
 */
export function isClaiming(state: Arbitration): boolean {
  if (state.peerVoice === "deaf") return false;
  if (state.peer === "gone") return true;
  return state.isProbing && state.targets.length > 0 && state.halfSilentAt !== null;
}

/**
 * True when a member that is suspected need not be waited for: it is silent, and so is its kernel,
 * which answers whatever its processes do. Only a short token timeout ends early: a longer one is
 * chosen to ride out pauses of the whole host.
 */
export function isSilentEarly(state: Arbitration, now: Instant): boolean {
  if (state.peer !== "member" || !state.isProbing || !isQuick(state.tokenTimeoutMs)) return false;
  return state.targets.length > 0 && !state.wasAnswered && isSilentEnough(state, now);
}

/**
 * True while the requests about a peer that was just lost are still under way, and none has had an
 * answer. Requests for many addresses outlast a short token timeout.
 */
export function isAboutToDecide(state: Arbitration, now: Instant): boolean {
  const { peer, lostUntilAt, openProbeId, wasAnswered, couldAsk } = state;
  if (peer !== "lost" || !isLostBySilence(state) || now >= lostUntilAt + SILENCE_COUNTS_MS) {
    return false;
  }
  return openProbeId !== null && !wasAnswered && couldAsk && !isSilentEnough(state, now);
}

/** True while the addresses of a lost peer are probed, and neither answer nor silence is found. */
export function isUndecided(state: Arbitration, now: Instant): boolean {
  const { peer, isProbing, targets, wasAnswered, couldAsk } = state;
  const isAsking = peer === "lost" && isProbing && targets.length > 0;
  return isAsking && !wasAnswered && couldAsk && !isSilentEnough(state, now);
}

/** Next time at which arbitration acts by itself; null: none. */
export function arbitrationDeadline(state: Arbitration, now: Instant): Instant | null {
  const waiting = state.peer === "lost" && now < state.lostUntilAt ? state.lostUntilAt : null;
  // Without targets no probe begins, so its time would stay due and wake the process for nothing.
  const isAsking = state.isProbing && state.targets.length > 0;
  return earliest([isAsking ? state.nextProbeAt : null, waiting]);
}

/** The peer's presence, as the scheduler must see it. */
export function decidePresence(state: Arbitration): PeerPresence {
  if (state.peer === "member") return "online";
  return state.peer === "gone" ? "offline" : "held";
}

function stopProbing(state: Arbitration): Arbitration {
  return {
    ...state,
    leftUntilAt: null,
    isProbing: false,
    targets: [],
    openProbeId: null,
    nextProbeAt: null,
    silentProbes: 0,
    probedAt: null,
    halfSilentAt: null,
    wasAnswered: false,
    answers: [],
    couldAsk: true,
    isolatedSince: null,
    reach: null,
    isLinkProven: false,
    isLinkLossy: false,
  };
}

/** True when neither the peer nor its addresses have answered for long enough. */
export function isPeerSilent(state: Arbitration, now: Instant): boolean {
  if (state.peer !== "lost" || !state.isProbing || now < state.lostUntilAt) return false;
  if (state.peerVoice !== "silent") return false;
  return state.targets.length === 0 || (isSilentEnough(state, now) && !isLeftUnheard(state, now));
}

/**
 * The peer has just said that its addresses stay, and none of them has answered since: then its
 * link is down rather than its host, and they are back with that link.
 */
function isLeftUnheard({ leftUntilAt, wasAnswered }: Arbitration, now: Instant): boolean {
  return leftUntilAt !== null && now < leftUntilAt && !wasAnswered;
}

/** True after enough silent probes, once a peer that heard the claim has had time to let go. */
function isSilentEnough(state: Arbitration, now: Instant): boolean {
  const claimsForMs = now - (state.halfSilentAt ?? now);
  const hasHadTime = claimsForMs >= probeWaitMs(state.tokenTimeoutMs);
  return hasHadTime && state.silentProbes >= silentProbesNeeded(state);
}

/**
 * A host that answers while its tokens do not come is there, and may stand still for as long as the
 * token timeout allows. After less than a lease it would still have its address when it goes on.
 */
function silentProbesNeeded({ wasAnswered, isLinkLossy, tokenTimeoutMs }: Arbitration): number {
  if (!wasAnswered) return isLinkLossy ? SILENT_PROBES_ON_LOSSY_LINK : SILENT_PROBES_NEEDED;
  // Counted for one address: with several, the peer has to miss the requests for each.
  const requests = requestsOfProbe(tokenTimeoutMs, 1);
  const pauseMs = Math.max(tokenTimeoutMs, 1000 * leaseLifetimeSec(tokenTimeoutMs));
  const ofPause = Math.ceil(pauseMs / probeWaitMs(tokenTimeoutMs));
  return Math.max(ofPause, Math.ceil(SILENT_REQUESTS_NEEDED / requests));
}

/**
 * Head start of the serving node when both nodes fence, in milliseconds. Two nodes that lose each
 * other may differ by this much in noticing it.
 */
export function headStartMs(tokenTimeoutMs: number): number {
  return Math.max(250, Math.floor((3 * tokenTimeoutMs) / 10));
}

// Reasons why the resources of a lost peer are not taken over.

/** The reason why the resources of a lost peer are not taken over. */
export interface TakeoverHold {
  /** The same while only counts and times change. `probing`: no other reason is known. */
  readonly kind: string;
  /** A clause for people. */
  readonly reason: string;
  /** A sentence that says how a person can end it. */
  readonly advice?: string;
}

/** Says why the peer's resources are not taken over; null when nothing is held. */
export function explainHold(
  state: Arbitration,
  now: Instant,
  peerMacs: readonly string[] = [],
): TakeoverHold | null {
  if (state.peer !== "lost" || now < state.lostUntilAt) return null;
  if (state.peerVoice !== "silent") {
    return { kind: "heard", reason: "its packets show that it is running" };
  }
  const [answer] = state.answers;
  if (answer !== undefined) return explainAnswer(answer, peerMacs);
  if (!state.couldAsk) {
    const reason = "this node cannot probe its addresses: its own service link is down";
    return { kind: "ownLinkDown", reason };
  }
  if (state.isolatedSince !== null) {
    const reason =
      "no other machine on the service network answers either, so this node may be cut off";
    return { kind: "isolated", reason };
  }
  if (isLeftUnheard(state, now)) {
    const reason = "its agent left its addresses there a moment ago, and they do not answer";
    return { kind: "leftUnheard", reason };
  }
  return { kind: "probing", reason: "its addresses are being probed on the service network" };
}

function explainAnswer({ ip, answeredBy }: ProbeAnswer, peerMacs: readonly string[]): TakeoverHold {
  if (answeredBy === ip) {
    return { kind: "hostAnswers", reason: `the host answers at ${ip}: only its agent is silent` };
  }
  if (peerMacs.length > 0 && !peerMacs.includes(answeredBy ?? "")) {
    const stranger = `${answeredBy}, which is not a node of the cluster`;
    const reason = `the address ${ip} is in use by ${stranger}`;
    return { kind: "stranger", reason, advice: "Remove it from that machine" };
  }
  const reason = `its address ${ip} still answers on the service network (from ${answeredBy})`;
  return { kind: "addressAnswers", reason };
}
