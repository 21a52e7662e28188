/**
 * What real clients get, from the numbers of each interval. A host is compared with itself a minute
 * ago: one failure is noise, and what has always failed is no news. No client is known here.
 */
import type { Instant } from "../../../base/index.ts";
import type { ClientCounts, ServiceOutcome } from "../model/index.ts";
import { areClientsShutOut, type ShutOut, type Silence } from "./proofs.ts";
import {
  DIP,
  ERRORS,
  MISSING,
  MIXED,
  NEW_DROPS,
  OUTAGE,
  PAUSE,
  SHARE,
  STEADY,
  TRICKLE,
  UNANSWERED,
  WINDOW,
} from "./thresholds.ts";

/** With few clients, older counts are kept until there are this many answers, or intervals. */
const KEPT = { answers: 100, intervals: 150 } as const;

/** The answers of one interval. */
export interface Count {
  readonly good: number;
  readonly bad: number;
}

interface Interval extends Count {
  readonly at: Instant;
}

/** The recent answers of a server, or of one path or backend of it. */
export interface Meter {
  /** Those with any answer, oldest first. */
  readonly intervals: readonly Interval[];
  /** Good answers in 1,000 s, as of the last ones. */
  readonly usual: number;
  /** The end of the last interval with more than a trickle of good answers; null: none had. */
  readonly goodAt: Instant | null;
  /** The longest recent silence that ended by itself, and the end of the last one. */
  readonly pauseMs: number;
  readonly pausedAt: Instant;
  /** The end of the last outage. Its errors say nothing about what is usual. */
  readonly clearedAt: Instant;
  readonly countedAt: Instant;
}

/** A meter of a host that has just got the address. `usual`: what its clients got before. */
export function startMeter(usual: number, now: Instant): Meter {
  // Clients need a moment to find the new host.
  const goodAt = usual > 0 ? now + 2 * MISSING.leastMs : null;
  return {
    intervals: [],
    usual,
    goodAt,
    pauseMs: 0,
    pausedAt: now,
    clearedAt: now,
    countedAt: now,
  };
}

/** Adds an interval. `isExplained`: a silence that ends here had a fault for its cause. */
export function addCount(meter: Meter, count: Count, now: Instant, isExplained = false): Meter {
  const spanMs = now - meter.countedAt;
  const isEmpty = count.good + count.bad === 0;
  const intervals = isEmpty ? meter.intervals : trim([...meter.intervals, { ...count, at: now }]);
  const pauseMs = meter.pauseMs - Math.floor((meter.pauseMs * spanMs) / (5 * PAUSE.mostMs));
  const noted = { ...meter, intervals, pauseMs, countedAt: now };
  // Monitoring goes on while nobody else gets through.
  const { good: last } = sum(intervals.filter(({ at }) => now - at < 1000));
  const isTrickle =
    last <= TRICKLE.perSecond &&
    last * 1000 * TRICKLE.oneIn <= meter.usual &&
    !isForgotten(meter, now);
  if (count.good === 0 || isTrickle) return noted;
  const served = intervals.filter(({ good, at }) => good > 0 && now - at < WINDOW.pastMs);
  const steadyMs = now - (served[0]?.at ?? now);
  const rate = Math.floor((sum(served.slice(1)).good * 1_000_000) / Math.max(1, steadyMs));
  const former = isForgotten(meter, now) ? 0 : meter.usual;
  const silentMs = isExplained ? 0 : Math.min(PAUSE.mostMs, now - spanMs - (meter.goodAt ?? now));
  const usual = steadyMs < MIXED.overMs ? former : rate;
  const clearedAt = stateOf(meter) === "failing" && isExplained ? now : meter.clearedAt;
  const pausedAt = silentMs >= MISSING.leastMs ? now : meter.pausedAt;
  return {
    ...noted,
    usual,
    clearedAt,
    pausedAt,
    goodAt: now,
    pauseMs: Math.max(pauseMs, silentMs),
  };
}

/** What the clients of a meter get at its last count. */
export function stateOf(meter: Meter): ClientCounts["state"] {
  const { countedAt: now, goodAt, usual } = meter;
  if (meter.intervals.at(-1)?.at !== goodAt && isFailing(meter)) return "failing";
  if (goodAt === null || isForgotten(meter, now)) return "quiet";
  if (usual === 0) return now - goodAt < WINDOW.sparseMs ? "served" : "quiet";
  return now >= missingAt(meter) ? "missing" : "served";
}

/** True when enough errors have come since the last good answers, and lately. */
function isFailing(meter: Meter): boolean {
  const { countedAt: now, goodAt } = meter;
  const failed = meter.intervals.filter(({ at }) => goodAt === null || at > goodAt);
  const before = listUsual(meter).filter(({ at }) => at < (goodAt ?? 0));
  const agoMs = now - (failed.findLast(({ bad }) => bad > 0)?.at ?? -WINDOW.pastMs);
  // A few errors count while they keep coming. The last clients of a day may have had bad luck.
  const areRare = sum(before.slice(0, -1)).bad === 0 && agoMs < missingAfterMs(meter);
  // While probes are close, intervals are so short that two errors can fill one by chance.
  const isMoment = meter.intervals.some(({ at }) => at === goodAt && now - at < MISSING.leastMs);
  return agoMs < ERRORS.forMs && sum(failed).bad >= ERRORS[areRare && !isMoment ? "rare" : "usual"];
}

/** The time from which clients are missing, unless some come before. */
export function missingAt(meter: Meter): Instant {
  return (meter.goodAt ?? Number.POSITIVE_INFINITY) + missingAfterMs(meter);
}

/** The same, if the silence also has to be longer than the pauses that they make by themselves. */
export function surelyMissingAt(meter: Meter, pauseMs = likelyPauseMs(meter)): Instant {
  const afterMs = Math.max(missingAfterMs(meter), Math.ceil((PAUSE.percent * pauseMs) / 100));
  return (meter.goodAt ?? Number.POSITIVE_INFINITY) + afterMs;
}

/** True when clients have stayed away for longer than they do by themselves. */
export function isSurelyMissing(meter: Meter, pauseMs = likelyPauseMs(meter)): boolean {
  return meter.countedAt >= surelyMissingAt(meter, pauseMs) && !isForgotten(meter, meter.countedAt);
}

/** The longest pause in the minute before the last good answer; null: the answers were too few. */
export function findLongestPauseMs(meter: Meter): number | null {
  const { intervals, goodAt } = meter;
  // A host that has just got the address knows only the rate.
  if (goodAt !== null && intervals.length === 0) return missingAfterMs(meter) / MISSING.answers;
  const times = intervals.flatMap(({ at, good }) =>
    good > 0 && at <= (goodAt ?? 0) && (goodAt ?? 0) - at < WINDOW.pastMs ? at : [],
  );
  // Answers are counted once a second, so those of two such intervals in a row had no pause.
  const pauseMs = Math.max(0, ...times.slice(1).map((at, last) => at - (times[last] ?? at) - 1000));
  const seconds = new Set(times.map((at) => Math.floor(at / 1000))).size;
  return seconds >= (pauseMs < MISSING.leastMs ? STEADY.inARow : STEADY.seconds) ? pauseMs : null;
}

function likelyPauseMs(meter: Meter): number {
  const isUnbroken = (meter.goodAt ?? 0) - meter.pausedAt >= PAUSE.recentMs;
  return isUnbroken ? Math.min(meter.pauseMs, 2 * missingAfterMs(meter)) : meter.pauseMs;
}

/** True when errors are a large share of the recent answers, whatever is usual. */
export function hasManyErrors(meter: Meter): boolean {
  const short = lastMinute(meter, meter.countedAt - WINDOW.ms);
  const isSparse = short.bad > 0 ? short.bad < MIXED.errors : short.good < WINDOW.answers;
  const recent = isSparse ? lastMinute(meter, meter.countedAt - WINDOW.sparseMs) : short;
  return recent.bad >= ERRORS.rare && percentBad(recent) >= SHARE.large;
}

/**
 * True when errors have taken the place of good answers, and not come on top of them.
 * `isSteady`: every probe fails, so a smaller share is no chance.
 */
export function hasNewErrors(meter: Meter, isSteady = false): boolean {
  const { countedAt: now, usual } = meter;
  const present = presentOf(meter, isSteady ? MIXED.errors : 0);
  const olderThan = (ms: number) => listUsual(meter).filter(({ at }) => now - at > ms);
  // Soon after an outage or a move, only the last seconds tell what is usual.
  const before = olderThan(
    olderThan(WINDOW.sparseMs).length > 0 ? WINDOW.sparseMs : present.spanMs,
  );
  const rise = percentBad(present) - percentBad(sum(before));
  // In millionths of an answer, because `usual` is a rate for 1,000 s.
  const expected = usual * present.spanMs;
  const lost = expected - present.good * 1_000_000;
  const isReplaced = isSteady
    ? rise >= SHARE.large && 2 * lost >= present.bad * 1_000_000
    : rise >= SHARE.unsteady && 3 * lost > expected;
  // After a silence, good answers are fewer for that reason alone.
  const firstAt = meter.intervals.find(({ at }) => now - at < present.spanMs)?.at ?? now;
  return present.bad >= MIXED.errors && isReplaced && now - firstAt >= MIXED.overMs;
}

/**
 * True when the last seconds lack more good answers than chance would take from them. Those that
 * were already lacking at `sinceAt` do not count.
 */
export function hasLostSuccesses(meter: Meter, sinceAt: Instant): boolean {
  const usual = Math.min(meter.usual, rateBefore(meter, sinceAt, WINDOW.sparseMs));
  const expected = (usual * WINDOW.sparseMs) / 1_000_000;
  const lost = expected - lastMinute(meter, meter.countedAt - WINDOW.sparseMs).good;
  return lost > 0 && lost * lost > DIP.chance * expected;
}

/** Good answers in 1,000 s, by the time up to `untilAt`. */
export function rateBefore({ intervals }: Meter, untilAt: Instant, forMs: number = WINDOW.pastMs) {
  const fromAt = Math.max(untilAt - forMs, intervals[0]?.at ?? untilAt);
  const { good } = sum(intervals.filter(({ at }) => at > fromAt && at <= untilAt));
  return Math.floor((good * 1_000_000) / Math.max(1000, untilAt - fromAt));
}

/** True when the share of errors in the last seconds is far above that of the minute before. */
export function hasErrorsRisen(meter: Meter): boolean {
  const [all, recent] = [lastMinute(meter), lastMinute(meter, meter.countedAt - WINDOW.sparseMs)];
  const before = { good: all.good - recent.good, bad: all.bad - recent.bad };
  return recent.bad >= MIXED.errors && percentBad(recent) - percentBad(before) >= SHARE.large;
}

/** The share of good answers in the last seconds. */
export function percentGood(meter: Meter): number {
  const state = stateOf(meter);
  const isNone = state === "missing" || (state === "failing" && !isErrorRunChance(meter));
  return isNone ? 0 : 100 - percentBad(presentOf(meter));
}

/** Where most answers have been errors anyway, a moment without a good one is chance. */
function isErrorRunChance({ intervals, goodAt, countedAt }: Meter): boolean {
  if (goodAt === null || countedAt - goodAt >= MISSING.leastMs) return false;
  return (
    percentBad(sum(intervals.filter(({ at }) => at < goodAt && goodAt - at < WINDOW.ms))) >
    SHARE.most
  );
}

/** The answers of the last minute, as far as they came after `afterAt`. */
export function lastMinute(
  { intervals, countedAt }: Meter,
  afterAt = Number.NEGATIVE_INFINITY,
): Count {
  return sum(intervals.filter(({ at }) => countedAt - at < WINDOW.pastMs && at > afterAt));
}

/** The share of bad answers; 0 without any. */
export function percentBad({ good, bad }: Count): number {
  return bad === 0 ? 0 : Math.round((100 * bad) / (good + bad));
}

/** The present window: the longer one if the short one has too few answers or errors. */
function presentOf(meter: Meter, errorsLeast = 0): Count & { readonly spanMs: number } {
  const [intervals, now] = [listUsual(meter), meter.countedAt];
  const within = (spanMs: number) => {
    return { ...sum(intervals.filter(({ at }) => now - at < spanMs)), spanMs };
  };
  const last = within(WINDOW.ms);
  return last.good + last.bad >= WINDOW.answers && last.bad >= errorsLeast
    ? last
    : within(WINDOW.sparseMs);
}

function listUsual({ intervals, clearedAt }: Meter): readonly Interval[] {
  return intervals.filter(({ at }) => at > clearedAt);
}

/** The time in which several answers usually come. */
export function missingAfterMs({ usual }: Meter): number {
  const ms = Math.ceil((MISSING.answers * 1_000_000) / usual);
  return usual === 0 ? Number.POSITIVE_INFINITY : Math.max(MISSING.leastMs, ms);
}

function isForgotten(meter: Meter, now: Instant): boolean {
  return now > surelyMissingAt(meter, meter.pauseMs) + MISSING.forMs;
}

function trim(intervals: readonly Interval[]): readonly Interval[] {
  const [first, rest] = [intervals[0], intervals.slice(1)];
  const { good, bad } = sum(rest);
  const isOld = (intervals.at(-1)?.at ?? 0) - (first?.at ?? 0) > WINDOW.pastMs;
  return rest.length >= KEPT.intervals || (isOld && good + bad >= KEPT.answers) ? rest : intervals;
}

function sum(counts: readonly Count[]): Count {
  let good = 0;
  let bad = 0;
  for (const count of counts) {
    good += count.good;
    bad += count.bad;
  }
  return { good, bad };
}

/** Packets of real clients at one address and port, since the kernel began to count them. */
export interface PortCount extends ShutOut {
  readonly ip: string;
  readonly port: number;
  /** Requests for a connection, and the answers that left this host. */
  readonly arrived: number;
  readonly answered: number;
  /** Bare acknowledgements: they show that packets of this host reach a client. */
  readonly acknowledged: number;
}

/** The counts of one port, and what they have shown so far. */
export interface PortMeter extends PortCount {
  readonly countedAt: Instant;
  readonly servedAt: Instant | null;
  /** The last reading with new acknowledgements, also of connections that were open before. */
  readonly heardAt: Instant | null;
  /** Requests since the last connection was made; `answered` as it was then. */
  readonly open: { count: number; answered: number; fromAt: Instant; toAt: Instant } | null;
  /** Readings in a row in which many requests got no answer, whatever the others got. */
  readonly shortReadings: number;
}

/** Adds one reading; `known` undefined: the first since the counting began. */
export function addPortCount(known: PortMeter | undefined, count: PortCount, now: Instant) {
  const last = known !== undefined && known.arrived <= count.arrived ? known : undefined;
  const [arrived, answered] = [count.arrived - (last?.arrived ?? 0), last?.answered ?? 0];
  const isShort = 2 * arrived > 3 * (count.answered - answered);
  const shortReadings = (last?.shortReadings ?? 0) * Number(isShort || arrived === 0) + +isShort;
  const start = last?.open ?? { count: 0, answered, fromAt: now, toAt: now };
  const open = arrived > 0 ? { ...start, count: start.count + arrived, toAt: now } : last?.open;
  const isHeard = count.acknowledged > (last?.acknowledged ?? 0);
  const isServed = isHeard && (!open || count.answered > open.answered);
  const seen = isServed
    ? { servedAt: now, open: null }
    : { servedAt: last?.servedAt ?? null, open: open ?? null };
  const heardAt = isHeard ? now : (last?.heardAt ?? null);
  return { ...count, ...seen, heardAt, countedAt: now, shortReadings } satisfies PortMeter;
}

/**
 * Judges a port. One client that connects shows that it works, however many others are shut out.
 * Those are `dropped` only if they began when clients went missing, and this host has not always
 * dropped as many. `areClientsShutOut` decides whether they are clients.
 */
export function judgePort(
  port: PortMeter,
  host: Pick<Silence, "forMs" | "longestPauseMs"> & {
    readonly missedUntilAt: Instant;
    /** In 1,000 s: the drops just before the silence, and the traffic's `noise`. */
    readonly usualDrops: number;
    readonly noise: number;
  },
): ServiceOutcome {
  const { countedAt: now, servedAt, open, answered } = port;
  if (servedAt !== null && now - servedAt < UNANSWERED.servedMs) return "ok";
  // TCP repeats a request after 1, 2 and 4 s.
  if (open === null || now - open.toAt > 4 * UNANSWERED.servedMs) return "quiet";
  const spanMs = open.toAt - open.fromAt;
  if (open.count < UNANSWERED.some || spanMs < UNANSWERED.overMs) return "quiet";
  const isNew = open.count * 1_000_000 > NEW_DROPS.times * host.usualDrops * (spanMs + 500);
  const areMissed = open.fromAt <= host.missedUntilAt;
  // Many blocked crawlers hide the rise, and not the clients that were served before.
  const isProven = port.wereServed === true && spanMs >= OUTAGE.idleAfterMs;
  if (open.count < UNANSWERED.many || !(isNew || isProven) || !areMissed) return "unanswered";
  const unanswered = open.count - (answered - open.answered);
  // The counting begins at a burst of drops, so it is compared with the whole silence.
  const usual = (Math.max(host.noise, host.usualDrops) * host.forMs) / 1_000_000;
  return areClientsShutOut(port, { ...host, arrived: open.count, unanswered, usual })
    ? "dropped"
    : "unanswered";
}
