import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";

import { type BatchResult, runBatch } from "./batch.ts";
import { DENSE_SEED_FIRST } from "./faults/protection.ts";
import { bundleSimulator } from "./find-defects.ts";
import { runSeed } from "./random-run.ts";

/** Seeds of the batch that every run of the tests makes; `npm run sim` runs more. */
const BATCH_SEEDS = 60;
/** So many in one test: it tells which ones failed, and ends in time on a slow machine. */
const SEEDS_A_TEST = 10;

/** A machine that is busy with much else takes minutes for what a quiet one does in seconds. */
const BUSY_MAX_MS = 1_800_000;

/** Runs that broke a check once, and what was wrong. */
const PINNED = [
  [324, "a change of nothing was said to be saved on a disk that had failed"],
  [1365, "the same, with the other node's disk"],
  [1058, "a ring number used again after both disks had failed to keep it is another ring"],
  [1137, "probes that hung were begun again in each ring, and piled up"],
  [1535, "a proposal to a former incarnation, installed late, left one node alone"],
  [
    615,
    "two copies stayed promoted after a split, since maintenance kept the plan from a demotion",
  ],
  [1196, "a promotion of a former ring was under way when the nodes met, and nobody took it back"],
  [706, "a copy was promoted before the other node was probed, which had a promoted one"],
  [1238, "the same as 615 after a partition"],
  [279, "a copy was promoted beside one that could not be stopped, and was promoted"],
  [221, "an agent that had hung took over on silence from before, though the peer was heard"],
  [383, "an address that had run out here was started again although the peer had taken it over"],
  [225, "the same after a monitor that failed"],
  [168, "an address that had run out counted as here while it was being stopped"],
  [203, "an address that had run out was put back after one question, which got lost"],
  [67, "a lone ring had the number of its node's own proposal, which the peer installed late"],
  [50, "the address of a deaf peer was taken over before its lease had ended"],
  [3004, "a node that was evicted again and again asked each time for a stop that still hung"],
  [10247, "a cut off agent hung before it let go, and the witness let the other node win"],
  [10428, "an address that had gone here was put back once the nodes met, though the peer had it"],
  [10444, "an address for which the peer answered was started again until an answer got lost"],
] as const;

const REPEATED = { seed: 11, tokenTimeoutMs: null, onLine: null } as const;

suite("seeds", () => {
  const folder = mkdtempSync(join(tmpdir(), "lb-seeds-"));
  const program = join(folder, "worker.cjs");
  // As one file the sources are a third faster than module by module.
  suiteSetup(() => bundleSimulator(program, null));
  suiteTeardown(() => rmSync(folder, { recursive: true, force: true }));

  /** Runs these seeds, and fails with all that they broke. */
  async function runSeeds(first: number, last: number): Promise<BatchResult> {
    const order = { first, last, hours: null, tokenTimeoutMs: null, focus: null, workers: 1 };
    const batch = await runBatch(order, program);
    assert.deepEqual(batch.failures, []);
    return batch;
  }

  test("the same seed twice gives the same trace", () => {
    const first = runSeed(REPEATED);
    assert.deepEqual(runSeed(REPEATED), first);
    assert.match(first.hash, /^[0-9a-f]{16}$/);
  }).timeout(BUSY_MAX_MS);

  test("another seed gives another trace", () => {
    assert.notEqual(runSeed({ ...REPEATED, seed: 12 }).hash, runSeed(REPEATED).hash);
  }).timeout(BUSY_MAX_MS);

  for (const [seed, defect] of PINNED) {
    test(`seed ${seed}: ${defect}`, () => runSeeds(seed, seed)).timeout(BUSY_MAX_MS);
  }

  const faults = new Set<string>();
  for (let first = 1; first <= BATCH_SEEDS; first += SEEDS_A_TEST) {
    const last = first + SEEDS_A_TEST - 1;
    test(`seeds ${first} to ${last} keep every rule and recover`, async () => {
      const batch = await runSeeds(first, last);
      for (const fault of batch.faults.keys()) faults.add(fault);
    }).timeout(BUSY_MAX_MS);
  }

  for (const last of [DENSE_SEED_FIRST + 9, DENSE_SEED_FIRST + 19]) {
    test(`seeds ${last - 9} to ${last}, with faults close together, keep every rule`, async () => {
      const dense = await runSeeds(last - 9, last);
      assert.ok(dense.byProtection.size >= 3, [...dense.byProtection.keys()].join(" "));
    }).timeout(BUSY_MAX_MS);
  }

  test(`every kind of fault has happened in those ${BATCH_SEEDS} seeds`, () => {
    assert.ok(faults.size >= 20, `kinds of faults: ${[...faults].join(" ")}`);
  });
});
