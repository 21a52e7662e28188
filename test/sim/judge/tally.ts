// Counts the cases that each rule judged and skipped. A rule that skips every case passes whatever
// the product does, so a batch fails when a rule stays below its floor.

/** Cases of one rule; the skipped ones by the reason. */
export interface RuleCount {
  judged: number;
  readonly skipped: Record<string, number>;
}

export type RuleCounts = Record<string, RuleCount>;

/** The least that a rule must judge in a batch. */
export interface Floor {
  readonly rule: string;
  /** The batches that it applies to: those with this `--focus`, or null for those without one. */
  readonly focus: string | null;
  /** Shorter batches vary too much. */
  readonly fromHours: number;
  readonly perHour: number;
  /** Judged cases as a share of all cases. */
  readonly percent: number;
}

const FLOORS: readonly Floor[] = [
  // The rates are low because they also apply to seeds with long calm times.
  ...[
    { rule: "a resource starts on one host only", perHour: 5, percent: 70 },
    { rule: "clients are served while faults last", perHour: 5, percent: 40 },
    { rule: "the record of outages agrees with the client", perHour: 1, percent: 50 },
    { rule: "two owners end in time", perHour: 0.1, percent: 20 },
    { rule: "no address is dropped for nobody", perHour: 0.1, percent: 25 },
    {
      rule: "a host without an agent gives its address to a working peer",
      perHour: 1,
      percent: 15,
    },
    { rule: "a handover leaves no gap", perHour: 0.5, percent: 15 },
    { rule: "a drain ends by its limit", perHour: 0.5, percent: 100 },
    { rule: "a drain is not cut short", perHour: 0.2, percent: 10 },
    { rule: "a fault of both hosts is not blamed on one", perHour: 0.1, percent: 25 },
    ...[
      "no start without quorum, or after a failed stop",
      "a ring has one DC and one configuration",
      "a proposed ring number is not reused",
      "an acknowledged change is on disk",
      "a change saved on both hosts is never lost",
      "a replaced configuration is kept",
      "nothing grows with time",
    ].map((rule) => ({ rule, perHour: 5, percent: 100 })),
  ].map((floor) => ({ ...floor, focus: null, fromHours: 15 })),
  ...[
    { rule: "watch: no move leaves clients worse off", perHour: 4, percent: 80 },
    { rule: "watch: the service leaves only for a better host", perHour: 4, percent: 100 },
    { rule: "watch: an outage is reported only if clients failed", perHour: 8, percent: 100 },
  ].map((floor) => ({ ...floor, focus: "serves-badly", fromHours: 0.5 })),
  // It counts seconds: a judged fault lasts about three of them, an excused one up to a minute.
  {
    rule: "watch: the service leaves a host that alone has a fault",
    focus: "serves-badly",
    fromHours: 0.5,
    perHour: 20,
    percent: 10,
  },
];

/** The counts of one run. */
export class Tally {
  readonly counts: RuleCounts = {};

  /** The rule was applied to a case, and could have failed. */
  judge(rule: string): void {
    countOf(this.counts, rule).judged += 1;
  }

  /** The rule met a case and let it pass unchecked. */
  skip(rule: string, reason: string): void {
    const { skipped } = countOf(this.counts, rule);
    skipped[reason] = (skipped[reason] ?? 0) + 1;
  }
}

export function addCounts(sum: RuleCounts, more: RuleCounts): void {
  for (const [rule, { judged, skipped }] of Object.entries(more)) {
    const count = countOf(sum, rule);
    count.judged += judged;
    for (const [reason, cases] of Object.entries(skipped)) {
      count.skipped[reason] = (count.skipped[reason] ?? 0) + cases;
    }
  }
}

/** One line for each rule, and one for each reason to skip it. */
export function renderCounts(counts: RuleCounts): string {
  const row = (judged: number | string, skipped: number | string, text: string): string =>
    `${String(judged).padStart(10)}${String(skipped).padStart(10)}  ${text}`;
  const rows = Object.entries(counts)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([rule, count]) => [
      row(count.judged, sumSkipped(count), rule),
      ...Object.entries(count.skipped).map(([reason, cases]) =>
        row("", "", `  ${cases}: ${reason}`),
      ),
    ]);
  return [row("judged", "skipped", "rule"), ...rows].join("\n");
}

/** One line for each rule that judged too few cases in a batch. */
export function listBelowFloor(
  counts: RuleCounts,
  { hours, focus }: { readonly hours: number; readonly focus: string | null },
  floors: readonly Floor[] = FLOORS,
): readonly string[] {
  return floors
    .filter((floor) => floor.focus === focus && hours >= floor.fromHours)
    .flatMap(({ rule, perHour, percent }) => {
      const count = counts[rule] ?? { judged: 0, skipped: {} };
      const cases = count.judged + sumSkipped(count);
      const least = Math.ceil(Math.max(perHour * hours, (percent * cases) / 100));
      if (count.judged >= least) return [];
      return [
        `rule "${rule}": judged ${count.judged} of ${cases} cases; expected at least ${least}`,
      ];
    });
}

function countOf(counts: RuleCounts, rule: string): RuleCount {
  counts[rule] ??= { judged: 0, skipped: {} };
  return counts[rule];
}

function sumSkipped({ skipped }: RuleCount): number {
  return Object.values(skipped).reduce((sum, cases) => sum + cases, 0);
}
