import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, killQuietly, pause, VIRTUAL_IP } from "../index.ts";
import {
  agentPid,
  formGuidePair,
  holds,
  must,
  openPair,
  type Pair,
  untilServedBy,
  untilServing,
  untilStatus,
  untilTrue,
  whoServes,
} from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

/** How long a host stands still: beyond each timeout of the profile, and of a lease. */
const PAUSE_MS = 3000;

/** True when the kernel will not end the address by itself. */
async function isForGood(host: Host): Promise<boolean> {
  return /valid_lft forever/.test(await must(host, `ip address show to ${VIRTUAL_IP}`));
}

suite("pair: in maintenance", function () {
  this.timeout(180_000);
  let pair: Pair;

  suiteSetup(async () => {
    pair = await openPair();
    await formGuidePair(pair);
  });
  startEachTestSettled(() => pair);
  suiteTeardown(async () => {
    await pair?.lab.close();
  });

  test("an agent that is stopped leaves the service as it is, the address too", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    await must(active, "lbctl property set maintenance-mode=true");
    const said = await must(active, "lbctl cluster stop");
    assert.match(said, /^Left running, because it is not managed: virtual_ip webserver$/m);
    assert.equal(await isForGood(active), true);
    await untilStatus(standby, `${active.name} has left`, ({ nodes }) =>
      nodes.some(({ name, isOnline }) => name === active.name && !isOnline),
    );
    assert.deepEqual([await whoServes(pair), await holds(standby)], [active.name, false]);
    await must(active, "lbctl cluster start");
  });

  test("a host that stands still, or whose agent is killed, keeps its address", async () => {
    const active = await untilServing(pair);
    await untilTrue("no lease", () => isForGood(active));
    const pids = active.agentPids().map(({ pid }) => pid);
    for (const pid of pids) killQuietly(pid, "SIGSTOP");
    await pause(PAUSE_MS);
    assert.equal(await whoServes(pair), active.name);
    for (const pid of pids) killQuietly(pid, "SIGCONT");
    const paused = new RegExp(
      `^${active.name} was paused for [3-9]\\.\\d s at \\d\\d:\\d\\d:\\d\\d$`,
    );
    for (const host of pair.lab.hosts) {
      await untilStatus(host, "the pause is told", ({ findings }) =>
        findings.some(({ code, text }) => code === "node-paused" && paused.test(text)),
      );
    }
    process.kill(agentPid(active), "SIGKILL");
    await pause(PAUSE_MS);
    assert.equal(await whoServes(pair), active.name);
    await must(active, "lbctl cluster start");
  });

  test("an address that is managed again has a lease again", async () => {
    const active = await untilServing(pair);
    await untilTrue("no lease", () => isForGood(active));
    await must(active, "lbctl property set maintenance-mode=false");
    await untilTrue("the lease", async () => !(await isForGood(active)));
    await untilServedBy(pair, active.name);
    assert.equal((await untilServing(pair)).name, active.name);
  });
});
