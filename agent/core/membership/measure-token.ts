import type { Instant } from "../../../base/index.ts";
import type { Token } from "../model/index.ts";
import type { Membership } from "./membership.ts";

/** Measurements of the path between the nodes, taken from one token. */
export interface TokenMeasure {
  /** Tokens that were sent before it on this link, and have not come. */
  readonly lostCount: number;
  /**
   * Time to the peer and back, without the time that the peer took; null: the token has no usable
   * echo.
   */
  readonly roundTripMs: number | null;
}

/** Measures a token that has just come; `state` has not taken it in yet. */
export function measureToken(state: Membership, token: Token, now: Instant): TokenMeasure {
  const heard = state.links[token.link]?.heard.find(
    ({ incarnation }) => incarnation === token.incarnation,
  );
  const lostCount = heard === undefined ? 0 : Math.max(0, token.sequence - heard.sequence - 1);
  const echo = token.echoes.find(({ incarnation }) => incarnation === state.settings.incarnation);
  const round = state.sent.find(({ sequence }) => sequence === echo?.sequence);
  if (echo === undefined || round === undefined) return { lostCount, roundTripMs: null };
  // Both clocks drop fractions of a millisecond, so the difference may be negative.
  return { lostCount, roundTripMs: Math.max(0, now - round.at - echo.agoMs) };
}
