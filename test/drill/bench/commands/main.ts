// `bench commands`: what the daily commands cost, beside an operator's own script, an empty
// Node.js and the last release.
import { loadavg } from "node:os";
import { Command, Option } from "commander";
import { messageOf } from "../../../../base/index.ts";
import { repositoryRoot, type ServerName } from "../../../lab/index.ts";
import { expectPrograms } from "../expect-programs.ts";
import type { Figures } from "../figures.ts";
import { buildLastRelease, OLDER_OPTION, unpackRelease } from "../older-release.ts";
import { wholeNumber } from "../whole-number.ts";
import { BY_HAND, EMPTY_NODE, measureCommands, type Setting } from "./measure-commands.ts";
import { SERVERS } from "./sites.ts";

const OLDER = "the older release";

/** By command: its yardstick, and the multiple of that which it may take. */
const BARS: Readonly<Record<string, readonly [yardstick: string, most: number]>> = {
  status: [EMPTY_NODE, 2.5],
  "is-active": [EMPTY_NODE, 2],
  "deploy, no change": [BY_HAND, 2.5],
  "deploy, one page": [BY_HAND, 4],
  "deploy, one line": [BY_HAND, 6],
  "deploy --from, one line": [BY_HAND, 6],
  rollback: [BY_HAND, 6],
  "init and join": [OLDER, 0.5],
  doctor: [OLDER, 0.5],
};

interface Settings extends Omit<Setting, "server" | "sites"> {
  readonly servers: readonly ServerName[];
  readonly sites?: readonly number[];
  readonly older?: string;
  readonly alone?: true;
  readonly check?: true;
}

function readSettings(): Settings {
  const servers = Object.keys(SERVERS);
  const addCount = (text: string, all: readonly number[] = []) => [...all, wholeNumber(text)];
  const forms = "rich has certificates, nested includes and a large map";
  return new Command("npm run bench -- commands --")
    .description("times the daily commands, beside an operator's own script and the last release")
    .addOption(new Option("--servers <names...>", "which").choices(servers).default(servers))
    .option("--sites <counts...>", "sizes of the site (default: 5 and 50)", addCount)
    .addOption(new Option("--form <name>", forms).choices(["plain", "rich"]).default("plain"))
    .option("--runs <n>", "runs of each deployment", wholeNumber, 3)
    .option("--files <n>", "pages in the folder of --from", wholeNumber)
    .option("--addresses <n>", "further virtual IPs, up to 150", wholeNumber)
    .option("--memory", "also show the largest memory of each program")
    .option(...OLDER_OPTION)
    .option("--alone", "measure no other release")
    .option("--check", "exit with 1 if a command takes longer than its bar")
    .parse()
    .opts();
}

async function main(): Promise<void> {
  const settings = readSettings();
  expectPrograms({ "each site": ["nginx", "haproxy", "curl", "openssl"] });
  const { older: file, alone, servers, sites: sizes = [5, 50] } = settings;
  const older = alone ? null : file === undefined ? buildLastRelease() : unpackRelease(file);
  let missed = 0;
  for (const server of servers) {
    for (const sites of sizes) {
      // One pair at a time: two would compete for the processors.
      const setting = { ...settings, server, sites };
      const ours = await measureCommands(repositoryRoot(), setting);
      const theirs = older === null ? null : await measureCommands(older, setting);
      console.log(`${sites} sites of ${server}, in ms, at a load of ${loadavg()[0]?.toFixed(1)}:`);
      missed += report(ours, theirs);
    }
  }
  console.log(`${missed} bars are missed`);
  if (settings.check && missed > 0) process.exitCode = 1;
}

/** Prints each figure, and returns the number of those that miss their bars. */
function report(ours: Figures, theirs: Figures | null): number {
  let missed = 0;
  for (const name of ours.keys()) {
    const [yardstick = "", most = 0] = BARS[name] ?? [];
    const base = yardstick === OLDER ? theirs?.medianOf(name) : ours.medianOf(yardstick);
    const times = ours.medianOf(name) / (base ?? Number.NaN);
    const isMissed = times > most;
    const bar = `; ${times.toFixed(1)} times ${yardstick}, at most ${most}`;
    const verdict = Number.isNaN(times) ? "" : `${bar}${isMissed ? ": MISSED" : ""}`;
    console.log(`  ${name}: ${ours.show(name, theirs)}${verdict}`);
    missed += Number(isMissed);
  }
  return missed;
}

await main().then(
  () => process.exit(),
  (error: unknown) => {
    process.stderr.write(`commands: ${messageOf(error)}\n`);
    process.exit(1);
  },
);
