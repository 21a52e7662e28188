/** Builds and sends this node's heartbeat tokens. Every token repeats the node's whole state. */
import { type Instant, unchanged } from "../../../base/index.ts";
import type { Token, TokenEcho, TokenFacts } from "../model/index.ts";
import {
  type LinkState,
  type Membership,
  type MembershipEffect,
  type MembershipStep,
  timeoutInForceMs,
} from "./membership.ts";
import { TOKEN_GAP_MIN_MS, tokenIntervalMs } from "./token-timing.ts";

/** If a round of tokens is due, sends one token on each link and schedules the next round. */
export function sendDueTokens(state: Membership, now: Instant): MembershipStep {
  if (now < state.nextTokenAt || state.farewellsLeft === 0) return unchanged(state);
  const timeoutMs = timeoutInForceMs(state);
  const sequence = state.sequence + 1;
  const farewellsLeft = state.farewellsLeft === null ? null : state.farewellsLeft - 1;
  const waitMs = farewellsLeft === null ? tokenIntervalMs(state, now) : TOKEN_GAP_MIN_MS;
  const next: Membership = {
    ...state,
    sequence,
    // Rounds older than the token timeout are dropped, because an echo of them proves nothing.
    sent: [...state.sent.filter(({ at }) => now - at < timeoutMs), { sequence, at: now }],
    farewellsLeft,
    nextTokenAt: now + waitMs,
  };
  const tokens = next.links.map((link, index): MembershipEffect => {
    return { kind: "sendToken", token: buildToken(next, link, index, now) };
  });
  return { state: next, effects: farewellsLeft === 0 ? [...tokens, { kind: "finished" }] : tokens };
}

function buildToken(state: Membership, link: LinkState, linkIndex: number, now: Instant): Token {
  const { settings, sequence, ring, memberIds, hasWithdrawn, proposal, claims, ahead } = state;
  return {
    from: settings.localId,
    link: linkIndex,
    incarnation: settings.incarnation,
    sequence,
    echoes: buildEchoes(state, link, now),
    ring,
    memberIds,
    hasWithdrawn,
    proposal,
    // An agent that has failed will not finish its takeover, so its claim is no longer sent.
    claims: (claims && state.condition === "well") || ahead.silence?.isClaim === true,
    facts: buildFacts(state, now),
  };
}

function buildEchoes(state: Membership, link: LinkState, now: Instant): readonly TokenEcho[] {
  return link.received
    .filter(({ at }) => now - at < timeoutInForceMs(state))
    .map(({ incarnation, sequence, at }) => ({ incarnation, sequence, agoMs: now - at }));
}

/** Combines the facts from the agent with those from the guard, which take precedence. */
function buildFacts(state: Membership, now: Instant): TokenFacts {
  const { facts, condition, holds, signal } = state;
  const isWell = condition === "well";
  const stance = state.offerState ?? (isAcceptanceUnreliable(state, now) ? "idle" : null);
  if (isWell && stance === null && signal === null && holds.length === 0) return facts;
  return {
    ...facts,
    state: isWell ? facts.state : condition,
    holds,
    ...(stance && { stance }),
    ...(signal && { signal }),
  };
}

/**
 * True if the agent would accept the peer's addresses, but has failed or may be in a crash loop.
 */
function isAcceptanceUnreliable(state: Membership, now: Instant): boolean {
  const { facts, condition, agentStableAt } = state;
  return facts.stance === "accepts" && (condition !== "well" || now < agentStableAt);
}
