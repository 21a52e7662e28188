// Messages have a port of their own, so that bulk never delays a token. While that port does not
// answer, they also take a detour over the port of the tokens (docs/decisions/0035).
//
//   answered ──a packet is sent──▶ asked ──100 ms──▶ silent: both ways are used
//   silent ──answers by the detour alone──▶ blocked; any state ──a direct answer──▶ answered
//
// An answer is a bare acknowledgement. It goes back the way that its packet came, so a direct one
// proves both directions of the port.

import type { Instant } from "../../../base/index.ts";
import type { MessagePacket } from "../model/index.ts";

/** Silence after which the detour is used too. A shorter one would add load to a busy peer. */
const DETOUR_AFTER_MS = 100;

/** An idle channel is probed this often, so that a blocked port is named before it is needed. */
const PROBE_IDLE_MS = 3000;
/** Time between two probes of a port that has not answered. */
const PROBE_SILENT_MS = 200;
/** The same once it is known to be blocked, or has been silent for `PROBE_QUICKLY_FOR_MS`. */
const PROBE_BLOCKED_MS = 1000;
const PROBE_QUICKLY_FOR_MS = 4000;

/** Answers by the detour alone that show a blocked port. Loss would hit both ways equally. */
const BLOCKED_ANSWERS = 12;
/** They must span this time: a peer that wakes up may answer a whole backlog on one way first. */
const BLOCKED_FOR_MS = 2000;

/** The port of the messages, as one end of a channel sees it. */
export interface DirectPath {
  /** Time of the first packet that was sent since the last direct answer; null: none. */
  readonly askedAt: Instant | null;
  /** Time of the last packet that asks for an answer. */
  readonly sentAt: Instant;
  readonly probedAt: Instant;
  /** Answers that came by the detour since `askedAt`, and the times of the first and the last. */
  readonly detour: { readonly count: number; readonly from: Instant; readonly to: Instant } | null;
  /** Time of the last answer on either way; null: none. */
  readonly answeredAt: Instant | null;
}

/** A port that has not been used yet. */
export const UNUSED_PATH: DirectPath = {
  askedAt: null,
  sentAt: 0,
  probedAt: 0,
  detour: null,
  answeredAt: null,
};

/** Notes that a packet with a fragment is sent. */
export function noteAsked(path: DirectPath, now: Instant): DirectPath {
  return { ...path, askedAt: path.askedAt ?? now, sentAt: now };
}

/** Notes a packet of the peer. */
export function noteAnswer(path: DirectPath, packet: MessagePacket, now: Instant): DirectPath {
  if (packet.sequence !== 0) return path;
  if (packet.isDetour !== true) return { ...path, askedAt: null, detour: null, answeredAt: now };
  if (path.askedAt === null) return path;
  const { count = 0, from = now } = path.detour ?? {};
  return { ...path, detour: { count: count + 1, from, to: now }, answeredAt: now };
}

/** True when packets have to take the detour as well. */
export function isSilent({ askedAt }: DirectPath, now: Instant): boolean {
  return askedAt !== null && now - askedAt >= DETOUR_AFTER_MS;
}

/** True when only the detour carries messages. */
export function isBlocked({ detour }: DirectPath): boolean {
  if (detour === null) return false;
  return detour.count >= BLOCKED_ANSWERS && detour.to - detour.from >= BLOCKED_FOR_MS;
}

/** Time of the next probe. Fragments that wait for their answer may be too large for the path. */
export function probeDueAt(path: DirectPath, hasFragmentsOut: boolean): Instant {
  const { askedAt, sentAt, probedAt } = path;
  if (askedAt === null) return sentAt + PROBE_IDLE_MS;
  if (hasFragmentsOut) return Math.max(askedAt, probedAt) + PROBE_BLOCKED_MS;
  const isSettled = isBlocked(path) || sentAt - askedAt >= PROBE_QUICKLY_FOR_MS;
  return sentAt + (isSettled ? PROBE_BLOCKED_MS : PROBE_SILENT_MS);
}
