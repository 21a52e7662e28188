// `npm run test:long -- packets`: damaged datagrams, by the million.
import { Command, InvalidArgumentError } from "commander";
import { floodPair } from "./flood-pair.ts";
import { openDamaged } from "./open-damaged.ts";

/** One after the other, each with a seed of its own, so that progress shows. */
const PART_COUNT = 500_000;
const COUNT_DEFAULT = 1_000_000;

interface Options {
  readonly count: number;
  readonly wire: number;
  readonly seed: number;
}

async function main(): Promise<void> {
  const program = new Command("npm run test:long -- packets --")
    .description("gives damaged datagrams to the codecs, and sends them to a real pair")
    .option("--count <n>", "datagrams for the codecs", wholeNumber, COUNT_DEFAULT)
    .option("--wire <n>", "datagrams to a pair of this machine, as root", wholeNumber, 0)
    .option("--seed <n>", "of the first of them", wholeNumber, 1);
  const { count, wire, seed }: Options = program.parse().opts();
  for (let done = 0, part = seed; done < count; part++) {
    const next = Math.min(PART_COUNT, count - done);
    const half = Math.ceil(next / 2);
    openDamaged("token", { seed: part, count: half });
    openDamaged("message", { seed: part, count: next - half });
    done += next;
    console.log(`${done} of ${count} through the codecs, ${memoryMib()} MiB`);
  }
  if (wire === 0) return;
  const growth = await floodPair({ seed, count: wire });
  console.log(`${wire} sent to a pair: nothing changed, memory grew by at most ${growth} KiB`);
}

function memoryMib(): number {
  return Math.round(process.memoryUsage().rss / 2 ** 20);
}

function wholeNumber(text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError("a whole number");
  return Number(text);
}

await main();
