// What `npm run sim -- --report` prints of a batch: a table for people, or the same as JSON.

import type { BatchResult, ProtectionSum } from "./batch.ts";
import { PROTECTIONS } from "./faults/protection.ts";

const MS_IN_HOUR = 3_600_000;

/** One row: what clusters with this protection have been through. */
interface ConfigurationReport {
  readonly configuration: string;
  readonly seeds: number;
  readonly hours: number;
  /** How long an address had two owners, in seconds. */
  readonly two_owners_s: {
    readonly in_full_cut: number;
    readonly after_full_cut: number;
    /** A person had said that the other host is off, and it was not. */
    readonly said_off: number;
    readonly otherwise: number;
  };
  /** Times in which an address had no owner, also those that a person asked for; in seconds. */
  readonly outages: {
    readonly count: number;
    readonly half_below_s: number;
    readonly nine_of_ten_below_s: number;
    readonly longest_s: number;
  };
}

/** A batch in figures. */
export interface SimulationReport {
  readonly seeds: number;
  /** Seeds that broke a rule, or did not recover. */
  readonly failed: number;
  readonly hours: number;
  readonly events: number;
  readonly checks: number;
  readonly requests: number;
  /** Causes by kind: a cut, a crash, a device that hangs. */
  readonly faults: Readonly<Record<string, number>>;
  /** Single packets that were lost, late or repeated, by such a cause. */
  readonly packets: BatchResult["packets"];
  readonly configurations: readonly ConfigurationReport[];
  /** Each with its seed, and with the command that repeats it. */
  readonly failures: readonly string[];
}

/** Adds a batch up. */
export function reportBatch(batch: BatchResult): SimulationReport {
  const { seeds, virtualMs, events, checks, requests, packets, failures } = batch;
  const faults = [...batch.faults].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return {
    seeds,
    failed: failures.length,
    hours: hoursOf(virtualMs),
    events,
    checks,
    requests,
    faults: Object.fromEntries(faults),
    packets,
    configurations: PROTECTIONS.flatMap((name) => {
      const sum = batch.byProtection.get(name);
      return sum === undefined ? [] : [{ configuration: name, ...reportSum(sum) }];
    }),
    failures,
  };
}

/** The report as text, with lines of at most 100 columns. */
export function renderReport(report: SimulationReport): string {
  const { seeds, failed, hours, events, checks, requests, packets } = report;
  const kinds = Object.entries(report.faults);
  const causes = kinds.reduce((sum, [, count]) => sum + count, 0);
  const single = packets.lost + packets.late + packets.repeated;
  return [
    `${hours.toFixed(1)} cluster-hours in ${seeds} seeds, ${failed} failed`,
    `${group(events)} events, ${group(checks)} checks, ${group(requests)} requests of people`,
    "",
    "                         two owners of an address (s)         no owner of an address (s)",
    "configuration  hours  full cut  after it  said off  otherwise" +
      "  times  half below  9 of 10  longest",
    ...report.configurations.map(renderRow),
    "",
    `${group(causes + single)} faults: ${group(causes)} causes, and ${group(single)} packets`,
    ...columns([
      ...kinds,
      ["packets lost", packets.lost],
      ["packets late", packets.late],
      ["packets repeated", packets.repeated],
    ]),
  ].join("\n");
}

function reportSum(sum: ProtectionSum): Omit<ConfigurationReport, "configuration"> {
  const { inCutMs, afterCutMs, saidOffMs, otherwiseMs } = sum.twoOwners;
  const outagesMs = sum.outagesMs.toSorted((a, b) => a - b);
  const below = (part: number): number => {
    return seconds(outagesMs[Math.ceil(part * outagesMs.length) - 1] ?? 0);
  };
  return {
    seeds: sum.seeds,
    hours: hoursOf(sum.virtualMs),
    two_owners_s: {
      in_full_cut: seconds(inCutMs),
      after_full_cut: seconds(afterCutMs),
      said_off: seconds(saidOffMs),
      otherwise: seconds(otherwiseMs),
    },
    outages: {
      count: outagesMs.length,
      half_below_s: below(0.5),
      nine_of_ten_below_s: below(0.9),
      longest_s: below(1),
    },
  };
}

function renderRow({ configuration, hours, two_owners_s, outages }: ConfigurationReport): string {
  const { in_full_cut, after_full_cut, said_off, otherwise } = two_owners_s;
  const { count, half_below_s, nine_of_ten_below_s, longest_s } = outages;
  return [
    configuration.padEnd(13),
    hours.toFixed(1).padStart(7),
    in_full_cut.toFixed(1).padStart(10),
    after_full_cut.toFixed(1).padStart(10),
    said_off.toFixed(1).padStart(10),
    otherwise.toFixed(1).padStart(11),
    String(count).padStart(7),
    half_below_s.toFixed(1).padStart(12),
    nine_of_ten_below_s.toFixed(1).padStart(9),
    longest_s.toFixed(0).padStart(9),
  ].join("");
}

/** Names with their counts, in three columns. */
function columns(entries: readonly (readonly [string, number])[]): readonly string[] {
  const cells = entries.map(([name, count]) => name.padEnd(18) + group(count).padStart(11));
  const height = Math.ceil(cells.length / 3);
  return Array.from({ length: height }, (_each, row) => {
    const line = [cells[row], cells[row + height], cells[row + 2 * height]];
    return line.filter((cell) => cell !== undefined).join("    ");
  });
}

/** 1234567 as "1 234 567". */
function group(count: number): string {
  return String(count).replace(/\B(?=(\d{3})+$)/g, " ");
}

function hoursOf(ms: number): number {
  return Math.round((10 * ms) / MS_IN_HOUR) / 10;
}

function seconds(ms: number): number {
  return Math.round(ms / 10) / 100;
}
