// Detects a hung agent. The guard pings the agent once a second, and the agent has to answer:
//
//   answered ──ping──▶ waiting ──answer──▶ answered
//                         └──timeout──▶ unwell ──answer──▶ answered

import type { Instant } from "../../../base/index.ts";
import { TOKENS_PER_TIMEOUT } from "../model/index.ts";

/** The next ping is sent at the first wake-up that comes at least this long after the last ping. */
const PING_AFTER_MS = 990;
/** If nothing else wakes the process within this time after a ping is due, a timer does. */
const PING_SLACK_MS = 30;
/** The agent always gets at least this long to answer a ping. */
const ANSWER_MIN_MS = 1500;
/** A gap between two wake-ups must be longer than this to count as a pause of this process. */
const PAUSE_MIN_MS = 500;

/** The state of the guard's pings to the agent. */
export interface AgentWatch {
  /** How long the agent may take to answer a ping. */
  readonly limitMs: number;
  /** A gap between two wake-ups that is longer than this means that this process was paused. */
  readonly pauseMs: number;
  /** The sequence number of the last ping. */
  readonly ping: number;
  readonly pingedAt: Instant;
  readonly hasAnswered: boolean;
  /** When this process last did its periodic work. Other files use this to detect pauses too. */
  readonly lastAwakeAt: Instant;
  /** True while the agent is considered hung or dead. */
  readonly isUnwell: boolean;
}

/** The updated watch, and whether a new ping is due or the last one has timed out. */
export interface AgentCheck {
  readonly watch: AgentWatch;
  readonly due: "nothing" | "ping" | "timeout";
}

/** The agent counts as working at first, because it has just started this process. */
export function startWatch(tokenTimeoutMs: number, now: Instant): AgentWatch {
  return {
    // With the second between two pings, a hang is detected within 2.5 s or two token timeouts,
    // whichever is longer.
    limitMs: Math.max(ANSWER_MIN_MS, 2 * tokenTimeoutMs - 1000),
    // While a ping is unanswered, only heartbeat tokens may wake this process. So a gap of up to
    // two token intervals is normal, and is not a pause.
    pauseMs: Math.max(PAUSE_MIN_MS, (2 * tokenTimeoutMs) / TOKENS_PER_TIMEOUT.calm),
    ping: 0,
    pingedAt: now,
    hasAnswered: true,
    lastAwakeAt: now,
    isUnwell: false,
  };
}

/** Checks whether a ping is due or has timed out. Call this at every wake-up of the process. */
export function checkAgent(before: AgentWatch, now: Instant): AgentCheck {
  // If this process was paused, the agent probably was too, so its time to answer starts again.
  const wasPaused = now - before.lastAwakeAt > before.pauseMs;
  const watch = { ...before, lastAwakeAt: now, pingedAt: wasPaused ? now : before.pingedAt };
  const silentMs = now - watch.pingedAt;
  if (!watch.hasAnswered) {
    return { watch, due: silentMs >= watch.limitMs ? "timeout" : "nothing" };
  }
  if (silentMs < PING_AFTER_MS) return { watch, due: "nothing" };
  return {
    watch: { ...watch, hasAnswered: false, pingedAt: now, ping: watch.ping + 1 },
    due: "ping",
  };
}

/** The latest time at which `checkAgent` must be called again. */
export function checkDueAt({ pingedAt, hasAnswered, limitMs }: AgentWatch): Instant {
  return pingedAt + (hasAnswered ? PING_AFTER_MS + PING_SLACK_MS : limitMs);
}

/**
 * Records the agent's answer, and ignores answers to older pings. A busy agent answers with null
 * before it has read the ping. That is enough for a working agent, but an agent that has hung must
 * answer the ping itself, to prove that it has read the reports that it missed.
 */
export function noteAnswer(watch: AgentWatch, ping: number | null): AgentWatch {
  if (ping === null) return watch.isUnwell ? watch : { ...watch, hasAnswered: true };
  return ping === watch.ping ? { ...watch, hasAnswered: true, isUnwell: false } : watch;
}
