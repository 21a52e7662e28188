// `bench engine`: what the flags of base/v8-settings.ts gain. Copies of the programs run side by
// side, each without one flag of each program, and the programs are measured apart.
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Command } from "commander";
import { messageOf, v8Settings } from "../../../base/index.ts";
import { type Lab, openLab, pause, repositoryRoot } from "../../lab/index.ts";
import { buildByInit, mustShow } from "../cluster.ts";
import { DrillError } from "../drill-error.ts";
import { LAB_PLACE } from "../drill-pair.ts";
import { parseOptions } from "../options.ts";
import { makePrinter } from "../printer.ts";
import { sampleCost } from "../scenarios/process-cost.ts";
import { untilReady } from "../status.ts";
import { wholeNumber } from "./whole-number.ts";

const LIMIT_MS = 300_000;
const QUIET = { printer: { ...makePrinter("text"), say: () => {} }, timeoutMs: LIMIT_MS };
const PAIR = "--form warm --server nginx --profile lan --addresses 60";
/** 2,000 files of 20 kB. */
const FILL =
  "mkdir /etc/nginx/many; head -c 40M /dev/urandom | split -b 20k -a 4 - /etc/nginx/many/";

const TABLE = v8Settings(process.versions.v8);
const FLAGS: Readonly<Record<string, readonly string[]>> = {
  "lb-agent": [...TABLE.agentEnvironment, ...TABLE.agentStart, ...TABLE.agentIdle],
  // `--no-maglev` only completes `--no-opt`, which v8-settings.test.ts shows.
  "lb-heartbeat": [...TABLE.heartbeatCommand, TABLE.heartbeatStart[0], ...TABLE.heartbeatBusy],
  "lb-deploy": TABLE.deployStart,
};
const DAEMONS = ["lb-agent", "lb-heartbeat"];

interface Variant {
  /** The place of the missing flag in each list; -1: none is missing. */
  readonly place: number;
  readonly lab: Lab;
  /** Sums by program and figure. */
  readonly figures: Record<string, Record<string, number>>;
}

async function main(): Promise<void> {
  const { moves, seconds }: Record<"moves" | "seconds", number> = new Command(
    "npm run bench -- engine",
  )
    .description("measures each program without each of V8's flags")
    .option("--moves <n>", "moves of 61 addresses", wholeNumber, 6)
    .option("--seconds <n>", "idle time after them", wholeNumber, 120)
    .parse()
    .opts();
  const variants: Variant[] = [];
  process.setMaxListeners(0); // Each lab and each copy is removed at the exit.
  try {
    const most = Math.max(...Object.values(FLAGS).map(({ length }) => length));
    for (let place = -1; place < most; place++) {
      const lab = await openLab({ programs: copyPrograms(place) });
      variants.push({ place, lab, figures: {} });
      const options = parseOptions(PAIR.split(" "));
      await buildByInit({ pair: lab, place: LAB_PLACE, options, printer: QUIET.printer });
    }
    for (let move = 0; move < moves; move++) {
      for (const one of variants) await timeDaemons(one, "moves, ms", () => moveAll(one.lab));
    }
    await Promise.all(variants.map((one) => rest(one, seconds)));
    for (const one of variants) if (one.place < TABLE.deployStart.length) await deploy(one);
    for (const program of Object.keys(FLAGS)) print(program, variants);
  } finally {
    for (const { lab } of variants) await lab.close();
  }
}

/** A copy of the built programs whose table of flags is filtered. */
function copyPrograms(place: number): string {
  const folder = mkdtempSync(join(tmpdir(), "lb-engine-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  for (const name of ["bin", "dist"]) {
    cpSync(join(repositoryRoot(), name), join(folder, name), { recursive: true });
  }
  const missing = Object.values(FLAGS).map((flags) => flags[place]);
  const table = JSON.stringify(TABLE, (_, value) =>
    Array.isArray(value) ? value.filter((flag) => !missing.includes(flag)) : value,
  );
  const head = /function\s+v8Settings\(\s*\w+\s*\)\s*\{/;
  const bundles = readdirSync(join(folder, "dist")).filter((name) => name.endsWith(".cjs"));
  for (const name of bundles) {
    const path = join(folder, "dist", name);
    const text = readFileSync(path, "utf8");
    if (!text.includes("heartbeatCommand:")) continue;
    if (!head.test(text)) throw new DrillError(`${name}: expected the function v8Settings`);
    writeFileSync(path, text.replace(head, `$&return ${table};`));
  }
  return folder;
}

function add({ figures }: Variant, program: string, name: string, value: number): void {
  figures[program] = { ...figures[program], [name]: (figures[program]?.[name] ?? 0) + value };
}

/** Adds a quantity of both daemons to a figure, as the mean of the hosts. */
function addSample(
  variant: Variant,
  figure: string,
  key: "cpuMs" | "pssKib",
  factor: number,
): void {
  for (const one of variant.lab.hosts.flatMap((host) => sampleCost(host).processes)) {
    const program = DAEMONS.find((name) => one.name.startsWith(name));
    if (program !== undefined) add(variant, program, figure, (factor * one[key]) / 2);
  }
}

async function timeDaemons(variant: Variant, figure: string, work: () => Promise<unknown>) {
  addSample(variant, figure, "cpuMs", -1);
  await work();
  addSample(variant, figure, "cpuMs", 1);
}

async function moveAll(lab: Lab): Promise<void> {
  const host = lab.host(await untilReady(lab, LIMIT_MS));
  await mustShow(host, "lbctl node standby --wait=100 && lbctl node unstandby --wait=100", QUIET);
}

async function rest(variant: Variant, seconds: number): Promise<void> {
  const samples = 10;
  for (const figure of ["settling, ms", "idle, ms"]) {
    await timeDaemons(variant, figure, async () => {
      for (let sample = 0; sample < samples; sample++) {
        await pause((1000 * seconds) / (2 * samples));
        addSample(variant, "memory, MiB", "pssKib", 1 / (2 * samples * 1024));
      }
    });
  }
}

async function deploy(variant: Variant): Promise<void> {
  const [host] = variant.lab.hosts;
  const peak = "grep -h VmHWM /proc/$(pgrep -of '[l]b-deploy.cjs serve')/status";
  const line = `${FILL} && lbctl resource deploy webserver --yes >/dev/null && ${peak}`;
  const kib = Number(/(\d+) kB/.exec(await mustShow(host, line, QUIET))?.[1]);
  add(variant, "lb-deploy", "peak memory, MiB", kib / 1024);
}

function print(program: string, variants: readonly Variant[]): void {
  for (const { place, figures } of variants) {
    const flag = FLAGS[program]?.[place];
    const values = Object.entries(figures[program] ?? {}).map(
      ([name, value]) => `${name} ${value.toFixed(1)}`,
    );
    const title = flag === undefined ? "with all flags" : `without ${flag}`;
    if (values.length > 0) console.log(`${program} ${title}: ${values.join("; ")}`);
  }
}

await main().then(
  () => process.exit(0),
  (error: unknown) => {
    process.stderr.write(`engine: ${messageOf(error)}\n`);
    process.exit(1);
  },
);
