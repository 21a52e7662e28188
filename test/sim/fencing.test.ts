import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { Change } from "../../agent/core/model/index.ts";
import { ask, FENCE_DEVICE, PAIR } from "./faults/workload.ts";
import { explainUnstable } from "./judge/stability.ts";
import { Simulation, TWO_NODE } from "./simulation.ts";
import type { FenceMood } from "./world/fence-device.ts";

const OPTIONS = { tokenTimeoutMs: 1000, isSupervised: true, onLine: null } as const;

/** A cluster with an address, a server and a fence device, at rest; the side that serves. */
function settled(seed: number, mood: FenceMood = "works") {
  const sim = new Simulation({ ...OPTIONS, seed, quorum: TWO_NODE });
  sim.startNode(0);
  sim.startNode(1);
  sim.runMs(3000);
  const changes: readonly Change[] = [...PAIR.changes, FENCE_DEVICE];
  ask(sim, 0, { kind: "apply", changes, isDryRun: false, by: "test", atWallMs: 0 });
  sim.runMs(10_000);
  assert.equal(explainUnstable(sim, PAIR.resources), null);
  sim.fenceDevice.isInForce = true;
  sim.fenceDevice.mood = mood;
  const side = sim.hosts[0].active.has("ip") ? 0 : 1;
  return { sim, active: sim.hosts[side], standby: sim.hosts[side === 0 ? 1 : 0] } as const;
}

suite("simulated fencing", () => {
  test("nothing of a crashed host is taken over before it is fenced", () => {
    const { sim, active, standby } = settled(1);
    let fencedBefore = -1;
    sim.crash(active.side);
    const endMs = sim.timeline.nowMs + 10_000;
    sim.runUntil(endMs, () => {
      if (standby.active.has("ip")) fencedBefore = sim.fenceDevice.fenced;
      return fencedBefore >= 0;
    });
    assert.equal(fencedBefore, 1);
  });

  test("a full cut never has two owners, and the node that serves survives", () => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const { sim, active, standby } = settled(seed);
      sim.partition(1);
      const endMs = sim.timeline.nowMs + 20_000;
      sim.runUntil(endMs, () => active.active.has("ip") && standby.active.has("ip"));
      assert.equal(sim.timeline.nowMs, endMs, `seed ${seed}: two owners`);
      assert.deepEqual(
        [active.active.has("ip"), sim.fenceDevice.fenced],
        [true, 1],
        `seed ${seed}`,
      );
      sim.partition(-1);
      sim.runMs(20_000);
      assert.equal(explainUnstable(sim, PAIR.resources), null);
    }
  });

  test("the node that serves also survives where fence agents take seconds", () => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const { sim, active } = settled(seed);
      sim.fenceDevice.slowness = 8;
      sim.partition(1);
      sim.runMs(10_000);
      assert.deepEqual([active.active.has("ip"), sim.fenceDevice.fenced], [true, 1], `${seed}`);
    }
  });

  test("a cut of the heartbeat alone fences nobody, and moves nothing", () => {
    for (let seed = 1; seed <= 5; seed += 1) {
      const { sim, active } = settled(seed);
      sim.cutCluster(0, 1);
      sim.cutCluster(1, 1);
      sim.runMs(60_000);
      assert.deepEqual([sim.fenceDevice.fenced, active.active.has("ip")], [0, true]);
      sim.crash(active.side);
      sim.runMs(5000);
      assert.equal(sim.fenceDevice.fenced, 1);
      sim.cutCluster(0, -1);
      sim.cutCluster(1, -1);
      sim.runMs(30_000);
      assert.equal(explainUnstable(sim, PAIR.resources), null);
    }
  });

  test("with a device that fails or hangs a person has to say that the node is off", () => {
    for (const mood of ["fails", "hangs"] as const) {
      const { sim, active, standby } = settled(2, mood);
      sim.crash(active.side);
      sim.runMs(200_000);
      assert.equal(standby.active.has("ip"), false, mood);
      const request = { kind: "fencing", what: "confirm", node: active.name, by: "test" } as const;
      ask(sim, standby.side, request);
      sim.runMs(1000);
      assert.ok(standby.active.has("ip"), mood);
    }
  });

  test("a device that lies has two owners in a full cut, and one after it", () => {
    const { sim, active, standby } = settled(6, "lies");
    sim.partition(1);
    sim.runMs(20_000);
    assert.deepEqual([active.active.has("ip"), standby.active.has("ip")], [true, true]);
    assert.ok(sim.fenceDevice.hasLied);
    sim.partition(-1);
    sim.runMs(20_000);
    assert.equal(explainUnstable(sim, PAIR.resources), null);
    assert.equal(sim.fenceDevice.hasLied, false);
  });

  test("the time in which a lie is believed runs on the clock of the node that was told it", () => {
    const { sim, active, standby } = settled(8, "lies");
    ask(sim, standby.side, { kind: "fencing", what: "reboot", node: active.name, by: "test" });
    sim.runUntil(60_000, () => standby.agent?.state().fencing.open?.phase === "confirming");
    for (let pauses = 0; pauses < 6; pauses += 1) {
      sim.pause(standby.side, true);
      sim.runMs(400);
      sim.resume(standby.side);
      sim.runMs(650);
    }
    sim.fenceDevice.mood = "fails";
    sim.partition(1);
    sim.runMs(3000);
    assert.deepEqual([active.active.has("ip"), standby.active.has("ip")], [true, true]);
  });

  test("a lie that was found out frees nothing in a later cut", () => {
    const { sim, active, standby } = settled(8, "lies");
    ask(sim, standby.side, { kind: "fencing", what: "reboot", node: active.name, by: "test" });
    sim.runMs(8000);
    assert.equal(sim.fenceDevice.hasLied, false);
    sim.fenceDevice.mood = "fails";
    sim.partition(1);
    sim.runMs(20_000);
    assert.deepEqual([active.active.has("ip"), standby.active.has("ip")], [true, false]);
  });

  test("a node that was lost and is back as it was has not been fenced", () => {
    const { sim, active, standby } = settled(9, "lies");
    const fencing = () => standby.agent?.state().fencing;
    for (const side of [0, 1] as const) sim.cutCluster(side, 1);
    sim.runMs(5000);
    sim.fenceDevice.slowness = 8;
    ask(sim, standby.side, { kind: "fencing", what: "reboot", node: active.name, by: "test" });
    sim.runMs(1);
    for (const side of [0, 1] as const) sim.cutCluster(side, -1);
    sim.runUntil(sim.timeline.nowMs + 120_000, () => fencing()?.records.length === 1);
    assert.match(fencing()?.records[0]?.reason ?? "", /reported success, but . is still running/);
  });

  test("a person has a node fenced that is not heard, although its host answers", () => {
    const { sim, active, standby } = settled(7);
    for (const side of [0, 1] as const) sim.cutCluster(side, 1);
    sim.runMs(5000);
    assert.equal(sim.fenceDevice.fenced, 0);
    const request = { kind: "fencing", what: "reboot", node: active.name, by: "test" } as const;
    ask(sim, standby.side, request);
    sim.runMs(3000);
    assert.equal(sim.fenceDevice.fenced, 1);
    assert.ok(standby.active.has("ip"));
  });

  test("a node that a device has said to be off, and that answers, is fenced again", () => {
    const { sim, active, standby } = settled(8, "lies");
    const request = { kind: "fencing", what: "reboot", node: active.name, by: "test" } as const;
    ask(sim, standby.side, request);
    sim.runMs(1300);
    assert.equal(standby.agent?.state().fencing.open?.phase, "confirming");
    for (const side of [0, 1] as const) sim.cutCluster(side, 1);
    // Waking up for nothing all the time would break a rule.
    sim.runMs(10_000);
    assert.deepEqual([active.active.has("ip"), standby.active.has("ip")], [true, false]);
    assert.match(
      standby.agent?.state().fencing.records[0]?.reason ?? "",
      /success, but .* is still running/,
    );
  });

  test("a node without its agent that comes back in time is not fenced", () => {
    const { sim, active } = settled(3);
    sim.killAgent(active.side);
    sim.runMs(30_000);
    assert.equal(sim.fenceDevice.fenced, 0);
    assert.equal(explainUnstable(sim, PAIR.resources), null);
  });

  test("a node that starts alone fences nobody before a person says so", () => {
    const { sim, active, standby } = settled(5);
    for (const { side } of sim.hosts) sim.crash(side);
    sim.boot(standby.side);
    sim.runMs(60_000);
    assert.deepEqual([sim.fenceDevice.fenced, standby.active.has("ip")], [0, false]);
    const command = { kind: "unblockQuorum" } as const;
    ask(sim, standby.side, { kind: "command", command, by: "test", atWallMs: 0 });
    sim.runMs(3000);
    assert.deepEqual([sim.fenceDevice.fenced, standby.active.has("ip")], [1, true]);
    sim.runMs(20_000);
    assert.ok(active.isUp);
    assert.equal(explainUnstable(sim, PAIR.resources), null);
  });

  test("the power of both hosts is cut: whoever is back first does not fence the other", () => {
    const { sim } = settled(4);
    for (const { side } of sim.hosts) sim.crash(side);
    sim.boot(0);
    sim.runMs(2000);
    sim.boot(1);
    sim.runMs(30_000);
    assert.equal(sim.fenceDevice.fenced, 0);
    assert.equal(explainUnstable(sim, PAIR.resources), null);
  });
});
