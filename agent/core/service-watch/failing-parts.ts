/**
 * Answers "what do clients get?" for each server, from its own records. The cause plays no part: a
 * fault of both hosts, and load, count like any other. A probe only tells what a record means, as
 * when a log is silent because requests hang.
 *
 *   working ──only errors──▶ down ──one client is served──▶ recovered
 *   working ──no answers, and a probe hangs──▶ hanging ──either is served──▶ recovered
 *   working ──errors beside successes, for some seconds──▶ erratic ──they end──▶ recovered
 *   recovered ──a minute passes──▶ working; until then new errors need no further proof
 *
 * Without clients, a part stays as it is until its probe passes.
 */
import type { Instant } from "../../../base/index.ts";
import {
  type ClientFinding,
  type FailingPart,
  type ResourceId,
  UNKNOWN_SHARE,
} from "../model/index.ts";
import {
  hasLostSuccesses,
  hasNewErrors,
  lastMinute,
  type Meter,
  missingAfterMs,
  missingAt,
  percentBad,
  rateBefore,
  stateOf,
} from "./client-meters.ts";
import { isMostOf, percentByWeight, percentFailing, sumOf, weighPart } from "./failing-share.ts";
import { DEGRADED, ERRORS, MISSING, MIXED, OUTAGE, SHARE, WINDOW } from "./thresholds.ts";
import {
  areMostUnlogged,
  areRemnants,
  find,
  judge,
  type Traffic,
  type Watched,
} from "./traffic.ts";

/** A failing part, with the time at which its clients began to fail on this host. */
export interface FollowedPart extends FailingPart {
  readonly sinceAt: Instant;
}

/** What the configuration and the probes say about a part. */
export interface PartFacts {
  /** False if it is skipped, in planned maintenance, or no longer in the configuration. */
  readonly isWatched: boolean;
  /** True if a rate limit gives errors there on purpose. */
  readonly isLimited: boolean;
  readonly isProbeFailing: boolean;
  /** True while a page that had worked gets an error, or no connection. */
  readonly isPageFailing: boolean;
  /** The time of the last failure of a page that had worked; infinite while that lasts. */
  readonly probeFailedAt: Instant;
  /** True if its errors are logged with their addresses. */
  readonly hasLog: boolean;
  /** True if a probe has timed out there, which proves nothing: the path may be a long poll. */
  readonly isProbeWaiting: boolean;
  /** True if the main page of a listener belongs to it, and hangs. */
  readonly isMainHanging: boolean;
  /** The time since which its probes hang; null: they do not. */
  readonly hangsSinceAt: Instant | null;
}

/** A finding about the answers of a server or a part. */
export type Erring = Omit<ClientFinding, "sinceMsAgo"> & {
  readonly sinceAt?: Instant;
};

/** Looks up the facts of a part. That is done only for one whose records look bad. */
export type FindFacts = (resource: ResourceId, part: string | null) => PartFacts;

/** The failing parts after one more interval. `mayHang`: a probe hangs. */
export function followParts(
  before: readonly FollowedPart[],
  traffic: Traffic,
  { factsOf, mayHang }: { readonly factsOf: FindFacts; readonly mayHang: boolean },
): readonly FollowedPart[] {
  let next = before.flatMap((one) => followPart(one, traffic, factsOf) ?? []);
  // Requests are measured with and without the cheap ones. The latter show more, so they go first.
  for (const isPages of [true, false]) {
    const meters = isPages ? traffic.pages : traffic.watched;
    for (const counted of meters) {
      const one = mayHang ? withoutOldAnswers(counted, traffic, factsOf) : counted;
      const { resource, part, meter, gaveUp } = one;
      if (meter.goodAt === null || (!mayHang && gaveUp === null && !hasErred(meter))) continue;
      const own = next.filter((it) => it.resource === resource && [null, part].includes(it.part));
      if (own.some(({ state }) => state !== "recovered")) continue;
      const former = own.find((it) => it.part === part);
      const found = findFailure(one, { traffic, isPages, facts: factsOf(resource, part), former });
      if (found === null) continue;
      // Where all requests were pages so far, the first cheap one must not end the failure.
      const isOfPages = isPages || find(traffic.pages, resource, null) === undefined;
      next = [
        ...next.filter((it) => it !== former),
        { resource, part, isPages: isOfPages, ...found },
      ];
    }
  }
  return next.length + before.length === 0 ? before : next;
}

/**
 * Takes over the failing parts of the host that had the address: this one has never seen them work.
 * Where its own probes pass, they count only once clients fail here too.
 */
export function inheritParts(
  parts: readonly FailingPart[],
  factsOf: FindFacts,
  now: Instant,
): readonly FollowedPart[] {
  return parts.map((one) => {
    const isStill = one.state === "recovered" || factsOf(one.resource, one.part).isProbeFailing;
    return { ...one, sinceAt: now, ...(!isStill && { state: "erratic", percent: 0 }) };
  });
}

/**
 * The servers whose clients fail, and the parts that are failing or degraded. `before`: the last
 * result. A level is left at a lower share than it is entered, so that it does not flap.
 */
export function listErring(
  traffic: Traffic,
  { failing, before }: { failing: readonly FollowedPart[]; before: readonly Erring[] },
  factsOf: FindFacts,
): readonly Erring[] {
  const resources = new Set([...traffic.watched, ...failing].map(({ resource }) => resource));
  return [...resources].flatMap((resource) => {
    const own = failing.filter((one) => one.resource === resource && one.percent > 0);
    const told = before.filter(({ subject }) => subject.resource === resource && !subject.port);
    const share = percentByWeight(own);
    const wasLarge = told.some(({ outcome }) => outcome !== "serverError");
    const large = share >= (wasLarge ? DEGRADED.percent : SHARE.large) ? own : [];
    const lesser = traffic.watched.filter(
      (one) => one.resource === resource && large.every(({ part }) => part !== one.part),
    );
    return [
      ...findOutage(traffic, resource, { own, wasOutage: told.some(isOfMost), factsOf }),
      ...large.flatMap(toErring),
      ...lesser.flatMap(
        (one) => findDegraded(traffic, one, factsOf) ?? findWaiting(one, factsOf) ?? [],
      ),
    ];
  });
}

/** True for the finding that most clients of a server fail. */
export function isOfMost({ impact }: Erring): boolean {
  return impact === "most";
}

function findOutage(
  traffic: Traffic,
  resource: ResourceId,
  {
    own,
    wasOutage,
    factsOf,
  }: { own: readonly FollowedPart[]; wasOutage: boolean; factsOf: FindFacts },
): readonly Erring[] {
  const subject = { kind: "answers", resource, name: "", port: 0 } as const;
  const isOfPages = own.some(({ isPages }) => isPages) && find(traffic.pages, resource, null);
  const percent = percentFailing(isOfPages ? traffic.pages : traffic.watched, own);
  if (wasOutage ? percent > SHARE.most : isMostOf(percent)) {
    const outcome = own.every(({ state }) => state === "hanging") ? "noAnswer" : "failing";
    const sinceAt = Math.max(...own.map((one) => one.sinceAt));
    return [{ subject, outcome, detail: toTens(percent), impact: "most", sinceAt }];
  }
  // A server that gives nothing but errors is down, even if it has never been seen to work.
  const total = find(traffic.watched, resource, null);
  if (total === undefined || traffic.coverage !== "all" || !hasErred(total.meter)) return [];
  if (!hasOnlyErrors(total) || (!wasOutage && mayBeOneClient(total.meter, factsOf(resource, null))))
    return [];
  return lastMinute(total.meter, total.meter.clearedAt).bad >= DEGRADED.answers
    ? [{ subject, outcome: "failing", detail: "100", impact: "most" }]
    : [];
}

function toErring({ resource, part, state, percent, sinceAt }: FollowedPart): readonly Erring[] {
  if (part === null) return [];
  const outcome = state === "hanging" ? "noAnswer" : "failing";
  const subject = subjectOf(resource, part);
  return [{ subject, outcome, detail: toTens(percent), ...SOME, sinceAt }];
}

const SOME = { impact: "some" } as const;

/**
 * A part with some errors, which too few clients meet for a warning. Its impact is `none` unless
 * the errors are proven, and it has worked.
 */
function findDegraded(traffic: Traffic, one: Watched, factsOf: FindFacts): Erring | null {
  const { resource, part, doubted } = one;
  const now = one.meter.countedAt;
  const isDoubted = !hasErred(one.meter, DEGRADED.forMs);
  if (part === null || (isDoubted && now - doubted.countedAt > DEGRADED.forMs)) return null;
  const meter = isDoubted ? { ...doubted, countedAt: now } : one.meter;
  const { good } = lastMinute(one.meter, meter.clearedAt);
  const minute = { good, bad: lastMinute(meter, meter.clearedAt).bad };
  if (minute.bad < DEGRADED.answers || percentBad(minute) < DEGRADED.percent) return null;
  const { isLimited, isWatched, hasLog, probeFailedAt } = factsOf(resource, part);
  if (isLimited || !isWatched || hasRecovered(meter, listSinceGap(meter))) return null;
  // The share of one client, or of an incomplete log, says nothing about the site.
  const isServed = judge(find(traffic.watched, resource, null)) === "served";
  const isKnown = traffic.coverage === "all" && isServed && !isDoubted;
  const percent = toTens(percentBad(minute));
  const detail = Number(percent) <= SHARE.most || isKnown ? percent : UNKNOWN_SHARE;
  // Without addresses, only a probe can show that more than one client meets the errors.
  const isProven = !isDoubted && (hasLog || now - probeFailedAt < WINDOW.pastMs);
  const impact = isProven && meter.goodAt !== null ? "some" : "none";
  return { subject: subjectOf(resource, part), outcome: "serverError", detail, impact };
}

/** A part that has finished no request for long, although some wait. That may be its nature. */
function findWaiting(
  { resource, part, meter, gaveUp }: Watched,
  factsOf: FindFacts,
): Erring | null {
  const { goodAt, countedAt: now } = meter;
  if (part === null || goodAt === null || now - goodAt < OUTAGE.idleAfterMs) return null;
  const isGivenUp = gaveUp !== null && gaveUp.count >= MISSING.answers;
  if (!isGivenUp && stateOf(meter) !== "missing") return null;
  const { isWatched, isProbeWaiting } = factsOf(resource, part);
  if (!isWatched || hasErred(meter) || !(isGivenUp || isProbeWaiting)) return null;
  return { subject: subjectOf(resource, part), ...SEEN, sinceAt: goodAt };
}

/** The form of a finding that only says what was seen. */
export const SEEN = { outcome: "quiet", detail: "", impact: "none" } as const;

interface Surroundings {
  readonly traffic: Traffic;
  readonly isPages: boolean;
  readonly facts: PartFacts;
  /** The same part, if it has recovered within the last minute. */
  readonly former: FollowedPart | undefined;
}

/** The beginning of a failure of a part that has worked; null: there is none. */
function findFailure(one: Watched, around: Surroundings) {
  const { traffic, isPages, facts } = around;
  const { meter } = one;
  if (!facts.isWatched || meter.usual === 0 || one.isBlind) return null;
  if (one.part === null) {
    // On a quiet site, the silence of all parts together shows much sooner than that of each.
    const hang = findHang(one, around);
    return hang && { ...hang, weight: 100, usual: meter.usual };
  }
  // An incomplete log says nothing about the share of errors.
  const errors = traffic.coverage === "all" ? findErrors(one, around) : null;
  const found = errors ?? findHang(one, around);
  if (found === null) return null;
  const weight = weighPart(isPages ? traffic.pages : traffic.watched, one);
  return { ...found, weight, usual: meter.usual };
}

function findErrors(one: Watched, { traffic, facts, former }: Surroundings) {
  const { meter } = one;
  const { countedAt: now, intervals, goodAt } = meter;
  if (hasOnlyErrors(one) && !mayBeOneClient(meter, facts)) {
    const sinceAt = intervals.find(({ at }) => at > (goodAt ?? now))?.at ?? now;
    const usualPercent = former?.usualPercent ?? calmestPercent(traffic, meter, sinceAt);
    return { state: "down", percent: 100, usualPercent, sinceAt } as const;
  }
  const isDense = countOf(intervals, now - WINDOW.sparseMs).all >= WINDOW.answers;
  const fromAt = Math.max(now - (isDense ? WINDOW.sparseMs : ERRORS.forMs), former?.sinceAt ?? 0);
  const errors = listSinceGap(meter).filter(({ at, bad }) => bad > 0 && at > fromAt);
  const [sinceAt = now, lastAt = now] = [errors[0]?.at, errors.at(-1)?.at];
  if (lastAt - sinceAt < OUTAGE.afterMs || (goodAt ?? 0) <= sinceAt) return null;
  const recent = intervals.filter(({ at }) => at >= sinceAt);
  const { bad, percent } = countOf(recent);
  const usualPercent = former?.usualPercent ?? calmestPercent(traffic, meter, sinceAt);
  if (bad < MIXED.errors || percent - usualPercent < SHARE.large) return null;
  // The errors of a crawler, or of a client above its limit, come on top of all the successes.
  // Without addresses, a dip in the successes beside one client's errors must be more than chance.
  const areFewer = hasNewErrors(meter, true) && (facts.hasLog || hasLostSuccesses(meter, sinceAt));
  const isReplacing = former !== undefined || areFewer;
  const hasWorked = facts.probeFailedAt >= sinceAt || (isReplacing && !facts.isLimited);
  return hasWorked && !hasRecovered(meter, recent)
    ? ({ state: "erratic", percent, usualPercent, sinceAt } as const)
    : null;
}

/** The share of errors that a part always has: the lowest of the minute before `untilAt`. */
function calmestPercent({ began }: Traffic, { intervals }: Meter, untilAt: Instant): number {
  const shares: number[] = [];
  let [good, bad] = [0, 0];
  for (const one of intervals.filter(({ at }) => at < untilAt && untilAt - at < WINDOW.pastMs)) {
    [good, bad] = [good + one.good, bad + one.bad];
    if (good + bad < 2 * WINDOW.answers) continue;
    shares.push(percentBad({ good, bad }));
    [good, bad] = [0, 0];
  }
  // Errors that were here from the first moment are not usual, if the other host had none.
  const before = untilAt - began.at < WINDOW.pastMs ? began.percentBad : 100;
  return shares.length === 0 ? 0 : Math.min(before, ...shares);
}

/**
 * A part hangs if it finishes no request although clients ask for it, and a probe fails that used
 * to pass. nginx logs the clients that give up. With httpd and HAProxy, the probe has to hang while
 * connections keep coming.
 */
function findHang(one: Watched, { traffic, isPages, facts }: Surroundings) {
  const { resource, meter, gaveUp } = one;
  const { countedAt: now, goodAt } = meter;
  const { hangsSinceAt, isPageFailing } = facts;
  const hasProof = hangsSinceAt !== null || (one.part !== null && isPageFailing);
  if (goodAt === null || !hasProof) return null;
  const dueAt = Math.max(goodAt + OUTAGE.idleAfterMs, missingAt(meter));
  const wereExpected = (at: Instant): boolean => at < dueAt + MISSING.forMs;
  const isGivenUp =
    gaveUp !== null && gaveUp.count >= MISSING.answers && now - gaveUp.lastAt < OUTAGE.idleAfterMs;
  const total = find(isPages ? traffic.pages : traffic.watched, resource, null);
  const isAlone = total !== undefined && (total.meter.goodAt ?? 0) > now - OUTAGE.idleAfterMs;
  const isStuck =
    hangsSinceAt !== null && (!isAlone || wereExpected(hangsSinceAt)) && areClientsComing(traffic);
  if (now < dueAt || !(isGivenUp || isStuck)) return null;
  // Clients that come after a long pause have failed only since then.
  const sinceAt = wereExpected(now) ? goodAt + 1 : (gaveUp?.firstAt ?? now);
  return { state: "hanging", percent: 100, usualPercent: 0, sinceAt } as const;
}

/**
 * A meter without the answers since its probe hangs, if they are those of streams, uploads and slow
 * reports that began before. Those are far fewer than the usual ones, and than the new connections.
 */
function withoutOldAnswers(one: Watched, traffic: Traffic, factsOf: FindFacts): Watched {
  const { resource, part, meter } = one;
  const hangsSinceAt = findWholeHang(part, factsOf(resource, part));
  if (hangsSinceAt === null || (meter.goodAt ?? 0) <= hangsSinceAt) return one;
  const usual = rateBefore(meter, hangsSinceAt);
  const areOld =
    areRemnants(traffic, meter, { usual, sinceAt: hangsSinceAt }) &&
    areMostUnlogged(traffic, resource, hangsSinceAt);
  return areOld ? { ...one, meter: { ...meter, usual, goodAt: hangsSinceAt } } : one;
}

/** The time since which all of a part hangs. Only its main page speaks for a whole server. */
function findWholeHang(part: string | null, facts: PartFacts): Instant | null {
  return part !== null || facts.isMainHanging ? facts.hangsSinceAt : null;
}

/** The kernel's total includes monitors. Its counts by port have only real clients. */
function areClientsComing({ watched: [kernel], ports }: Traffic): boolean {
  return (
    judge(kernel) === "served" ||
    ports.some(({ servedAt, countedAt }) => countedAt - (servedAt ?? -Infinity) < WINDOW.sparseMs)
  );
}

/** A part after one more interval; null: it is forgotten. */
function followPart(known: FollowedPart, traffic: Traffic, factsOf: FindFacts) {
  const now = traffic.drops.meter.countedAt;
  if (known.state === "recovered") return now - known.sinceAt < WINDOW.pastMs ? known : null;
  const recovered = { ...known, state: "recovered", percent: 0, sinceAt: now } as const;
  return followFailure(known, traffic, factsOf) ?? recovered;
}

/** Null: the part works again. */
function followFailure(known: FollowedPart, traffic: Traffic, factsOf: FindFacts) {
  const { resource, part, isPages, state, sinceAt } = known;
  const facts = factsOf(resource, part);
  const { isWatched, isProbeFailing, hangsSinceAt } = facts;
  // A host that has just got the address has no separate meters until a cheap request comes.
  const hasPages = isPages && find(traffic.pages, resource, null) !== undefined;
  const meters = hasPages ? traffic.pages : traffic.watched;
  const one = find(meters, resource, part);
  const now = traffic.drops.meter.countedAt;
  const erredAt = one?.meter.intervals.findLast(({ bad }) => bad > 0)?.at ?? sinceAt;
  // A hang has no other proof than its probe.
  const hasLapsed = state === "hanging" ? hangsSinceAt === null : now - erredAt >= ERRORS.forMs;
  if (!isWatched || (hasLapsed && !isProbeFailing)) return null;
  if (one === undefined) return known;
  const { meter } = one;
  // An answer to a request from before the hang does not end it.
  const isHanging = state === "hanging" && findWholeHang(part, facts) !== null;
  if (isHanging && areRemnants(traffic, meter, known)) return known;
  if (state !== "erratic") return (meter.goodAt ?? 0) >= sinceAt ? null : known;
  const recent = meter.intervals.filter(({ at }) => at >= sinceAt && now - at < ERRORS.forMs);
  const [long, short] = [countOf(recent), countOf(recent, now - WINDOW.sparseMs)];
  // The first answers after a move or a pause are too few for a share of errors.
  if (long.all === 0 || (long.bad > 0 && long.bad < MIXED.errors && long.all < WINDOW.answers)) {
    return long.bad < long.all
      ? { ...known, percent: Math.min(known.percent, long.percent) }
      : known;
  }
  // The longer time evens out chance. It must not hide a change that is too large for chance.
  const hasChanged =
    short.all >= WINDOW.answers && Math.abs(short.percent - long.percent) >= SHARE.unsteady;
  // The longer time would bring back errors that had ended, so only recent ones raise the share.
  const highest = erredAt < now ? known.percent : Math.max(known.percent, short.percent);
  const measured = Math.min((hasChanged ? short : long).percent, highest);
  const percent = hasOnlyErrors(one) ? 100 : measured;
  const isOver = percent - known.usualPercent < DEGRADED.percent || hasRecovered(meter, recent);
  return isOver ? null : { ...known, percent };
}

/** True after so many successes in a row that chance cannot explain them. */
function hasRecovered({ intervals }: Meter, recent: Meter["intervals"]): boolean {
  const erredAt = intervals.findLast(({ bad }) => bad > 0)?.at ?? 0;
  const erring = recent.filter(({ at }) => at <= erredAt);
  const run = countOf(intervals, erredAt + 1).all;
  // Fewer errors are no recovery, so a high share is held to the test of a low one.
  const percent = Math.min(
    SHARE.unsteady,
    countOf(erring).percent,
    countOf(erring, erredAt - WINDOW.sparseMs).percent,
  );
  return run > 0 && (erring.length === 0 || run * percent >= 100 * ERRORS.usual);
}

/** True when errors have replaced all successes. */
function hasOnlyErrors({ meter }: Watched): boolean {
  const { countedAt: now, goodAt, usual, intervals } = meter;
  if (stateOf(meter) !== "failing") return false;
  if (usual * OUTAGE.idleGapMs >= 1_000_000) {
    // Errors between the rare successes of a quiet site have not replaced them.
    return now - (goodAt ?? now) >= OUTAGE.afterMs && now >= missingAt(meter);
  }
  const recent = lastMinute(meter, (intervals.at(-1)?.at ?? now) - OUTAGE.idleAfterMs);
  const { good, bad } = lastMinute(meter);
  return good === 0 && bad > recent.bad;
}

/**
 * True if one client may have all the errors, while the others only pause. Without addresses or a
 * failing probe, that is ruled out by a sudden loss of many successes, or else by time.
 */
function mayBeOneClient(meter: Meter, { hasLog, isProbeFailing }: PartFacts): boolean {
  if (hasLog || isProbeFailing) return false;
  const { intervals, goodAt, countedAt: now } = meter;
  const firstAt = intervals.find(({ at, bad }) => bad > 0 && at > (goodAt ?? 0))?.at ?? now;
  return now - firstAt < OUTAGE.idleAfterMs && !hasLostSuccesses(meter, firstAt);
}

/** The intervals of the last minute, without an outage that has ended and all before it. */
function listSinceGap(meter: Meter): Meter["intervals"] {
  const minute = meter.intervals.filter(({ at }) => meter.countedAt - at < WINDOW.pastMs);
  const served = meter.intervals.filter(({ good }) => good > 0);
  const gapMs = Math.max(OUTAGE.afterMs, missingAfterMs(meter));
  const back = served.findLast(({ at }, index) => at - (served[index - 1]?.at ?? at) >= gapMs);
  return back === undefined ? minute : minute.filter(({ at }) => at > back.at);
}

function hasErred({ intervals, countedAt }: Meter, withinMs: number = ERRORS.forMs): boolean {
  const last = intervals.findLast(({ at, bad }) => bad > 0 || countedAt - at > withinMs);
  return last !== undefined && countedAt - last.at <= withinMs;
}

function countOf(intervals: Meter["intervals"], fromAt = Number.NEGATIVE_INFINITY) {
  const own = intervals.filter(({ at }) => at >= fromAt);
  const [good, bad] = [sumOf(own, (one) => one.good), sumOf(own, (one) => one.bad)];
  return { bad, all: good + bad, percent: percentBad({ good, bad }) };
}

function subjectOf(resource: ResourceId, part: string) {
  return { kind: "answers", resource, name: part === "" ? "*" : part, port: 0 } as const;
}

function toTens(percent: number): string {
  return String(Math.min(100, Math.max(DEGRADED.percent, Math.round(percent / 10) * 10)));
}
