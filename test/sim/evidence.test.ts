// The order of evidence for a takeover, where a pair has more than one kind of it.

import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { describeStatus } from "../../agent/core/agent/index.ts";
import type { Change, ClusterStatus } from "../../agent/core/model/index.ts";
import {
  ask,
  createPromotable,
  createResource,
  FENCE_DEVICE,
  FIRST_CHANGES,
  PAIR,
  WARM,
  WATCHDOG_CHANGES,
} from "./faults/workload.ts";
import { explainUnstable } from "./judge/stability.ts";
import { Simulation, type SimulationOptions, TWO_NODE } from "./simulation.ts";
import type { Host } from "./world/host.ts";
import { otherSide } from "./world/network.ts";

const WITNESS = { witness: "etcd" } as const;

/** A pair that serves. The simulator's own checks end a test in which an address has two owners. */
function settled(
  first: readonly Change[],
  options: Partial<SimulationOptions> = {},
  layout = WARM,
) {
  const usual = { seed: 1, tokenTimeoutMs: 1000, isSupervised: false, quorum: TWO_NODE };
  const sim = new Simulation({ ...usual, onLine: null, ...options });
  for (const { side } of sim.hosts) sim.startNode(side);
  sim.runMs(3000);
  const changes = [...first, ...layout.changes];
  ask(sim, 0, { kind: "apply", changes, isDryRun: false, by: "test", atWallMs: 0 });
  sim.fenceDevice.isInForce = first.includes(FENCE_DEVICE);
  sim.runMs(5000);
  const side = sim.hosts[0].active.has("ip") ? 0 : 1;
  return { sim, active: sim.hosts[side], standby: sim.hosts[otherSide(side)] };
}

function servesWithin(sim: Simulation, host: Host, ms: number): boolean {
  sim.runUntil(sim.timeline.nowMs + ms, () => host.active.has("ip"));
  return host.active.has("ip");
}

function servesThroughout(sim: Simulation, host: Host, ms: number): boolean {
  sim.runUntil(sim.timeline.nowMs + ms, () => !host.active.has("ip"));
  return host.active.has("ip");
}

function statusOf(host: Host): ClusterStatus {
  assert.ok(host.agent !== null);
  return describeStatus(host.agent.state(), host.clockMs());
}

function isCovered(host: Host, failure: string): boolean | undefined {
  return statusOf(host).coverage?.find((row) => row.failure === failure)?.isCovered;
}

function confirm(sim: Simulation, by: Host, { name }: Host): void {
  ask(sim, by.side, { kind: "fencing", what: "confirm", node: name, by: "test" });
}

function stopWitness({ witness }: Simulation): void {
  assert.ok(witness !== null);
  witness.troubles.isDown = true;
}

suite("a node that is known to be off stays so until it is heard", () => {
  type Pair = ReturnType<typeof settled>;
  const crashAndConfirm = ({ sim, active, standby }: Pair): void => {
    sim.fenceDevice.mood = "fails";
    sim.crash(active.side);
    sim.runMs(2000);
    confirm(sim, standby, active);
  };
  const ways: Readonly<Record<string, () => Pair>> = {
    "fenced, and booted without its agent": () => {
      const pair = settled([FENCE_DEVICE]);
      pair.sim.noteStopped(pair.active.side);
      pair.sim.crash(pair.active.side);
      return pair;
    },
    confirmed: () => {
      const pair = settled([FENCE_DEVICE]);
      crashAndConfirm(pair);
      return pair;
    },
    "confirmed, with watchdogs": () => {
      const pair = settled(WATCHDOG_CHANGES, { hasWatchdogs: true });
      crashAndConfirm(pair);
      return pair;
    },
    "confirmed, with a witness that is down": () => {
      const pair = settled([FENCE_DEVICE], WITNESS);
      stopWitness(pair.sim);
      crashAndConfirm(pair);
      return pair;
    },
    stopped: () => {
      const pair = settled([FENCE_DEVICE]);
      // The stop would wait for an open connection.
      pair.active.drains.connections = 0;
      const command = { kind: "stopNode", isWholeCluster: false } as const;
      ask(pair.sim, pair.active.side, { kind: "command", command, by: "test", atWallMs: 0 });
      return pair;
    },
  };
  for (const [name, begin] of Object.entries(ways)) {
    test(`${name}: the survivor puts its address back after a deletion and a stall`, () => {
      const { sim, standby } = begin();
      sim.runMs(10_000);
      const { fenced } = sim.fenceDevice;
      sim.killResource(standby.side, "ip");
      assert.ok(servesWithin(sim, standby, 1000), "after the deletion");
      sim.runMs(1000);
      const thaw = standby.freeze();
      sim.runMs(3000);
      thaw();
      sim.runMs(3000);
      assert.deepEqual([standby.active.has("ip"), sim.fenceDevice.fenced], [true, fenced]);
    });

    if (name === "stopped") continue;
    test(`${name}: a restart of the survivor's agent does not forget that`, () => {
      const { sim, standby } = begin();
      sim.runMs(10_000);
      const { fenced } = sim.fenceDevice;
      for (const round of ["first", "second"]) {
        sim.restartAgent(standby.side);
        assert.ok(servesThroughout(sim, standby, 5000), round);
      }
      sim.killResource(standby.side, "copy");
      sim.runMs(2000);
      assert.deepEqual([standby.active.has("copy"), sim.fenceDevice.fenced], [true, fenced]);
    });
  }

  test("a node that has come back is fenced again", () => {
    const { sim, active, standby } = settled([FENCE_DEVICE]);
    sim.crash(active.side);
    sim.runMs(20_000);
    assert.equal(explainUnstable(sim, WARM.resources), null);
    sim.partition(1);
    sim.runMs(4000);
    assert.deepEqual([standby.active.has("ip"), sim.fenceDevice.fenced], [true, 2]);
  });
});

suite("a witness backs fencing", () => {
  const WITH_DEVICE = "host dies with its fence device";

  for (const mood of ["fails", "hangs"] as const) {
    test(`a host that dies with a device that ${mood} is taken over within 10 s`, () => {
      for (let seed = 1; seed <= 5; seed += 1) {
        const { sim, active, standby } = settled([FENCE_DEVICE], { ...WITNESS, seed });
        assert.equal(isCovered(standby, WITH_DEVICE), true);
        sim.fenceDevice.mood = mood;
        sim.crash(active.side);
        assert.ok(servesWithin(sim, standby, 10_000), `seed ${seed}`);
        sim.killResource(standby.side, "ip");
        assert.ok(servesWithin(sim, standby, 1000), `seed ${seed}, after a deletion`);
        // The host that is back is not fenced for its crash.
        sim.fenceDevice.mood = "works";
        sim.boot(active.side);
        sim.runMs(seed === 1 ? 70_000 : 5000);
        assert.equal(sim.fenceDevice.fenced, 0);
      }
    });
  }

  test("a device that works comes first", () => {
    const { sim, active, standby } = settled([FENCE_DEVICE], WITNESS);
    sim.crash(active.side);
    assert.deepEqual([servesWithin(sim, standby, 3000), sim.fenceDevice.fenced], [true, 1]);
  });

  test("a node that is cut off from everything lets go before the other one serves", () => {
    for (const hangs of [false, true]) {
      const { sim, active, standby } = settled([FENCE_DEVICE], WITNESS);
      assert.ok(sim.witness !== null);
      sim.fenceDevice.mood = "fails";
      sim.witness.troubles.cuts[active.side] += 1;
      sim.partition(1);
      sim.runMs(2000);
      if (hangs) sim.hangAgent(active.side);
      assert.ok(servesWithin(sim, standby, 10_000));
      assert.equal(active.active.has("ip"), false);
    }
  });

  test("in a full cut the winner keeps serving, also when the device works again", () => {
    const { sim, active } = settled([FENCE_DEVICE], WITNESS);
    sim.fenceDevice.mood = "fails";
    sim.partition(1);
    assert.ok(servesThroughout(sim, active, 20_000));
    sim.fenceDevice.mood = "works";
    assert.deepEqual([servesThroughout(sim, active, 20_000), sim.fenceDevice.fenced], [true, 0]);
  });

  test("while the witness is down, the loss of the standby costs clients nothing", () => {
    const faults = [
      (sim: Simulation, { side }: Host) => sim.crash(side),
      (sim: Simulation, { side }: Host) => sim.hangAgent(side),
      (sim: Simulation) => [0 as const, 1 as const].map((side) => sim.cutTokens(side, 1)),
    ];
    for (const [index, fault] of faults.entries()) {
      const { sim, active, standby } = settled([FENCE_DEVICE], WITNESS);
      stopWitness(sim);
      sim.runMs(3000);
      fault(sim, standby);
      assert.ok(servesThroughout(sim, active, 20_000), `fault ${index}`);
    }
  });

  test("a node that had to let go serves again once the device works", () => {
    const { sim, active, standby } = settled([FENCE_DEVICE], WITNESS);
    stopWitness(sim);
    sim.fenceDevice.mood = "fails";
    sim.crash(standby.side);
    assert.equal(servesThroughout(sim, active, 10_000), false);
    sim.fenceDevice.mood = "works";
    assert.ok(servesWithin(sim, active, 6000));
  });

  test("a peer that came back and was lost before its hello may have other properties", () => {
    const { sim, active, standby } = settled([FENCE_DEVICE], WITNESS);
    const cutTokens = (by: 1 | -1) => sim.hosts.map(({ side }) => sim.cutTokens(side, by));
    sim.fenceDevice.mood = "fails";
    cutTokens(1);
    sim.runMs(2000);
    sim.network.change(({ packets }) => packets.fill(1));
    cutTokens(-1);
    sim.runUntil(sim.timeline.nowMs + 5000, () => standby.agent?.state().ring?.hasPeer === true);
    sim.crash(active.side);
    assert.equal(servesWithin(sim, standby, 15_000), false);
  });

  test("a server that runs on one host is taken over too", () => {
    const { sim, active, standby } = settled([FENCE_DEVICE], WITNESS, PAIR);
    sim.fenceDevice.mood = "fails";
    sim.crash(active.side);
    assert.ok(servesWithin(sim, standby, 10_000));
  });

  const db = createResource("db", { group: null, intervalS: 10 });
  const stateful: Readonly<Record<string, Change>> = {
    "an init script": { ...db, agent: { standard: "lsb", provider: null, type: "ledger" } },
    "a unit": { ...db, agent: { standard: "systemd", provider: null, type: "ledger" } },
    "a promoted role": createPromotable("db"),
  };
  for (const [name, created] of Object.entries(stateful)) {
    test(`only the device decides if ${name} would move, and the status says why`, () => {
      const { sim, active, standby } = settled([FENCE_DEVICE, created], WITNESS);
      const row = statusOf(standby).coverage?.find(({ failure }) => failure === WITH_DEVICE);
      assert.ok(sim.witness !== null);
      sim.fenceDevice.mood = "fails";
      sim.witness.troubles.cuts[active.side] += 1;
      sim.partition(1);
      assert.ok(servesThroughout(sim, active, 30_000));
      assert.equal(standby.active.has("ip"), false);
      assert.equal(row?.isCovered, false);
      assert.match(row?.by ?? "", /second level of fencing, because .* db$/);
    });
  }

  const off: Change = { kind: "setProperties", values: { "witness-backs-fencing": "false" } };
  const without: Readonly<Record<string, () => ReturnType<typeof settled>>> = {
    "in a cluster that has switched it off": () => settled([FENCE_DEVICE, off], WITNESS),
    "by a gateway": () => settled([FENCE_DEVICE], { witness: "gateway" }),
  };
  for (const [name, begin] of Object.entries(without)) {
    test(`nothing is taken over ${name}, and the status says so`, () => {
      const { sim, active, standby } = begin();
      assert.equal(isCovered(standby, WITH_DEVICE), false);
      sim.fenceDevice.mood = "fails";
      sim.crash(active.side);
      assert.equal(servesWithin(sim, standby, 30_000), false);
      assert.equal(isCovered(standby, "host crash"), false);
      assert.equal(statusOf(standby).readiness[standby.side]?.state, "notReady");
    });
  }
});

suite("a fence device that lists only the other node", () => {
  test("is not said to fence the lost one", () => {
    const lines: string[] = [];
    const devices = ["a", "b"].map((node) => ({
      ...FENCE_DEVICE,
      id: `power-${node}`,
      parameters: { pcmk_host_list: node },
    }));
    const { sim, active } = settled(devices, { onLine: (line) => lines.push(line) });
    sim.fenceDevice.mood = "fails";
    sim.crash(active.side);
    sim.runMs(10_000);
    const named = lines.flatMap((line) => /fencingBegun .*device=(\S+)/.exec(line)?.[1] ?? []);
    assert.deepEqual(new Set(named), new Set([`power-${active.name}`]));
  });
});

suite("an address that is started long after the peer was lost", () => {
  test("is probed like at a takeover, because the peer may have started it meanwhile", () => {
    const { sim, active, standby } = settled(FIRST_CHANGES, {}, PAIR);
    const setStandby = (value: string): void => {
      const changes: Change[] = [
        { kind: "setNodeAttributes", node: active.name, values: { standby: value } },
      ];
      ask(sim, active.side, { kind: "apply", changes, isDryRun: false, by: "test", atWallMs: 0 });
    };
    for (const { side } of sim.hosts) sim.cutTokens(side, 1);
    sim.runMs(3000);
    setStandby("on");
    assert.ok(servesWithin(sim, standby, 5000));
    sim.runMs(2000);
    // The questions of a start alone are over in this time.
    sim.network.loseRequests(1000);
    setStandby("");
    sim.runMs(120);
    assert.notDeepEqual(statusOf(active).pending, []);
    sim.network.loseRequests(0);
    assert.equal(servesWithin(sim, active, 3000), false);
    sim.crash(standby.side);
    assert.ok(servesWithin(sim, active, 3000));
  });
});

suite("the status of a pair that cannot take over", () => {
  test("a dead host is not said to serve, and one that answers is", () => {
    const { sim, active, standby } = settled(FIRST_CHANGES, WITNESS);
    for (const { side } of sim.hosts) sim.cutTokens(side, 1);
    sim.runMs(5000);
    const stake = () => statusOf(standby).findings.find(({ code }) => code === "peer-away");
    assert.equal(stake()?.affects, "failover");
    stopWitness(sim);
    sim.crash(active.side);
    sim.runMs(20_000);
    assert.deepEqual([stake()?.affects, stake()?.node], ["service", active.name]);
  });

  test("a witness without a record of the peer covers no crash", () => {
    const { sim, active, standby } = settled(FIRST_CHANGES, WITNESS);
    sim.crash(active.side);
    sim.witness?.lose("all");
    sim.runMs(20_000);
    assert.equal(isCovered(standby, "host crash"), false);
    const [found] = statusOf(standby).readiness[standby.side]?.findings ?? [];
    assert.deepEqual([found?.code, found?.severity], ["witness-withholds", "blocks"]);
  });

  test("a resource whose stop failed is failed and blocked, and the fix ends the block", () => {
    const { sim, active } = settled(FIRST_CHANGES);
    active.troubles.set("ip stop", "fails");
    const meta = { "target-role": "Stopped" };
    const change = {
      kind: "updateResource",
      id: "ip",
      meta,
      parameters: {},
      operations: [],
    } as const;
    ask(sim, 0, { kind: "apply", changes: [change], isDryRun: false, by: "test", atWallMs: 0 });
    sim.runMs(3000);
    const told = () =>
      statusOf(active)
        .findings.filter(({ code }) => /resource|ready/.test(code))
        .map(({ code, fix }) => [code, fix]);
    const fix = "lbctl resource cleanup ip";
    assert.deepEqual(told(), [
      ["failed-resource", fix],
      ["blocked-resource", fix],
    ]);
    active.troubles.clear();
    const command = { kind: "cleanup", resource: "ip", node: null } as const;
    ask(sim, 0, { kind: "command", command, by: "test", atWallMs: 0 });
    sim.runMs(3000);
    assert.deepEqual(told(), []);
  });
});

test("a node that has ceded the service shows it on its peer, for as long as that holds it", () => {
  const { sim } = settled(FIRST_CHANGES, {}, PAIR);
  sim.partition(1);
  for (const { side } of sim.hosts) sim.cutCluster(side, 1);
  sim.runMs(10_000);
  sim.partition(-1);
  sim.runMs(10_000);
  const side = sim.hosts[0].active.has("ip") ? 0 : 1;
  const [keeper, loser] = [sim.hosts[side], sim.hosts[otherSide(side)]];
  const shown = () => statusOf(loser).resources.flatMap(({ nodes }) => nodes);
  assert.deepEqual(shown(), [keeper.name, keeper.name]);
  assert.deepEqual(
    statusOf(loser).findings.filter(({ affects }) => affects === "service"),
    [],
  );
  sim.crash(keeper.side);
  sim.runMs(10_000);
  assert.deepEqual(shown(), [loser.name, loser.name]);
});
