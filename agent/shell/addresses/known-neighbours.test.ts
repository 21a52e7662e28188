import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { KnownNeighbours } from "./known-neighbours.ts";

const [GATEWAY, CLIENT, PEER] = ["fe80::1", "192.0.2.7", "192.0.2.2"];
const PEER_MAC = "02:00:00:00:00:02";

/** A stand-in for the kernel's table; test/lab/pair/cut-off-standby.test.ts has the real one. */
function openLink(first: Readonly<Record<string, string>>, gateways: readonly string[] = []) {
  const states = new Map(Object.entries(first));
  const asked: string[] = [];
  const link = { states, asked, alive: new Set<string>(), isBroken: false };
  const request = async (_nic: string, ip: string): Promise<void> => {
    link.asked.push(ip);
    states.set(ip, link.alive.has(ip) ? "REACHABLE" : "PROBE");
  };
  const neighbours = new KnownNeighbours({
    show: async () => {
      if (link.isBroken) throw new Error("ip has ended");
      const rows = [...states].map(([dst, state]) => {
        return { dst, state: [state], lladdr: dst === PEER ? PEER_MAC : "02:00:00:00:00:09" };
      });
      return JSON.stringify(rows);
    },
    confirm: request,
    resolve: request,
    gateways: () => gateways,
    ofCluster: () => [PEER_MAC],
    wait: async () => {},
    now: () => 0,
  });
  return { link, survey: () => neighbours.survey("eth0"), ask: () => neighbours.ask(["eth0"], 20) };
}

suite("known neighbours", () => {
  test("a gateway that has answered once is missed, however often it is probed", async () => {
    const { link, survey, ask } = openLink({}, [GATEWAY]);
    link.alive.add(GATEWAY);
    await survey();
    assert.equal(await ask(), "answered");
    link.alive.clear();
    for (let probe = 0; probe < 10; probe++) assert.equal(await ask(), "silent");
  });

  test("a gateway or an old entry that has never answered is not missed", async () => {
    const { survey, ask } = openLink({ [CLIENT]: "STALE" }, [GATEWAY]);
    await survey();
    assert.equal(await ask(), undefined);
  });

  test("a neighbour that has gone is forgotten after three surveys", async () => {
    const { link, survey, ask } = openLink({ [CLIENT]: "STALE" });
    link.alive.add(CLIENT);
    await survey();
    link.alive.clear();
    for (const expected of ["silent", "silent", undefined]) {
      await survey();
      assert.equal(await ask(), expected);
    }
  });

  test("the peer and entries that were set by hand are never probed", async () => {
    const { link, survey } = openLink({ [PEER]: "STALE", [GATEWAY]: "PERMANENT" }, [GATEWAY]);
    await survey();
    assert.deepEqual(link.asked, []);
  });

  test("a new client, or a late answer, counts when the gateway is silent", async () => {
    const { link, survey, ask } = openLink({}, [GATEWAY]);
    link.alive.add(GATEWAY);
    await survey();
    link.alive.clear();
    assert.equal(await ask(), "silent");
    link.states.set(GATEWAY, "REACHABLE");
    assert.deepEqual([await ask(), await ask()], ["answered", "silent"]);
    link.states.set(CLIENT, "STALE");
    link.alive.add(CLIENT);
    assert.equal(await ask(), "answered");
  });

  test("a failure of ip delays no takeover", async () => {
    const { link, survey, ask } = openLink({}, [GATEWAY]);
    link.alive.add(GATEWAY);
    await survey();
    link.isBroken = true;
    assert.equal(await ask(), undefined);
  });
});
