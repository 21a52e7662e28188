// Gathers the evidence with which a guard without an agent may put a lost address back, and gives
// that evidence to the peer's guard (docs/develop/ownership.md). One attempt:
//
//   waiting ──its time──▶ probing ──ARP stays silent──▶ asking ──the peer undertakes──▶ restored
//      ▲                     │ an answer, or no link      │ no undertaking in time
//      └─────────────────────┴────────────────────────────┘

import { type Instant, inTurn, unchanged } from "../../../base/index.ts";
import { type ProbeAnswer, TOKEN_HOLDS_MAX } from "../model/index.ts";
import { findRestoreObstacle, type Verdict } from "./decide-custody.ts";
import { revokeGrant } from "./gate.ts";
import {
  type Attempt,
  type Guard,
  type GuardStep,
  lifetimeMs,
  listMissing,
  NO_ATTEMPT,
  RESTORE_REQUEST_ID,
  UNDERTAKING_FRESH_MS,
  withCustody,
} from "./guard.ts";
import { askLease } from "./take-turns.ts";

/** Time before an attempt. A peer that can take the address over has it by then. */
const WAIT_MS = 1000;
/** Probes are broadcasts, so after this many attempts they come less often. */
const QUICK_ATTEMPTS = 20;
const SLOW_WAIT_MS = 5000;
const PROBE = { waitMs: 100, requests: 5 } as const;
/** The probe and the peer's answer must come within this time, or the silence is too old. */
const ATTEMPT_MS = 800;
/** Addresses that another host has had for so many attempts have moved for good. */
const MOVED_AFTER_ATTEMPTS = 10;

/** Begins the next attempt when it is due, and ends one that has run out. */
export function advanceAttempt(state: Guard, now: Instant): GuardStep {
  const { attempt, phase, assigned } = state.custody;
  const missing = phase.name === "offering" || phase.name === "released" ? listMissing(state) : [];
  if (missing.length === 0) {
    return unchanged(attempt.dueAt === null ? state : withCustody(state, { attempt: NO_ATTEMPT }));
  }
  if (attempt.dueAt !== null && now < attempt.dueAt) return unchanged(state);
  if (attempt.dueAt === null || attempt.step !== "waiting") {
    return unchanged(endAttempt(state, null, now));
  }
  if (attempt.elsewhereCount >= MOVED_AFTER_ATTEMPTS) {
    const left = assigned.filter((one) => !missing.includes(one));
    return unchanged(withCustody(state, { assigned: left, attempt: NO_ATTEMPT }));
  }
  const obstacle = findRestoreObstacle(state);
  if (obstacle === "heldElsewhere") return unchanged(endAttempt(state, obstacle, now));
  if (obstacle !== null) return unchanged(withAttempt(state, { dueAt: now + WAIT_MS }));
  // Negative, because membership counts its own probes on the same port from 1.
  const probeId = -state.nextTaskId;
  const probed = missing.map(({ place }) => place.name);
  const targets = missing.map(({ place: { ip, nic } }) => ({ ip, nic }));
  const counted = { ...state, nextTaskId: state.nextTaskId + 1 };
  return {
    state: withAttempt(counted, { step: "probing", dueAt: now + ATTEMPT_MS, probeId, probed }),
    effects: [{ kind: "probeAddresses", probeId, targets, ...PROBE }],
  };
}

/** Takes in the result of the ARP check. */
export function acceptProbe(
  state: Guard,
  { probeId, answers }: { readonly probeId: number; readonly answers: readonly ProbeAnswer[] },
  now: Instant,
): Guard {
  const { attempt } = state.custody;
  if (attempt.step !== "probing" || attempt.probeId !== probeId) return state;
  if (answers.some((one) => one.answeredBy !== null))
    return endAttempt(state, "heldElsewhere", now);
  if (answers.some((one) => !one.couldAsk)) return endAttempt(state, "linkDown", now);
  return withAttempt(state, { step: "asking", obstacle: null });
}

/** Adds the addresses of a verdict. The evidence is checked again when the kernel is told. */
export function restore(state: Guard, { places, reason }: Verdict, now: Instant): GuardStep {
  const { peer, phase, wasRestored } = state.custody;
  // The peer has heard this host release everything, which ended its rights at the witness.
  const hasLostRights =
    state.settings.hasWitness && phase.name === "released" && reason === "undertaken";
  const next = withCustody(hasLostRights ? revokeGrant(state) : state, {
    wasRestored: wasRestored || hasLostRights,
    attempt: NO_ATTEMPT,
  });
  const asked = {
    kind: "leaseAsked",
    requestId: RESTORE_REQUEST_ID,
    askedIn: state.ring,
    askedAt: peer.holdOffAt ?? now,
  } as const;
  return inTurn(
    next,
    listMissing(state)
      .filter(({ place }) => places.includes(place))
      .map((address) => (current: Guard) => askLease(current, { ...asked, ...address })),
  );
}

/** Gives the undertaking that the peer asks for, or lets it run out. */
export function settleUndertaking(state: Guard, now: Instant): Guard {
  const { undertaking } = state.custody;
  if (mayUndertake(state)) {
    return undertaking === "given" ? state : withCustody(state, { undertaking: "given" });
  }
  if (undertaking === "given") return withdrawUndertaking(state, now);
  const isOver = undertaking !== null && now >= undertaking.endsAt;
  return isOver ? withCustody(state, { undertaking: null }) : state;
}

/** The undertaking still binds until an address that relies on it would have been added. */
export function withdrawUndertaking(state: Guard, now: Instant): Guard {
  const endsAt = now + UNDERTAKING_FRESH_MS + lifetimeMs(state);
  return withCustody(state, { undertaking: { endsAt } });
}

function mayUndertake({ custody, holdings, settings }: Guard): boolean {
  const { peer, phase, attempt, isTakeoverDeclined } = custody;
  if (!peer.requestsHoldOff || !peer.isLive) return false;
  if (phase.name === "attended" && !isTakeoverDeclined) return false;
  // If both guards ask, the lower id goes first.
  if (attempt.step === "asking" && settings.localId < settings.peerId) return false;
  // The same token has to name every address that is here.
  return holdings.length <= TOKEN_HOLDS_MAX && holdings.every(({ turns }) => turns.length === 0);
}

function endAttempt(state: Guard, obstacle: Attempt["obstacle"], now: Instant): Guard {
  const { count, elsewhereCount } = state.custody.attempt;
  return withAttempt(state, {
    step: "waiting",
    dueAt: now + (count < QUICK_ATTEMPTS ? WAIT_MS : SLOW_WAIT_MS),
    obstacle,
    count: count + 1,
    elsewhereCount: obstacle === "heldElsewhere" ? elsewhereCount + 1 : 0,
  });
}

function withAttempt(state: Guard, change: Partial<Attempt>): Guard {
  return withCustody(state, { attempt: { ...state.custody.attempt, ...change } });
}
