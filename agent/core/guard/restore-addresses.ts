// Lets a guard without an agent add a lost address again, if no host has it. The guard first probes
// the address with ARP or NDP, and then requests a hold-off from the peer (hold-off.ts):
//
//   waiting ──timer──▶ probing ──no host answers──▶ awaitingHoldOff ──granted──▶ restored
//      ▲                  │ an answer, or no link          │ timeout
//      └──────────────────┴────────────────────────────────┘

import { type Instant, inTurn, unchanged } from "../../../base/index.ts";
import type { ProbeAnswer } from "../model/index.ts";
import { addAddress } from "./address-jobs.ts";
import { findRestoreObstacle, type Verdict } from "./decide-addresses.ts";
import { revokeGrant } from "./gate.ts";
import {
  type Assignment,
  type Guard,
  type GuardStep,
  NO_ATTEMPT,
  type RestoreAttempt,
  withFallback,
} from "./guard.ts";
import { RESTORE_REQUEST_ID } from "./guard-events.ts";
import { listMissing } from "./guard-queries.ts";

/** The wait before each attempt. A peer that is able to take the address over has it by then. */
const WAIT_MS = 1000;
/**
 * Probes are broadcasts, so after this many attempts the guard waits `SLOW_WAIT_MS` between them.
 */
const QUICK_ATTEMPTS = 20;
const SLOW_WAIT_MS = 5000;
const PROBE = { waitMs: 100, requests: 5 } as const;
/** The time limit for the probe and the peer's hold-off together. An older probe proves nothing. */
const ATTEMPT_MS = 800;
/** The guard stops trying when this many attempts in a row find an address on another host. */
const MOVED_AFTER_ATTEMPTS = 10;

/** Starts the next attempt to restore missing addresses when it is due, or ends one on timeout. */
export function advanceAttempt(state: Guard, now: Instant): GuardStep {
  const { attempt, mode } = state.fallback;
  const missing = mode.name === "offering" || mode.name === "released" ? listMissing(state) : [];
  if (missing.length === 0) {
    return unchanged(attempt.dueAt === null ? state : withFallback(state, { attempt: NO_ATTEMPT }));
  }
  if (attempt.dueAt !== null && now < attempt.dueAt) return unchanged(state);
  if (attempt.dueAt === null || attempt.step !== "waiting") {
    return unchanged(scheduleNextAttempt(state, null, now));
  }
  return startAttempt(state, missing, now);
}

function startAttempt(state: Guard, missing: readonly Assignment[], now: Instant): GuardStep {
  const { attempt, assigned } = state.fallback;
  if (attempt.elsewhereCount >= MOVED_AFTER_ATTEMPTS) {
    const remaining = assigned.filter((one) => !missing.includes(one));
    return unchanged(withFallback(state, { assigned: remaining, attempt: NO_ATTEMPT }));
  }
  const obstacle = findRestoreObstacle(state);
  if (obstacle === "heldElsewhere") return unchanged(scheduleNextAttempt(state, obstacle, now));
  if (obstacle !== null) return unchanged(withAttempt(state, { dueAt: now + WAIT_MS }));
  // The driver routes probe results by the sign of the id: membership uses the positive ids.
  const probeId = -state.nextTaskId;
  const probed = missing.map(({ place }) => place.name);
  const targets = missing.map(({ place: { ip, nic } }) => ({ ip, nic }));
  const counted = { ...state, nextTaskId: state.nextTaskId + 1 };
  return {
    state: withAttempt(counted, { step: "probing", dueAt: now + ATTEMPT_MS, probeId, probed }),
    effects: [{ kind: "probeAddresses", probeId, targets, ...PROBE }],
  };
}

/**
 * Handles the result of the probe. The attempt goes on only if it was sent and no host answered.
 */
export function acceptProbe(
  state: Guard,
  { probeId, answers }: { readonly probeId: number; readonly answers: readonly ProbeAnswer[] },
  now: Instant,
): Guard {
  const { attempt } = state.fallback;
  if (attempt.step !== "probing" || attempt.probeId !== probeId) return state;
  if (answers.some((one) => one.answeredBy !== null)) {
    return scheduleNextAttempt(state, "heldElsewhere", now);
  }
  if (answers.some((one) => !one.couldAsk)) return scheduleNextAttempt(state, "linkDown", now);
  return withAttempt(state, { step: "awaitingHoldOff", obstacle: null });
}

/**
 * Queues the addition of the addresses in a `restore` verdict. `refuseJob` checks that the peer's
 * hold-off is still valid right before each address goes to the kernel.
 */
export function restoreAddresses(
  state: Guard,
  { places, reason }: Verdict,
  now: Instant,
): GuardStep {
  const { peer, mode, wasRestored } = state.fallback;
  // The peer has seen this host release all addresses. It therefore no longer honours a witness
  // lease or a promise from before the release, and this guard must not rely on one.
  const hasLostRights =
    state.settings.hasWitness && mode.name === "released" && reason === "peerHoldsOff";
  const next = withFallback(hasLostRights ? revokeGrant(state) : state, {
    wasRestored: wasRestored || hasLostRights,
    attempt: NO_ATTEMPT,
  });
  const requested = {
    kind: "leaseRequested",
    requestId: RESTORE_REQUEST_ID,
    requestedIn: state.ring,
    requestedAt: peer.holdOffAt ?? now,
  } as const;
  return inTurn(
    next,
    listMissing(state)
      .filter(({ place }) => places.includes(place))
      .map((address) => (current: Guard) => addAddress(current, { ...requested, ...address })),
  );
}

function scheduleNextAttempt(
  state: Guard,
  obstacle: RestoreAttempt["obstacle"],
  now: Instant,
): Guard {
  const { count, elsewhereCount } = state.fallback.attempt;
  return withAttempt(state, {
    step: "waiting",
    dueAt: now + (count < QUICK_ATTEMPTS ? WAIT_MS : SLOW_WAIT_MS),
    obstacle,
    count: count + 1,
    elsewhereCount: obstacle === "heldElsewhere" ? elsewhereCount + 1 : 0,
  });
}

function withAttempt(state: Guard, change: Partial<RestoreAttempt>): Guard {
  return withFallback(state, { attempt: { ...state.fallback.attempt, ...change } });
}
