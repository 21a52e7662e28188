import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, monotonicMs, VIRTUAL_IP } from "../index.ts";
import { longestDoubleOwnerMs, Watch } from "../watch/index.ts";
import { DEVICE, Etcd, FIND_ETCD, LOSE_ETCD } from "./etcd.ts";
import {
  agentPid,
  formGuidePair,
  must,
  openPair,
  type Pair,
  refused,
  stopBoth,
  untilQuiet,
  untilServedBy,
  untilServing,
  untilStatus,
  untilTrue,
  whoServes,
} from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

suite("pair: a witness decides between nodes that do not hear each other", function () {
  this.timeout(600_000);
  let pair: Pair;
  let etcd: Etcd;
  let watch: Watch;

  suiteSetup(async () => {
    pair = await openPair();
    etcd = new Etcd(pair.lab);
    await etcd.open();
    await formGuidePair(pair);
    await stopBoth(pair);
    for (const host of pair.lab.hosts) {
      await etcd.introduce(host);
      await must(host, `lbctl quorum device add ${DEVICE}`);
    }
    await Promise.all(pair.lab.hosts.map((host) => must(host, "lbctl cluster start")));
    await untilServing(pair);
    watch = new Watch(pair.lab, { address: VIRTUAL_IP });
  });
  startEachTestSettled(() => pair);
  suiteTeardown(async () => {
    await watch?.close();
    await etcd?.stop();
    await pair?.lab.close();
  });

  const answers = (host: Host) =>
    untilStatus(host, "its witness answers", ({ quorum }) => quorum.device?.state === "answers");
  const doubleMs = (fromAt: number) =>
    longestDoubleOwnerMs(watch.owners, { fromAt, toAt: monotonicMs() });
  /** Who has the address is recorded when it changes. */
  const ownersSince = (sinceAt: number) => watch.owners.filter(({ at }) => at >= sinceAt);

  test("the command shows it, and refuses a second one", async () => {
    const { first } = pair;
    await answers(first);
    assert.match(await must(first, "lbctl quorum device status"), /State: +Connected\n/);
    assert.match(await must(first, "lbctl quorum config"), /Device:\n {2}Model: etcd\n/);
    await refused(first, `lbctl quorum device add ${DEVICE}`, {
      status: 2,
      says: ["quorum device is already defined"],
    });
  });

  test("a full cut: the node that serves goes on, and the other one starts nothing", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    const cutAt = monotonicMs();
    await pair.lab.cutHosts();
    await untilStatus(active, "the witness is for it", ({ nodes }) =>
      nodes.some(({ name, state }) => name === standby.name && state === "OFFLINE"),
    );
    await untilStatus(standby, "the witness is against it", ({ findings }) =>
      findings.some(({ code }) => code === "witness-withholds"),
    );
    assert.equal(await whoServes(pair), active.name);
    await pair.lab.healNetwork();
    assert.equal((await untilServing(pair)).name, active.name);
    assert.equal(doubleMs(cutAt), 0);
    assert.deepEqual(ownersSince(cutAt), []);
  });

  test("an owner that reaches neither lets go before the other one takes over", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    await must(active, "nft -f -", LOSE_ETCD);
    const cutAt = monotonicMs();
    await pair.lab.cutHosts();
    await untilServedBy(pair, standby.name);
    assert.equal(doubleMs(cutAt), 0);
    await must(active, FIND_ETCD);
    await answers(active);
    await pair.lab.healNetwork();
    assert.equal((await untilServing(pair)).name, standby.name);
    assert.equal(doubleMs(cutAt), 0);
  });

  test("a node remembers over its stop that the store may have missed its goodbye", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    await must(active, "nft -f -", LOSE_ETCD);
    await must(standby, "lbctl cluster stop");
    await pair.lab.cutHosts();
    await must(standby, "lbctl cluster start");
    await untilStatus(standby, "it distrusts the record of its peer", ({ warnings }) =>
      warnings.some((line) => line.includes("since this node was stopped")),
    );
    await must(active, FIND_ETCD);
    await answers(active);
    await pair.lab.healNetwork();
    assert.equal((await untilServing(pair)).name, active.name);
  });

  test("what was in maintenance at a cut stays put, over restarts on both sides", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    await must(active, "lbctl property set maintenance-mode=true");
    await must(active, "nft -f -", LOSE_ETCD);
    const cutAt = monotonicMs();
    await pair.lab.cutHosts();
    await untilStatus(standby, "the owner is lost", ({ nodes }) =>
      nodes.some(({ isOnline }) => !isOnline),
    );
    await must(standby, "lbctl property set maintenance-mode=false");
    await standby.crash();
    await standby.boot();
    await pair.lab.cutHosts();
    const pid = agentPid(active);
    process.kill(pid, "SIGKILL");
    await untilTrue("the agent has ended", () =>
      active.processes().every((one) => one.pid !== pid),
    );
    for (const host of [active, standby]) await must(host, "lbctl cluster start");
    await untilStatus(standby, "it has read from the disk what the owner keeps", ({ findings }) =>
      findings.some(({ code, resource }) => code === "left-active" && resource === "virtual_ip"),
    );
    await untilStatus(active, "it has given up on the witness", ({ findings }) =>
      findings.some(({ code }) => code === "witness-withholds"),
    );
    assert.deepEqual(
      ownersSince(cutAt).filter(({ owners }) => owners.join() !== active.name),
      [],
    );
    await must(active, FIND_ETCD);
    await answers(active);
    await pair.lab.healNetwork();
    await untilServing(pair);
  });

  test("without it nothing changes while the nodes see each other, but a warning", async () => {
    const active = await untilServing(pair);
    const sinceAt = monotonicMs();
    await etcd.stop();
    const status = await untilStatus(active, "its witness is silent", ({ findings }) =>
      findings.some(({ code }) => code === "witness-silent"),
    );
    assert.match(status.warnings.join("\n"), /witness does not answer \(https:/);
    const standby = pair.lab.peerOf(active).name;
    await untilStatus(active, "the other node could not take over", ({ readiness }) =>
      readiness.some(({ node, state }) => node === standby && state === "notReady"),
    );
    etcd.forget();
    await etcd.start();
    await answers(active);
    assert.deepEqual(ownersSince(sinceAt), []);
  });

  async function loseWitness(active: Host): Promise<void> {
    await etcd.stop();
    await untilStatus(active, "it has the standby's promise", ({ coverage = [], quorum }) => {
      const isCutCovered = coverage.some(({ by }) => by.includes("promised"));
      return quorum.device?.state === "silent" && isCutCovered;
    });
  }

  test("losing the witness and then the standby stops nothing", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    const sinceAt = monotonicMs();
    await loseWitness(active);
    await standby.crash();
    await untilStatus(active, "the standby is lost", ({ nodes }) =>
      nodes.some(({ isOnline }) => !isOnline),
    );
    await standby.boot();
    await pair.lab.cutHosts();
    await must(standby, "lbctl cluster start");
    await untilStatus(standby, "it has read its promise from the disk", ({ warnings }) =>
      warnings.some((line) => line.includes(`promised ${active.name} not to take over`)),
    );
    assert.equal(await whoServes(pair), active.name);
    assert.deepEqual(
      ownersSince(sinceAt).filter(({ owners }) => owners.join() !== active.name),
      [],
    );
    await pair.lab.healNetwork();
    await etcd.start();
    await untilQuiet(pair);
    await answers(active);
  });

  test("losing the witness and then the owner needs an operator", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    await loseWitness(active);
    await active.crash();
    await etcd.start();
    await answers(standby);
    const status = await untilStatus(standby, "it keeps its promise", ({ warnings }) =>
      warnings.some((line) => line.includes(`promised ${active.name} not to take over`)),
    );
    assert.match(status.warnings.join("\n"), /run "lbctl quorum unblock"/);
    assert.equal(await whoServes(pair), "");
    await must(standby, "lbctl quorum unblock");
    await untilServedBy(pair, standby.name);
  });
});
