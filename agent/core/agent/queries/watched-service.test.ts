import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_ADDRESS } from "../../../../test/support/agent/example-address.ts";
import { EXAMPLE_HELLO } from "../../../../test/support/agent/example-hello.ts";
import { EXAMPLE_RECORD } from "../../../../test/support/agent/example-record.ts";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import {
  type Aside,
  type AsideOrder,
  type Cib,
  type Constraint,
  emptyCib,
  type NameValues,
  type ProbeState,
  subjectKey,
} from "../../model/index.ts";
import { NOT_WATCHED } from "../../service-watch/index.ts";
import { settleServiceWatch } from "../checks/watch-service.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { explainService } from "../status/describe-service.ts";
import { placementsOf } from "./ask-scheduler.ts";
import { restartAttributeOf } from "./stateful-units.ts";
import { describeWatched, hasSameWatchContext } from "./watched-service.ts";

const NOW = 5_000_000;
const LINK = { kind: "link", resource: "", name: "eth0", port: 0 } as const;
const SECOND = { ...EXAMPLE_ADDRESS, id: "second", parameters: { ip: "192.0.2.11" } };
const TOGETHER: Constraint = {
  kind: "colocation",
  id: "together",
  resource: "second",
  withResource: "vip",
  score: 1_000_000,
};

/** Node ip1, which the watch wants to leave, in a ring with ip2. */
function stateOf(constraints: readonly Constraint[], properties: NameValues = {}): AgentState {
  const cib: Cib = {
    ...emptyCib(["ip1", "ip2"]),
    properties: { "stonith-enabled": "false", "service-watch": "move", ...properties },
    resources: [EXAMPLE_ADDRESS, SECOND],
    constraints: [TOGETHER, ...constraints],
  };
  const cause = { subject: LINK, outcome: "failing", detail: "" } as const;
  const trial = { percent: null, result: "better", futile: [] } as const;
  const departure = { node: "ip1", cause, at: NOW, count: 1, hold: "leaving", ...trial } as const;
  const ring = { representative: 1, seq: 4 };
  return {
    ...initialAgent(EXAMPLE_START, NOW, 1),
    cib,
    survey: "done",
    ring: { ring, hasPeer: true, reason: "joined", peerIncarnation: "b" },
    serviceWatch: { ...NOT_WATCHED, departure },
  };
}

suite("the verdict of the service watch", () => {
  for (const [name, node, score, expected] of [
    ["beats an ordinary preference", "ip1", 5000, "ip2"],
    ["yields to an operator's move", "ip1", 1_000_000, "ip1"],
    ["yields to a ban, and leaves the service a node", "ip2", -1_000_000, "ip1"],
  ] as const) {
    test(name, () => {
      const state = stateOf([{ kind: "location", id: "own", resource: "vip", node, score }]);
      const { vip, second } = placementsOf(state, NOW);
      assert.deepEqual([vip, second], [expected, expected]);
    });
  }

  test("nothing is asked where the watch is off", () => {
    const count = (mode: string): number =>
      describeWatched(stateOf([], { "service-watch": mode }), 1).addresses.length;
    assert.deepEqual(["move", "warn", "off"].map(count), [2, 2, 0]);
  });

  test("a server that systemd restarts need not listen while its host is aside", () => {
    const state = stateOf([]);
    const web = { ...SECOND, id: "web", agent: { ...SECOND.agent, type: "apache" } };
    const resources = [{ resource: "web", records: [EXAMPLE_RECORD], repairs: 0 }];
    const running: AgentState = {
      ...state,
      cib: { ...state.cib, resources: [...state.cib.resources, web] },
      localHistory: { ...state.localHistory, resources },
      peerHistory: { ...state.peerHistory, resources },
      meeting: { ...state.meeting, peerHello: EXAMPLE_HELLO },
    };
    const runs = (node: string, cause: AsideOrder["cause"], phase: Aside["phase"]) => {
      const order = { id: "1", node, cause, by: "", forMs: 1, waitMs: 0, drainMs: 0 };
      const aside = { order, phase, reason: "", text: "", connections: 0 } as const;
      const next = { ...running, asides: [{ ...aside, sinceAt: NOW, askedAt: NOW }] };
      const [{ runsHere, runsThere } = assert.fail()] = describeWatched(next, 1).servers;
      return { runsHere, runsThere, isSame: hasSameWatchContext(running, next) };
    };
    const both = { runsHere: true, runsThere: true, isSame: true };
    const changed = { ...both, isSame: false };
    assert.deepEqual(runs("ip1", "unit-restart", "aside"), { ...changed, runsHere: false });
    assert.deepEqual(runs("ip2", "unit-restart", "aside"), { ...changed, runsThere: false });
    assert.deepEqual(runs("ip1", "unit-restart", "draining"), both);
    assert.deepEqual(runs("ip2", "deployment", "aside"), both);
    // A server with data stays where it is, and its host has an attribute meanwhile.
    const attributes = { [restartAttributeOf("web")]: "true" };
    const inPlace = (["localHistory", "peerHistory"] as const).map((side) => {
      const next = { ...running, [side]: { ...running[side], attributes } };
      return describeWatched(next, 1).servers.flatMap((one) => [one.runsHere, one.runsThere]);
    });
    assert.deepEqual(inPlace, [
      [false, true],
      [true, false],
    ]);
  });

  test("the avoidance of a host also ends while no peer takes part in the watch", () => {
    const state = stateOf([]);
    const left = state.serviceWatch.departure ?? assert.fail();
    const alone: AgentState = {
      ...state,
      ring: state.ring && { ...state.ring, hasPeer: false },
      dc: "ip1",
      serviceWatch: { ...NOT_WATCHED, departure: { ...left, hold: "away" } },
    };
    const { serviceWatch } = settleServiceWatch(alone, NOW + 60_000).state;
    assert.equal(serviceWatch.departure?.hold, null);
  });

  test("a server that keeps failing on both hosts is a finding between two crashes", () => {
    const state = stateOf([]);
    const withCrashes = (count: number) => {
      const times = { intervalMs: 30_000, lastFailureAt: NOW, lastFailureAtWallMs: 0 };
      const failcounts = [{ resource: "web", operation: "monitor", count, ...times }];
      return { ...state.localHistory, failcounts };
    };
    const tell = (there: number, afterMs: number) =>
      explainService(
        { ...state, localHistory: withCrashes(9), peerHistory: withCrashes(there) },
        NOW + afterMs,
      ).map(({ text }) => text);
    assert.deepEqual(tell(3, 900), ["web keeps failing on both nodes"]);
    assert.deepEqual([tell(1, 900), tell(9, 10_000)], [[], []]);
  });

  test("a fault is not said to harm nobody beside one that clients meet", () => {
    const page: ProbeState = {
      subject: { kind: "page", resource: "web", name: "http://www/", port: 80 },
      ...{ outcome: "serverError", detail: "503", certainty: "proven", impact: "none" },
      ...{ wasBetter: true, sinceAt: NOW, goodAt: null, provenAt: NOW, heardAt: NOW },
    };
    const answers = { kind: "answers", resource: "web", name: "*", port: 0 } as const;
    const areHarmless = (faults: readonly ProbeState[]): readonly boolean[] => {
      const state = stateOf([]);
      const web = { ...SECOND, id: "web", agent: { ...SECOND.agent, type: "apache" } };
      const cib = { ...state.cib, resources: [...state.cib.resources, web] };
      const resources = [{ resource: "vip", records: [EXAMPLE_RECORD], repairs: 0 }];
      const findings = faults.filter(({ subject }) => subject === answers);
      const probed = faults.filter((one) => !findings.includes(one));
      const probeStates = new Map(probed.map((one) => [subjectKey(one.subject), one]));
      const serviceWatch = { ...NOT_WATCHED, here: { probeStates, findings, clients: null } };
      const localHistory = { ...state.localHistory, resources };
      return explainService({ ...state, cib, localHistory, serviceWatch }, NOW).map(({ text }) =>
        text.includes("No failed client request"),
      );
    };
    assert.deepEqual(areHarmless([page]), [true]);
    const met: ProbeState = { ...page, subject: answers, detail: "40", impact: "some" };
    assert.deepEqual(areHarmless([page, met]), [false, false]);
  });
});
