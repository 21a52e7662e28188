import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { ask, FIRST_CHANGES, PAIR } from "./faults/workload.ts";
import { explainUnstable } from "./judge/stability.ts";
import { Violation } from "./judge/violation.ts";
import { Simulation, TWO_NODE } from "./simulation.ts";

const OPTIONS = { seed: 3, tokenTimeoutMs: 1000, isSupervised: true, onLine: null } as const;

/** A cluster with an address and a server, at rest; the side that has them. */
function settled(
  isSupervised = true,
  tokenTimeoutMs = 1000,
): { readonly sim: Simulation; readonly side: 0 | 1 } {
  const sim = new Simulation({ ...OPTIONS, tokenTimeoutMs, isSupervised, quorum: TWO_NODE });
  sim.startNode(0);
  sim.startNode(1);
  sim.runMs(3000);
  const changes = [...FIRST_CHANGES, ...PAIR.changes];
  ask(sim, 0, { kind: "apply", changes, isDryRun: false, by: "test", atWallMs: 0 });
  sim.runMs(10_000);
  assert.equal(explainUnstable(sim, PAIR.resources), null);
  return { sim, side: sim.hosts[0].active.has("ip") ? 0 : 1 };
}

/** What `lbctl status` says of pauses on a node. */
function pausesTold(sim: Simulation, side: 0 | 1): string {
  const texts: string[] = [];
  sim.hosts[side].agent?.ask({ kind: "getStatus" }, (reply) => {
    if (reply.kind !== "status") return;
    for (const { code, text } of reply.status.findings)
      if (code === "node-paused") texts.push(text);
  });
  return texts.join("; ");
}

function ownersOf(sim: Simulation, resource: string): readonly string[] {
  return sim.hosts.filter(({ active }) => active.has(resource)).map(({ name }) => name);
}

suite("simulated cluster", () => {
  test("a crashed host is replaced within the token timeout and 120 ms", () => {
    const { sim, side } = settled();
    const crashedAtMs = sim.timeline.nowMs;
    sim.crash(side);
    sim.runUntil(crashedAtMs + 5000, () => ownersOf(sim, "ip").length === 1);
    const outageMs = sim.timeline.nowMs - crashedAtMs;
    assert.ok(outageMs <= 1120, `outage ${outageMs} ms`);
  });

  test("a cut of the heartbeat alone moves nothing, however long it lasts", () => {
    const { sim, side } = settled();
    sim.cutTokens(0, 1);
    sim.cutTokens(1, 1);
    sim.runMs(600_000);
    assert.deepEqual(ownersOf(sim, "ip"), [sim.hosts[side].name]);
    sim.cutTokens(0, -1);
    sim.cutTokens(1, -1);
    sim.runMs(5000);
    assert.equal(explainUnstable(sim, PAIR.resources), null);
  });

  test("after a partition one owner is left within 500 ms", () => {
    const { sim } = settled();
    sim.partition(1);
    sim.runMs(10_000);
    assert.equal(ownersOf(sim, "ip").length, 2);
    sim.partition(-1);
    sim.runMs(500);
    assert.equal(ownersOf(sim, "ip").length, 1);
    sim.runMs(5000);
    assert.equal(explainUnstable(sim, PAIR.resources), null);
  });

  for (const isSupervised of [true, false]) {
    const words = isSupervised ? "under a supervisor" : "without supervisor";
    test(`a killed agent ${words} leaves one owner of the address at most`, () => {
      const { sim, side } = settled(isSupervised);
      sim.killAgent(side);
      sim.runMs(10_000);
      assert.equal(ownersOf(sim, "ip").length, 1);
    });
  }

  for (const tokenTimeoutMs of [1000, 5000]) {
    test(`with a token of ${tokenTimeoutMs} ms both nodes tell of a pause for an hour`, () => {
      const { sim, side } = settled(true, tokenTimeoutMs);
      const { name } = sim.hosts[side];
      sim.pause(side);
      sim.runMs(4000);
      sim.resume(side);
      sim.runMs(2000);
      const isStill = ownersOf(sim, "ip").includes(name);
      assert.equal(isStill, tokenTimeoutMs > 4000, "a pause below the timeout moves nothing");
      for (const host of [0, 1] as const) {
        assert.match(pausesTold(sim, host), new RegExp(`^${name} was paused for 4\\.\\d s at `));
      }
      sim.runMs(3_600_000);
      assert.equal(pausesTold(sim, 0) + pausesTold(sim, 1), "");
    }).timeout(1_800_000);
  }

  test("an agent that hung is told apart from its host", () => {
    const { sim, side } = settled();
    sim.hangAgent(side);
    sim.runMs(5000);
    sim.unhangAgent(side);
    sim.runMs(2000);
    const { name } = sim.hosts[side];
    for (const host of [0, 1] as const) {
      assert.match(pausesTold(sim, host), new RegExp(`^The agent of ${name} was paused for `));
    }
  });

  test("a node that says goodbye is replaced without a timeout", () => {
    const { sim, side } = settled();
    const command = { kind: "stopNode", isWholeCluster: false } as const;
    ask(sim, side, { kind: "command", command, by: "test", atWallMs: 0 });
    const endMs = sim.timeline.nowMs + 900;
    sim.runUntil(endMs, () => sim.hosts[side].agent === null);
    const leftAtMs = sim.timeline.nowMs;
    sim.runUntil(endMs, () => ownersOf(sim, "ip").length === 1);
    assert.ok(sim.timeline.nowMs - leftAtMs < 100, "taken over at once");
  });

  test("changes on both nodes at once both land", () => {
    const { sim } = settled();
    for (const side of [0, 1] as const) {
      const values = { [`by-${side}`]: "x" };
      const change = { kind: "setNodeAttributes", node: "a", values } as const;
      ask(sim, side, { kind: "apply", changes: [change], isDryRun: false, by: "", atWallMs: 0 });
    }
    sim.runMs(1000);
    for (const { agent } of sim.hosts) {
      const attributes = agent?.state().cib.nodes.find(({ name }) => name === "a")?.attributes;
      assert.deepEqual(attributes, { "by-0": "x", "by-1": "x" });
    }
  });

  test("a change that is written while the nodes meet never replaces a newer configuration", () => {
    const { sim } = settled();
    const change = (side: 0 | 1, color: string): void => {
      const values = { color };
      const change = { kind: "setNodeAttributes", node: "a", values } as const;
      ask(sim, side, { kind: "apply", changes: [change], isDryRun: false, by: "me", atWallMs: 0 });
    };
    sim.cutCluster(0, 1);
    sim.cutCluster(1, 1);
    sim.runMs(3000);
    for (const color of ["red", "blue", "green"]) change(0, color);
    sim.runMs(1000);
    sim.hosts[1].disk.mood = "slow";
    change(1, "grey");
    sim.cutCluster(0, -1);
    sim.cutCluster(1, -1);
    sim.runMs(20_000);
    const colors = sim.hosts.map(({ agent }) => agent?.state().cib.nodes[0]?.attributes["color"]);
    assert.deepEqual(colors, ["grey", "grey"], "it was made last");
    assert.equal(sim.hosts[1].disk.content.setAside.length, 1);
    const losses = sim.hosts.map(({ agent }) => agent?.state().losses.here);
    assert.deepEqual(losses, [[], []]);
  });

  test("a suspicion with nothing to ask for does not wake the agent all the time", () => {
    const sim = new Simulation({
      ...OPTIONS,
      tokenTimeoutMs: 5000,
      quorum: TWO_NODE,
    });
    sim.startNode(0);
    sim.startNode(1);
    sim.runMs(3000);
    sim.partition(1);
    sim.runMs(20_000); // More than 250 wakes in a second would break a check.
  });

  test("the time with two owners is measured, and that without one", () => {
    const { sim, side } = settled();
    const { two, outagesMs } = sim.owners;
    sim.partition(1);
    sim.runMs(10_000);
    sim.partition(-1);
    sim.runMs(10_000);
    assert.ok(two.inCutMs > 8000 && two.inCutMs < 9500, `in the cut: ${two.inCutMs} ms`);
    assert.ok(two.afterCutMs > 0 && two.afterCutMs < 500, `after it: ${two.afterCutMs} ms`);
    assert.equal(two.otherwiseMs, 0);
    assert.deepEqual(outagesMs, []);
    const owner = sim.hosts[0].active.has("ip") ? 0 : 1;
    sim.crash(owner);
    sim.runMs(10_000);
    assert.equal(outagesMs.length, 1, `side ${side} had it first`);
    assert.ok((outagesMs[0] ?? 0) < 1200, `outage ${outagesMs[0]} ms`);
  });

  test("a gateway lets both nodes serve in a cut that it is no part of", () => {
    for (const isReached of [true, false]) {
      const sim = new Simulation({ ...OPTIONS, quorum: TWO_NODE, witness: "gateway" });
      for (const side of [0, 1] as const) sim.startNode(side);
      sim.runMs(3000);
      const changes = [...FIRST_CHANGES, ...PAIR.changes];
      ask(sim, 0, { kind: "apply", changes, isDryRun: false, by: "test", atWallMs: 0 });
      sim.runMs(10_000);
      const owner = sim.hosts[0].active.has("ip") ? 0 : 1;
      if (!isReached && sim.witness !== null) sim.witness.troubles.cuts[owner] += 1;
      sim.partition(1);
      sim.runMs(20_000);
      assert.equal(ownersOf(sim, "ip").length, isReached ? 2 : 1);
      assert.equal(sim.owners.two.inCutMs > 0, isReached, "never two at once without the gateway");
    }
  });

  test("a lone node that waits for its peer starts nothing", () => {
    const quorum = { ...TWO_NODE, waitsForAll: true, aloneAfterMs: null };
    const sim = new Simulation({ ...OPTIONS, quorum });
    sim.startNode(0);
    sim.runMs(600_000);
    assert.equal(sim.hosts[0].agent?.state().wasQuorate, false);
  });
});

suite("checks", () => {
  test("an address on both nodes of one ring is found", () => {
    const { sim, side } = settled();
    const other = sim.hosts[side === 0 ? 1 : 0];
    assert.throws(() => other.activate("ip", "192.0.2.10"), Violation);
  });

  suite("an address that a renewal has put back", () => {
    const request = {
      ip: "192.0.2.10",
      prefixLength: 24,
      nic: "eth0",
      broadcast: null,
      label: null,
    };
    const add = ({ addresses }: Simulation["hosts"][0]): void => {
      addresses.name(request.ip, "ip");
      addresses.perform({ kind: "add", request, lifetimeSec: 1, isFresh: true });
    };

    test("may meet a start, for 0.1 s only", () => {
      const { sim, side } = settled();
      sim.hosts[side].putBack.add("ip");
      add(sim.hosts[side === 0 ? 1 : 0]);
      assert.throws(() => sim.runMs(500), /ip has two owners for 100 ms/);
    });

    test("excuses nothing once it has been repaired", () => {
      const { sim, side } = settled();
      sim.hosts[side].putBack.add("ip");
      add(sim.hosts[side]);
      assert.throws(() => add(sim.hosts[side === 0 ? 1 : 0]), /ip became active/);
    });
  });

  test("a server on both nodes of one ring is found", () => {
    const { sim, side } = settled();
    const other = sim.hosts[side === 0 ? 1 : 0];
    assert.throws(() => other.activate("web", null), Violation);
  });

  test("an address that stays on both nodes after a partition is found", () => {
    const { sim } = settled();
    sim.partition(1);
    sim.runMs(10_000);
    // Without tokens and notices nobody drops it, although each host could hear the other.
    for (const side of [0, 1] as const) sim.cutTokens(side, 1);
    sim.network.sendNotice = () => {};
    sim.partition(-1);
    sim.runMs(2900);
    assert.throws(() => sim.runMs(500), /ip has two owners for 3000 ms/);
  });

  test("an address that comes up during a cut of the heartbeat alone is found", () => {
    const { sim, side } = settled();
    sim.cutTokens(0, 1);
    sim.cutTokens(1, 1);
    sim.runMs(10_000);
    const other = sim.hosts[side === 0 ? 1 : 0];
    assert.throws(() => other.activate("ip", "192.0.2.10"), Violation);
  });

  test("a start of a node that still waits for its peer is found", () => {
    const quorum = { ...TWO_NODE, waitsForAll: true, aloneAfterMs: null };
    const sim = new Simulation({ ...OPTIONS, quorum });
    sim.startNode(0);
    sim.runMs(10_000);
    assert.throws(() => sim.checks.noteRun(sim.hosts[0], START), /without quorum/);
  });

  test("a start after a failed stop on the other node is found", () => {
    const { sim, side } = settled();
    const other = sim.hosts[side === 0 ? 1 : 0];
    const stop = { ...START, operation: "stop" };
    sim.checks.noteEnd(sim.hosts[side], stop, { kind: "timedOut" });
    assert.throws(() => sim.checks.noteRun(other, START), /whose stop failed/);
  });

  test("an address that stays without an agent, beside a working peer, is found", () => {
    const { sim, side } = settled();
    sim.hosts[side].heartbeat?.send({ kind: "keepAddresses", ips: ["192.0.2.10"] });
    sim.hangAgent(side);
    assert.throws(() => sim.runMs(4000), /has ip, and no working agent/);
  });

  test("an address that is dropped for nobody is found", () => {
    const { sim, side } = settled();
    sim.crash(side === 0 ? 1 : 0);
    sim.hangAgent(side);
    sim.runMs(6000);
    assert.throws(() => sim.hosts[side].deactivate("ip"), /drops ip, which . cannot take/);
  });

  test("a configuration that loses a change saved on both nodes is found", () => {
    const { sim } = settled();
    const [first] = sim.hosts;
    const cib = first.agent?.state().cib;
    assert.ok(cib !== undefined);
    const stranger = { ...cib, lineage: [], lastChange: { atWallMs: 9, by: "nobody" } };
    assert.throws(() => sim.checks.noteCibOnDisk(first, stranger), /lost 0.1.0/);
  });

  test("a change that is acknowledged and not on disk is found", () => {
    const { sim } = settled();
    assert.throws(() => sim.checks.noteAcknowledged("0.99.0", ["a"]), /acknowledged as saved on a/);
  });
});

const START = {
  resource: "web",
  agent: { standard: "ocf", provider: "heartbeat", type: "apache" },
  operation: "start",
  intervalMs: 0,
  timeoutMs: 20_000,
  parameters: {},
  digest: "",
  expectedStatus: 0,
  checkLevel: 0,
  onFail: "restart",
} as const;
