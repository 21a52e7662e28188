/** The entry point of membership: one step for each event. README.md shows the states. */
import { andThen, assertNever, earlier, type Instant, unchanged } from "../../../base/index.ts";
import {
  AFTER_PAUSE_MS,
  EARLY_TAKEOVER_MS,
  type GuardFactsChange,
  isGuest,
  leaseLifetimeSec,
} from "../model/index.ts";
import { acceptToken } from "./accept-token.ts";
import { standAlone, timeOutPeerEarly } from "./change-ring.ts";
import { judgePeer } from "./judge-peer.ts";
import { receptionOf, silenceDueAt } from "./judge-reception.ts";
import {
  atStep,
  isPaired,
  isSameFacts,
  type Membership,
  type MembershipEvent,
  type MembershipSettings,
  type MembershipStep,
  timeoutInForceMs,
  withReport,
} from "./membership.ts";
import { sendDueTokens } from "./send-tokens.ts";
import { aheadDueAt, judgeAhead, notePrepared, noteProbeResult } from "./take-ahead.ts";
import { allowsEarlyTakeover, hurryToken, lateLinkMs, suspicionMs } from "./token-timing.ts";

/** An agent must work this long before it may accept addresses. One in a crash loop never does. */
const AGENT_STABLE_AFTER_MS = 2000;

/**
 * An exiting process repeats its farewell in this many rounds of heartbeat tokens, against loss.
 */
const FAREWELL_ROUNDS = 5;

/**
 * Starts this node in a ring of its own and reports that ring. The first tokens are due at once.
 */
export function initialMembership(settings: MembershipSettings, now: Instant): MembershipStep {
  const links = Array.from({ length: settings.linkCount }, () => {
    return { aliveAt: null, isUp: false, received: [] };
  });
  const withoutRing: Membership = {
    settings,
    facts: settings.facts,
    condition: "well",
    holds: [],
    exclusive: [],
    signal: null,
    offerState: null,
    startedAt: now,
    agentStableAt: now + AGENT_STABLE_AFTER_MS,
    farewellsLeft: null,
    ring: { representative: settings.localId, seq: settings.ringSeqFloor },
    memberIds: [],
    hasWithdrawn: true,
    proposal: null,
    seqProposed: 0,
    seqSeen: settings.ringSeqFloor,
    isSuspected: false,
    resumedAt: null,
    lossyUntilAt: now,
    ahead: {
      requests: [],
      isProven: false,
      trustedFromAt: now,
      silence: null,
      openProbeId: null,
      nextProbeId: 1,
      takenUntilAt: null,
    },
    peer: null,
    pastIncarnations: [],
    lastToken: null,
    echoedRoundAt: null,
    reportedReception: "silent",
    hasGivenWay: false,
    claims: false,
    isPeerPatient: false,
    isWaitExtended: false,
    links,
    sequence: 0,
    sent: [],
    nextTokenAt: now,
    healthySince: null,
    lastStepAt: now,
  };
  return standAlone(withoutRing, { reason: "started", hasPeerReleased: false }, now);
}

/** Checks for a pause of this process, handles the event, updates the ring and sends due tokens. */
export function stepMembership(
  state: Membership,
  event: MembershipEvent,
  now: Instant,
): MembershipStep {
  const awake = detectPause(state, now);
  const handled = andThen(awake, (next) => handleEvent(next, event, now));
  const judged = andThen(handled, (next) => judgePeer(next, now));
  const ahead = andThen(judged, (next) => judgeAhead(next, now));
  return andThen(ahead, (next) => sendDueTokens(next, now));
}

/** When the driver must next send `timePassed`. Null once the last farewell token has been sent. */
export function nextDeadline(state: Membership): Instant | null {
  return state.farewellsLeft === 0 ? null : earlier(state.nextTokenAt, nextJudgement(state));
}

/** The next time at which a timeout expires unless a token arrives, or null if none is running. */
export function nextJudgement(state: Membership): Instant | null {
  const { peer, settings } = state;
  // This function runs after every step, so it avoids allocating a list of the deadlines.
  let judgement = aheadDueAt(state);
  if (isPaired(state) && peer !== null) {
    const waitMs = state.isSuspected ? timeoutInForceMs(state) : suspicionMs(settings);
    judgement = earlier(judgement, peer.aliveAt + waitMs);
  }
  judgement = earlier(judgement, silenceDueAt(state));
  if (state.resumedAt !== null) judgement = earlier(judgement, state.resumedAt + AFTER_PAUSE_MS);
  const linkWaitMs = state.healthySince === null ? timeoutInForceMs(state) : lateLinkMs(settings);
  for (const { isUp, aliveAt } of state.links) {
    if (isUp && aliveAt !== null) judgement = earlier(judgement, aliveAt + linkWaitMs);
  }
  return judgement;
}

/**
 * A step runs at least once per token interval, so a long gap between steps means that this process
 * was paused. The pause is reported if it outlasted an address lease or the token timeout, or may
 * have caused an early takeover.
 */
function detectPause(state: Membership, now: Instant): MembershipStep {
  const gapMs = now - state.lastStepAt;
  const awake = atStep(state, now);
  const { tokenTimeoutMs } = state.settings;
  const lostAfterMs = allowsEarlyTakeover(state.settings)
    ? EARLY_TAKEOVER_MS.giveWay
    : tokenTimeoutMs;
  const harmlessMs = Math.min(lostAfterMs, leaseLifetimeSec(tokenTimeoutMs) * 1000);
  if (gapMs <= harmlessMs) return unchanged(awake);
  const reported = withReport(awake, { kind: "paused", gapMs, isAgent: false });
  if (gapMs <= timeoutInForceMs(state)) return reported;
  return andThen(reported, (next) => resumeAfterTimeout(next, now));
}

/**
 * The pause outlasted the token timeout, so the peer has declared this node lost. The peer's next
 * token will show whether it has also taken over (see `judgeAfterPause`). With a witness this node
 * does not wait for that token, because its right to serve has expired.
 */
function resumeAfterTimeout(state: Membership, now: Instant): MembershipStep {
  if (!isPaired(state) || state.settings.hasWitness === true) return evictIfPaired(state, now);
  const timedOut = { reason: "peerTimedOut", hasPeerReleased: false } as const;
  return standAlone({ ...state, resumedAt: now }, timedOut, now);
}

function handleEvent(state: Membership, event: MembershipEvent, now: Instant): MembershipStep {
  switch (event.kind) {
    case "timePassed":
      return unchanged(state);
    case "tokenReceived":
      return acceptToken(state, event.token, now);
    case "factsAdvertised":
      return unchanged(noteAgentFacts(state, event, now));
    case "agentUnwell":
      return noteAgentUnwell(state, event.holds, now);
    case "agentWell":
      return noteAgentWell(state, now);
    case "guardFactsChanged":
      return noteGuardFacts(state, event, now);
    case "peerSilent":
      return noteAddressesSilent(state, now);
    case "takeoverPrepared":
      return notePrepared(state, event);
    case "addressesProbed":
      return unchanged(noteProbeResult(state, event, now));
    case "leave":
      return beginFarewell(state, event, now);
    default:
      return assertNever(event);
  }
}

function noteAgentFacts(
  state: Membership,
  event: MembershipEvent & { readonly kind: "factsAdvertised" },
  now: Instant,
): Membership {
  const { facts, claims, isPeerPatient = false, isWaitExtended = false } = event;
  const isSame = isSameFacts(facts, state.facts) && claims === state.claims;
  const noted = { ...state, isPeerPatient, isWaitExtended };
  return isSame ? noted : hurryToken({ ...noted, facts, claims }, now);
}

/**
 * The agent has failed, and the guard does not keep its addresses. The peer may take over when it
 * learns that, so the agent must find an eviction if it resumes. A node that is already alone is
 * evicted too if its guard kept addresses until now, or if its agent may rely on the peer's
 * release.
 */
function noteAgentUnwell(
  state: Membership,
  holds: readonly string[],
  now: Instant,
): MembershipStep {
  const unwell = setCondition({ ...state, offerState: null }, { condition: "unwell", holds }, now);
  const mayServeAlone = state.offerState !== null || state.lastToken?.facts.state === "unwell";
  // `setCondition` has already evicted a node that was paired.
  if (!mayServeAlone || isPaired(state)) return unwell;
  return andThen(unwell, (next) =>
    standAlone(next, { reason: "evicted", hasPeerReleased: false }, now),
  );
}

function noteAgentWell(state: Membership, now: Instant): MembershipStep {
  const recovered = { ...state, offerState: null, agentStableAt: now + AGENT_STABLE_AFTER_MS };
  return setCondition(recovered, { condition: "well", holds: [] }, now);
}

/** Stores what the guard wants the tokens to report, and leaves the ring if the agent is away. */
function noteGuardFacts(
  state: Membership,
  { stance: offerState, isAway, holds, exclusive, signal }: GuardFactsChange,
  now: Instant,
): MembershipStep {
  const condition = isAway ? "unwell" : state.condition;
  const next = hurryToken({ ...state, offerState, holds, exclusive, signal, condition }, now);
  if (signal === "undertakes" && state.signal !== signal) {
    // The guard has just guaranteed to add no address, so the peer may put its own addresses back.
    // A new ring cancels the agent's pending requests and its belief that the peer has released.
    const cause = { reason: "peerUnwell", hasPeerReleased: false, mayPeerRestore: true } as const;
    return standAlone(next, cause, now);
  }
  if (!isAway || !isPaired(next)) return unchanged(next);
  return standAlone(next, { reason: "agentAway", hasPeerReleased: false }, now);
}

/**
 * The peer's addresses answer no probes. If its tokens have stopped too, it is declared lost now.
 */
function noteAddressesSilent(state: Membership, now: Instant): MembershipStep {
  const { peer, lastToken, settings } = state;
  // An owner that hears the claim, but cannot send, gives way by the time of its own last token.
  const isTooEarly =
    isGuest(settings.tokenTimeoutMs) && now - (lastToken?.at ?? now) < EARLY_TAKEOVER_MS.takeOver;
  const isOverdue = peer !== null && now - peer.aliveAt >= suspicionMs(settings) && !isTooEarly;
  // Unanswered probes prove nothing while tokens arrive: the peer may be alive and receive nothing.
  const isLost = isPaired(state) && isOverdue && receptionOf(state, now) === "silent";
  return isLost ? timeOutPeerEarly(state, now) : unchanged(state);
}

function beginFarewell(
  state: Membership,
  { as: condition, holds }: MembershipEvent & { readonly kind: "leave" },
  now: Instant,
): MembershipStep {
  // If addresses stay for the next guard on this host, `keeps` makes the peer wait for that guard.
  const offerState = state.offerState !== null && holds.length > 0 ? ("keeps" as const) : null;
  const leaving = { ...state, offerState, farewellsLeft: state.farewellsLeft ?? FAREWELL_ROUNDS };
  return setCondition(leaving, { condition, holds }, now);
}

function setCondition(
  state: Membership,
  change: Pick<Membership, "condition" | "holds">,
  now: Instant,
): MembershipStep {
  // A goodbye cannot be taken back, because the peer may already have acted on it.
  if (state.condition === "leaving" && change.condition !== "leaving") return unchanged(state);
  const signal = state.signal === "isolated" && change.holds.length > 0 ? state.signal : null;
  const next = hurryToken({ ...state, ...change, exclusive: [], signal }, now);
  return change.condition === "well" ? unchanged(next) : evictIfPaired(next, now);
}

/**
 * Leaves a ring of both nodes. The reason `evicted` warns the agent that the peer may take over.
 */
function evictIfPaired(state: Membership, now: Instant): MembershipStep {
  if (!isPaired(state)) return unchanged(state);
  return standAlone(state, { reason: "evicted", hasPeerReleased: false }, now);
}
