// `npm run test:long -- sim-rating`: the seeds in which sites also hang and lose packets, with the
// judge of the rating. A seed that is listed here has to break exactly its rule, so the list stays
// true, and any other seed has to keep all rules.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { bundleSimulator, SeedRunner } from "./find-defects.ts";

const [FIRST, LAST] = [20_001, 20_200];

const EXCEPTIONS: Readonly<Record<number, RegExp>> = {
  // Both hosts had hung, and the standby's own hang began meanwhile, so it still counts as shared.
  // The active host's port is closed then: neither host would serve a client.
  20031: /the service moves to a host with bad workers/,
};

suite("seeds of sites that serve badly", () => {
  const folder = mkdtempSync(join(tmpdir(), "lb-seeds-"));
  const runner = new SeedRunner(join(folder, "worker.cjs"));
  suiteSetup(() => bundleSimulator(join(folder, "worker.cjs"), null));
  suiteTeardown(() => {
    runner.end();
    rmSync(folder, { recursive: true, force: true });
  });

  for (let seed = FIRST; seed <= LAST; seed++) {
    test(`${seed}`, async () => {
      const rule = await runner.run({ seed, tokenTimeoutMs: null, focus: "serves-badly" });
      assert.match(rule ?? "", EXCEPTIONS[seed] ?? /^$/);
    });
  }
});
