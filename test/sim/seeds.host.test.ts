import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";

import { runBatch, type SeedOrder } from "./batch.ts";
import { DENSE_SEED_FIRST, hasWatchdogs, PROTECTIONS } from "./faults/protection.ts";
import { networkOf } from "./faults/provider-faults.ts";
import { ADDRESSES, CLONES, LAYOUTS, MANY, WARM } from "./faults/workload.ts";
import { bundleSimulator, SeedRunner } from "./find-defects.ts";
import { FAULT_NAMES, runSeed } from "./random-run.ts";

/** Seeds with faults close together: the fewest that have every layout. `npm run sim` runs more. */
const DENSE_SEEDS = 21;
/** Seeds with long calm times between faults. `test:long` runs 60. */
const SPARSE_SEEDS = [1, 2, 6, 7, 18, 29];

/** These tests run at the lowest priority, so they may have to wait for all others. */
const BUSY_MAX_MS = 7_200_000;

const REPEATED = { seed: DENSE_SEED_FIRST, tokenTimeoutMs: 5000, onLine: null } as const;

suite("seeds", () => {
  const folder = mkdtempSync(join(tmpdir(), "lb-seeds-"));
  const program = join(folder, "worker.cjs");
  // As one file the sources are a third faster than module by module.
  suiteSetup(() => bundleSimulator(program, null));
  // One process for all single seeds: a new one compiles for as long as a seed takes.
  const runner = new SeedRunner(program);
  suiteTeardown(() => {
    runner.end();
    rmSync(folder, { recursive: true, force: true });
  });

  async function keepsRules(order: SeedOrder): Promise<void> {
    assert.equal(await runner.run(order), null, `seed ${order.seed}`);
  }

  test("a seed gives the same trace from the sources and from the bundle", async () => {
    const { seed, tokenTimeoutMs } = REPEATED;
    const seeds = { first: seed, last: seed + 1, hours: null, workers: 1 };
    const { hashes } = await runBatch({ ...seeds, tokenTimeoutMs, focus: null }, program);
    assert.equal(hashes.get(seed), runSeed(REPEATED).hash);
    assert.equal(new Set(hashes.values()).size, 2);
  }).timeout(BUSY_MAX_MS);

  test("seeds with calm times between faults keep every rule, with watchdogs too", async () => {
    assert.deepEqual(new Set(SPARSE_SEEDS.map(hasWatchdogs)), new Set([true, false]));
    for (const seed of SPARSE_SEEDS) await keepsRules({ seed, tokenTimeoutMs: null, focus: null });
  }).timeout(BUSY_MAX_MS);

  test("a stop that waits for a long drain follows its end, after both agents have restarted", () =>
    keepsRules({ seed: 815_496, tokenTimeoutMs: null, focus: null })).timeout(BUSY_MAX_MS);

  test("a standby that was deaf claims nothing when etcd is the first to answer again", () =>
    keepsRules({ seed: 169, tokenTimeoutMs: null, focus: null })).timeout(BUSY_MAX_MS);

  test("errors that are there from the first moment after a move get a warning", () =>
    keepsRules({ seed: 20_033, tokenTimeoutMs: null, focus: "serves-badly" })).timeout(BUSY_MAX_MS);

  test("seeds in which hosts only serve badly keep the rules of the service watch", async () => {
    const seeds = { first: DENSE_SEED_FIRST, last: DENSE_SEED_FIRST + 2, hours: null, workers: 1 };
    const batch = await runBatch(
      { ...seeds, tokenTimeoutMs: 5000, focus: "serves-badly" },
      program,
    );
    assert.deepEqual(batch.failures, []);
    assert.ok(batch.virtualMs >= 1_800_000, "too short for the floors of the judge to apply");
  }).timeout(BUSY_MAX_MS);

  for (const [seed, network] of [
    [1000053, "api"],
    [1000038, "probe"],
    [1000064, "routed"],
  ] as const) {
    test(`seed ${seed} keeps every rule on the path ${network}`, async () => {
      assert.equal(networkOf(seed), network);
      await keepsRules({ seed, tokenTimeoutMs: null, focus: null });
    }).timeout(BUSY_MAX_MS);
  }

  for (const [seed, what] of [
    [10006, "a gateway ignores probes while the port is closed on both hosts"],
    [10013, "both hosts lose their route just after the standby's probe has passed"],
    [10049, "both hosts lose their route while clients fail"],
    [10036, "an outage lasts into the night, and the address moves for another fault"],
    [10057, "a peak ends on a site that fails one request in five"],
    [10064, "a move helps some clients in a peak that turns most away"],
    [930006, "the standby's workers hang while the active host drops its clients"],
    [930039, "errors follow the address, and the first clients of the new host are lucky"],
    [931042, "errors follow the address, and the burst of probes was spent before the move"],
  ] as const) {
    test(`seed ${seed} keeps every rule: ${what}`, () =>
      keepsRules({ seed, tokenTimeoutMs: null, focus: "serves-badly" })).timeout(BUSY_MAX_MS);
  }

  test("seeds with every kind of fault, layout and protection keep every rule", async () => {
    const seeds = {
      first: DENSE_SEED_FIRST,
      last: DENSE_SEED_FIRST + DENSE_SEEDS - 1,
      hours: null,
    };
    const order = { ...seeds, tokenTimeoutMs: null, focus: null, workers: 1 };
    const batch = await runBatch(order, program);
    assert.deepEqual(batch.failures, []);
    assert.deepEqual(new Set(batch.faults.keys()), new Set(FAULT_NAMES));
    const layouts = [...LAYOUTS, ADDRESSES, CLONES, MANY, WARM].map(({ name }) => name);
    assert.deepEqual(batch.layouts, new Set(layouts));
    assert.deepEqual(new Set(batch.byProtection.keys()), new Set(PROTECTIONS));
    for (const [what, count] of Object.entries({ ...batch.packets, ...batch.handovers })) {
      assert.ok(count > 0, `none was ${what}`);
    }
  }).timeout(BUSY_MAX_MS);
});
