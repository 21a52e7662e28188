// A peer before the oldest supported release is named and refused, and never taken for a lost one.

import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { describeStatus } from "../../agent/core/agent/index.ts";
import { isReleaseTooOld, OLDEST_PEER } from "../../agent/core/model/index.ts";
import { ask, FIRST_CHANGES, PAIR } from "./faults/workload.ts";
import { Simulation, TWO_NODE } from "./simulation.ts";
import { otherSide } from "./world/network.ts";

const STOP = {
  kind: "command",
  command: { kind: "stopNode", isWholeCluster: false },
  by: "admin",
  atWallMs: 0,
} as const;

/** A pair that serves, after the agent of one host has come back as release 0.8.0. */
function withOld(role: "active" | "standby") {
  const lines: string[] = [];
  const usual = { seed: 1, tokenTimeoutMs: 1000, isSupervised: true, quorum: TWO_NODE };
  const sim = new Simulation({ ...usual, onLine: (line) => lines.push(line) });
  for (const { side } of sim.hosts) sim.startNode(side);
  sim.runMs(3000);
  const changes = [...FIRST_CHANGES, ...PAIR.changes];
  ask(sim, 0, { kind: "apply", changes, isDryRun: false, by: "admin", atWallMs: 0 });
  sim.runMs(10_000);
  const active = sim.hosts.find((host) => host.active.has("ip")) ?? assert.fail("no owner");
  const standby = sim.hosts[otherSide(active.side)];
  const [old, own] = role === "active" ? [active, standby] : [standby, active];
  old.release = "0.8.0";
  lines.length = 0;
  sim.restartAgent(old.side);
  sim.runMs(60_000);
  const state = () => own.agent?.state() ?? assert.fail("no agent");
  const findings = () => describeStatus(state(), own.clockMs()).findings;
  const owners = () => sim.hosts.filter((host) => host.active.has("ip")).map(({ name }) => name);
  return { sim, lines, active, standby, old, own, state, findings, owners };
}

test("releases are compared by their numbers", () => {
  const releases = ["0.1.0", "0.8.12", "0.9.0", "0.9.1-rc.1", "0.10.0", "1.0.0", ""];
  assert.deepEqual(releases.filter(isReleaseTooOld), ["0.1.0", "0.8.12"]);
});

for (const role of ["active", "standby"] as const) {
  suite(`a peer that is too old, on the ${role} host`, () => {
    test("stays a member, gets no message, and nothing starts or stops", () => {
      const { lines, active, old, state, owners } = withOld(role);
      assert.equal(state().ring?.hasPeer, true);
      assert.deepEqual([state().dc, old.agent?.state().meeting.peerHello], [null, null]);
      assert.deepEqual(owners(), [active.name]);
      assert.doesNotMatch(lines.join("\n"), /operation=(start|stop)/);
    });

    test("is named in the status and in the log, and so is the cause of a refused change", () => {
      const { sim, lines, old, own, findings } = withOld(role);
      const named = `${old.name} runs release 0.8.0, but the oldest supported peer is`;
      const found = findings().find(({ code }) => code === "no-agreement");
      assert.ok(found?.text.includes(named));
      assert.ok(findings().every(({ code }) => code !== "peer-away"));
      const changes = [{ kind: "setProperties", values: { "drain-timeout": "5s" } } as const];
      ask(sim, own.side, { kind: "apply", changes, isDryRun: false, by: "admin", atWallMs: 0 });
      sim.runMs(100);
      const told = lines.filter((line) => line.includes(named));
      assert.deepEqual(
        told.map((line) => /meetingStalled|reply/.exec(line)?.[0]),
        ["meetingStalled", "reply"],
      );
    });

    test("leaves the service to this node when it is stopped, and is met after its upgrade", () => {
      const { sim, old, own, findings, owners } = withOld(role);
      sim.noteStopped(old.side);
      ask(sim, old.side, STOP);
      sim.runMs(20_000);
      assert.deepEqual([old.agent, owners()], [null, [own.name]]);
      old.release = OLDEST_PEER;
      sim.startNode(old.side);
      sim.runMs(20_000);
      assert.notEqual(old.agent?.state().dc ?? null, null);
      assert.ok(findings().every(({ code }) => code !== "no-agreement"));
    });

    test("does not keep the standby from taking over after a crash", () => {
      const { sim, active, standby, owners } = withOld(role);
      sim.crash(active.side);
      sim.runMs(10_000);
      assert.deepEqual(owners(), [standby.name]);
    });
  });
}
