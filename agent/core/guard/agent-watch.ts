// Watches the agent behind the heartbeat process: it has to answer pings.
//
//   answered ──ping──▶ asked ──answer──▶ answered
//                        └──no answer in time──▶ unwell ──answer──▶ answered

import type { Instant } from "../../../base/index.ts";
import { TOKENS_PER_TIMEOUT } from "../model/index.ts";

/** This long after a ping the next one goes out as soon as anything wakes the process. */
const PING_AFTER_MS = 990;
/** Longest wait for that; then a timer wakes it. */
const PING_SLACK_MS = 30;
/** Minimum time that an agent gets to answer a ping. */
const ANSWER_MIN_MS = 1500;
/** Smallest gap between two checks of the agent that counts as a pause of this process. */
const STANDSTILL_MIN_MS = 500;

/** The agent's recent answers to pings. */
export interface AgentWatch {
  readonly limitMs: number;
  readonly standstillMs: number;
  /** The last ping, when it was written, and whether it was answered. */
  readonly ping: number;
  readonly askedAt: Instant;
  readonly hasAnswered: boolean;
  readonly lookedAt: Instant;
  readonly isUnwell: boolean;
}

/** The watch after a check, and what is due: a ping, or the verdict once all input is read. */
export interface Look {
  readonly watch: AgentWatch;
  readonly due: "nothing" | "ping" | "judgement";
}

/** The agent has just started this process, so it is well. */
export function startWatch(tokenTimeoutMs: number, now: Instant): AgentWatch {
  return {
    // Including the ping interval, a hang lasts at most 2.5 s or two timeouts, whichever is longer.
    limitMs: Math.max(ANSWER_MIN_MS, 2 * tokenTimeoutMs - 1000),
    // While an answer is missing, tokens are what wakes this process.
    standstillMs: Math.max(STANDSTILL_MIN_MS, (2 * tokenTimeoutMs) / TOKENS_PER_TIMEOUT.calm),
    ping: 0,
    askedAt: now,
    hasAnswered: true,
    lookedAt: now,
    isUnwell: false,
  };
}

/** To be called whenever the process is awake. */
export function lookAtAgent(before: AgentWatch, now: Instant): Look {
  // While this process stood still the agent could not answer: its time starts again.
  const stoodStill = now - before.lookedAt > before.standstillMs;
  const watch = { ...before, lookedAt: now, askedAt: stoodStill ? now : before.askedAt };
  const silentMs = now - watch.askedAt;
  if (!watch.hasAnswered) {
    return { watch, due: silentMs >= watch.limitMs ? "judgement" : "nothing" };
  }
  if (silentMs < PING_AFTER_MS) return { watch, due: "nothing" };
  return {
    watch: { ...watch, hasAnswered: false, askedAt: now, ping: watch.ping + 1 },
    due: "ping",
  };
}

/** The latest time for the next check, if nothing else wakes the process. */
export function lookDueAt({ askedAt, hasAnswered, limitMs }: AgentWatch): Instant {
  return askedAt + (hasAnswered ? PING_AFTER_MS + PING_SLACK_MS : limitMs);
}

/**
 * The agent has answered a ping; only the last one counts. Null: the agent is busy and has not read
 * the ping yet. That keeps a well agent well, but an unwell agent must first read what it has
 * missed.
 */
export function noteAnswer(watch: AgentWatch, ping: number | null): AgentWatch {
  if (ping === null) return watch.isUnwell ? watch : { ...watch, hasAnswered: true };
  return ping === watch.ping ? { ...watch, hasAnswered: true, isUnwell: false } : watch;
}
