// Plants defects, one at a time, in a copy of the sources, and runs seeds until each is found.

import { type ChildProcess, fork } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { build, type Plugin } from "esbuild";

import { type RunOrder, readReport, WORKER_FLAGS } from "./batch.ts";
import type { Defect } from "./defect.ts";
import { NEEDS_FAST_COPIES, WITHOUT_SPREAD, withFastCopies } from "./fast-copies.ts";
import { CALM_SEED_FIRST, DENSE_SEED_FIRST, protectionOf } from "./faults/protection.ts";

/** A defect may make the core turn on the spot: a seed is over after so much processor time. */
const SEED_LIMIT_MS = 120_000;
const LOOK_MS = 5000;

/** How the search for a defect ended. */
export interface DefectResult {
  readonly name: string;
  /** The run that shows it, and no defect without it; null: none was found in time. */
  readonly order: RunOrder | null;
  /** What was broken. */
  readonly rule: string;
  /** Processor time of all seeds that were run. */
  readonly tookMs: number;
}

/** The text of a file with the defect in it; throws when it does not apply to exactly one place. */
export function plant({ name, file, right, wrong }: Defect, text: string): string {
  const places = text.split(right).length - 1;
  if (places === 1) return text.replace(right, () => wrong);
  throw new RangeError(`defect "${name}": "${right}" is ${places} times in ${file}, expected once`);
}

/** The simulator as one file, with a defect or without. The sources in `tree` are only read. */
export async function bundleSimulator(
  outfile: string,
  defect: Defect | null,
  tree = ".",
): Promise<void> {
  const { outputFiles } = await build({
    entryPoints: [join(tree, "test/sim/worker.ts")],
    nodePaths: ["node_modules"],
    bundle: true,
    platform: "node",
    target: "node20",
    supported: NEEDS_FAST_COPIES ? WITHOUT_SPREAD : {},
    write: false,
    logLevel: "error",
    plugins: defect === null ? [] : [planting(defect)],
  });
  const text = outputFiles[0]?.text ?? "";
  writeFileSync(outfile, NEEDS_FAST_COPIES ? withFastCopies(text) : text);
}

function planting(defect: Defect): Plugin {
  return {
    name: "defect",
    setup: (esbuild) => {
      esbuild.onLoad({ filter: new RegExp(`/agent/core/${defect.file}$`) }, ({ path }) => {
        return { contents: plant(defect, readFileSync(path, "utf8")), loader: "ts" };
      });
    },
  };
}

/** What a search needs. */
export interface DefectSearch {
  /** For the simulator with the defect. */
  readonly folder: string;
  /** The simulator without one. */
  readonly well: SeedRunner;
  /** After so much processor time the defect counts as not found, in milliseconds. */
  readonly limitMs: number;
}

/** Searches for one defect. */
export async function findDefect(
  defect: Defect,
  { folder, well, limitMs }: DefectSearch,
): Promise<DefectResult> {
  const path = join(folder, `${defect.name.replaceAll(/\W+/g, "-")}.cjs`);
  await bundleSimulator(path, defect);
  const { name } = defect;
  const planted = new SeedRunner(path);
  try {
    for (const order of listOrders(defect)) {
      if (planted.tookMs >= limitMs) break;
      const rule = await planted.run(order);
      // A seed that fails without the defect as well says nothing about it.
      const isFound = rule !== null && (await well.run(order)) === null;
      if (isFound) return { name, order, rule, tookMs: planted.tookMs };
    }
    return { name, order: null, rule: "", tookMs: planted.tookMs };
  } finally {
    planted.end();
  }
}

/** What is run for a defect: its scenario, or seeds without an end. */
function* listOrders(defect: Defect): Generator<RunOrder> {
  const { in: protection, by: focus = null, scenario, needsCalm } = defect;
  if (scenario !== undefined) yield { scenario };
  const first = needsCalm ? CALM_SEED_FIRST : DENSE_SEED_FIRST;
  for (let seed = first; scenario === undefined; seed += 1) {
    const isConcerned = protection === undefined || protectionOf(seed) === protection;
    if (isConcerned) yield { seed, tokenTimeoutMs: null, focus };
  }
}

/** Runs seeds in a process of their own, which a defect may end or keep busy for ever. */
export class SeedRunner {
  /** Processor time of all that was run. */
  tookMs = 0;
  readonly #path: string;
  #worker: ChildProcess | null = null;
  /** What was run: several defects may show in one seed. */
  readonly #rules = new Map<string, Promise<string | null>>();

  constructor(path: string) {
    this.#path = path;
  }

  /** The rule that a seed breaks; null: none. */
  run(order: RunOrder): Promise<string | null> {
    const name = JSON.stringify(order);
    const known = this.#rules.get(name);
    if (known !== undefined) return known;
    // One at a time: the process answers in order, and answers do not say to what.
    const before = Promise.all(this.#rules.values());
    const rule = before.then(() => this.#run(order));
    this.#rules.set(name, rule);
    return rule;
  }

  #run(order: RunOrder): Promise<string | null> {
    const worker = this.#worker ?? fork(this.#path, { execArgv: WORKER_FLAGS });
    this.#worker = worker;
    return new Promise((resolve) => {
      const end = (rule: string | null, cpuMs: number): void => {
        clearInterval(timer);
        worker.removeAllListeners();
        this.tookMs += cpuMs;
        resolve(rule);
      };
      const beforeMs = readCpuMs(worker);
      const timer = setInterval(() => {
        if (readCpuMs(worker) - beforeMs < SEED_LIMIT_MS) return;
        this.end();
        end("the run does not end", SEED_LIMIT_MS);
      }, LOOK_MS);
      worker.on("message", (message) => {
        const report = readReport(message);
        end(report.kind === "failed" ? ruleOf(report.text) : null, report.cpuMs);
      });
      worker.on("exit", (status) => {
        this.#worker = null;
        end(`the run ends with status ${status}`, 0);
      });
      worker.send(order);
    });
  }

  /** Ends the process, whatever it does. */
  end(): void {
    this.#worker?.removeAllListeners().kill("SIGKILL");
    this.#worker = null;
  }
}

/** Processor time of a worker's main thread: a busy machine must not pass for a defect. */
function readCpuMs({ pid }: ChildProcess): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, "utf8"), 10) / 1_000_000;
}

/** The first line of a failure without its seed. */
function ruleOf(text: string): string {
  const [line = ""] = text.split("\n");
  return line.replace(/^seed \d+, at \d+ ms: /, "");
}
