import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import type { Finding, FindingCode } from "../../../agent/core/model/index.ts";
import type { Host } from "../index.ts";
import { fillStateFolder } from "./night-faults.ts";
import {
  formGuidePair,
  must,
  openPair,
  type Pair,
  run,
  untilQuiet,
  untilServedBy,
  untilServing,
  untilStatus,
  untilTrue,
} from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

/** Each is to be named within a minute. */
const NAMED_MS = 60_000;

suite("pair: findings are the same everywhere, and no longer there than they last", function () {
  this.timeout(240_000);
  let pair: Pair;
  let active: Host;
  let standby: Host;

  suiteSetup(async () => {
    pair = await openPair();
    await formGuidePair(pair);
    active = await untilServing(pair);
    standby = active === pair.first ? pair.second : pair.first;
  });

  startEachTestSettled(() => pair);
  suiteTeardown(() => pair?.lab.close());

  /** The finding, once the status of this host has it. */
  async function named(host: Host, code: FindingCode): Promise<Finding> {
    const has = (one: Finding): boolean => one.code === code;
    const { findings } = await untilStatus(
      host,
      `names ${code}`,
      (status) => status.findings.some(has),
      NAMED_MS,
    );
    return findings.find(has) ?? assert.fail(code);
  }

  const gone = (host: Host, code: FindingCode) =>
    untilStatus(host, `${code} is over`, ({ findings }) => findings.every((f) => f.code !== code));

  test("status, mon and verify say the same of it, and monitoring warns", async () => {
    await must(active, `lbctl node standby ${standby.name}`);
    const { fix, text } = await named(active, "node-standby");
    assert.equal((await run(active, "lbctl mon -s")).status, 1);
    for (const command of ["status", "mon -1", "verify"]) {
      const { stdout } = await run(active, `lbctl ${command}`);
      assert.ok(stdout.includes(text), `${command} says "${text}": ${stdout}`);
    }
    await must(active, fix);
    await gone(active, "node-standby");
    await untilTrue("monitoring is content on both", async () => {
      const [here, there] = [await run(active, "lbctl mon -s"), await run(standby, "lbctl mon -s")];
      return there.status === 0 && here.stdout === there.stdout;
    });
  });

  test("one forged packet during an outage is no reason to update anything", async () => {
    await must(standby, "lbctl cluster stop");
    const cluster = createHash("sha256").update("webcluster").digest("hex").slice(0, 16);
    const header = `4c42010909010000${cluster}${"0".repeat(96)}`;
    const address = active.name === "ip1" ? "192.168.33.18" : "192.168.33.19";
    const script =
      `const s = require("dgram").createSocket("udp4"); ` +
      `s.send(Buffer.from("${header}", "hex"), 5405, "${address}", () => s.close())`;
    await must(standby, `node -e '${script}'`);
    const { text } = await named(active, "refused-packets");
    assert.match(text, /^1 refused packet of protocol 9 came from 192\.168\.33\.1[89] \(ip[12]\)$/);
    await gone(active, "refused-packets");
    await must(standby, "lbctl cluster start");
    await untilQuiet(pair);
  });

  test("a firewall that shuts clients out on one host is named while it does", async () => {
    await must(active, "lbctl property set service-watch=warn");
    const chain = "add chain inet site input { type filter hook input priority 0; }";
    const drop = "add rule inet site input tcp dport 80 drop";
    for (const [host, code] of [
      [active, "clients-shut-out"],
      [standby, "port-closed"],
    ] as const) {
      await must(host, `nft 'add table inet site; ${chain}; ${drop}'`);
      assert.equal((await named(pair.first, code)).node, host.name);
      await must(host, "nft delete table inet site");
      await gone(pair.second, code);
    }
  });

  test("a host whose disk is full takes over all the same, and says that it is full", async () => {
    await fillStateFolder(standby);
    await named(standby, "state-folder");
    await active.crash();
    await untilServedBy(pair, standby.name);
    assert.match(
      await must(standby, "lbctl status"),
      /changes cannot be saved on ip\d: .*disk full/,
    );
  });
});
