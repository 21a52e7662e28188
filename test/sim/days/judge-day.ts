// The rules for a day. Only real visitors count as clients, and the verdicts follow from what they
// got and from the fault that was planted, never from what the agents say.

import { judgeRatings, LATE_MS, TOLD_WITHIN } from "../../support/rating/judge-rating.ts";
import { isWithin, type Site } from "./compose-site.ts";
import type { DayFault } from "./day-faults.ts";
import { seconds } from "./describe-day.ts";
import { judgeLeaks, judgePaths, judgeRefusals, judgeSeries } from "./judge-requests.ts";
import type { PlayedDay } from "./play-day.ts";

/** Traffic whose end the watch has to notice. */
const STEADY = { requests: 10, ms: 10_000 } as const;
/** An alarm that has lasted this long has been mailed. */
const MAILED_WITHIN_MS = 15_000;

/**
 * A total outage is mailed this long after its first failed request. Each of its `parts` has at
 * least `failed` requests that fail, and `oneIn` times as many as the application answers with 2xx.
 */
const TOTAL = { mailedWithinMs: 90_000, parts: 3, failed: 5, oneIn: 10 } as const;

const RULES: Readonly<Record<string, (day: PlayedDay) => readonly string[]>> = {
  "no alarm or move on a healthy site": judgeHealthyTime,
  "a fault is reported, and cured if possible": judgeFault,
  "a total outage is mailed in time": judgeTotalOutage,
  "only permitted paths are requested": ({ world }) => judgePaths(world),
  "no series of requests on a healthy site": ({ world }) => judgeSeries(world),
  "a backend that refuses is left alone": ({ world }) => judgeRefusals(world),
  "no path leaves the log": ({ world }) => judgeLeaks(world),
};

export interface Breach {
  readonly rule: string;
  readonly problem: string;
}

/** All that a day does against the rules. */
export function listBreaches(day: PlayedDay): readonly Breach[] {
  return Object.entries(RULES).flatMap(([rule, judge]) =>
    judge(day).map((problem) => ({ rule, problem })),
  );
}

/** One line for each of them. */
export function judgeDay(day: PlayedDay): readonly string[] {
  return listBreaches(day).map(({ problem }) => problem);
}

/** Until a fault begins, nothing may change the exit status, be mailed, be recorded, or move. */
function judgeHealthyTime({ world, looks, notices }: PlayedDay): readonly string[] {
  const untilMs = world.fault?.span[0] ?? Number.POSITIVE_INFINITY;
  const failed = world.fault === null ? world.outcomes.find(({ ok }) => !ok) : undefined;
  const alarm = looks.find(({ at, level }) => at < untilMs && level !== "protected");
  const early = notices.filter(({ at }) => at < untilMs);
  return [
    ...(failed ? [`the site is not healthy: a visitor fails at ${seconds(failed.at)}`] : []),
    ...(alarm ? [`exit status at ${seconds(alarm.at)}: ${alarm.line}`] : []),
    ...early
      .filter((one) => one === early.find(({ kind }) => kind === one.kind))
      .map(({ kind, at, text }) => `${kind} at ${seconds(at)}: ${text}`),
  ];
}

function judgeFault(day: PlayedDay): readonly string[] {
  const { world, notices } = day;
  const { fault } = world;
  if (fault === null) return [];
  const [fromMs, untilMs] = fault.span;
  // Polls, reports and bots meet the fault too, so an alarm is true while it lasts.
  const isOfAlarm = (line: string): boolean => !line.includes("clients fail, and");
  const judge = (looks: PlayedDay["looks"]) => judgeRatings({ requests: world.outcomes, looks });
  const told = isOnlyCounted(world.site, fault) ? [] : day.looks;
  const during = told.filter(({ at }) => isWithin([fromMs - 1000, untilMs], at));
  const later = day.looks.filter(({ at }) => at >= untilMs + LATE_MS.warning);
  const moves = notices.filter(({ kind }) => kind === "move");
  return [
    ...judge(during).filter((line) => !isOfAlarm(line)),
    ...judge(later.filter(({ claim }) => claim !== "served")).filter(isOfAlarm),
    ...(moves.length > (fault.isOfBoth ? 0 : 1) ? [`the address moves ${moves.length} times`] : []),
    ...(moves.length === 0 && isMoveDue(day, fault) ? ["the address stays on the bad host"] : []),
    ...judgeReports(day, fromMs),
  ];
}

/** True for a fault that neither a connection nor a permitted request shows. */
function isHiddenFromProbes({ application }: Site, fault: DayFault): boolean {
  const { backends, isExpired, isOfTenant, isBelowPaths } = fault;
  const { login, ownPaths } = application;
  const needsRequest = isExpired === true || (backends !== undefined && backends !== "refuse");
  if (!needsRequest || ownPaths.length > 0) return false;
  if (isBelowPaths) return true;
  if (login === null || (login.isRootPublic && !isOfTenant)) return false;
  // A redirect has no large body, and a backend that has refused a host gets no request from it.
  return backends === "body" || login.status !== 302;
}

/**
 * True where only the counts of clients can show a fault, which takes a minute and a total outage.
 * A tenant that hangs on both hosts cannot be told from a long poll, unless the operator has named
 * a path there. Errors prove themselves, but only in a log that shows several addresses.
 */
function isOnlyCounted(site: Site, fault: DayFault): boolean {
  const { backends, isOfTenant, isOfBoth } = fault;
  if (backends === "hang" && isOfTenant && isOfBoth) return site.application.ownPaths.length === 0;
  const areErrorsProof = backends === "500" && site.server !== "haproxy" && site.addressCount > 1;
  return isHiddenFromProbes(site, fault) && !areErrorsProof;
}

/** True if the other host would serve the visitors, many of whom have failed for a while. */
function isMoveDue({ world }: PlayedDay, fault: DayFault): boolean {
  const { isOfBoth, span, syn, wayIn, gateway } = fault;
  // Two limits of service-watch.md: nothing shows that the standby's port is open, or no probe sees
  // the fault and no client was missed.
  if (syn !== undefined && world.site.hasAllowList) return false;
  if (isHiddenFromProbes(world.site, fault)) return false;
  const isHidden = syn !== undefined && wayIn === undefined && gateway === undefined;
  const before = world.outcomes.filter(({ at }) => isWithin([span[0] - STEADY.ms, span[0]], at));
  if (isHidden && before.length < STEADY.requests) return false;
  const met = world.outcomes.filter(({ at }) => isWithin([span[0], span[1] - TOLD_WITHIN.ms], at));
  const failed = met.filter(({ ok }) => !ok).length;
  return !isOfBoth && failed >= TOLD_WITHIN.requests && 2 * failed > met.length;
}

/** An outage that the status shows is recorded and mailed. */
function judgeReports({ looks, notices }: PlayedDay, fromMs: number): readonly string[] {
  const shown = looks.filter(({ at, claim }) => at >= fromMs && claim === "outage");
  const seen = new Set(shown.map(({ at }) => at));
  if (seen.size * 1000 < MAILED_WITHIN_MS) return [];
  return (["outage", "mail"] as const).flatMap((wanted) =>
    notices.some(({ kind, at }) => kind === wanted && at >= fromMs)
      ? []
      : `the status shows an outage, and there is no ${wanted === "mail" ? "mail" : "record"}`,
  );
}

/** Steady clients that all fail are evidence by themselves, whatever the probes find. */
function judgeTotalOutage(day: PlayedDay): readonly string[] {
  const outage = findTotalOutage(day);
  if (outage === null || outage.mailedAfterMs <= TOTAL.mailedWithinMs) return [];
  const { fromMs, mailedAfterMs } = outage;
  const mail = Number.isFinite(mailedAfterMs) ? `after ${seconds(mailedAfterMs)}` : "never";
  return [`all clients fail from ${seconds(fromMs)} on, and the mail comes ${mail}`];
}

/** The first failed request of a total outage with steady clients; null: the day has none. */
export function findTotalOutage({ world, notices }: PlayedDay) {
  const { fault, outcomes, ledger } = world;
  const [beganMs, endedMs] = fault?.span ?? [0, 0];
  // A site that has never served anybody may not be in service yet.
  if (!outcomes.some(({ ok, endedAt }) => ok && endedAt < beganMs)) return null;
  const failed = outcomes.filter(({ ok, endedAt }) => !ok && isWithin([beganMs, endedMs], endedAt));
  const served = ledger.successes.filter(({ sentAt }) => sentAt >= beganMs);
  const partMs = TOTAL.mailedWithinMs / TOTAL.parts;
  const isTotalFrom = (fromMs: number): boolean => {
    const isInPart = ({ endedAt }: { endedAt: number }) =>
      isWithin([fromMs, fromMs + partMs], endedAt);
    const failures = failed.filter(isInPart).length;
    const successes = served.filter(isInPart).reduce((sum, { weight }) => sum + weight, 0);
    return failures >= TOTAL.failed && TOTAL.oneIn * successes < failures;
  };
  const starts = Array.from({ length: TOTAL.parts }, (_, part) => part * partMs);
  const first = failed.find(
    ({ endedAt }) =>
      endedAt + TOTAL.mailedWithinMs <= endedMs && starts.every((ms) => isTotalFrom(endedAt + ms)),
  );
  if (first === undefined) return null;
  const mail = notices.find(({ kind, at }) => kind === "mail" && at >= beganMs);
  return { fromMs: first.endedAt, mailedAfterMs: (mail?.at ?? Infinity) - first.endedAt };
}
