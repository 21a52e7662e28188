/**
 * Corrects the times of events where a wall clock was wrong and has since been set. A step shows
 * against the monotonic clock, which is never set and restarts at boot. Without the correction, an
 * outage across a step would be too long or too short by that step.
 */
import type { ClusterEvent } from "../model/index.ts";

/** Times of the other node are known to some milliseconds: a smaller difference is no step. */
const STEP_MIN_MS = 1000;
/** The clocks of two hosts drift apart by less than one part in this many. */
const DRIFT_PARTS = 5000;
/** A host that was suspended notices within this time that its peer has given it up. */
const RESUMED_WITHIN_MS = 5000;
/** Events that are further apart than this are matched with the other node's one by one. */
const BURST_GAP_MS = 60_000;

/** An event, and the time to add to its wall clock. */
interface Dated {
  readonly event: ClusterEvent;
  readonly addMs: number;
}

type Boot = readonly Dated[];

/** Takes the events of each node in their own order, and returns them in that order. */
export function correctTimes(
  byNode: readonly (readonly ClusterEvent[])[],
): readonly (readonly ClusterEvent[])[] {
  const all = byNode.map((events) => splitByBoot(undoLateAnswers(events)).map(undoSteps));
  const hasSteps = all.some((boots) => boots.some((boot) => boot.some(({ addMs }) => addMs !== 0)));
  if (!hasSteps) return all.map(applyCorrections);
  // A node dates the other's events by its own clock, so its steps are in both lists.
  const own = all[Math.max(0, byNode.findIndex(isByOwnClock))] ?? [];
  const bySecond = indexBySecond(own.flat());
  return all.map((boots) =>
    applyCorrections(boots === own ? boots : boots.map((boot) => align(boot, bySecond))),
  );
}

/**
 * In older journals (migrations/README.md), half of a pause may stand as a difference of the clocks
 * in the events of one answer of the peer. The answers before and after it have the true one.
 */
function undoLateAnswers(events: readonly ClusterEvent[]): readonly ClusterEvent[] {
  const answers = splitWhere(events, (before, event) => before.clockAheadMs !== event.clockAheadMs);
  return answers.flatMap((answer, at) => {
    const [before, own, after] = [-1, 0, 1].map((by) => answers[at + by]?.[0]?.clockAheadMs);
    if (before === undefined || own === undefined || after === undefined) return answer;
    const lastedMs = (answer.at(-1)?.atMonotonicMs ?? 0) - (answer[0]?.atMonotonicMs ?? 0);
    const isOdd = Math.abs(own - before) >= STEP_MIN_MS && Math.abs(after - before) < STEP_MIN_MS;
    if (!isOdd || lastedMs > BURST_GAP_MS) return answer;
    return answer.map((one) => ({
      ...one,
      atWallMs: one.atWallMs + own - before,
      clockAheadMs: before,
    }));
  });
}

function isByOwnClock(events: readonly ClusterEvent[]): boolean {
  return events.length > 0 && events.every(({ clockAheadMs = 0 }) => clockAheadMs === 0);
}

function splitByBoot(events: readonly ClusterEvent[]): readonly (readonly ClusterEvent[])[] {
  return splitWhere(events, (before, event) => event.atMonotonicMs < before.atMonotonicMs);
}

function splitWhere<Item>(items: readonly Item[], isNew: (before: Item, item: Item) => boolean) {
  const runs: Item[][] = [];
  for (const item of items) {
    const last = runs.at(-1);
    const before = last?.at(-1);
    if (before === undefined || isNew(before, item)) runs.push([item]);
    else last?.push(item);
  }
  return runs;
}

/** Dates the events of one boot by the clock of the latest, which was set most recently. */
function undoSteps(
  boot: readonly ClusterEvent[],
  index: number,
  boots: readonly (readonly ClusterEvent[])[],
): Boot {
  const steps = boot.map((event, at) => findStepMs(boot[at - 1] ?? event, event));
  // A clock that is behind when the host boots is set forward later.
  const lastBeforeMs = boots[index - 1]?.at(-1)?.atWallMs ?? Number.NEGATIVE_INFINITY;
  const beganBehind = lastBeforeMs - (boot[0]?.atWallMs ?? 0) >= STEP_MIN_MS;
  const wasWrong = beganBehind || steps.some((ms) => ms < 0);
  const dated: Dated[] = [];
  let addMs = 0;
  for (const [at, event] of [...boot.entries()].toReversed()) {
    dated.push({ event, addMs });
    const stepMs = steps[at] ?? 0;
    if (stepMs !== 0 && (wasWrong || !mayHaveResumed(boot.slice(at)))) addMs += stepMs;
  }
  return dated.toReversed();
}

/** The time by which the wall clock was set between two events; 0: it was not. */
function findStepMs(before: ClusterEvent, event: ClusterEvent): number {
  const passedMs = event.atMonotonicMs - before.atMonotonicMs;
  const stepMs = event.atWallMs - before.atWallMs - passedMs;
  return Math.abs(stepMs) >= STEP_MIN_MS + Math.floor(passedMs / DRIFT_PARTS) ? stepMs : 0;
}

/** The monotonic clock stands still while a host is suspended, which looks like a step forward. */
function mayHaveResumed(later: readonly ClusterEvent[]): boolean {
  const untilMs = (later[0]?.atMonotonicMs ?? 0) + RESUMED_WITHIN_MS;
  return later.some(
    ({ code, atMonotonicMs }) => code === "ringChanged" && atMonotonicMs <= untilMs,
  );
}

type BySecond = ReadonlyMap<number, readonly Dated[]>;

function secondOf({ event }: Dated): number {
  return Math.floor(event.atWallMs / 1000);
}

function indexBySecond(all: readonly Dated[]): BySecond {
  const index = new Map<number, Dated[]>();
  for (const one of all) {
    const known = index.get(secondOf(one)) ?? [];
    index.set(secondOf(one), known);
    known.push(one);
  }
  return index;
}

/**
 * A node sees a step only if it has events on both sides of it. So each burst of the other node's
 * events gets the correction of the own events beside it, or else follows its neighbours.
 */
function align(boot: Boot, own: BySecond): Boot {
  const bursts = splitWhere(
    boot,
    (before, { event, addMs }) =>
      addMs !== before.addMs || event.atMonotonicMs - before.event.atMonotonicMs > BURST_GAP_MS,
  );
  const shifts = bursts.map((burst) => findShiftMs(burst, own));
  let shiftMs = shifts.find((ms) => ms !== null) ?? 0;
  return bursts.flatMap((burst, index) => {
    shiftMs = shifts[index] ?? shiftMs;
    return burst.map(({ event, addMs }) => ({ event, addMs: addMs + shiftMs }));
  });
}

/** By the two events that are closest in time; null: the own node has none within the second. */
function findShiftMs(burst: Boot, own: BySecond): number | null {
  let best = { gapMs: STEP_MIN_MS, shiftMs: 0 };
  for (const one of burst) {
    for (const near of [-1, 0, 1].flatMap((by) => own.get(secondOf(one) + by) ?? [])) {
      const gapMs = Math.abs(near.event.atWallMs - one.event.atWallMs);
      if (gapMs < best.gapMs) best = { gapMs, shiftMs: near.addMs - one.addMs };
    }
  }
  return best.gapMs < STEP_MIN_MS ? best.shiftMs : null;
}

function applyCorrections(boots: readonly Boot[]): readonly ClusterEvent[] {
  let untilMs = Number.POSITIVE_INFINITY;
  const corrected = boots.toReversed().map((boot) => {
    const events = boot.map(({ event, addMs }) => {
      // An event from before a boot cannot be later than the events after it.
      const atWallMs = Math.min(event.atWallMs + addMs, untilMs);
      return atWallMs === event.atWallMs ? event : { ...event, atWallMs };
    });
    untilMs = events[0]?.atWallMs ?? untilMs;
    return events;
  });
  return corrected.toReversed().flat();
}
