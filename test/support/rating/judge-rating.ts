/**
 * Compares what a pair said with what a test's own client got, in both directions: no silence while
 * clients fail, and no alarm while they are served. The drill, the labs and the simulator share it.
 *
 * It knows nothing of the fault, so a new scenario needs no entry here. Its shares leave a margin
 * around those of the product, because the client and the server count different samples.
 */
import type { Claim } from "./claim-of.ts";

/** One request of the test's client. `at` is when it was sent, in ms. */
export interface Request {
  readonly at: number;
  readonly ok: boolean;
}

/** One status of one node. `line` is for the report. */
export interface Look {
  readonly at: number;
  readonly node: string;
  readonly claim: Claim;
  readonly line: string;
}

/** What a look is judged by: the requests around it, and the earlier looks at the same node. */
export interface Observed {
  /** Oldest first. */
  readonly requests: readonly Request[];
  /** Oldest first. */
  readonly looks: readonly Look[];
}

export const RATING_RULES = {
  silence: "rating: failing clients are reported",
  alarm: "rating: no alarm while clients are served",
} as const;

/** A rule that applied to a look. `problem` null: it held. */
export interface Ruling {
  readonly rule: (typeof RATING_RULES)[keyof typeof RATING_RULES];
  readonly problem: string | null;
}

/** Failures must be reported after this time, or on a quiet site after so many requests. */
export const TOLD_WITHIN = { ms: 30_000, requests: 12, neverServedMs: 60_000 } as const;
/** An alarm may be about failures that ended this long ago. A warning waits for a calm minute. */
export const LATE_MS = { outage: 15_000, warning: 60_000 } as const;
/** Failures go on at a look if they do so for this long before it, and after it. */
export const AROUND_MS = 3000;
/** No rule reads further back than this. */
export const MEMORY_MS = 120_000;
/** Percent of failing requests: over the whole time, and in each part of it. */
const MOST = { whole: 75, each: 60 } as const;
const MANY = { whole: 20, each: 10 } as const;
/** Successes in a row that end a fault: on a busy site, those of 5 s. */
const PAUSE = { requests: 5, share: 1 / 6 } as const;
/** A node that gave no status for this long has restarted or stood still, and begins again. */
const ABSENT_MS = 10_000;
/** An alarm that lasts needs a stretch in which half of the requests failed. */
const STRETCH = { ms: 2000, requestsMax: 10 } as const;

/** One line for each series of looks that break the same rule; none: all is well. */
export function judgeRatings({ requests, looks }: Observed): readonly string[] {
  const ordered = requests.toSorted((a, b) => a.at - b.at);
  const startAt = ordered[0]?.at ?? 0;
  return [...new Set(looks.map(({ node }) => node))].flatMap((node) => {
    const own = looks.filter((look) => look.node === node);
    const rulings = own.map((look) => judgeLook(look, { requests: ordered, looks: own }));
    const broken = rulings.map((one) => (one?.problem ? one.rule : null));
    return broken.flatMap((rule, first) => {
      if (rule === null || rule === broken[first - 1]) return [];
      let last = first;
      while (broken[last + 1] === rule) last++;
      const middle = Math.floor((first + last) / 2);
      const seconds = [first, last].map((one) =>
        Math.round(((own[one]?.at ?? 0) - startAt) / 1000),
      );
      const when = `${node}, ${seconds.join(" to ")} s after the first request`;
      return `${rulings[middle]?.problem} (${when}): ${own[middle]?.line}`;
    });
  });
}

/** Null: no rule applies. The requests have to reach `AROUND_MS` beyond the look. */
export function judgeLook(look: Look, observed: Observed): Ruling | null {
  if (look.claim === "excused") return null;
  const due = findDue(look, observed);
  const isTooLow = due === "outage" ? look.claim !== "outage" : look.claim === "served";
  if (due !== null && isTooLow) {
    const problem =
      due === "outage"
        ? "most clients fail, and no outage is reported"
        : "many clients fail, and there is no warning";
    return { rule: RATING_RULES.silence, problem };
  }
  const alarm = judgeAlarm(look, observed);
  return due === null || alarm?.problem ? alarm : { rule: RATING_RULES.silence, problem: null };
}

/** The least that the node has to say by now. */
function findDue(look: Look, observed: Observed): "outage" | "warning" | null {
  const before = observed.requests.filter(({ at }) => at <= look.at);
  const [last, next] = [before.at(-1), observed.requests[before.length]];
  const enough = before.at(-TOLD_WITHIN.requests);
  if (last === undefined || next === undefined || enough === undefined) return null;
  // A port that nobody has ever reached may be closed on purpose, so a warning is enough.
  const hasWorked = before.some(({ ok }) => ok);
  const withinMs = hasWorked ? TOLD_WITHIN.ms : TOLD_WITHIN.neverServedMs;
  const fromAt = Math.min(look.at - withinMs, enough.at);
  const oldest = before.findLast(({ at }) => at <= fromAt);
  if (oldest === undefined || !hasWatched(look, fromAt, observed)) return null;
  const whole = before.filter(({ at }) => at >= fromAt);
  if (hasRecovered(whole)) return null;
  const third = Math.ceil(whole.length / 3);
  const parts = [
    // The failures have to be as old as the time limit, also after a night without clients.
    between(observed, fromAt, fromAt + AROUND_MS, [oldest]),
    ...[0, 1, 2].map((index) => whole.slice(index * third, (index + 1) * third)),
    between(observed, look.at - AROUND_MS, look.at, [last]),
    between(observed, look.at, look.at + AROUND_MS, [next]),
  ];
  const reaches = (share: { whole: number; each: number }): boolean =>
    percentFailed(whole) >= share.whole && parts.every((one) => percentFailed(one) >= share.each);
  if (hasWorked && reaches(MOST)) return "outage";
  return reaches(MANY) ? "warning" : null;
}

/** True for two faults with a pause between them: the second one gets a time of its own. */
function hasRecovered(requests: readonly Request[]): boolean {
  const enough = Math.max(PAUSE.requests, requests.length * PAUSE.share);
  let run = 0;
  return requests.some(({ ok }) => {
    run = ok ? run + 1 : 0;
    return run >= enough;
  });
}

/** True if the node could have known of everything since then. */
function hasWatched(look: Look, fromAt: number, { looks }: Observed): boolean {
  const first = looks.findLastIndex(({ at }) => at <= fromAt);
  const since = looks.slice(Math.max(0, first)).filter(({ at }) => at <= look.at);
  return since.every(
    ({ at, claim }, index) =>
      claim !== "excused" && at - (since[index - 1]?.at ?? Math.min(at, fromAt)) <= ABSENT_MS,
  );
}

function judgeAlarm(look: Look, observed: Observed): Ruling | null {
  const { claim } = look;
  if (claim !== "outage" && claim !== "warning") return null;
  const near = between(observed, look.at - LATE_MS[claim], look.at + AROUND_MS, []);
  // Where no client comes, probes stand in. An outage outlasts that time until clients are counted.
  const hasClients = near.some(({ at }) => at <= look.at - AROUND_MS);
  if (!hasClients || !near.some(({ at }) => at > look.at)) return null;
  const ruling = (problem: string | null) => ({ rule: RATING_RULES.alarm, problem });
  if (near.every(({ ok }) => ok)) return ruling("no client fails, and the status has an alarm");
  const earlier = observed.looks.findLast(({ at }) => at <= look.at - AROUND_MS);
  const isOverstated = claim === "outage" && earlier?.claim === "outage" && !hasBadStretch(near);
  return ruling(isOverstated ? "most clients are served, and an outage is reported" : null);
}

function hasBadStretch(requests: readonly Request[]): boolean {
  const spanMs = (requests.at(-1)?.at ?? 0) - (requests[0]?.at ?? 0);
  const usual = Math.floor((requests.length * STRETCH.ms) / Math.max(spanMs, STRETCH.ms));
  const size = Math.max(1, Math.min(usual, STRETCH.requestsMax));
  return requests.some(
    (_, first) =>
      first + size <= requests.length && percentFailed(requests.slice(first, first + size)) >= 50,
  );
}

/** The requests of this time; `otherwise` if there are none. */
function between(
  { requests }: Observed,
  fromAt: number,
  untilAt: number,
  otherwise: readonly Request[],
): readonly Request[] {
  const found = requests.filter(({ at }) => at >= fromAt && at <= untilAt);
  return found.length > 0 ? found : otherwise;
}

function percentFailed(requests: readonly Request[]): number {
  return (100 * requests.filter(({ ok }) => !ok).length) / Math.max(1, requests.length);
}
