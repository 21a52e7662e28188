import assert from "node:assert/strict";
import { setup, suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, openPowerSwitches, type PowerSwitches, VIRTUAL_IP } from "../index.ts";
import {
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
  untilQuiet,
  untilRuns,
  untilServedBy,
  untilStatus,
  untilTrue,
} from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

const CLIENT = "192.168.33.1";

suite("pair: a lost node is fenced", function () {
  this.timeout(240_000);
  let pair: Pair;
  let switches: PowerSwitches;

  suiteSetup(async () => {
    pair = await openPair();
    switches = openPowerSwitches(pair.lab, CLIENT);
    switches.onBoot = async (host) => {
      await must(host, "lbctl cluster start");
    };
    await formGuidePair(pair);
    for (const host of pair.lab.hosts) {
      const words = `power-${host.name} fence_ipmilan ${switches.parametersFor(host)}`;
      await must(pair.first, `lbctl stonith create ${words}`);
    }
    await must(pair.first, "lbctl property set stonith-enabled=true");
    await untilQuiet(pair);
  });
  suiteTeardown(async () => {
    await switches?.close();
    await pair?.lab.close();
  });
  setup(whole); // A fenced host may still be off.
  startEachTestSettled(() => pair);

  /** The node that serves, once both are there. */
  async function whole(): Promise<Host> {
    await untilTrue("both hosts are switched on", () => pair.lab.hosts.every(({ isUp }) => isUp));
    const status = await untilStatus(pair.first, "both nodes online, one serves", (found) => {
      const isServed = resourceIn(found, "webserver").role === "Started";
      return (
        isServed && found.pending.length === 0 && found.nodes.every(({ isOnline }) => isOnline)
      );
    });
    return pair.lab.host(placeOf(resourceIn(status, "virtual_ip")));
  }

  test("a network that answers ARP for the crashed host holds no device back", async () => {
    const lost = await whole();
    const survivor = pair.lab.peerOf(lost);
    const onClient = async (script: string) =>
      assert.equal((await pair.lab.client.run("sh", ["-ec", script])).stderr, "");
    await onClient(`nft 'table arp fabric { chain out { type filter hook output priority 0;
      arp operation reply arp saddr ip ${VIRTUAL_IP} arp saddr ether set ${lost.macs[0]}; }; }'
      nft 'table ip fabric { chain in { type filter hook input priority 0;
      ip daddr ${VIRTUAL_IP} drop; }; }'
      ip address add ${VIRTUAL_IP}/32 dev lo`);
    // A host that comes back would end the silence by itself.
    const { onBoot } = switches;
    let hasBooted = false;
    switches.onBoot = async () => {
      hasBooted = true;
    };
    await lost.crash();
    await untilTrue("the survivor holds the address", () => holds(survivor));
    await onClient(`ip address del ${VIRTUAL_IP}/32 dev lo; nft flush ruleset; ip neigh flush all`);
    await untilServedBy(pair, survivor.name);
    await untilTrue("it is switched on", () => hasBooted);
    switches.onBoot = onBoot;
    await must(lost, "lbctl cluster start");
    await whole();
    await must(survivor, "lbctl stonith history cleanup; lbctl resource cleanup");
  });

  test("a crashed host is switched off before its address is taken over", async () => {
    const lost = await whole();
    const survivor = pair.lab.peerOf(lost);
    await lost.crash();
    await untilServedBy(pair, survivor.name);
    const { fencings = [] } = await statusOf(survivor);
    assert.deepEqual(
      fencings.map(({ target, isOk, by }) => [target, isOk, by]),
      [[lost.name, true, [`power-${lost.name}`]]],
    );
  });

  test("a cut of the heartbeat alone fences nobody", async () => {
    const active = await whole();
    await must(active, "lbctl stonith history cleanup");
    await pair.lab.cutHeartbeat({ ports: [5405, 5406] });
    const { fencings = [] } = await untilStatus(active, "why nobody is fenced", ({ warnings }) =>
      warnings.some((line) => line.includes("are not taken over: the host answers at")),
    );
    assert.deepEqual(fencings, []);
    await untilServedBy(pair, active.name);
    await pair.lab.healNetwork();
    assert.equal((await whole()).name, active.name);
  });

  test("of two nodes that lose each other the one that serves survives", async () => {
    const active = await whole();
    const standby = pair.lab.peerOf(active);
    // As the manual says for devices that may take seconds, which they do on a busy machine.
    await must(active, `lbctl stonith update power-${active.name} pcmk_delay_base=30s`);
    await untilQuiet(pair);
    let isFenced = false;
    pair.lab.onHostsChanged(() => {
      isFenced ||= !standby.isUp;
    });
    await pair.lab.cutHosts();
    await untilTrue("the standby is switched off", () => isFenced);
    await pair.lab.healNetwork();
    assert.ok(active.isUp);
    assert.equal((await whole()).name, active.name);
    await must(active, `lbctl stonith update power-${active.name} pcmk_delay_base=`);
  });

  test("a node that cannot stop a resource is fenced, whoever plans", async () => {
    for (const host of pair.lab.hosts) {
      await whole();
      await must(host, "lbctl stonith history cleanup");
      const words = "ocf:pacemaker:Dummy op_sleep=2 op stop timeout=1s";
      await must(host, `lbctl resource create stuck ${words} --disabled`);
      await must(host, `lbctl constraint location stuck prefers ${host.name}`);
      await must(host, "lbctl resource enable stuck");
      await untilRuns(host, "stuck", host.name);
      await must(pair.lab.peerOf(host), "lbctl resource disable stuck");
      const { fencings = [] } = await untilStatus(pair.lab.peerOf(host), "fenced", (found) =>
        (found.fencings ?? []).some(({ target, isOk }) => isOk && target === host.name),
      );
      assert.match(fencings[0]?.client ?? "", /the cluster/);
      await whole();
      await must(host, "lbctl resource delete stuck");
    }
  });

  test("fenced by hand, and the history says by whom", async () => {
    const active = await whole();
    const standby = pair.lab.peerOf(active);
    const said = await must(standby, `lbctl stonith fence ${active.name}`);
    assert.equal(said, `Node: ${active.name} fenced\n`);
    await untilServedBy(pair, standby.name);
    const history = await must(standby, "lbctl stonith history");
    assert.match(history, new RegExp(`^reboot of ${active.name} successful: .*client=root via`));
    await whole();
    assert.equal(await must(active, "lbctl stonith history"), history);
    await refused(standby, `lbctl stonith confirm ${active.name} --force`, {
      status: 1,
      says: [active.name, "is online"],
    });
  });

  test("a device that says off of a running node is named, and is passed over", async () => {
    const active = await whole();
    const standby = pair.lab.peerOf(active);
    const words = `status_file=/run/wrong-outlet pcmk_host_list=${active.name} priority=9`;
    await must(standby, `lbctl stonith create liar fence_dummy ${words}`);
    await untilStatus(standby, "the device is named", ({ readiness }) =>
      readiness
        .flatMap(({ findings }) => findings)
        .some(({ code, resource }) => code === "device-says-off" && resource === "liar"),
    );
    await must(standby, "lbctl stonith history cleanup");
    await active.crash();
    await untilServedBy(pair, standby.name);
    const { fencings = [] } = await statusOf(standby);
    assert.deepEqual(fencings[0]?.by, [`power-${active.name}`]);
    await whole();
    await must(standby, "lbctl stonith delete liar");
  });

  test("a device that refuses is named before it is needed; a person can help out", async () => {
    const active = await whole();
    const standby = pair.lab.peerOf(active);
    const device = `power-${active.name}`;
    await must(standby, `lbctl stonith update ${device} password=never-shown --force`);
    await untilStatus(standby, "the device is named", ({ readiness }) =>
      readiness
        .flatMap(({ findings }) => findings)
        .some(({ text }) => text.startsWith(`cannot fence ${active.name}`)),
    );
    await active.crash();
    await untilStatus(standby, "why nothing is taken over", ({ warnings }) =>
      warnings.some((line) => line.includes(`lbctl stonith confirm ${active.name}`)),
    );
    assert.equal(await holds(standby), false);
    await must(standby, `lbctl stonith confirm ${active.name} --force`);
    await untilServedBy(pair, standby.name);
    const shown = (await run(standby, "lbctl status --full")).stdout;
    assert.ok(!shown.includes("never-shown"), shown);
  });
});
