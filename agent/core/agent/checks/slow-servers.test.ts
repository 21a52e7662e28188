import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_RECORD } from "../../../../test/support/agent/example-record.ts";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { type AgentEffect, type Cib, emptyCib, type NameValues } from "../../model/index.ts";
import { toAnswer } from "../../service-watch/index.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { explainSlow } from "../status/describe-service.ts";
import { stepAgent } from "../step-agent.ts";
import { acceptPeerWaiting, acceptWaiting } from "./slow-servers.ts";

const NOW = 5_000_000;
const AGENT = { standard: "ocf", provider: "heartbeat", type: "apache" } as const;

function withServer(meta: NameValues = {}, resourceDefaults: NameValues = {}): AgentState {
  const state = initialAgent(EXAMPLE_START, NOW, 1);
  const base = { kind: "primitive", id: "web", parameters: {}, operations: [] } as const;
  const resources = [{ ...base, agent: AGENT, meta }];
  const cib: Cib = { ...emptyCib(["ip1", "ip2"]), resources, resourceDefaults };
  return { ...state, cib };
}

/** What becomes of connections that wait, told once a second. */
function wait(state: AgentState, times: readonly number[]) {
  let next = state;
  const effects = times.map((forMs, second): readonly string[] => {
    const step = acceptWaiting(next, { resource: "web", forMs }, NOW + second * 1000);
    next = step.state;
    return step.effects.map(nameOf);
  });
  return { state: next, effects };
}

/** The same as the peer reports it, with the last report at `NOW`. */
function hear(state: AgentState, times: readonly number[]): AgentState {
  return times.reduce(
    (next, forMs) => acceptPeerWaiting(next, { resource: "web", forMs }, NOW).state,
    state,
  );
}

function nameOf(effect: AgentEffect): string {
  return effect.kind === "log" ? effect.event : effect.kind;
}

suite("connections that wait for a server", () => {
  test("make the monitor be called at once, and every 5 s while it lasts", () => {
    const { effects } = wait(withServer(), [1050, 2050, 3050, 4050, 5050, 6050, 0, 0]);
    assert.deepEqual(effects, [
      ["monitorNow"],
      ["serverSlow"],
      ...[[], [], []],
      ["monitorNow"],
      ["serverTakesConnections"],
      [],
    ]);
  });

  test("alarm nobody if they are gone at the next look, as in a burst of requests", () => {
    assert.deepEqual(wait(withServer(), [1050, 0]).effects, [["monitorNow"], []]);
    assert.deepEqual(explainSlow(wait(withServer(), [1050]).state, NOW), []);
    assert.deepEqual(explainSlow(hear(withServer(), [1050]), NOW), []);
  });

  test("make the service watch look closer at its pages", () => {
    const subject = { kind: "page", resource: "web", name: "http://www/", port: 80 } as const;
    const answers = [toAnswer(subject, "ok")];
    const calm = stepAgent(withServer(), { kind: "serviceAnswered", answers }, NOW).state;
    const paceAfter = (forMs: number) =>
      stepAgent(
        calm,
        { kind: "connectionsWait", resource: "web", forMs },
        NOW + 60_000,
      ).state.serviceWatch.focus.map(({ everyMs }) => everyMs);
    assert.deepEqual([paceAfter(400), paceAfter(1050)], [[], [250]]);
  });

  const rows: readonly (readonly [string, NameValues, NameValues, readonly number[]])[] = [
    ["by default", {}, {}, [1000, 2000, 3000]],
    ["of its own", { "answer-within": "2s" }, { "answer-within": "0" }, [2000, 3000]],
    ["of the defaults", {}, { "answer-within": "3s" }, [3000]],
    ["of 0, which is off", { "answer-within": "0" }, {}, []],
  ];
  for (const [name, meta, defaults, called] of rows) {
    test(`may wait for a time ${name}`, () => {
      const found = [400, 1000, 2000, 3000].filter((forMs) => {
        const { effects } = wait(withServer(meta, defaults), [forMs]);
        return effects.flat().includes("monitorNow");
      });
      assert.deepEqual(found, called);
    });
  }

  test("are told to people on both nodes, and forgotten when nobody repeats it", () => {
    const here = wait(withServer(), [1000, 2000]).state;
    const words = "is busy or hangs. Connections have waited for 2 s. A health check is running";
    const told = (state: AgentState, now = NOW) => explainSlow(state, now).map(({ text }) => text);
    assert.deepEqual(told(here, NOW + 1000), [`web on ip1 ${words}`]);
    const there = hear(withServer(), [1000, 2000]);
    assert.deepEqual(told(there), [`web on ip2 ${words}`]);
    assert.deepEqual(told(there, NOW + 5000), []);
    const over = acceptPeerWaiting(there, { resource: "web", forMs: 0 }, NOW + 1000).state;
    assert.deepEqual(told(over, NOW + 1000), []);
  });

  test("mean that it is busy once its monitor would have found out that it hangs", () => {
    const told = (state: AgentState) => explainSlow(state, NOW).map(({ text }) => text);
    const long = hear(withServer(), [43_000, 44_000]);
    const waited = "Connections have waited for 44 s";
    const busy = `has more clients than it can serve. ${waited}`;
    assert.deepEqual(told(long), [`web on ip2 ${busy}`]);
    const outcome = { kind: "exited", status: 1 } as const;
    const record = { ...EXAMPLE_RECORD, operation: "monitor", intervalMs: 10_000, outcome };
    const resources = [{ resource: "web", records: [record], repairs: 0 }];
    const failed = { ...long.peerHistory, resources };
    const unknown = `is busy or hangs. ${waited}. A health check is running`;
    assert.deepEqual(told({ ...long, peerHistory: failed }), [`web on ip2 ${unknown}`]);
  });

  test("on the peer are over with the ring in which it told of them", () => {
    const here = wait(withServer(), [2000]).state;
    const both = acceptPeerWaiting(here, { resource: "web", forMs: 2000 }, NOW).state;
    const report = {
      kind: "ringChanged",
      ring: { representative: 1, seq: 9 },
      members: ["ip1"],
      reason: "tokenLost",
      peerIncarnation: null,
      hasPeerReleased: false,
    } as const;
    const { slowServers } = stepAgent(both, { kind: "heartbeat", report }, NOW).state;
    assert.deepEqual(slowServers, here.slowServers);
  });

  test("of a resource that is not configured are nobody's", () => {
    const state = withServer();
    const step = acceptWaiting(state, { resource: "other", forMs: 9000 }, NOW);
    assert.deepEqual([step.state, step.effects], [state, []]);
  });
});
