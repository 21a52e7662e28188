// The ring of one node, by who is in it:
//
//   alone ──the representative's proposal, installed by both──▶ paired
//   paired ──silence, goodbye, unwell, restart, eviction, own pause or condition──▶ alone
//
// and its condition: well ◀─the agent answers or not─▶ unwell; either ──leave──▶ gone.
// Only a node whose condition is `well` is ever paired.

import { andThen, assertNever, earlier, type Instant, unchanged } from "../../../base/index.ts";
import {
  AFTER_PAUSE_MS,
  type GuardFactsChange,
  leaseLifetimeSec,
  type Token,
  type TokenEcho,
  type TokenFacts,
} from "../model/index.ts";
import { acceptToken } from "./accept-token.ts";
import { giveUpOnPeer, standAlone } from "./change-ring.ts";
import { judgePeer, listen, silenceDueAt } from "./judge-peer.ts";
import {
  atStep,
  FAREWELL_ROUNDS,
  hurryToken,
  isPaired,
  isSameFacts,
  type LinkLife,
  latenessMs,
  type Membership,
  type MembershipEffect,
  type MembershipEvent,
  type MembershipSettings,
  type MembershipStep,
  reporting,
  suspicionMs,
  TOKEN_GAP_MIN_MS,
  tokenIntervalMs,
} from "./membership.ts";
import { aheadDueAt, judgeAhead, notePrepared, noteProbedAhead } from "./take-ahead.ts";

/** An agent that crashes in a loop does not live this long. */
const STEADY_AFTER_MS = 2000;

/** The first state, alone, with the report of that ring. Its first tokens are due at once. */
export function initialMembership(settings: MembershipSettings, now: Instant): MembershipStep {
  const links = Array.from({ length: settings.linkCount }, () => {
    return { lifeAt: null, isUp: false, heard: [] };
  });
  const unborn: Membership = {
    settings,
    facts: settings.facts,
    condition: "well",
    holds: [],
    exclusive: [],
    signal: null,
    stance: null,
    startedAt: now,
    steadyAt: now + STEADY_AFTER_MS,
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
    heardByPeerAt: null,
    peerVoice: "silent",
    hasGivenWay: false,
    claims: false,
    links,
    sequence: 0,
    sent: [],
    nextTokenAt: now,
    wellSince: null,
    lastStepAt: now,
  };
  return standAlone(unborn, { reason: "started", hasPeerReleased: false }, now);
}

/** The one step of membership: notices a pause, reacts, concludes, and sends what is due. */
export function stepMembership(
  state: Membership,
  event: MembershipEvent,
  now: Instant,
): MembershipStep {
  const noticed = noticePause(state, now);
  const reacted = andThen(noticed, (next) => react(next, event, now));
  const judged = andThen(reacted, (next) => judgePeer(next, now));
  const ahead = andThen(judged, (next) => judgeAhead(next, now));
  return andThen(ahead, (next) => sendDueTokens(next, now));
}

/** The latest time to step with `timePassed`; null: the last farewell was sent. */
export function nextDeadline(state: Membership): Instant | null {
  return state.farewellsLeft === 0 ? null : earlier(state.nextTokenAt, nextJudgement(state));
}

/** Time at which silence leads to a conclusion; null: nothing is heard that could fall silent. */
export function nextJudgement(state: Membership): Instant | null {
  const { peer, settings } = state;
  // Called after every step, so it avoids allocating lists.
  let judgement = aheadDueAt(state);
  if (isPaired(state) && peer !== null) {
    const waitMs = state.isSuspected ? settings.tokenTimeoutMs : suspicionMs(settings);
    judgement = earlier(judgement, peer.lifeAt + waitMs);
  }
  judgement = earlier(judgement, silenceDueAt(state));
  if (state.resumedAt !== null) judgement = earlier(judgement, state.resumedAt + AFTER_PAUSE_MS);
  const linkWaitMs = state.wellSince === null ? settings.tokenTimeoutMs : latenessMs(settings);
  for (const { isUp, lifeAt } of state.links) {
    if (isUp && lifeAt !== null) judgement = earlier(judgement, lifeAt + linkWaitMs);
  }
  return judgement;
}

/**
 * Steps come every token interval: a longer gap means that the host was paused. After the token
 * timeout the peer has formed a ring of its own; a gap longer than a lease is worth reporting.
 */
function noticePause(state: Membership, now: Instant): MembershipStep {
  const gapMs = now - state.lastStepAt;
  const awake = atStep(state, now);
  const { tokenTimeoutMs } = state.settings;
  const toldFromMs = Math.min(tokenTimeoutMs, leaseLifetimeSec(tokenTimeoutMs) * 1000);
  if (gapMs <= toldFromMs) return unchanged(awake);
  const told = reporting(awake, { kind: "paused", gapMs, isAgent: false });
  return gapMs <= tokenTimeoutMs ? told : andThen(told, (next) => resume(next, now));
}

/**
 * The peer has timed out during the pause, and its next token will show whether it has taken over.
 * With a witness this node does not wait for that, because its right to serve has expired.
 */
function resume(state: Membership, now: Instant): MembershipStep {
  if (!isPaired(state) || state.settings.hasWitness === true) return withdraw(state, now);
  const timedOut = { reason: "peerTimedOut", hasPeerReleased: false } as const;
  return standAlone({ ...state, resumedAt: now }, timedOut, now);
}

function react(state: Membership, event: MembershipEvent, now: Instant): MembershipStep {
  switch (event.kind) {
    case "timePassed":
      return unchanged(state);
    case "tokenReceived":
      return acceptToken(state, event.token, now);
    case "factsAdvertised": {
      const { facts, claims } = event;
      const isSame = isSameFacts(facts, state.facts) && claims === state.claims;
      return unchanged(isSame ? state : hurryToken({ ...state, facts, claims }, now));
    }
    case "agentUnwell":
      return noteReleased(state, event.holds, now);
    case "guardFactsChanged":
      return changeCustody(state, event, now);
    case "peerSilent":
      return giveUpWaiting(state, now);
    case "takeoverPrepared":
      return notePrepared(state, event);
    case "addressesProbed":
      return unchanged(noteProbedAhead(state, event, now));
    case "agentWell":
      return takeCondition(
        { ...state, stance: null, steadyAt: now + STEADY_AFTER_MS },
        { condition: "well", holds: [] },
        now,
      );
    case "leave": {
      const { as: condition, holds } = event;
      // While addresses stay, the peer goes on waiting: the next guard is about to speak.
      const stance = state.stance !== null && holds.length > 0 ? ("keeps" as const) : null;
      const leaving = { ...state, stance, farewellsLeft: state.farewellsLeft ?? FAREWELL_ROUNDS };
      return takeCondition(leaving, { condition, holds }, now);
    }
    default:
      return assertNever(event);
  }
}

/**
 * The peer may take over on this news, so the agent learns of it by an eviction. Outside a ring,
 * that concerns an agent whose addresses were kept at first, or that relies on the peer's release.
 */
function noteReleased(state: Membership, holds: readonly string[], now: Instant): MembershipStep {
  const told = takeCondition({ ...state, stance: null }, { condition: "unwell", holds }, now);
  const hadRight = state.stance !== null || state.lastToken?.facts.state === "unwell";
  if (!hadRight || isPaired(state)) return told;
  return andThen(told, (next) =>
    standAlone(next, { reason: "evicted", hasPeerReleased: false }, now),
  );
}

function changeCustody(
  state: Membership,
  { stance, isAway, holds, exclusive, signal }: GuardFactsChange,
  now: Instant,
): MembershipStep {
  const condition = isAway ? "unwell" : state.condition;
  const next = hurryToken({ ...state, stance, holds, exclusive, signal, condition }, now);
  if (signal === "undertakes" && state.signal !== signal) {
    // The new ring voids the agent's pending requests, and all that it concluded from a release.
    const doubt = { reason: "peerUnwell", hasPeerReleased: false, mayPeerRestore: true } as const;
    return standAlone(next, doubt, now);
  }
  if (!isAway || !isPaired(next)) return unchanged(next);
  return standAlone(next, { reason: "agentAway", hasPeerReleased: false }, now);
}

/** The wait for a peer that is suspected ends before the token timeout does. */
function giveUpWaiting(state: Membership, now: Instant): MembershipStep {
  const { peer, settings } = state;
  const isSilent = peer !== null && now - peer.lifeAt >= suspicionMs(settings);
  // A peer that is heard but does not hear this node cannot answer probes either.
  const isHeard = listen(state, now) !== "silent";
  return isPaired(state) && isSilent && !isHeard ? giveUpOnPeer(state, now) : unchanged(state);
}

function takeCondition(
  state: Membership,
  change: Pick<Membership, "condition" | "holds">,
  now: Instant,
): MembershipStep {
  // A node that has begun to say goodbye goes on with it.
  if (state.condition === "leaving" && change.condition !== "leaving") return unchanged(state);
  const signal = state.signal === "isolated" && change.holds.length > 0 ? state.signal : null;
  const next = hurryToken({ ...state, ...change, exclusive: [], signal }, now);
  return change.condition === "well" ? unchanged(next) : withdraw(next, now);
}

function withdraw(state: Membership, now: Instant): MembershipStep {
  if (!isPaired(state)) return unchanged(state);
  return standAlone(state, { reason: "evicted", hasPeerReleased: false }, now);
}

/** Sends the round of tokens that is due, one on each link, and plans the next one. */
function sendDueTokens(state: Membership, now: Instant): MembershipStep {
  if (now < state.nextTokenAt || state.farewellsLeft === 0) return unchanged(state);
  const { tokenTimeoutMs } = state.settings;
  const sequence = state.sequence + 1;
  const farewellsLeft = state.farewellsLeft === null ? null : state.farewellsLeft - 1;
  const waitMs = farewellsLeft === null ? tokenIntervalMs(state, now) : TOKEN_GAP_MIN_MS;
  const next: Membership = {
    ...state,
    sequence,
    // A round older than the timeout proves nothing when it is echoed.
    sent: [...state.sent.filter(({ at }) => now - at < tokenTimeoutMs), { sequence, at: now }],
    farewellsLeft,
    nextTokenAt: now + waitMs,
  };
  const tokens = next.links.map((life, link): MembershipEffect => {
    return { kind: "sendToken", token: tokenOf(next, { link, life }, now) };
  });
  return { state: next, effects: farewellsLeft === 0 ? [...tokens, { kind: "finished" }] : tokens };
}

function tokenOf(
  state: Membership,
  { link, life }: { readonly link: number; readonly life: LinkLife },
  now: Instant,
): Token {
  const { settings, sequence, ring, memberIds, hasWithdrawn, proposal, claims, ahead } = state;
  return {
    from: settings.localId,
    link,
    incarnation: settings.incarnation,
    sequence,
    echoes: echoesOf(state, life, now),
    ring,
    memberIds,
    hasWithdrawn,
    proposal,
    // Nothing follows from the claim of an agent that has failed.
    claims: (claims && state.condition === "well") || ahead.silence?.isClaim === true,
    facts: factsOf(state, now),
  };
}

function echoesOf(state: Membership, life: LinkLife, now: Instant): readonly TokenEcho[] {
  return life.heard
    .filter(({ at }) => now - at < state.settings.tokenTimeoutMs)
    .map(({ incarnation, sequence, at }) => ({ incarnation, sequence, agoMs: now - at }));
}

function factsOf(state: Membership, now: Instant): TokenFacts {
  const { facts, condition, holds, steadyAt, signal } = state;
  const isWell = condition === "well";
  const isUnfit = facts.stance === "accepts" && (!isWell || now < steadyAt);
  const stance = state.stance ?? (isUnfit ? "idle" : null);
  if (isWell && stance === null && signal === null && holds.length === 0) return facts;
  return {
    ...facts,
    state: isWell ? facts.state : condition,
    holds,
    ...(stance && { stance }),
    ...(signal && { signal }),
  };
}
