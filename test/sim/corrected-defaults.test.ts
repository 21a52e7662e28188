// The defaults that earlier releases wrote are corrected once, when both nodes are upgraded.

import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { stepAgent } from "../../agent/core/agent/index.ts";
import { applyChanges, firstCib } from "../../agent/core/configuration/index.ts";
import { type Cib, type NameValues, withoutProperties } from "../../agent/core/model/index.ts";
import { ask, FIRST_CHANGES, WARM } from "./faults/workload.ts";
import { Simulation, TWO_NODE } from "./simulation.ts";
import { otherSide } from "./world/network.ts";

const TIMEOUT = "witness-promise-timeout";
const NODES = ["a", "b"];

/** A configuration as an earlier release stored it, with these values of the two properties. */
function storedWith(values: NameValues): Cib {
  const context = { stamp: { by: "admin", atWallMs: 0 }, nodes: NODES };
  const made = applyChanges(firstCib(NODES), [...FIRST_CHANGES, ...WARM.changes], context);
  assert.ok(made.kind === "changed");
  const kept = withoutProperties(made.cib, [TIMEOUT, "protect-edits"]);
  return { ...kept, properties: { ...kept.properties, ...values } };
}

/** Two stopped hosts with that configuration on their disks. */
function pairWith(cib: Cib) {
  const lines: string[] = [];
  const usual = { seed: 1, tokenTimeoutMs: 1000, isSupervised: false, quorum: TWO_NODE };
  const sim = new Simulation({ ...usual, witness: "etcd", onLine: (line) => lines.push(line) });
  for (const { disk } of sim.hosts) disk.content.cib = cib;
  const start = () => {
    for (const { side } of sim.hosts) sim.startNode(side);
    sim.runMs(10_000);
  };
  const rebootBoth = () => {
    for (const { side } of sim.hosts) sim.crash(side);
    for (const { side } of sim.hosts) sim.boot(side);
    sim.runMs(20_000);
  };
  const set = (values: NameValues) => {
    const changes = [{ kind: "setProperties", values } as const];
    ask(sim, 0, { kind: "apply", changes, isDryRun: false, by: "admin", atWallMs: 0 });
    sim.runMs(1000);
  };
  const onDisks = (name: string) => sim.hosts.map(({ disk }) => disk.content.cib?.properties[name]);
  const corrections = () => lines.filter((line) => /cibCommitted .*corrects/.test(line));
  return { sim, lines, start, rebootBoth, set, onDisks, corrections };
}

const OF_INIT = { [TIMEOUT]: "20s", "protect-edits": "true" };

suite("the defaults of an earlier release", () => {
  test("a new cluster has no timeout of promises, and needs no correction", () => {
    const { start, onDisks, corrections } = pairWith(storedWith(firstCib(NODES).properties));
    start();
    assert.deepEqual([onDisks(TIMEOUT), corrections()], [[undefined, undefined], []]);
  });

  test("the timeout that it wrote is removed once, and the journal says so", () => {
    const { start, rebootBoth, onDisks, corrections } = pairWith(storedWith(OF_INIT));
    start();
    assert.deepEqual(onDisks(TIMEOUT), [undefined, undefined]);
    rebootBoth();
    assert.equal(corrections().length, 1);
    assert.match(corrections().join(), /by="the cluster".*witness-promise-timeout is 0/);
  });

  test("a host that runs alone and is then cut off stays the only owner", () => {
    const { sim, start } = pairWith(storedWith(OF_INIT));
    start();
    const active = sim.hosts.find((host) => host.active.has("ip")) ?? assert.fail();
    const standby = sim.hosts[otherSide(active.side)];
    sim.crash(standby.side);
    sim.runMs(20_000);
    (sim.witness ?? assert.fail()).troubles.cuts[active.side] += 1;
    sim.partition(1);
    sim.boot(standby.side);
    sim.runMs(90_000);
    assert.deepEqual([active.active.has("ip"), standby.active.has("ip")], [true, false]);
  });

  test("protect-edits is written out, and stays so when it is unset", () => {
    const { start, set, onDisks, corrections } = pairWith(storedWith({}));
    start();
    set({ "protect-edits": "" });
    assert.deepEqual([onDisks("protect-edits"), corrections().length], [["true", "true"], 1]);
  });

  test("values that an operator had chosen stay", () => {
    const chosen = { [TIMEOUT]: "30s", "protect-edits": "false" };
    const { start, onDisks, corrections } = pairWith(storedWith(chosen));
    start();
    assert.deepEqual([onDisks(TIMEOUT)[0], onDisks("protect-edits")[0]], ["30s", "false"]);
    assert.deepEqual(corrections(), []);
  });

  test("the same timeout stays if an operator sets it afterwards", () => {
    const { sim, start, rebootBoth, set, onDisks } = pairWith(storedWith(OF_INIT));
    start();
    set({ [TIMEOUT]: "20s" });
    rebootBoth();
    assert.deepEqual(onDisks(TIMEOUT), ["20s", "20s"]);
    set({ [TIMEOUT]: "" });
    assert.deepEqual(sim.hosts[0].disk.content.cib?.nodes, firstCib(NODES).nodes);
  });

  test("a node that is alone changes nothing", () => {
    const { sim, onDisks } = pairWith(storedWith(OF_INIT));
    sim.startNode(0);
    sim.runMs(30_000);
    assert.deepEqual(onDisks(TIMEOUT), ["20s", "20s"]);
  });

  test("nothing changes beside a peer that is not upgraded", () => {
    const { sim, start } = pairWith(storedWith(OF_INIT));
    start();
    const dc = sim.hosts.find(({ agent, name }) => agent?.state().dc === name) ?? assert.fail();
    const state = dc.agent?.state() ?? assert.fail();
    const upgraded = state.meeting.peerHello ?? assert.fail();
    const { hasSafeDefaults: _, ...older } = upgraded;
    const isWritten = [older, upgraded].map((peerHello) => {
      const before = {
        ...state,
        cib: storedWith(OF_INIT),
        meeting: { ...state.meeting, peerHello },
      };
      const { effects } = stepAgent(before, { kind: "timePassed", wallMs: 0 }, dc.clockMs());
      return effects.some(({ kind }) => kind === "writeCib");
    });
    assert.deepEqual(isWritten, [false, true]);
  });

  test("a correction that no disk takes is not repeated until the nodes meet again", () => {
    const { sim, lines, rebootBoth, onDisks } = pairWith(storedWith(OF_INIT));
    for (const { side } of sim.hosts) sim.startNode(side);
    sim.runUntil(10_000, () => sim.hosts.some(({ agent }) => agent?.state().meeting.sentHello));
    for (const { disk } of sim.hosts) disk.mood = "failing";
    sim.runMs(10_000);
    const failed = lines.filter((line) => line.includes("cibWriteFailed")).length;
    assert.ok(failed > 0 && failed < 10, `${failed} writes failed`);
    for (const { disk } of sim.hosts) disk.mood = "well";
    rebootBoth();
    assert.deepEqual(onDisks(TIMEOUT), [undefined, undefined]);
  });
});
