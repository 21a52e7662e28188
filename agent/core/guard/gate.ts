/**
 * The gate is the check that, in a cluster with a witness, comes before every addition or renewal
 * of an address. It is open only while the peer is certain not to take over before the new lifetime
 * ends (docs/develop/witness-and-fencing.md#the-gate, test/host/model/gate.pml). Without a witness
 * it is always open.
 *
 * That certainty is called a right, and has two sources. The agent sends a grant, for example when
 * it has a witness lease. Or the peer echoes a heartbeat token, and so must wait before a takeover.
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
import type { Gate, Guard } from "./guard.ts";
import { reportToAgent } from "./guard-events.ts";
import { isUnmanaged, lifetimeMs } from "./guard-queries.ts";

/**
 * After a grant ends, the agent gets this long to stop addresses before the guard removes them.
 * Safety does not depend on that removal, because their lifetime ends in time anyway.
 */
const GRANT_SLACK_MS = 250;
/**
 * After the right from an echo ends, the agent gets this long to stop addresses. It needs longer
 * than after a grant, because it dates the peer's last sign of life up to one token later.
 */
const ECHO_SLACK_MS = 450;

const NO_RIGHT: HoldRight = { reason: "none", limit: { renewsUntil: 0, removesAt: 0 } };

/** Reports to the agent that this host may hold no address until it gets a new witness lease. */
export const RIGHT_EXPIRED = reportToAgent({ kind: "rightExpired" });

/**
 * Returns until when, and why, this host may hold addresses: by the agent's grant or by the peer's
 * echo, whichever lasts longer.
 */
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
  const { settings, gate, fallback } = state;
  const isFastTakeover = ring !== null && gate.shortIn !== null && isSameRing(ring, gate.shortIn);
  if (isFastTakeover && !isPeerUnwell) {
    // With `witness-fast-takeover`, renewals end early. The address is then left in place for its
    // last lifetime, which is the time that the agent has to get a witness lease.
    const renewsUntil = sentAt + shortEchoMs(settings.tokenTimeoutMs);
    return { renewsUntil, removesAt: renewsUntil + lifetimeMs(state) };
  }
  // If the peer's agent is down, it waits `RESTART_GRACE_MS` after its return before it takes over.
  // That extra time is used only if there is an agent here that can get a witness lease meanwhile.
  const restartMs = isPeerUnwell && fallback.mode.name === "attended" ? RESTART_GRACE_MS : 0;
  const forMs = Math.max(echoMs(settings.tokenTimeoutMs), restartMs) + gate.fencingMs;
  return { renewsUntil: sentAt + forMs, removesAt: sentAt + forMs + ECHO_SLACK_MS };
}

/** True while this host has the right to add or renew addresses. */
export function isGateOpen(state: Guard, now: Instant): boolean {
  const { limit } = findRight(state);
  return limit === null || now < limit.renewsUntil;
}

/**
 * True while the agent's grant allows this host its addresses, without counting the peer's echo.
 */
export function isGranted({ gate: { granted } }: Guard, now: Instant): boolean {
  return granted.limit === null || now < granted.limit.removesAt;
}

/** Returns the reason why this address must not be added or renewed now, or null if it may be. */
export function refuseAtGate(state: Guard, place: AddressPlace, now: Instant): string | null {
  // An unmanaged address needs no right: the peer has recorded on disk that it stays on this host.
  if (isGateOpen(state, now) || isUnmanaged(state, place)) return null;
  return "neither the witness nor the peer allows it";
}

/**
 * Limits the last lifetime that an exiting guard gives its addresses. A lifetime longer than usual
 * is allowed only if the right to hold them never expires.
 */
export function limitLifetimeSec(state: Guard, wantedSec: number): number {
  if (findRight(state).limit === null) return wantedSec;
  return Math.min(wantedSec, leaseLifetimeSec(state.settings.tokenTimeoutMs));
}

/** Stores a grant from the agent. Its duration counts from `at`, the time when it was sent. */
export function acceptGrant(state: Guard, grant: Grant, at: Instant): Guard {
  const { fencingMs, shortIn } = grant;
  const gate = { ...state.gate, fencingMs, shortIn, granted: applyGrant(state.gate, grant, at) };
  return endLoneRight({ ...state, gate }, at);
}

function applyGrant({ granted }: Gate, { reason, forMs, shortIn }: Grant, at: Instant): HoldRight {
  if (forMs === null) return { reason, limit: null };
  const received = limited(reason, at + forMs);
  // A grace period gives the agent time to get its first witness lease. It can only follow a right
  // without a time limit, because otherwise the peer may already be counting down to a takeover.
  if (reason === "grace") return granted.limit === null ? received : granted;
  // A grant of 0 ms does not cancel an adopted right or a grace period, which run out by
  // themselves.
  const runsOut = granted.reason === "adopted" || (granted.reason === "grace" && shortIn === null);
  return runsOut && forMs === 0 ? granted : received;
}

/**
 * When the peer is heard again, replaces a right that depended on its absence with a short grace
 * period. The guard does this itself, because the agent may be hung at that moment.
 */
export function endLoneRight(state: Guard, now: Instant): Guard {
  if (!state.isPeerHeard || !isLone(state.gate.granted)) return state;
  return withGranted(state, limited("grace", now + echoMs(state.settings.tokenTimeoutMs)));
}

function isLone({ reason }: HoldRight): boolean {
  return reason === "sole" || reason === "goodbye" || reason === "peerOff";
}

/** Stores the peer's latest echo, and drops an adopted right that had run out before that echo. */
export function noteEcho(state: Guard, echo: Echo): Guard {
  const { granted } = state.gate;
  const isSpent = granted.reason === "adopted" && (granted.limit?.renewsUntil ?? 0) < echo.sentAt;
  return { ...state, gate: { ...state.gate, echo, granted: isSpent ? NO_RIGHT : granted } };
}

/** Drops the agent's grant, which is void once the peer has seen this host release everything. */
export function revokeGrant(state: Guard): Guard {
  return state.settings.hasWitness ? withGranted(state, NO_RIGHT) : state;
}

/**
 * Takes over the previous guard's right to hold addresses. A restart never extends the time in
 * which they may be renewed. But they are not removed for one more lifetime, because the first echo
 * or witness lease usually arrives within that time.
 */
export function adoptRight(state: Guard, { right }: OwnershipRecord, now: Instant): Guard {
  if (!state.settings.hasWitness) return state;
  if (right.limit === null || right.reason === "adopted") return withGranted(state, right);
  const removesAt = Math.max(right.limit.removesAt, now + lifetimeMs(state));
  return withGranted(state, { reason: "adopted", limit: { ...right.limit, removesAt } });
}

/** Summarises, for the ownership record, for how long addresses may be held without an agent. */
export function describeKeeping({ fallback, gate }: Guard): OwnershipRecord["keeping"] {
  if (!fallback.mayKeep) return "never";
  if (gate.granted.limit !== null) return "whileHeard";
  return isLone(gate.granted) ? "whileApart" : "always";
}

function limited(reason: HoldRight["reason"], renewsUntil: Instant): HoldRight {
  return { reason, limit: { renewsUntil, removesAt: renewsUntil + GRANT_SLACK_MS } };
}

function withGranted(state: Guard, granted: HoldRight): Guard {
  return { ...state, gate: { ...state.gate, granted } };
}
