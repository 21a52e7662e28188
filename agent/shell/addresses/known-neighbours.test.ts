import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { KnownNeighbours } from "./known-neighbours.ts";

const [GATEWAY, CLIENT, PEER, VIP] = ["192.0.2.1", "192.0.2.7", "192.0.2.2", "192.0.2.20"];
const PEER_MAC = "02:00:00:00:00:02";

const OTHER_MAC = "02:00:00:00:00:09";

/** A stand-in for the kernel's table; test/lab/pair/cut-off-standby.test.ts has the real one. */
function openLink(first: Readonly<Record<string, string>>, gateways: readonly string[] = []) {
  const asked: { readonly ip: string; readonly by: string; readonly at: number }[] = [];
  const link = {
    states: new Map(Object.entries(first)),
    macs: new Map([[PEER, PEER_MAC]]),
    asked,
    alive: new Set<string>(),
    ignoresUnicast: false,
    isBroken: false,
    isServing: false,
    nowMs: 0,
    duringWait: () => {},
  };
  const request = async (ip: string, by: "unicast" | "broadcast"): Promise<void> => {
    link.asked.push({ ip, by, at: link.nowMs });
    const isAnswered = link.alive.has(ip) && !(link.ignoresUnicast && by === "unicast");
    link.states.set(ip, isAnswered ? "REACHABLE" : by === "unicast" ? "PROBE" : "INCOMPLETE");
  };
  const neighbours = new KnownNeighbours({
    show: async () => {
      if (link.isBroken) throw new Error("ip has ended");
      const rows = [...link.states].map(([dst, state]) => {
        return { dst, state: [state], lladdr: link.macs.get(dst) ?? OTHER_MAC };
      });
      return JSON.stringify(rows);
    },
    confirm: (_nic, ip) => request(ip, "unicast"),
    resolve: (_nic, ip) => request(ip, "broadcast"),
    restore: async (_nic, ip, mac) => {
      link.states.set(ip, "STALE");
      link.macs.set(ip, mac);
    },
    gateways: () => gateways,
    ofCluster: () => [PEER_MAC],
    isServing: () => link.isServing,
    isCalm: () => true,
    wait: async (ms) => {
      link.nowMs += ms;
      link.duringWait();
    },
    now: () => link.nowMs,
  });
  const probe = (ip = VIP, isRepeated = true) =>
    neighbours.ask([{ ip, nic: "eth0" }], { waitMs: 20, isRepeated, onSent: () => {} });
  const ask = async () => (await probe()).neighbours;
  return { link, survey: () => neighbours.survey("eth0"), probe, ask };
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

  test("the address of a takeover is no neighbour, although the peer was never heard", async () => {
    const { link, probe } = openLink({ [VIP]: "STALE" });
    // The probe of the address invalidates its entry, and takes a usable one for an answer.
    link.duringWait = () => link.states.set(VIP, "FAILED");
    await probe();
    assert.equal(link.states.get(VIP), "FAILED");
    assert.deepEqual(link.asked, []);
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
    link.states.set(CLIENT, "STALE");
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

  test("a host that serves learns its neighbours without sending a request", async () => {
    const { link, survey, ask } = openLink({ [GATEWAY]: "REACHABLE", [CLIENT]: "STALE" }, [
      GATEWAY,
    ]);
    link.isServing = true;
    await survey();
    assert.deepEqual(link.asked, []);
    assert.equal(await ask(), "silent");
  });

  test("a survey leaves entries alone that traffic keeps valid", async () => {
    const { link, survey } = openLink({ [GATEWAY]: "REACHABLE", [CLIENT]: "DELAY" }, [GATEWAY]);
    await survey();
    assert.deepEqual(link.asked, []);
  });

  for (const isServing of [false, true]) {
    const host = isServing ? "the host that serves" : "the standby";
    test(`a gateway that answers no request keeps its entry on ${host}`, async () => {
      const { link, survey, ask } = openLink({ [GATEWAY]: "REACHABLE" }, [GATEWAY]);
      link.isServing = isServing;
      await survey();
      for (const probe of [ask, ask, survey, ask]) {
        await probe();
        assert.equal(link.states.get(GATEWAY), "STALE");
      }
      // A broadcast needs an entry that holds packets back.
      assert.equal(
        link.asked.some(({ by }) => by === "broadcast"),
        !isServing,
      );
    });
  }

  test("a gateway that announces a new hardware address during a probe keeps it", async () => {
    const { link, survey } = openLink({ [GATEWAY]: "STALE" }, [GATEWAY]);
    link.duringWait = () => {
      link.states.set(GATEWAY, "STALE");
      link.macs.set(GATEWAY, "02:00:00:00:00:0a");
      link.duringWait = () => {};
    };
    await survey();
    assert.equal(link.macs.get(GATEWAY), "02:00:00:00:00:0a");
  });

  test("a gateway that ignores unicast answers the first probe of a takeover", async () => {
    const { link, survey, ask } = openLink({ [GATEWAY]: "STALE" }, [GATEWAY]);
    link.alive.add(GATEWAY);
    link.ignoresUnicast = true;
    await survey();
    assert.equal(await ask(), "answered");
  });

  test("a survey sends one request a second, also when neighbours have gone", async () => {
    const ips = Array.from({ length: 12 }, (_, at) => `192.0.2.${100 + at}`);
    const { link, survey } = openLink(Object.fromEntries(ips.map((ip) => [ip, "STALE"])));
    for (let surveys = 0; surveys < 3; surveys++) await survey();
    assert.deepEqual(new Set(link.asked.map(({ ip }) => ip)), new Set(ips));
    assert.deepEqual(
      link.asked.map(({ at }) => at),
      link.asked.map((_, index) => 1000 * index),
    );
  });

  test("an answer from before the peer fell silent does not count", async () => {
    const { link, probe } = openLink({}, [GATEWAY]);
    await probe();
    link.states.set(GATEWAY, "REACHABLE");
    assert.deepEqual(await probe(VIP, false), { reach: "nobody" });
  });

  const reaches = [
    ["the gateway answers", [GATEWAY], [GATEWAY], "clients"],
    ["only a backend answers", [GATEWAY], [CLIENT], "unknown"],
    ["the gateway has never answered", [GATEWAY], [], "nobody"],
    ["a neighbour answers where there is no gateway", [], [CLIENT], "clients"],
    ["there is no gateway, and an old entry is silent", [], [], "unknown"],
  ] as const;
  for (const [situation, gateways, alive, reach] of reaches) {
    test(`right after a boot the reach is ${reach} if ${situation}`, async () => {
      const { link, probe } = openLink({ [CLIENT]: "STALE" }, gateways);
      link.alive = new Set(alive);
      const neighbours = alive.length > 0 ? { neighbours: "answered" } : {};
      assert.deepEqual(await probe(), { ...neighbours, reach });
    });
  }

  test("ARP says nothing about an IPv6 address, unless no IPv6 neighbour is known", async () => {
    for (const gateways of [[GATEWAY, "fe80::1"], [GATEWAY]]) {
      const { link, probe } = openLink({}, gateways);
      link.alive.add(GATEWAY);
      assert.equal((await probe("2001:db8::20")).reach, gateways.length > 1 ? "nobody" : "clients");
    }
  });

  test("a failure of ip delays no takeover", async () => {
    const { link, survey, ask } = openLink({}, [GATEWAY]);
    link.alive.add(GATEWAY);
    await survey();
    link.isBroken = true;
    assert.equal(await ask(), undefined);
  });
});
