// Many seeds, shared among worker processes.

import { type ChildProcess, fork } from "node:child_process";
import { readFileSync } from "node:fs";
import { messageOf } from "../../base/index.ts";
import { type CutOrder, searchCuts } from "./cut-search.ts";
import type { DayOrder } from "./days/play-day.ts";
import { runDay } from "./days/run-day.ts";
import type { Protection } from "./faults/protection.ts";
import type { TwoOwners } from "./judge/owners.ts";
import { addCounts, listBelowFloor, type RuleCounts } from "./judge/tally.ts";
import { RunFailure, type RunResult, runSeed } from "./random-run.ts";
import { playScenario } from "./scenario-script.ts";
import { type SearchOrder, searchPart } from "./search.ts";

const MS_IN_HOUR = 3_600_000;

/**
 * The core makes many short-lived objects, and most of its code never gets hot. Every new kind of
 * state has hot functions compiled again, which is cheaper if little is inlined into them.
 */
export const WORKER_FLAGS = [
  "--min-semi-space-size=64",
  "--max-semi-space-size=64",
  // Node.js 20 does not know this flag.
  ...(process.versions.v8.startsWith("11.") ? [] : ["--invocation-count-for-turbofan=30000"]),
  "--always-sparkplug",
  "--single-threaded-gc",
  "--max-inlined-bytecode-size-cumulative=200",
];

/** What the seeds of one protection did. */
export interface ProtectionSum {
  seeds: number;
  virtualMs: number;
  readonly twoOwners: TwoOwners;
  readonly outagesMs: number[];
}

/** What a batch did. */
export interface BatchResult {
  seeds: number;
  virtualMs: number;
  events: number;
  checks: number;
  readonly rules: RuleCounts;
  requests: number;
  readonly faults: Map<string, number>;
  /** What happened to single packets. */
  readonly packets: { lost: number; late: number; repeated: number };
  readonly handovers: { smooth: number; disturbed: number };
  readonly layouts: Set<string>;
  /** The hash of the trace of each seed. */
  readonly hashes: Map<number, string>;
  readonly byProtection: Map<Protection, ProtectionSum>;
  /** The first failures in full. */
  readonly failures: string[];
}

/** Which seeds are to be run: from `first` on, until one of the two is reached. */
export interface BatchOrder {
  readonly first: number;
  readonly last: number | null;
  readonly hours: number | null;
  readonly tokenTimeoutMs: number | null;
  readonly focus: string | null;
  readonly workers: number;
}

/** What a worker says of one seed. */
export type WorkerReport =
  | { readonly kind: "done"; readonly result: RunResult }
  | { readonly kind: "failed"; readonly seed: number; readonly text: string };

/** An empty sum. */
export function emptyBatch(): BatchResult {
  return {
    seeds: 0,
    virtualMs: 0,
    events: 0,
    checks: 0,
    rules: {},
    requests: 0,
    faults: new Map(),
    packets: { lost: 0, late: 0, repeated: 0 },
    handovers: { smooth: 0, disturbed: 0 },
    layouts: new Set(),
    hashes: new Map(),
    byProtection: new Map(),
    failures: [],
  };
}

/** Runs one seed to a report; only broken checks and crashes of the core become one. */
export function reportSeed(
  seed: number,
  tokenTimeoutMs: number | null,
  focus: string | null = null,
): WorkerReport {
  try {
    const settings = { seed, tokenTimeoutMs, focus, onLine: null } as const;
    return { kind: "done", result: runSeed(settings) };
  } catch (error) {
    if (!(error instanceof RunFailure)) throw error;
    return { kind: "failed", seed, text: error.message };
  }
}

/** Adds one report to the sum. */
export function addReport(batch: BatchResult, report: WorkerReport): void {
  batch.seeds += 1;
  if (report.kind === "failed") {
    batch.failures.push(report.text);
    return;
  }
  const { result } = report;
  batch.virtualMs += result.virtualMs;
  batch.events += result.events;
  batch.checks += result.checks;
  addCounts(batch.rules, result.rules);
  batch.requests += result.requests;
  for (const [name, count] of Object.entries(result.faults)) {
    batch.faults.set(name, (batch.faults.get(name) ?? 0) + count);
  }
  batch.packets.lost += result.packets.lost;
  batch.packets.late += result.packets.late;
  batch.packets.repeated += result.packets.repeated;
  batch.handovers.smooth += result.handovers.smooth;
  batch.handovers.disturbed += result.handovers.disturbed;
  batch.layouts.add(result.layout);
  batch.hashes.set(result.seed, result.hash);
  addToProtection(batch, result);
}

function addToProtection({ byProtection }: BatchResult, result: RunResult): void {
  const { protection, twoOwners, outagesMs } = result;
  const sum = byProtection.get(protection) ?? {
    seeds: 0,
    virtualMs: 0,
    twoOwners: { inCutMs: 0, afterCutMs: 0, saidOffMs: 0, otherwiseMs: 0 },
    outagesMs: [],
  };
  byProtection.set(protection, sum);
  sum.seeds += 1;
  sum.virtualMs += result.virtualMs;
  sum.twoOwners.inCutMs += twoOwners.inCutMs;
  sum.twoOwners.afterCutMs += twoOwners.afterCutMs;
  sum.twoOwners.saidOffMs += twoOwners.saidOffMs;
  sum.twoOwners.otherwiseMs += twoOwners.otherwiseMs;
  sum.outagesMs.push(...outagesMs);
}

/** True when the order is carried out, or enough has failed. */
export function isEnough(batch: BatchResult, order: BatchOrder, nextSeed: number): boolean {
  if (batch.failures.length >= FAILURES_MAX) return true;
  if (order.last !== null && nextSeed > order.last) return true;
  return order.hours !== null && batch.virtualMs >= order.hours * MS_IN_HOUR;
}

/** Failures after which a batch ends early. */
const FAILURES_MAX = 5;

/** Runs a batch in worker processes, each of which gets the next seed when it is free. */
export function runBatch(
  order: BatchOrder,
  scriptPath: string,
  onProgress: (batch: BatchResult) => void = () => {},
): Promise<BatchResult> {
  const batch = emptyBatch();
  let nextSeed = order.first;
  const runWorker = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const worker = fork(scriptPath, { execArgv: WORKER_FLAGS });
      const hand = (): void => {
        if (isEnough(batch, order, nextSeed)) worker.disconnect();
        else {
          const { tokenTimeoutMs, focus } = order;
          const next: SeedOrder = { seed: nextSeed++, tokenTimeoutMs, focus };
          worker.send(next);
        }
      };
      worker.on("message", (message) => {
        addReport(batch, readReport(message));
        onProgress(batch);
        hand();
      });
      worker.on("error", reject);
      worker.on("exit", (status) => {
        if (status === 0) resolve();
        else reject(new Error(`worker of seed ${nextSeed - 1}: ended with status ${status}`));
      });
      hand();
    });
  const workers = Array.from({ length: order.workers }, runWorker);
  return Promise.all(workers).then(() => {
    const hours = batch.virtualMs / MS_IN_HOUR;
    batch.failures.push(...listBelowFloor(batch.rules, { hours, focus: order.focus }));
    return batch;
  });
}

/** The worker's side: a seed, a scenario or a part of the search comes, its report goes back. */
export function serveAsWorker(parent: NodeJS.Process | ChildProcess): void {
  parent.on("message", (message: unknown) => {
    const order = readOrder(message);
    const before = process.cpuUsage();
    const report = carryOut(order);
    const { user, system } = process.cpuUsage(before);
    process.send?.({ ...report, cpuMs: Math.round((user + system) / 1000) });
  });
}

function carryOut(order: WorkerOrder) {
  if ("cuts" in order) return { broken: searchCuts(order.cuts) };
  if ("search" in order) return { broken: searchPart(order.search) };
  if ("day" in order) {
    const text = runDay(order.day);
    return text === null ? { kind: "played" } : { kind: "failed", text };
  }
  if ("seed" in order) return reportSeed(order.seed, order.tokenTimeoutMs, order.focus);
  const text = readFileSync(`test/sim/scenarios/${order.scenario}.txt`, "utf8");
  try {
    playScenario(text);
    return { kind: "played" };
  } catch (error) {
    return { kind: "failed", text: messageOf(error) };
  }
}

/** One run. A scenario fails by a rule or an expectation, not by another trace. */
export type RunOrder = SeedOrder | { readonly scenario: string } | { readonly day: DayOrder };

type WorkerOrder = RunOrder | { readonly search: SearchOrder } | { readonly cuts: CutOrder };

/** What a worker is sent for a seed. */
export interface SeedOrder {
  readonly seed: number;
  readonly tokenTimeoutMs: number | null;
  readonly focus: string | null;
}

function readOrder(message: unknown): WorkerOrder {
  const text = JSON.stringify(message);
  return JSON.parse(text);
}

/** What a worker has sent: the report of a seed, and the processor time that it took. */
export function readReport(message: unknown): WorkerReport & { readonly cpuMs: number } {
  const text = JSON.stringify(message);
  const report: WorkerReport & { readonly cpuMs: number } = JSON.parse(text);
  return report;
}
