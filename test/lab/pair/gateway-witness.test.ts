import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { monotonicMs, VIRTUAL_IP } from "../index.ts";
import { longestDoubleOwnerMs, Watch } from "../watch/index.ts";
import {
  formGuidePair,
  must,
  openPair,
  type Pair,
  stopBoth,
  untilServedBy,
  untilServing,
  untilStatus,
} from "./pair.ts";

/** The client's address stands for the gateway. */
const GATEWAY = "192.168.33.1";
/** A host's pings are lost from now on; tokens and the service are not. */
const LOSE_PINGS =
  "table inet silent {\nchain out {\ntype filter hook output priority 0;\n" +
  "icmp type echo-request drop\n}\n}\n";

suite("pair: the gateway as a witness", function () {
  this.timeout(300_000);
  let pair: Pair;
  let watch: Watch;

  suiteSetup(async () => {
    pair = await openPair();
    await formGuidePair(pair);
    await stopBoth(pair);
    for (const host of pair.lab.hosts) {
      await must(host, `lbctl quorum device add model gateway host=${GATEWAY}`);
    }
    await Promise.all(pair.lab.hosts.map((host) => must(host, "lbctl cluster start")));
    await untilServing(pair);
    watch = new Watch(pair.lab, { address: VIRTUAL_IP });
  });
  suiteTeardown(async () => {
    await watch?.close();
    await pair?.lab.close();
  });

  test("an owner that reaches neither peer nor gateway lets go before it is replaced", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    await untilStatus(active, "the gateway answers", ({ quorum }) => {
      return quorum.device?.state === "answers";
    });
    const fromAt = monotonicMs();
    await must(active, "nft -f -", LOSE_PINGS);
    await pair.lab.cutHosts();
    await untilServedBy(pair, standby.name);
    assert.equal(longestDoubleOwnerMs(watch.owners, { fromAt, toAt: monotonicMs() }), 0);
    await must(active, "nft delete table inet silent");
    await pair.lab.healNetwork();
    await untilServing(pair);
  });
});
