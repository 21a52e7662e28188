/**
 * `npm run test:long -- site-files [--seeds FIRST-LAST] [--explain N] [--verbose]`, as root.
 * Without seeds here or in SEEDS, it plays 2,000 fresh ones. The first N failed seeds get their
 * shortest trace.
 */
import { randomInt } from "node:crypto";
import { parseArgs } from "node:util";
import { groupBy } from "../../../base/index.ts";
import { parseSeeds, renderPlayed, SeedSearch } from "./search-seeds.ts";

const FRESH_COUNT = 2000;

/** Half of them are from each side of the limit at which sites get access rules. */
const fresh = [randomInt(1000, 900_000_000), randomInt(1_000_001_000, 2_000_000_000)]
  .map((first) => `${first}-${first + FRESH_COUNT / 2 - 1}`)
  .join(",");
const { values } = parseArgs({
  options: {
    seeds: {
      type: "string",
      default: process.env["SEEDS"] ?? fresh,
    },
    explain: { type: "string", default: "3" },
    verbose: { type: "boolean", default: false },
  },
});
const seeds = parseSeeds(values.seeds);
const search = new SeedSearch();
const [tally, failed]: [string[], number[]] = [[], []];
console.log(`seeds ${values.seeds}`);
for (const seed of seeds) {
  const played = await search.play(seed);
  const properties = [...new Set(played.violations.map(({ property }) => property))];
  tally.push(...new Set(played.checked), ...properties.map((name) => `FAILED ${name}`));
  const isFailed = properties.length > 0;
  if (isFailed && failed.push(seed) <= Number(values.explain)) {
    console.log(await search.explain(seed, played, values.verbose));
  } else if (values.verbose) console.log(renderPlayed(seed, played, true));
  else if (isFailed) {
    const { line, output = "" } = played.trace.findLast((one) => one.output !== undefined) ?? {};
    console.log(`seed ${seed}: ${properties.join(", ")}; ${line}; ${played.violations[0]?.text}`);
    console.log(`  ${output.trim().split("\n").at(-1)}`);
  }
}
await search.close();
for (const [name, all] of [...groupBy(tally.sort(), (one) => one)])
  console.log(`${name}: ${all.length} seeds`);
console.log(`${seeds.length - failed.length} passed, ${failed.length} failed`);
process.exitCode = failed.length === 0 ? 0 : 1;
