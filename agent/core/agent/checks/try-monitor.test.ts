import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_CONFIG } from "../../../../test/support/agent/example-start.ts";
import {
  type ApiReply,
  type Change,
  type Cib,
  emptyCib,
  emptyHistory,
  type OperationRecord,
  type OperationRequest,
} from "../../model/index.ts";
import { planOperation } from "../../scheduler/index.ts";
import { planChanges } from "../changes/plan-changes.ts";
import { acceptRequest } from "../dispatch/requests.ts";
import { type AgentState, type AgentStep, initialAgent } from "../state/agent-state.ts";
import { stepAgent } from "../step-agent.ts";

const CIB: Cib = {
  ...emptyCib(["ip1", "ip2"]),
  properties: { "stonith-enabled": "false", "no-quorum-policy": "ignore" },
  resources: [
    {
      kind: "primitive",
      id: "web",
      agent: { standard: "ocf", provider: "heartbeat", type: "Dummy" },
      parameters: {},
      meta: {},
      operations: [],
    },
  ],
};

const NOW = 5_000_000;

/** The start of `web`, as the scheduler orders it. */
const START: OperationRequest = planOperation(CIB, "web", "start") ?? assert.fail("web: no start");

/** A node on which `web` runs as it is configured. */
function running(): AgentState {
  const { operation, intervalMs, digest } = START;
  const started: OperationRecord = {
    operation,
    intervalMs,
    digest,
    callId: 1,
    outcome: { kind: "exited", status: 0 },
    expectedStatus: 0,
    changedAt: NOW - 1000,
    changedAtWallMs: 0,
    ranForMs: 10,
    reason: "",
  };
  const start = { config: EXAMPLE_CONFIG, localNode: "ip1", release: "1.0.0", configHash: "c" };
  const state = initialAgent({ ...start, cib: CIB, setAside: [], diskProblem: null }, NOW, NOW);
  const resources = [{ resource: "web", records: [started], repairs: 0 }];
  return { ...state, localHistory: { ...emptyHistory("ip1"), resources } };
}

function trialsOf(state: AgentState, change: Change) {
  const request = { kind: "apply", changes: [change], isDryRun: true, by: "", atWallMs: NOW };
  const reply = planChanges(state, { ...request, kind: "apply" }, NOW);
  assert.ok(reply.kind === "applied", JSON.stringify(reply));
  return (reply.forecast?.trials ?? []).map(({ node, order, isRestarted = false }) => {
    return `${node} ${order.resource} ${order.intervalMs} ${order.checkLevel} ${isRestarted}`;
  });
}

const repliesOf = ({ effects }: AgentStep): readonly ApiReply[] =>
  effects.flatMap((effect) => (effect.kind === "reply" ? [effect.reply] : []));

suite("monitors that are tried before they count", () => {
  const deep = { name: "monitor", options: { interval: "60s", OCF_CHECK_LEVEL: "10" } };

  test("a new one is tried where its resource runs", () => {
    const add: Change = { kind: "addOperation", id: "web", operation: deep };
    assert.deepEqual(trialsOf(running(), add), ["ip1 web 60000 10 false"]);
  });

  test("those of what is restarted are, on what runs before", () => {
    const update = (options: Readonly<Record<string, string>>): Change => ({
      kind: "updateResource",
      id: "web",
      parameters: { state: "/run/other" },
      meta: {},
      operations: [{ name: "monitor", options }],
    });
    assert.deepEqual(trialsOf(running(), update(deep.options)), ["ip1 web 60000 10 true"]);
    assert.deepEqual(trialsOf(running(), update({ interval: "60s" })), ["ip1 web 60000 0 true"]);
  });

  test("other changes bring none", () => {
    const meta: Change = { kind: "setResourceMeta", ids: ["web"], values: { priority: "1" } };
    assert.deepEqual(trialsOf(running(), meta), []);
  });

  test("the answer says what was wrong, and the history hears nothing of it", () => {
    const state = running();
    const order = { ...START, operation: "monitor", intervalMs: 60_000 };
    const request = { kind: "tryMonitor", node: "ip1", order } as const;
    const asked = acceptRequest(state, { requestId: 7, request }, NOW);
    const [effect] = asked.effects;
    assert.ok(effect?.kind === "tryMonitor");
    const end = { kind: "monitorTried", askId: effect.askId, problem: "answered 404" } as const;
    const ended = stepAgent(asked.state, end, NOW);
    assert.deepEqual(repliesOf(ended), [{ kind: "done", notes: ["answered 404"] }]);
    assert.equal(ended.state.localHistory, state.localHistory);
    const again = stepAgent(ended.state, end, NOW);
    assert.deepEqual(repliesOf(again), [], "an end that nobody waits for is dropped");
  });

  test("more queries than may wait are refused", () => {
    const order = { ...START, operation: "monitor", intervalMs: 60_000 };
    const request = { kind: "tryMonitor", node: "ip1", order } as const;
    let state = running();
    for (let requestId = 1; requestId <= 64; requestId++) {
      state = acceptRequest(state, { requestId, request }, NOW).state;
    }
    const [reply] = repliesOf(acceptRequest(state, { requestId: 65, request }, NOW));
    assert.equal(reply?.kind, "failed");
  });
});
