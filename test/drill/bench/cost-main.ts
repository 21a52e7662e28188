// `bench cost`: what a pair costs when idle and at scale, beside an older release.
import { loadavg } from "node:os";
import { Command, Option } from "commander";
import { messageOf } from "../../../base/index.ts";
import { openLab, repositoryRoot } from "../../lab/index.ts";
import { spreadOf } from "../measure.ts";
import { COST_PARTS, type CostSettings } from "./cost-parts.ts";
import { expectPrograms } from "./expect-programs.ts";
import { OLDER_OPTION, unpackRelease } from "./older-release.ts";
import { wholeNumber } from "./whole-number.ts";

interface Settings extends CostSettings {
  readonly older?: string;
  readonly parts: readonly (keyof typeof COST_PARTS)[];
}

type Figures = ReadonlyMap<string, readonly number[]>;

const WITH_CERTIFICATES: readonly string[] = ["sites", "content", "tenants"];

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
    .option("--tenants <n>", "sites of the part tenants", wholeNumber, 50)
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
    for (const [name, values] of ours) {
      console.log(`${part}: ${name}: ${compare(values, theirs?.get(name))}`);
    }
    console.log(`load of the machine: ${loadavg()[0]?.toFixed(1)}`);
  }
}

async function measure(
  part: Settings["parts"][number],
  programs: string,
  settings: Settings,
): Promise<Figures> {
  const figures = new Map<string, number[]>();
  const note = (name: string, value: number) =>
    void figures.set(name, [...(figures.get(name) ?? []), value]);
  const lab = await openLab({ programs });
  try {
    await COST_PARTS[part]({ lab, settings, note });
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

function compare(ours: readonly number[], theirs: readonly number[] | undefined): string {
  if (theirs === undefined) return show(ours);
  const ratio = spreadOf(ours).median / spreadOf(theirs).median;
  return `${show(ours)}, older ${show(theirs)}, ratio ${ratio.toFixed(2)}`;
}

function show(values: readonly number[]): string {
  const { min, median, max } = spreadOf(values);
  const [least, middle, most] = [min, median, max].map((value) => Number(value.toPrecision(3)));
  return values.length === 1 ? `${middle}` : `${middle} (${least} to ${most})`;
}

await main().then(
  () => process.exit(),
  (error: unknown) => {
    process.stderr.write(`cost: ${messageOf(error)}\n`);
    process.exit(1);
  },
);
