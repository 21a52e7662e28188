// `npm run sim`: repeats a seed, or runs many until so many virtual cluster-hours have passed.

import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { Command, InvalidArgumentError, Option } from "commander";
import { PATH_NAMES } from "../../base/index.ts";

import { type BatchResult, type RunOrder, runBatch } from "./batch.ts";
import { playDays } from "./days/play-days.ts";
import { compareAlarms, compareCures, renderBreaches, renderDays } from "./days/render-days.ts";
import { DEFECTS } from "./defects.ts";
import { DENSE_SEED_FIRST } from "./faults/protection.ts";
import { bundleSimulator, type DefectResult, findDefect, SeedRunner } from "./find-defects.ts";
import { renderCounts } from "./judge/tally.ts";
import { Violation } from "./judge/violation.ts";
import { playNight } from "./nights.ts";
import { FOCUSES, RunFailure, type RunResult, runSeed } from "./random-run.ts";
import { renderReport, reportBatch } from "./report.ts";
import { runCutSearch, runSearch } from "./run-search.ts";

const MS_IN_HOUR = 3_600_000;
const HOURS_DEFAULT = 20;
const SEARCH_LENGTH_DEFAULT = 3;

interface Options {
  readonly seed?: number;
  readonly seeds?: readonly [number, number];
  readonly days?: readonly [number, number];
  readonly nights?: readonly [number, number];
  readonly withFault?: boolean;
  readonly plain?: boolean;
  readonly commit?: string;
  readonly against?: string;
  readonly hours?: number;
  readonly token?: number;
  readonly workers: number;
  readonly focus?: string;
  readonly trace: boolean;
  readonly report: boolean;
  readonly defects?: string | true;
  readonly search?: number | true;
  readonly cuts?: number;
  readonly part?: readonly [number, number];
  readonly everySetting?: boolean;
  readonly only?: string;
  readonly network?: string;
  readonly minutes: number;
  readonly outputFormat: "text" | "json";
}

/** Runs what the command line asks for; sets the exit status. */
async function main(): Promise<void> {
  const program = new Command("sim")
    .description("Runs simulated clusters: the production core, virtual time, faults from a seed.")
    .option("--seed <n>", "repeat one run and print the hash of its trace", wholeNumber)
    .option("--seeds <a-b>", "run these seeds", seedRange)
    .option("--days <a-b>", "play these generated days of healthy sites", seedRange)
    .option("--nights <a-b>", "play these nights, each with six pauses of either host", seedRange)
    .option("--with-fault", "with --days: each of them has one real fault")
    .option("--plain", "with --days: no logins, gateways, ids or requests with effects")
    .addOption(
      new Option(
        "--commit <commit>",
        "with --days: play them with the product of that commit",
      ).conflicts("trace"),
    )
    .option("--against <commit>", "with --days: play them with that commit too, and compare")
    .option("--hours <n>", "run seeds until so many virtual cluster-hours have passed", wholeNumber)
    .option("--token <ms>", "token timeout of every run (default: from the seed)", wholeNumber)
    .addOption(
      new Option("--focus <fault>", "a kind of fault that is to happen often").choices(
        FOCUSES.map(({ name }) => name),
      ),
    )
    .option("--workers <n>", "worker processes", wholeNumber, availableParallelism())
    .option("--trace", "print the trace of the run", false)
    .addOption(
      new Option("--report", "print faults, time with two owners and outages of all seeds")
        .default(false)
        .conflicts("seed"),
    )
    .addOption(
      new Option("--defects [words]", "plant defects, or those named so, and find each").conflicts([
        "seed",
        "report",
      ]),
    )
    .addOption(
      new Option("--search [events]", "play every sequence of up to so many events (default: 3)")
        .argParser(wholeNumber)
        .conflicts(["seed", "seeds", "hours", "report", "defects", "focus"]),
    )
    .addOption(
      new Option("--network <kind>", "the path of the search's address").choices(PATH_NAMES),
    )
    .addOption(
      new Option("--cuts <steps>", "play every sequence of up to so many steps around a cut")
        .argParser(wholeNumber)
        .conflicts(["seed", "seeds", "hours", "report", "defects", "focus", "search"]),
    )
    .option("--part <i-n>", "with --cuts: only every n-th sequence, from the i-th on", seedRange)
    .option("--every-setting", "search with every layout, protection and spacing for each sequence")
    .option("--only <pattern>", "search only the events that match, such as agent|heartbeat")
    .option("--minutes <n>", "processor time for each defect", wholeNumber, 10)
    .addOption(
      new Option("--output-format <format>", "of the report")
        .choices(["text", "json"])
        .default("text")
        .implies({ report: true })
        .conflicts("seed"),
    );
  const options: Options = program.parse().opts();
  if (options.days !== undefined) return runDays(options.days, options);
  if (options.nights !== undefined) return runNights(options.nights, options);
  if (options.seed !== undefined) return repeat(options.seed, options);
  if (options.search !== undefined || options.cuts !== undefined) return search(options);
  if (options.defects === undefined) await runMany(options);
  else await findAll(options.defects === true ? "" : options.defects, options);
}

/** Prints the days that break a rule, and the counts of all. */
async function runDays(seeds: readonly [number, number], options: Options): Promise<void> {
  const { withFault, plain, trace, workers, commit = null, against } = options;
  const kind = { hasFault: withFault === true, isPlain: plain === true };
  const run = { seeds, ...kind, workers, onLine: trace ? console.log : null };
  const reports = await playDays({ ...run, commit }, (day) => {
    for (const line of renderBreaches(day)) console.log(line);
  });
  console.log(renderDays(reports).join("\n"));
  if (reports.some(({ breaches }) => breaches.length > 0)) process.exitCode = 1;
  if (against === undefined) return;
  const others = await playDays({ ...run, commit: against, onLine: null });
  if (others.every(({ watchRequests }) => watchRequests === 0))
    throw new Error(`the watch of ${against} has sent no request, so nothing can be compared`);
  const compared = [...compareCures(reports, others), ...compareAlarms(reports, others)];
  console.log([`\nwith ${against}:`, ...renderDays(others), ...compared].join("\n"));
}

/** Prints the nights that break a rule, and the counts of all. */
function runNights([first, last]: readonly [number, number], { trace }: Options): void {
  let [mails, broken] = [0, 0];
  for (let seed = first; seed <= last; seed++) {
    try {
      mails += playNight({ seed, onLine: trace ? console.log : null });
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      console.log(`night ${seed}: ${error.message}`);
      broken += 1;
    }
  }
  console.log(`${last - first + 1} nights, ${broken} broke a rule; the others sent ${mails} mails`);
  if (broken > 0) process.exitCode = 1;
}

/** Prints the sequences that break a rule, as scenarios. */
async function search(options: Options): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "lb-sim-"));
  const path = join(folder, "worker.cjs");
  try {
    await bundleSimulator(path, null);
    const workers = Math.max(1, options.workers);
    const { cuts: depth, part, only, everySetting, token } = options;
    const lengthMax = typeof options.search === "number" ? options.search : SEARCH_LENGTH_DEFAULT;
    const { played, broken, cpuMs } = await (depth === undefined
      ? runSearch(path, { ...options, lengthMax, workers })
      : runCutSearch(path, { depth, part, only, everySetting, token, workers }));
    if (depth === undefined) for (const scenario of broken) console.log(scenario);
    const took = `${Math.round(cpuMs / 1000)} s of processor time`;
    console.log(`${played} sequences played, ${broken.length} broke a rule; ${took}`);
    if (broken.length > 0 || played === 0) process.exitCode = 1;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Plants each defect whose name has these words, and searches for so many at once. */
async function findAll(words: string, { workers, minutes }: Options): Promise<void> {
  const wanted = DEFECTS.filter(({ name }) => name.includes(words));
  if (wanted.length === 0) {
    console.error(`error: --defects "${words}": no name in test/sim/defects.ts has these words`);
    process.exitCode = 1;
    return;
  }
  const folder = mkdtempSync(join(tmpdir(), "lb-sim-"));
  const well = new SeedRunner(join(folder, "well.cjs"));
  try {
    await bundleSimulator(join(folder, "well.cjs"), null);
    const left = [...wanted];
    let found = 0;
    const work = async (): Promise<void> => {
      for (let defect = left.shift(); defect !== undefined; defect = left.shift()) {
        const result = await findDefect(defect, { folder, well, limitMs: minutes * 60_000 });
        if (result.order !== null) found += 1;
        console.log(renderDefect(result));
      }
    };
    await Promise.all(Array.from({ length: Math.max(1, workers) }, work));
    console.log(`${found} of ${wanted.length} defects found`);
    if (found < wanted.length) process.exitCode = 1;
  } finally {
    well.end();
    rmSync(folder, { recursive: true, force: true });
  }
}

function renderDefect({ name, order, rule, tookMs }: DefectResult): string {
  const took = `${Math.round(tookMs / 1000)} s`.padStart(6);
  if (order === null) return `not found ${took}  ${name}`;
  return `found     ${took}  ${name}\n                  ${renderOrder(order)}: ${rule}`;
}

function renderOrder(order: RunOrder): string {
  if ("day" in order) return `day ${order.day.seed}`;
  if ("scenario" in order) return `scenario ${order.scenario}`;
  return `seed ${order.seed}${order.focus === null ? "" : `, focus ${order.focus}`}`;
}

function repeat(seed: number, { token, focus, trace }: Options): void {
  const onLine = trace ? (line: string): void => console.log(line) : null;
  try {
    const settings = { seed, tokenTimeoutMs: token ?? null, focus: focus ?? null, onLine };
    printRun(runSeed(settings));
  } catch (error) {
    if (!(error instanceof RunFailure)) throw error;
    console.log(error.message);
    process.exitCode = 1;
  }
}

function printRun(result: RunResult): void {
  const { seed, hash, virtualMs, events, checks, requests, faults } = result;
  console.log(`seed ${seed}: trace ${hash}`);
  console.log(`${minutes(virtualMs)} virtual minutes, ${events} events, ${checks} checks`);
  console.log(`${requests} requests; faults: ${listFaults(Object.entries(faults))}`);
  console.log(renderCounts(result.rules));
}

async function runMany(options: Options): Promise<void> {
  const { seeds, hours, token, workers } = options;
  const startedAtMs = performance.now();
  const [first, last] = seeds ?? [DENSE_SEED_FIRST, null];
  const isBounded = last !== null || hours !== undefined;
  const order = {
    first,
    last,
    hours: isBounded ? (hours ?? null) : HOURS_DEFAULT,
    tokenTimeoutMs: token ?? null,
    focus: options.focus ?? null,
    workers: Math.max(1, workers),
  };
  const folder = mkdtempSync(join(tmpdir(), "lb-sim-"));
  const path = join(folder, "worker.cjs");
  try {
    // As one file the sources are a third faster than module by module, and loaded once.
    await bundleSimulator(path, null);
    const batch = await runBatch(order, path, tellProgress());
    if (options.report) printReport(batch, options.outputFormat);
    else printBatch(batch, performance.now() - startedAtMs);
    if (batch.failures.length > 0) process.exitCode = 1;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** A long run says on standard error how far it is, and what has failed so far. */
function tellProgress(): (batch: BatchResult) => void {
  const told = { hours: 0, failures: 0 };
  return ({ virtualMs, seeds, failures }) => {
    for (const text of failures.slice(told.failures)) console.error(text.split("\n", 1)[0]);
    const hours = Math.floor(virtualMs / MS_IN_HOUR / 5) * 5;
    if (hours > told.hours) console.error(`${hours} cluster-hours in ${seeds} seeds so far`);
    Object.assign(told, { hours, failures: failures.length });
  };
}

function printReport(batch: BatchResult, format: Options["outputFormat"]): void {
  const report = reportBatch(batch);
  if (format === "json") console.log(JSON.stringify(report, null, 2));
  else
    console.log([...report.failures, renderReport(report), renderCounts(batch.rules)].join("\n\n"));
}

function printBatch(batch: BatchResult, wallMs: number): void {
  for (const failure of batch.failures) console.log(`${failure}\n`);
  const { seeds, virtualMs, events, checks, requests, faults, failures } = batch;
  const wallMinutes = wallMs / 60_000;
  const hours = virtualMs / MS_IN_HOUR;
  const total = [...faults.values()].reduce((sum, count) => sum + count, 0);
  console.log(`${hours.toFixed(1)} cluster-hours in ${seeds} seeds, ${failures.length} failed`);
  console.log(`${events} events, ${checks} checks, ${requests} requests`);
  const { smooth, disturbed } = batch.handovers;
  console.log(`${smooth} smooth handovers, ${disturbed} disturbed ones`);
  console.log(`${total} faults: ${listFaults([...faults])}`);
  console.log(renderCounts(batch.rules));
  console.log(
    `${(wallMs / 1000).toFixed(1)} s of wall time: ` +
      `${Math.round(hours / wallMinutes)} cluster-hours a minute`,
  );
}

function listFaults(faults: readonly (readonly [string, number])[]): string {
  const sorted = [...faults].sort(([a], [b]) => (a < b ? -1 : 1));
  return sorted.map(([name, count]) => `${name} ${count}`).join(", ") || "none";
}

function minutes(ms: number): string {
  return (ms / 60_000).toFixed(1);
}

function wholeNumber(text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError("expected a whole number");
  return Number(text);
}

function seedRange(text: string): readonly [number, number] {
  const [, first, last] = /^(\d{1,9})-(\d{1,9})$/.exec(text) ?? [];
  if (first === undefined || last === undefined || Number(first) > Number(last)) {
    throw new InvalidArgumentError("expected two numbers such as 1-100");
  }
  return [Number(first), Number(last)];
}

main().catch((error: unknown) => {
  console.error(error);
  process.exitCode = 1;
});
