/** Measures packet loss and round-trip time from heartbeat tokens, for the status and metrics. */
import type { Instant } from "../../../base/index.ts";
import type { Token } from "../model/index.ts";
import type { Membership } from "./membership.ts";

export interface TokenMeasure {
  /** How many tokens are missing between this token and the previous one on its link. */
  readonly lostCount: number;
  /** The round-trip time, less the time spent on the peer. Null if the token has no usable echo. */
  readonly roundTripMs: number | null;
}

/** Measures a token that has just arrived. Call it before the token is passed to membership. */
export function measureToken(state: Membership, token: Token, now: Instant): TokenMeasure {
  const before = state.links[token.link]?.received.find(
    ({ incarnation }) => incarnation === token.incarnation,
  );
  const lostCount = before === undefined ? 0 : Math.max(0, token.sequence - before.sequence - 1);
  const echo = token.echoes.find(({ incarnation }) => incarnation === state.settings.incarnation);
  const round = state.sent.find(({ sequence }) => sequence === echo?.sequence);
  if (echo === undefined || round === undefined) return { lostCount, roundTripMs: null };
  // Both clocks drop fractions of a millisecond, so the difference may be negative.
  return { lostCount, roundTripMs: Math.max(0, now - round.at - echo.agoMs) };
}
