// The modes of the guard. It is `attended` while its agent works. In the other four modes it runs
// without an agent, and decide-addresses.ts decides what happens to the addresses.
//
//   attended ──the agent ends, and a restart is expected──▶ keeping ──timeout──▶ offering
//   attended ──the agent hangs, or ends and no restart is expected─────────────▶ offering
//   keeping, offering ──no address is left──▶ released ──an address is restored──▶ offering
//   attended ──the agent fails, and no address is held or may be kept──▶ released
//   released ──there is nothing to restore──▶ standby
//   any mode ──the agent answers again, or a new agent's guard takes over──▶ attended
//
// Offered addresses are released when the peer's agent accepts them, which it can do only after it
// has seen the offer. So a fault that stops both agents at once leaves the addresses where they
// are.

import { earliest, type Instant, unchanged } from "../../../base/index.ts";
import type { PeerGuardView } from "../model/index.ts";
import { listAssignments } from "./assigned-addresses.ts";
import { findRight, isGateOpen, RIGHT_EXPIRED } from "./gate.ts";
import {
  type Guard,
  type GuardStep,
  NO_ATTEMPT,
  type UnattendedMode,
  withFallback,
} from "./guard.ts";
import { listLeased, listMissing, needsNoRenewal } from "./guard-queries.ts";

/** After offering its addresses, this node stays in the ring this long for the peer to accept. */
const ACCEPT_WAIT_MS = 250;

interface AgentFailure extends Pick<UnattendedMode, "reason" | "hasEnded"> {
  /** How long to wait for a restarted agent before the addresses are offered to the peer. */
  readonly graceMs: number;
}

/** True if this process keeps running after its agent has ended. */
export function outlivesAgent(state: Guard): boolean {
  if (listLeased(state).length > 0) return mayRunUnattended(state);
  return isNeededByPeer(state) && state.holdings.length === 0;
}

function mayRunUnattended({ fallback, feeding, isLeaving }: Guard): boolean {
  return fallback.mayKeep && feeding === "off" && !isLeaving;
}

/**
 * True if the peer depends on this guard even though it has no addresses and no agent. The peer
 * needs a hold-off from this guard before it can restore an address. With a witness, the peer also
 * needs this guard's heartbeat tokens as proof that this host is not taking over.
 */
function isNeededByPeer(state: Guard): boolean {
  const isEchoNeeded = state.settings.isSupervised && findRight(state).limit !== null;
  const isNeeded = state.fallback.restorable.length > 0 || isEchoNeeded;
  return (
    isNeeded && mayRunUnattended(state) && !state.holdings.some((one) => needsNoRenewal(state, one))
  );
}

/** Leaves the mode `attended`, because the agent hangs or has ended. */
export function becomeUnattended(
  state: Guard,
  { reason, hasEnded, graceMs }: AgentFailure,
  now: Instant,
): Guard {
  const leased = mayRunUnattended(state) ? listAssignments(state) : [];
  const assigned = mayRunUnattended(state) ? [...leased, ...listMissing(state)] : [];
  const name = leased.length === 0 ? "released" : graceMs > 0 ? "keeping" : "offering";
  const leavesRingAt = name === "offering" && state.isPeerHeard ? now + ACCEPT_WAIT_MS : now;
  const mode: UnattendedMode = { name, reason, hasEnded, offersAt: now + graceMs, leavesRingAt };
  const watch = { ...state.watch, isUnwell: true, hasAnswered: false };
  return withFallback({ ...state, watch }, { mode, assigned });
}

/** Returns to the mode `attended`, because an agent that had hung answers again. */
export function becomeAttended(state: Guard): Guard {
  return withFallback(state, {
    mode: { name: "attended" },
    attempt: NO_ATTEMPT,
    isServerDown: false,
    duplicateUntil: null,
    decision: null,
    sentFacts: "",
  });
}

/**
 * Enters the mode `released`; the peer is informed once the kernel has confirmed the removals. The
 * process then exits, unless its agent may still recover or the peer needs this guard.
 */
export function becomeReleased(state: Guard, mode: UnattendedMode): Guard {
  const next = withFallback(state, {
    mode: { ...mode, name: "released" },
    attempt: NO_ATTEMPT,
    duplicateUntil: null,
    sentFacts: "",
  });
  if (!mode.hasEnded || isNeededByPeer(state)) return { ...next, isUnwellPending: true };
  return { ...next, isLeaving: true, farewell: { as: "unwell", keepsAddresses: false } };
}

/** Goes from `keeping` to `offering` on timeout, and to `standby` if nothing is left to restore. */
export function advanceMode(state: Guard, now: Instant): Guard {
  const { mode } = state.fallback;
  if (mode.name === "keeping" && now >= mode.offersAt) {
    return withFallback(state, { mode: { ...mode, name: "offering" } });
  }
  if (mode.name !== "released" || listMissing(state).length > 0) return state;
  return withFallback(state, { mode: { ...mode, name: "standby" } });
}

/** The next deadline of a guard without an agent, or null if it has none or the agent works. */
export function modeDueAt({ fallback, watch }: Guard): Instant | null {
  const { mode, duplicateUntil, attempt } = fallback;
  if (mode.name === "attended") return null;
  const times = [mode.offersAt, mode.leavesRingAt, duplicateUntil, attempt.dueAt];
  return earliest(times.filter((at) => at !== null && at > watch.lastAwakeAt));
}

/**
 * Reports to a hung agent that the right to hold addresses has expired. When the agent resumes, it
 * reads an old report that the peer was lost, and would otherwise start its grace period only then.
 */
export function reportExpiry(state: Guard, now: Instant): GuardStep {
  const { mode } = state.fallback;
  if (mode.name === "attended" || mode.hasEnded) return unchanged(state);
  const isExpired = !isGateOpen(state, now);
  if (isExpired === (mode.isExpired ?? false)) return unchanged(state);
  return {
    state: withFallback(state, { mode: { ...mode, isExpired } }),
    effects: isExpired ? [RIGHT_EXPIRED] : [],
  };
}

/** Stores the facts from the peer's last token. A peer that is heard no longer counts as fenced. */
export function notePeer(state: Guard, peer: PeerGuardView): Guard {
  if (peer.offerState === "silent") return withFallback(state, { peer });
  return withFallback(state, { peer, isPeerFenced: false });
}

/** Records whether all server ports are closed. This is ignored while the agent works. */
export function noteServer(state: Guard, isDown: boolean): Guard {
  return withFallback(state, { isServerDown: isDown && state.fallback.mode.name !== "attended" });
}
