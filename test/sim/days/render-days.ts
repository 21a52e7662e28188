// The lines that `npm run sim -- --days` prints.

import type { DayReport } from "./run-day.ts";

/** The problems of a day, and then its site; none: it keeps all rules. */
export function renderBreaches({ seed, breaches, description }: DayReport): readonly string[] {
  const lines = breaches.map(({ problem }) => `day ${seed}: ${problem}`);
  return lines.length === 0 ? [] : [...lines, `  [${description}]`];
}

/** The counts of all days, with the number of days that break each rule. */
export function renderDays(days: readonly DayReport[]): readonly string[] {
  const sum = (of: (day: DayReport) => number | boolean): number =>
    days.reduce((total, day) => total + Number(of(day)), 0);
  const rules = new Set(days.flatMap(({ breaches }) => breaches.map(({ rule }) => rule)));
  const broken = [...rules].toSorted().map((rule) => {
    const count = sum(({ breaches }) => breaches.some((one) => one.rule === rule));
    return `${String(count).padStart(6)}  ${rule}`;
  });
  return [
    `${days.length} days played, ${sum(({ breaches }) => breaches.length > 0)} broke a rule`,
    ...broken,
    `${sum(({ moves }) => moves)} moves, ${sum(({ isCured }) => isCured)} faults cured by one, ` +
      `${sum(({ hasTotalOutage }) => hasTotalOutage)} total outages with steady clients`,
    `${sum(({ failedRequests }) => failedRequests)} requests of visitors failed, ` +
      `the watch sent ${sum(({ watchRequests }) => watchRequests)}`,
  ];
}

/** Which of the faults that `others` cure by a move are cured in `days` too. */
export function compareCures(days: readonly DayReport[], others: readonly DayReport[]) {
  const cured = new Set(days.filter(({ isCured }) => isCured).map(({ seed }) => seed));
  const before = others.filter(({ isCured }) => isCured);
  const lost = before.filter(({ seed }) => !cured.has(seed));
  const kept = before.length - lost.length;
  return [
    ...lost.map(({ seed, description }) => `day ${seed} is no longer cured [${description}]`),
    `${kept} of its ${before.length} curing moves are kept, and ${cured.size - kept} are new`,
  ];
}

/** Which of the faults that `others` report are reported in `days` too, or cured before that. */
export function compareAlarms(days: readonly DayReport[], others: readonly DayReport[]) {
  const kept = new Set(days.filter((day) => day.hasAlarm || day.isCured).map(({ seed }) => seed));
  const before = others.filter(({ hasAlarm }) => hasAlarm);
  const lost = before.filter(({ seed }) => !kept.has(seed));
  return [
    ...lost.map(({ seed, description }) => `day ${seed} has lost its alarm [${description}]`),
    `${before.length - lost.length} of its ${before.length} alarms are kept`,
  ];
}
