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
  // A fault of both hosts ends during a peak. The errors of the peak pass for the old fault, which
  // the standby no longer has, and cause one move.
  20040: /the service leaves \w+ for no fault of its own/,
  // The standby's server hangs less than the 10 s of a page's timeout before the move. The active
  // host's port is closed: neither host would serve a client.
  20049: /the service moves to a host with bad workers/,
  // Packet loss fails the probes between the hosts in both directions, and hides that the standby's
  // port is closed. The active host has lost its backends: neither host would serve a client.
  20067: /the service moves to a host with bad way in/,
  // A peak has begun during a hang. Its errors come with the first answers, so they count as usual,
  // and the part is only reported as degraded.
  20077: /many clients fail, and there is no warning/,
  // The look falls into the first milliseconds of a move, while the server is being stopped. The
  // outage is reported until then.
  20081: /many clients fail, and there is no warning/,
  // A hang follows errors, so the probe of the page is held back, as in 20138.
  20082: /most clients fail, and no outage is reported/,
  // One request in five fails. A share so near the threshold is only degraded until a probe fails.
  20086: /many clients fail, and there is no warning/,
  // As 20049: the standby has hung for 21 s, between two routine probes.
  20089: /the service moves to a host with bad workers/,
  // Clients make the server fail wherever the address is. The first move looks like a cure by the
  // luck of a few answers, so that the same errors cause a second one a minute later.
  20092: /the service leaves \w+ for no fault of its own/,
  // The log's share of errors is near that of an outage, and packet loss fails further clients
  // without a trace in the log. The rating falls to a warning just before both servers hang.
  20094: /most clients fail, and no outage is reported/,
  // One request in five fails on both hosts. Just after a move, most of the first few do by chance.
  20107: /is said not to serve, and no client has failed/,
  // A hang follows errors, so the probe of the page is held back, as in 20138. The outage ends 30 s
  // after the last error, and only the warning of packet loss remains.
  20111: /most clients fail, and no outage is reported/,
  // A peak has begun at night, and its errors count as usual, as in 20077.
  20128: /many clients fail, and there is no warning/,
  // The server hangs while the probe of its page is held back: it has failed before, and could
  // eject backends. Without that proof the status only says that clients may not be served.
  20138: /most clients fail, and no outage is reported/,
  // The look falls into a move, as in 20081.
  20153: /most clients fail, and no outage is reported/,
  // Both servers hang for a moment after night has come. The active host's probes of that moment
  // stay open while the standby's next ones pass, so the address moves while it has no clients.
  20169: /the service leaves \w+ for no fault of its own/,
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
