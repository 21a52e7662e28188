// A hold-off is this guard's guarantee to the peer that it adds no address for a while. The peer's
// guard needs one before it restores a lost address without an agent (restore-addresses.ts).
//
//   none ──the peer requests it──▶ signalled ──the request ends──▶ running out ──timeout──▶ none

import type { Instant } from "../../../base/index.ts";
import { TOKEN_HOLDS_MAX } from "../model/index.ts";
import { type Guard, withFallback } from "./guard.ts";
import { lifetimeMs } from "./guard-queries.ts";

/**
 * How long a guard may rely on the peer's hold-off. The time counts from when the guard sent the
 * heartbeat token that the peer echoed together with the hold-off.
 */
export const HOLD_OFF_VALID_MS = 250;

/**
 * Grants a hold-off while the peer requests one and this host can give it; then lets it run out.
 */
export function updateHoldOff(state: Guard, now: Instant): Guard {
  const { holdOff } = state.fallback;
  if (mayGrantHoldOff(state)) {
    return holdOff === "signalled" ? state : withFallback(state, { holdOff: "signalled" });
  }
  if (holdOff === "signalled") return withdrawHoldOff(state, now);
  const isOver = holdOff !== null && now >= holdOff.endsAt;
  return isOver ? withFallback(state, { holdOff: null }) : state;
}

/**
 * Stops signalling the hold-off to the peer. This guard still adds no address for a while, because
 * the peer may have just received the last signal, and may be adding its addresses now.
 */
export function withdrawHoldOff(state: Guard, now: Instant): Guard {
  const endsAt = now + HOLD_OFF_VALID_MS + lifetimeMs(state);
  return withFallback(state, { holdOff: { endsAt } });
}

function mayGrantHoldOff({ fallback, holdings, settings }: Guard): boolean {
  const { peer, mode, attempt, isTakeoverDeclined } = fallback;
  if (!peer.requestsHoldOff || !peer.isLive) return false;
  if (mode.name === "attended" && !isTakeoverDeclined) return false;
  // If both guards request a hold-off at once, the one with the lower node id gets it.
  if (attempt.step === "awaitingHoldOff" && settings.localId < settings.peerId) return false;
  // The token that grants the hold-off must list every address on this host. So they all have to
  // fit into one token, and none may be in the middle of being added or removed.
  return holdings.length <= TOKEN_HOLDS_MAX && holdings.every(({ jobs }) => jobs.length === 0);
}
