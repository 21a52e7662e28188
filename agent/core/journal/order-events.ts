import { compareText } from "../../../base/index.ts";
import type { ClusterEvent } from "../model/index.ts";

/**
 * Times of the other node are known to some milliseconds: a smaller difference is not a change of
 * the clock.
 */
const SET_BACK_MIN_MS = 1000;

/**
 * The events of several nodes in one order, by the clock of the node that reports them. The events
 * of one node stay in their own order, and their times are corrected where its clock was wrong.
 */
export function orderEvents(byNode: readonly (readonly ClusterEvent[])[]): readonly ClusterEvent[] {
  const rests = byNode.map((events) => ({ events: correctTimes(events), next: 0 }));
  const total = byNode.reduce((sum, events) => sum + events.length, 0);
  const ordered: ClusterEvent[] = [];
  while (ordered.length < total) {
    const open = rests.filter(({ events, next }) => next < events.length);
    const first = open.reduce((a, b) => (isEarlier(b.events[b.next], a.events[a.next]) ? b : a));
    const event = first.events[first.next];
    if (event !== undefined) ordered.push(event);
    first.next += 1;
  }
  return ordered;
}

function isEarlier(a: ClusterEvent | undefined, b: ClusterEvent | undefined): boolean {
  if (a === undefined || b === undefined) return false;
  return (a.atWallMs - b.atWallMs || compareText(a.node, b.node)) < 0;
}

/**
 * Corrects the times of one node's events, given in their own order, where its wall clock was wrong
 * and has since been set. It uses the monotonic clock, which is never set and restarts at boot.
 * Otherwise a single event from a clock that was two hours ahead would hold back all that follow.
 */
function correctTimes(events: readonly ClusterEvent[]): readonly ClusterEvent[] {
  const boots = splitByBoot(events);
  let untilMs = Number.POSITIVE_INFINITY;
  const corrected = boots.toReversed().map((boot, index) => {
    // A clock that is behind when the host boots may be set forward later.
    const before = boots.at(-2 - index)?.at(-1);
    const wasSet = [...(before === undefined ? [] : [before]), ...boot].some(isSetBack);
    const times = wasSet ? byMonotonicClock(boot) : boot;
    const limitMs = untilMs;
    untilMs = Math.min(untilMs, times[0]?.atWallMs ?? untilMs);
    // An event from before a boot cannot be later than the events after it.
    return times.map((one) => (one.atWallMs > limitMs ? at(one, limitMs) : one));
  });
  return corrected.toReversed().flat();
}

function splitByBoot(events: readonly ClusterEvent[]): readonly (readonly ClusterEvent[])[] {
  const boots: ClusterEvent[][] = [];
  for (const event of events) {
    const last = boots.at(-1);
    const before = last?.at(-1);
    if (before === undefined || event.atMonotonicMs < before.atMonotonicMs) boots.push([event]);
    else last?.push(event);
  }
  return boots;
}

function isSetBack(event: ClusterEvent, index: number, all: readonly ClusterEvent[]): boolean {
  const before = all[index - 1];
  return before !== undefined && before.atWallMs - event.atWallMs >= SET_BACK_MIN_MS;
}

/** Dates all events from the latest one, whose wall clock was set most recently. */
function byMonotonicClock(boot: readonly ClusterEvent[]): readonly ClusterEvent[] {
  const last = boot.at(-1);
  if (last === undefined) return boot;
  const aheadMs = last.atWallMs - last.atMonotonicMs;
  return boot.map((event) => at(event, event.atMonotonicMs + aheadMs));
}

function at(event: ClusterEvent, atWallMs: number): ClusterEvent {
  return { ...event, atWallMs };
}
