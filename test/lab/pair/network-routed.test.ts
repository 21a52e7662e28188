import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, openPowerSwitches, type PowerSwitches } from "../index.ts";
import { ROUTER } from "../networks/index.ts";
import {
  checkDrain,
  type NetworkPair,
  openNetworkPair,
  serve,
  untilCalm,
  untilReached,
} from "./network-pair.ts";
import { must, pidsOf, refused, setUp, startBoth, untilStatus } from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

suite("pair: in two subnets, with the FRR of examples/routed", function () {
  this.timeout(300_000);
  let pair: NetworkPair;
  let switches: PowerSwitches;

  suiteSetup(async () => {
    pair = await openNetworkPair("routed");
    switches = openPowerSwitches(pair.lab, ROUTER);
  });
  suiteTeardown(async () => {
    await switches?.close();
    await pair?.network.close();
  });
  startEachTestSettled(() => pair, { formingTests: 1, isRouted: true });

  const killBgpd = (host: Host) => process.kill(pidsOf(host, "bgpd")[0] ?? Number.NaN, "SIGKILL");

  test("init names the path, and the address is announced", async () => {
    const { address, ip2 } = pair.network.layout;
    await refused(pair.first, `lbctl init ${address} --peer ${ip2} --server none --yes`, {
      status: 2,
      says: ["behind the router", "--network routed"],
    });
    await setUp(pair, pair.network.nodes);
    await startBoth(pair);
    await serve(pair);
    await untilReached(pair);
  });

  // Until the new route has settled, the old host announces its own, as one that has crashed does.
  test("the newer owner has the better route, and a drain keeps the old connections", async () => {
    for (const _ of ["there", "back"]) {
      await untilCalm(pair.first);
      await checkDrain(pair, await untilReached(pair));
    }
  });

  test("without its session a standby is not ready, and an owner loses the service", async () => {
    await untilCalm(pair.first);
    const owner = await untilReached(pair);
    const standby = pair.lab.peerOf(owner);
    killBgpd(standby);
    await untilStatus(owner, "the standby is not ready", ({ readiness }) =>
      readiness.some(
        ({ state, findings }) => state === "notReady" && findings[0]?.code === "path-down",
      ),
    );
    pair.network.startRouting(standby);
    await untilCalm(owner);
    killBgpd(owner);
    await untilReached(pair, standby);
  });

  test("a lost standby in another subnet is fenced", async () => {
    const owner = await untilReached(pair);
    const standby = pair.lab.peerOf(owner);
    const create = (host: Host) =>
      `lbctl stonith create power-${host.name} fence_ipmilan ${switches.parametersFor(host)}`;
    const lines = [...pair.lab.hosts.map(create), "lbctl property set stonith-enabled=true --wait"];
    await must(owner, lines.join(" && "));
    await standby.crash();
    const { fencings = [] } = await untilStatus(
      owner,
      "fenced",
      (now) => now.fencings?.[0] !== undefined,
    );
    assert.deepEqual([fencings[0]?.target, fencings[0]?.isOk], [standby.name, true]);
  });
});
