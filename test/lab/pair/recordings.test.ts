import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import {
  formGuidePair,
  must,
  openPair,
  type Pair,
  startBoth,
  stopBoth,
  untilServedBy,
  untilServing,
} from "./pair.ts";

const PASSWORD = "hunter2-and-more";

suite("pair: recordings of what the agents decided", function () {
  this.timeout(240_000);
  let pair: Pair;

  suiteSetup(async () => {
    pair = await openPair();
    await formGuidePair(pair);
  });
  suiteTeardown(async () => {
    await pair?.lab.close();
  });

  test("after a failover those of both nodes are replayed without a difference", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    const create = "resource create keeper ocf:heartbeat:Dummy --force --wait";
    await must(active, `lbctl ${create} passwd=${PASSWORD}`);
    await active.crash();
    await untilServedBy(pair, standby.name);
    await active.boot();
    await startBoth(pair);
    await stopBoth(pair);
    for (const host of pair.lab.hosts) {
      const all = "for file in /var/log/lb-cluster/*.rec; do lb-agent replay $file || exit; done";
      const said = await must(host, all);
      assert.match(said, /all decided the same/);
      const text = await must(host, "cat /var/log/lb-cluster/*.rec");
      assert.ok(!text.includes(PASSWORD), `${host.name}: a recording has a password`);
    }
    const takeover = await must(standby, "cat /var/log/lb-cluster/*.rec");
    assert.match(takeover, /run webserver start/);
  });
});
