/**
 * The gate: with a witness, an address gets a lifetime only while the store or the peer is bound to
 * wait until that lifetime is over (docs/decisions/0067, test/host/model/gate.pml).
 *
 * The agent's grant and the peer's echo each give a right. `findRight` returns the one in force.
 */
import type { Instant } from "../../../base/index.ts";
import {
  type AddressPlace,
  type Echo,
  echoMs,
  type Grant,
  type HoldRight,
  isSameRing,
  leaseLifetimeSec,
  type OwnershipRecord,
  RESTART_GRACE_MS,
  shortEchoMs,
} from "../model/index.ts";
import { type Gate, type Guard, isKept, lifetimeMs } from "./guard.ts";

/** A working agent releases everything cleanly within this time after the end of a lease. */
const LEASE_SLACK_MS = 250;
/** The same after an echo: the agent dates the peer's life up to one token later. */
const ECHO_SLACK_MS = 450;

const NO_RIGHT: HoldRight = { reason: "none", limit: { renewsUntil: 0, removesAt: 0 } };

/** Until when, and why, this host may hold its addresses. */
export function findRight(state: Guard): HoldRight {
  const { granted, echo } = state.gate;
  if (granted.limit === null || echo === null) return granted;
  const echoed = limitOfEcho(state, echo);
  const removesAt = Math.max(echoed.removesAt, granted.limit.removesAt);
  return echoed.renewsUntil > granted.limit.renewsUntil
    ? { reason: "echo", limit: { ...echoed, removesAt } }
    : { reason: granted.reason, limit: { ...granted.limit, removesAt } };
}

function limitOfEcho(state: Guard, { sentAt, ring, isPeerUnwell }: Echo) {
  const { settings, gate, custody } = state;
  const isShort = ring !== null && gate.shortIn !== null && isSameRing(ring, gate.shortIn);
  if (isShort && !isPeerUnwell) {
    // The address stays for its last lifetime, which is the time to get a lease.
    const renewsUntil = sentAt + shortEchoMs(settings.tokenTimeoutMs);
    return { renewsUntil, removesAt: renewsUntil + lifetimeMs(state) };
  }
  // The next agent of that peer outwaits a restart. Only an agent here can use that time.
  const restartMs = isPeerUnwell && custody.phase.name === "attended" ? RESTART_GRACE_MS : 0;
  const forMs = Math.max(echoMs(settings.tokenTimeoutMs), restartMs) + gate.fencingMs;
  return { renewsUntil: sentAt + forMs, removesAt: sentAt + forMs + ECHO_SLACK_MS };
}

/** True while an address may get its usual lifetime. */
export function isGateOpen(state: Guard, now: Instant): boolean {
  const { limit } = findRight(state);
  return limit === null || now < limit.renewsUntil;
}

/** True while the agent's grant alone allows the addresses. */
export function isGranted({ gate: { granted } }: Guard, now: Instant): boolean {
  return granted.limit === null || now < granted.limit.removesAt;
}

/** The reason why the kernel must not give this address a lifetime now; null: it may. */
export function refuseAtGate(state: Guard, place: AddressPlace, now: Instant): string | null {
  // The peer has stored that an unmanaged address stays here.
  if (isGateOpen(state, now) || isKept(state, place)) return null;
  return "neither the witness nor the peer allows it";
}

/** The lifetime that a guard leaves behind: a long one needs a right without an end. */
export function limitLifetimeSec(state: Guard, wantedSec: number): number {
  if (findRight(state).limit === null) return wantedSec;
  return Math.min(wantedSec, leaseLifetimeSec(state.settings.tokenTimeoutMs));
}

/** Takes in what the agent has from the store, or from the peer's disk. `at`: when it said so. */
export function acceptGrant(state: Guard, grant: Grant, at: Instant): Guard {
  const { fencingMs, shortIn } = grant;
  const gate = { ...state.gate, fencingMs, shortIn, granted: applyGrant(state.gate, grant, at) };
  return endLoneRight({ ...state, gate }, at);
}

function applyGrant({ granted }: Gate, { reason, forMs, shortIn }: Grant, at: Instant): HoldRight {
  if (forMs === null) return { reason, limit: null };
  const told = limited(reason, at + forMs);
  // A new agent gets time for its first lease only if the peer has been bound until now.
  if (reason === "grace") return granted.limit === null ? told : granted;
  const isOwn = granted.reason === "adopted" || (granted.reason === "grace" && shortIn === null);
  return isOwn && forMs === 0 ? granted : told;
}

/** What was won while the nodes were apart ends when they meet, even if the agent hangs then. */
export function endLoneRight(state: Guard, now: Instant): Guard {
  if (!state.isPeerHeard || !isLone(state.gate.granted)) return state;
  return withGranted(state, limited("grace", now + echoMs(state.settings.tokenTimeoutMs)));
}

function isLone({ reason }: HoldRight): boolean {
  return reason === "sole" || reason === "goodbye" || reason === "peerOff";
}

/** The peer has heard this host, and takes nothing over for a while. */
export function noteEcho(state: Guard, echo: Echo): Guard {
  const { granted } = state.gate;
  const isSpent = granted.reason === "adopted" && (granted.limit?.renewsUntil ?? 0) < echo.sentAt;
  return { ...state, gate: { ...state.gate, echo, granted: isSpent ? NO_RIGHT : granted } };
}

/** The peer has heard this host release everything, which has ended all that bound it before. */
export function revokeGrant(state: Guard): Guard {
  return state.settings.hasWitness ? withGranted(state, NO_RIGHT) : state;
}

/**
 * Goes on with the right of the previous guard. No restart extends it, but the addresses keep the
 * lifetime that they have: the first echo or lease usually comes within it.
 */
export function adoptRight(state: Guard, record: OwnershipRecord, now: Instant): Guard {
  if (!state.settings.hasWitness) return state;
  const right = record.right ?? readOlderRight(state, record);
  if (right.limit === null || right.reason === "adopted") return withGranted(state, right);
  const removesAt = Math.max(right.limit.removesAt, now + lifetimeMs(state));
  return withGranted(state, { reason: "adopted", limit: { ...right.limit, removesAt } });
}

/** Releases up to 0.5.0 stored only whether the right had an end, so no agent inherits it. */
function readOlderRight({ gate }: Guard, { keeping }: OwnershipRecord): HoldRight {
  if (keeping === "whileApart") return { reason: "peerOff", limit: null };
  return keeping === "always" ? gate.granted : NO_RIGHT;
}

/** The terms of keeping, in the words of the ownership record. */
export function describeKeeping({ custody, gate }: Guard): OwnershipRecord["keeping"] {
  if (!custody.mayKeep) return "never";
  if (gate.granted.limit !== null) return "whileHeard";
  return isLone(gate.granted) ? "whileApart" : "always";
}

function limited(reason: HoldRight["reason"], renewsUntil: Instant): HoldRight {
  return { reason, limit: { renewsUntil, removesAt: renewsUntil + LEASE_SLACK_MS } };
}

function withGranted(state: Guard, granted: HoldRight): Guard {
  return { ...state, gate: { ...state.gate, granted } };
}
