/**
 * The watchdog of the host is fed while the agent works and does not say otherwise. A process that
 * ends without a goodbye leaves it running: the next agent of this host feeds it again, or the host
 * is reset (docs/decisions/0030).
 */
import { type Instant, unchanged } from "../../../base/index.ts";
import type { WatchdogFeeding } from "../model/index.ts";
import type { Guard, GuardStep } from "./guard.ts";

/** This long after a feeding the next one comes as soon as anything wakes the process. */
const FEED_AFTER_MS = 1000;
/** Longest wait for that; then a timer wakes it. */
const FEED_SLACK_MS = 1000;

/** Applies the agent's new instruction for the watchdog. */
export function changeFeeding(state: Guard, feeding: WatchdogFeeding, now: Instant): GuardStep {
  const changed = { ...state, feeding };
  if (feeding === "fed") return isFed(changed) ? feed(changed, now) : unchanged(changed);
  if (feeding === "starved") return { ...starve(state), state: changed };
  return { state: changed, effects: state.feeding === "off" ? [] : [{ kind: "stopWatchdog" }] };
}

/**
 * To be called as the feeding ends. Linux feeds a watchdog when it is closed: left open, it would
 * get its whole timeout again when this process ends, after the peer has begun to count.
 */
export function starve(state: Guard): GuardStep {
  return { state, effects: isFed(state) ? [{ kind: "starveWatchdog" }] : [] };
}

/** To be called whenever the process is awake. */
export function feedDue(state: Guard, now: Instant): GuardStep {
  return isFed(state) && now - state.fedAt >= FEED_AFTER_MS ? feed(state, now) : unchanged(state);
}

/** The latest time to call `feedDue`; null: never. */
export function feedDueAt(state: Guard): Instant | null {
  return isFed(state) ? state.fedAt + FEED_AFTER_MS + FEED_SLACK_MS : null;
}

/** The agent has stopped all that it manages. A host that is to be reset is reset anyway. */
export function stopFeeding(state: Guard): GuardStep {
  return state.feeding === "fed"
    ? { state: { ...state, feeding: "off" }, effects: [{ kind: "stopWatchdog" }] }
    : unchanged(state);
}

/** Feeds the watchdog once more: the next agent then has the whole timeout to start. */
export function feedOnceMore(state: Guard, now: Instant): GuardStep {
  return state.feeding === "fed" ? feed(state, now) : unchanged(state);
}

function isFed({ feeding, watch, isLeaving }: Guard): boolean {
  return feeding === "fed" && !watch.isUnwell && !isLeaving;
}

function feed(state: Guard, now: Instant): GuardStep {
  return { state: { ...state, fedAt: now }, effects: [{ kind: "feedWatchdog" }] };
}
