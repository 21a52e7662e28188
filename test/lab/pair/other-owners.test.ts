import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { pause, VIRTUAL_IP } from "../index.ts";
import {
  agentPid,
  formGuidePair,
  holds,
  must,
  openPair,
  type Pair,
  placeOf,
  refused,
  resourceIn,
  run,
  statusOf,
  untilRuns,
  untilServedBy,
  untilServing,
  untilStatus,
  untilTrue,
} from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

/** The client of the lab is the third machine. */
const CLIENT_MAC = "02:00:00:00:0c:00";
const WATCH_MOVES_WITHIN_MS = 6000;

/** What the nodes say of the address of the service; each looks at once. */
async function findingsOf(pair: Pair): Promise<ReadonlyMap<string, string>> {
  await run(pair.first, "lbctl resource check"); // Its status says whether all is well.
  const { readiness } = await statusOf(pair.first);
  const texts = readiness.map(({ node, state, reason, findings }): readonly [string, string] => {
    const own = findings.filter(({ resource }) => resource === "virtual_ip");
    return [node, [state, reason, ...own.map(({ text }) => text)].join("; ")];
  });
  return new Map(texts);
}

async function takeAddress({ lab }: Pair): Promise<void> {
  await lab.client.run("ip", ["addr", "add", `${VIRTUAL_IP}/32`, "dev", "eth0"]);
}

async function leaveAddress({ lab }: Pair): Promise<void> {
  await lab.client.run("ip", ["addr", "del", `${VIRTUAL_IP}/32`, "dev", "eth0"]);
}

suite("pair: others that have the address", function () {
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

  test("added by hand on the standby, it is removed, and its owner serves on", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    await must(standby, `ip addr add ${VIRTUAL_IP}/32 dev eth0`);
    await untilTrue("removed", async () => !(await holds(standby)));
    await untilServedBy(pair, active.name);
    assert.equal((await untilServing(pair)).name, active.name);
  });

  test("added while no agent runs there, it is removed though the nodes do not meet", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    await must(standby, "lbctl cluster stop");
    await pair.lab.cutHeartbeat({ ports: [5405] });
    try {
      await must(standby, `ip addr add ${VIRTUAL_IP}/32 dev eth0`);
      await must(standby, "lbctl cluster start");
      await untilTrue("removed", async () => !(await holds(standby)));
      assert.equal(await holds(active), true);
    } finally {
      await pair.lab.healNetwork();
    }
    assert.equal((await untilServing(pair)).name, active.name);
  });

  test("added while the cable is out, it is removed before the cable is back", async () => {
    const former = await untilServing(pair);
    const other = pair.lab.peerOf(former);
    await pair.lab.setCable(former, "down");
    try {
      await untilServedBy(pair, other.name);
      await untilTrue("given up", async () => !(await holds(former)));
      await must(former, `ip addr add ${VIRTUAL_IP}/32 dev eth0`);
      await untilTrue("removed", async () => !(await holds(former)));
    } finally {
      await pair.lab.setCable(former, "up");
    }
    assert.equal((await untilServing(pair)).name, other.name);
  });

  test("left alone in maintenance, it is said; afterwards it is removed", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    await must(pair.first, "lbctl property set maintenance-mode=true");
    await must(standby, `ip addr add ${VIRTUAL_IP}/32 dev eth0`);
    const found = await findingsOf(pair);
    assert.equal(await holds(standby), true);
    assert.match(found.get(standby.name) ?? "", /this node and 02:.* answer for it/);
    await must(pair.first, "lbctl property set maintenance-mode=false");
    await untilTrue("removed", async () => !(await holds(standby)));
    assert.equal((await untilServing(pair)).name, active.name);
  });

  test("a new address that a third machine has is refused, the old one stays", async () => {
    const active = await untilServing(pair);
    const taken = "192.168.33.77";
    const change = `lbctl resource update virtual_ip ip=${taken}`;
    await pair.lab.client.run("ip", ["addr", "add", `${taken}/32`, "dev", "eth0"]);
    try {
      await refused(pair.first, change, { status: 2, says: [taken, CLIENT_MAC, "--force"] });
      assert.equal((await untilServing(pair)).name, active.name);
    } finally {
      await pair.lab.client.run("ip", ["addr", "del", `${taken}/32`, "dev", "eth0"]);
    }
  });

  test("a change of the address that has not taken effect can be undone", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    await must(standby, "lbctl property set maintenance-mode=true");
    await must(standby, "lbctl resource update virtual_ip ip=192.168.33.78");
    await must(standby, `lbctl resource update virtual_ip ip=${VIRTUAL_IP}`);
    await must(standby, "lbctl property set maintenance-mode=false");
    assert.equal((await untilServing(pair)).name, active.name);
  });

  test("a netmask that is not that of the network is named", async () => {
    await must(pair.first, "lbctl resource update virtual_ip cidr_netmask=16");
    await untilServing(pair);
    for (const text of (await findingsOf(pair)).values()) {
      assert.match(text, /cidr_netmask 16, expected 24/);
    }
    await must(pair.first, "lbctl resource update virtual_ip cidr_netmask=32");
    await untilServing(pair);
    for (const text of (await findingsOf(pair)).values()) assert.doesNotMatch(text, /netmask/);
  });

  test("with the heartbeat cut its owner keeps it, whatever a third machine answers", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    await takeAddress(pair);
    try {
      await findingsOf(pair);
      await pair.lab.cutHeartbeat({ ports: [5405] });
      await untilStatus(standby, "the owner is heard behind the third machine", ({ warnings }) =>
        warnings.some((line) => /still answers on the service network/.test(line)),
      );
      assert.deepEqual([await holds(active), await holds(standby)], [true, false]);
    } finally {
      await pair.lab.healNetwork();
      await leaveAddress(pair);
    }
    assert.equal((await untilServing(pair)).name, active.name);
  });

  test("a third machine is named; a planned move and a takeover go on beside it", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    await takeAddress(pair);
    try {
      // Its refusals are no fault of the active host, so the service watch must move nothing.
      await pause(WATCH_MOVES_WITHIN_MS);
      const found = await findingsOf(pair);
      assert.match(found.get(standby.name) ?? "", new RegExp(`^notReady.*${CLIENT_MAC}`));
      await must(active, `lbctl node standby ${active.name}`);
      await untilRuns(standby, "webserver", standby.name);
      await must(active, `lbctl node unstandby ${active.name}`);
      // The node that may have to take over hears both answers.
      await findingsOf(pair);
      await standby.crash();
      await untilRuns(active, "webserver", active.name);
      assert.equal(await holds(active), true);
    } finally {
      await leaveAddress(pair);
    }
    await untilServedBy(pair, active.name);
    await standby.boot();
    await must(standby, "lbctl cluster start");
  });

  test("an agent is killed beside a third machine: the other node takes over", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    await takeAddress(pair);
    try {
      await findingsOf(pair);
      process.kill(agentPid(active), "SIGKILL");
      await untilRuns(standby, "webserver", standby.name);
      assert.equal(await holds(standby), true);
    } finally {
      await leaveAddress(pair);
      await must(active, "lbctl cluster start");
    }
    await untilServedBy(pair, standby.name);
  });

  test("a third machine with an IPv6 address holds back a takeover", async () => {
    const lost = await untilServing(pair);
    const survivor = pair.lab.peerOf(lost);
    const change = (verb: string) =>
      pair.lab.client.run("ip", `-6 address ${verb} fd33::20/128 dev eth0 nodad`.split(" "));
    for (const line of [
      "lbctl resource create address6 ocf:heartbeat:IPaddr2 ip=fd33::20 nic=eth0 cidr_netmask=128",
      "lbctl constraint colocation add address6 with virtual_ip",
    ]) {
      await must(lost, line);
    }
    await untilRuns(lost, "address6", lost.name);
    // Of IPv6 the kernel tells one answer: nobody can know that the owner answered, too.
    await change("add");
    try {
      await lost.crash();
      const status = await untilStatus(survivor, "it is said who has the address", (found) =>
        found.warnings.some((line) => line.includes(`in use by ${CLIENT_MAC}`)),
      );
      assert.notEqual(placeOf(resourceIn(status, "virtual_ip")), survivor.name);
      assert.match(status.warnings.join("\n"), /not a node of the cluster/);
      assert.equal(await holds(survivor), false);
      const { stdout } = await run(survivor, "lbctl explain virtual_ip");
      assert.match(stdout, new RegExp(`ran on ${lost.name} when that node was lost`));
    } finally {
      await change("del");
    }
    await untilServedBy(pair, survivor.name);
  });
});
