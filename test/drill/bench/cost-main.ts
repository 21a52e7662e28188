// `bench cost`: what a pair costs when idle and at scale, beside an older release.
import { loadavg } from "node:os";
import { Command, Option } from "commander";
import { messageOf } from "../../../base/index.ts";
import { openLab, repositoryRoot } from "../../lab/index.ts";
import { COST_PARTS, type CostSettings } from "./cost-parts.ts";
import { expectPrograms } from "./expect-programs.ts";
import { Figures } from "./figures.ts";
import { OLDER_OPTION, unpackRelease } from "./older-release.ts";
import { wholeNumber } from "./whole-number.ts";

interface Settings extends CostSettings {
  readonly older?: string;
  readonly parts: readonly (keyof typeof COST_PARTS)[];
}

const WITH_CERTIFICATES: readonly string[] = ["sites", "content"];

async function main(): Promise<void> {
  const parts = Object.keys(COST_PARTS);
  const settings: Settings = new Command("npm run bench -- cost")
    .description("measures memory, processor time, and moves of many addresses")
    .option(...OLDER_OPTION)
    .addOption(
      new Option("--parts <names...>", "what is measured").choices(parts).default(parts, "all"),
    )
    .option("--runs <n>", "moves and crashes of many addresses, and deployments", wholeNumber, 5)
    .option("--warm <seconds>", "time before memory and processor time are read", wholeNumber, 120)
    .option("--seconds <n>", "time over which they are read", wholeNumber, 60)
    .option(
      "--moves <n>",
      "moves after which memory is compared with a tenth of them",
      wholeNumber,
      1000,
    )
    .parse()
    .opts();
  const needsOf = (part: string) => [
    "nginx",
    ...(WITH_CERTIFICATES.includes(part) ? ["openssl"] : []),
  ];
  expectPrograms(Object.fromEntries(settings.parts.map((part) => [`part ${part}`, needsOf(part)])));
  const older = settings.older === undefined ? null : unpackRelease(settings.older);
  for (const part of settings.parts) {
    // One pair at a time: two would compete for the processors.
    const ours = await measure(part, repositoryRoot(), settings);
    const theirs =
      older === null || part === "moves" ? null : await measureOlder(part, older, settings);
    for (const name of ours.keys()) console.log(`${part}: ${name}: ${ours.show(name, theirs)}`);
    console.log(`load of the machine: ${loadavg()[0]?.toFixed(1)}`);
  }
}

async function measure(
  part: Settings["parts"][number],
  programs: string,
  settings: Settings,
): Promise<Figures> {
  const figures = new Figures();
  const lab = await openLab({ programs });
  try {
    await COST_PARTS[part]({ lab, settings, note: figures.note });
  } finally {
    await lab.close();
  }
  return figures;
}

/** A failure of the older release fails the run, but costs none of the other figures. */
async function measureOlder(
  part: Settings["parts"][number],
  programs: string,
  settings: Settings,
): Promise<Figures | null> {
  try {
    return await measure(part, programs, settings);
  } catch (error) {
    process.stderr.write(`cost: ${part}, older release: ${messageOf(error)}\n`);
    process.exitCode = 1;
    return null;
  }
}

await main().then(
  () => process.exit(),
  (error: unknown) => {
    process.stderr.write(`cost: ${messageOf(error)}\n`);
    process.exit(1);
  },
);
