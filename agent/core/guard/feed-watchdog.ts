/**
 * Feeds the host's watchdog for as long as the agent works and wants it fed. If this process ends
 * without a clean shutdown, the watchdog keeps running. It then resets the host, unless a restarted
 * agent has it fed again in time (docs/develop/witness-and-fencing.md#watchdogs).
 */
import { type Instant, unchanged } from "../../../base/index.ts";
import type { WatchdogFeeding } from "../model/index.ts";
import type { Guard, GuardStep } from "./guard.ts";

/** The watchdog is fed at the first wake-up that comes this long after the last feeding. */
const FEED_AFTER_MS = 1000;
/** If nothing else wakes the process within this time after a feeding is due, a timer does. */
const FEED_SLACK_MS = 1000;

/** Applies the agent's new instruction to feed, starve or stop the watchdog. */
export function changeFeeding(state: Guard, feeding: WatchdogFeeding, now: Instant): GuardStep {
  const changed = { ...state, feeding };
  if (feeding === "fed") return isFed(changed) ? feed(changed, now) : unchanged(changed);
  if (feeding === "starved") return { ...starveWatchdog(state), state: changed };
  return { state: changed, effects: state.feeding === "off" ? [] : [{ kind: "stopWatchdog" }] };
}

/**
 * Closes the watchdog device at the moment when feeding stops. Linux counts a close as a feeding.
 * If the device stayed open until this process ends, its timeout would start again then, and the
 * host would be reset later than the peer assumes.
 */
export function starveWatchdog(state: Guard): GuardStep {
  return { state, effects: isFed(state) ? [{ kind: "starveWatchdog" }] : [] };
}

/** Feeds the watchdog about once a second. Call this at every wake-up of the process. */
export function feedIfDue(state: Guard, now: Instant): GuardStep {
  return isFed(state) && now - state.fedAt >= FEED_AFTER_MS ? feed(state, now) : unchanged(state);
}

/**
 * The latest time at which `feedIfDue` must be called, or null if the watchdog is not being fed.
 */
export function feedDueAt(state: Guard): Instant | null {
  return isFed(state) ? state.fedAt + FEED_AFTER_MS + FEED_SLACK_MS : null;
}

/**
 * Disarms the watchdog after the agent has stopped all its resources. A watchdog that is being
 * starved is left running, because that host is meant to be reset.
 */
export function stopFeeding(state: Guard): GuardStep {
  return state.feeding === "fed"
    ? { state: { ...state, feeding: "off" }, effects: [{ kind: "stopWatchdog" }] }
    : unchanged(state);
}

/** Feeds the watchdog before a restart, so that the new agent has the whole timeout to start. */
export function feedOnceMore(state: Guard, now: Instant): GuardStep {
  return state.feeding === "fed" ? feed(state, now) : unchanged(state);
}

function isFed({ feeding, watch, isLeaving }: Guard): boolean {
  return feeding === "fed" && !watch.isUnwell && !isLeaving;
}

function feed(state: Guard, now: Instant): GuardStep {
  return { state: { ...state, fedAt: now }, effects: [{ kind: "feedWatchdog" }] };
}
