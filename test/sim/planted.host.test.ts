// A change of the core can move a scenario past its moment, and then it passes whatever happens.

import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { DEFECTS } from "./defects.ts";
import { bundleSimulator, findDefect, SeedRunner } from "./find-defects.ts";

/** These tests run at the lowest priority, so they may have to wait for all others. */
const BUSY_MAX_MS = 7_200_000;

suite("scenarios with their planted defects", () => {
  const folder = mkdtempSync(join(tmpdir(), "lb-planted-"));
  const program = join(folder, "worker.cjs");
  const runner = new SeedRunner(program);
  suiteSetup(() => bundleSimulator(program, null));
  suiteTeardown(() => {
    runner.end();
    rmSync(folder, { recursive: true, force: true });
  });

  for (const defect of DEFECTS.filter(({ scenario }) => scenario !== undefined)) {
    test(`scenario ${defect.scenario} fails if ${defect.name}`, async () => {
      const { order } = await findDefect(defect, { folder, well: runner, limitMs: BUSY_MAX_MS });
      assert.deepEqual(order, { scenario: defect.scenario });
    }).timeout(BUSY_MAX_MS);
  }
});
