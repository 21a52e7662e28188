import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { type Cib, type WatchdogFacts, WITHOUT_END_MS } from "../../model/index.ts";
import { leastWaitMs, resetWaitMs, usesWatchdog } from "../queries/watchdog-wait.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { describeStatus } from "../status/describe-status.ts";

const WATCHDOG = { device: "/run/mock-watchdog/feed", timeoutMs: null };
const WORKS: WatchdogFacts = { timeoutMs: 15_000, problem: "" };
const BROKEN: WatchdogFacts = { timeoutMs: 0, problem: "/dev/watchdog: does not exist" };

/** Two nodes that have seen each other, with these properties. */
function stateWith(
  properties: Readonly<Record<string, string>>,
  { here = WORKS, there = WORKS, isConfigured = true } = {},
): AgentState {
  const { config } = EXAMPLE_START;
  const start = {
    ...EXAMPLE_START,
    config: isConfigured ? { ...config, watchdog: WATCHDOG } : config,
  };
  const state = initialAgent(start, 0, 0);
  const cib: Cib = { ...state.cib, properties: { ...state.cib.properties, ...properties } };
  const selfFencing = { ...state.selfFencing, here, there };
  return { ...state, cib, selfFencing, wereBothSeen: true };
}

const ON = { "stonith-enabled": "true", "stonith-watchdog-timeout": "30s" };

suite("self-fencing: when it is in force", () => {
  const rows = [
    ["asked for in the properties and in cluster.yaml", ON, true, true],
    ["cluster.yaml names no watchdog", ON, false, false],
    ["stonith-enabled is false", { ...ON, "stonith-enabled": "false" }, true, false],
    ["stonith-watchdog-timeout is 0", { ...ON, "stonith-watchdog-timeout": "0" }, true, false],
    ["the watchdog says how long", { ...ON, "stonith-watchdog-timeout": "-1" }, true, true],
  ] as const;
  for (const [what, properties, isConfigured, expected] of rows) {
    test(`${what}: ${expected ? "yes" : "no"}`, () => {
      assert.equal(usesWatchdog(stateWith(properties, { isConfigured })), expected);
    });
  }
});

suite("self-fencing: how long a lost node is left", () => {
  const { tokenTimeoutMs } = EXAMPLE_START.config;
  const rows = [
    ["30s", WORKS, 30_000],
    ["-1", WORKS, 30_000],
    ["5s", WORKS, leastWaitMs(15_000, tokenTimeoutMs)],
    ["30s", BROKEN, null],
  ] as const;
  for (const [asked, there, expected] of rows) {
    test(`${asked}, with a watchdog of ${there.timeoutMs} ms: ${expected} ms`, () => {
      const properties = { ...ON, "stonith-watchdog-timeout": asked };
      assert.equal(resetWaitMs(stateWith(properties, { there })), expected);
    });
  }

  test("a peer that was never seen is left what the property says", () => {
    const unseen = { ...stateWith(ON, { here: BROKEN, there: BROKEN }), wereBothSeen: false };
    assert.equal(resetWaitMs(unseen), 30_000);
  });
});

suite("self-fencing in the status", () => {
  test("both watchdogs and the wait are shown, and a stuck resource is covered", () => {
    const { watchdogs, coverage = [], warnings } = describeStatus(stateWith(ON), 0);
    assert.deepEqual(watchdogs, {
      waitMs: 30_000,
      nodes: ["ip1", "ip2"].map((node) => ({ node, ...WORKS })),
    });
    const stuck = coverage.find(({ failure }) => failure === "a resource cannot be stopped");
    assert.deepEqual([stuck?.isCovered, stuck?.outageMs], [true, 30_000]);
    assert.ok(!warnings.some((line) => line.includes("watchdog")));
  });

  test("one that does not work is named, and nothing is called covered by it", () => {
    const {
      watchdogs,
      coverage = [],
      findings,
    } = describeStatus(stateWith(ON, { there: BROKEN }), 0);
    assert.equal(watchdogs?.waitMs, WITHOUT_END_MS);
    const crash = coverage.find(({ failure }) => failure === "host crash");
    assert.deepEqual([crash?.isCovered, crash?.outageMs], [false, WITHOUT_END_MS]);
    const trouble = findings.find(({ code }) => code === "watchdog-trouble");
    assert.equal(trouble?.text, "The watchdog of ip2 has a problem: /dev/watchdog: does not exist");
  });

  test("without it nothing of it is shown", () => {
    const status = describeStatus(stateWith({ "stonith-enabled": "false" }), 0);
    assert.equal(status.watchdogs, null);
  });
});
