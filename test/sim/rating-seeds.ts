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
  // The errors of a peak come on top of the usual successes, and are only reported as degraded.
  20039: /many clients fail, and there is no warning/,
  // One request in five fails on both hosts. Just after a move, the first few all do by chance, and
  // the outage lasts while the errors do.
  20041: /most clients are served, and an outage is reported/,
  // Packet loss fails the probes between the hosts in both directions, and hides that the standby's
  // port is closed. The active host has lost its backends: neither host would serve a client.
  20067: /the service moves to a host with bad way in/,
  // The look falls into the first milliseconds of a move, while the server is being stopped. The
  // outage is reported until then.
  20081: /many clients fail, and there is no warning/,
  // A hang follows errors, so the probe of the page is held back, as in 20138. The outage ends 30 s
  // after the last error, and only the warning of packet loss remains.
  20111: /most clients fail, and no outage is reported/,
  // Clients are shut out 11 s after a night. The outage is reported 16 s later, and the move is not
  // made in time.
  20119: /the service stays on \w+ with bad outside/,
  // The server hangs while the probe of its page is held back: it has failed before, and could
  // eject backends. Without that proof the status only says that clients may not be served.
  20138: /most clients fail, and no outage is reported/,
  // The look falls into a move, as in 20081.
  20153: /most clients fail, and no outage is reported/,
  // The workers hang soon after the page has failed, as in 20138.
  20165: /most clients fail, and no outage is reported/,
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
