/** The fixed seeds of the property test of files. SEEDS=FIRST-LAST plays others. */
import assert from "node:assert/strict";
import { parseSeeds, SeedSearch } from "./search-seeds.ts";

/** The later ones have each found a fault. A change of the generator gives them other histories. */
const FIXED =
  "1-40,47,75,79,208,329,100035,300080,701619,830042,830643,831281,831439,840080,840245," +
  "1000000002,1000000006,1000000007,1000000009,1500000022,1500000035,1500000068," +
  "1600000149,1600000170,1700000592,1800000957,1900000076,1900000658,1950000130";
/** What the fixed seeds have to reach, so that no property holds for lack of cases. */
const REACHED = [
  ...["a page arrives", "a rollback goes back", "a way back is taken", "a backup is restored"],
  ...["a rollback follows a deployment that changed nothing", "a command would open a file"],
  ...["a folder is deployed", "a folder meets an edit"],
  ...["fails", "cancelled", "crashes", "cut"].map((kind) => `a fault strikes: ${kind}`),
];

suite("the files of random sites, through random commands and writes", () => {
  const seeds = process.env["SEEDS"] ?? FIXED;
  const checked = new Set<string>();
  let search: SeedSearch;
  suiteSetup(() => {
    search = new SeedSearch();
  });
  suiteTeardown(() => search.close());

  for (const seed of parseSeeds(seeds)) {
    test(`seed ${seed} breaks no property`, async () => {
      const played = await search.play(seed);
      for (const one of played.checked) checked.add(one);
      if (played.violations.length > 0) assert.fail(await search.explain(seed, played));
    });
  }

  if (seeds !== FIXED) return;
  test("the fixed seeds reach each kind of check and of fault", () => {
    assert.deepEqual(
      REACHED.filter((one) => !checked.has(one)),
      [],
    );
  });
});
