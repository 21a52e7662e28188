import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { OCF_STATUS } from "../../../../base/index.ts";
import { EXAMPLE_RECORD } from "../../../../test/support/agent/example-record.ts";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { recordResult } from "../../history/index.ts";
import { type Cib, emptyCib, type NameValues } from "../../model/index.ts";
import { listActiveIds } from "../queries/active.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { acceptStopProof, proveStops } from "./prove-stops.ts";

interface Setting {
  readonly properties?: NameValues;
  readonly stopOptions?: NameValues;
  readonly operationDefaults?: NameValues;
  readonly attributes?: NameValues;
}

function afterFailedStop(setting: Setting): AgentState {
  const { stopOptions: options = {}, operationDefaults = {}, attributes = {} } = setting;
  const agent = { standard: "ocf", provider: "heartbeat", type: "nginx" };
  const operations = [{ id: "s", name: "stop", intervalMs: 0, timeoutMs: null, options }];
  const web = {
    kind: "primitive",
    id: "web",
    agent,
    parameters: {},
    meta: {},
    operations,
  } as const;
  const properties = { "auto-recovery": "true", "stonith-enabled": "false", ...setting.properties };
  const cib: Cib = { ...emptyCib(["ip1", "ip2"]), properties, operationDefaults, resources: [web] };
  const state = initialAgent({ ...EXAMPLE_START, cib }, 0, 0);
  const outcome = { kind: "timedOut" } as const;
  const stop = { ...EXAMPLE_RECORD, operation: "stop", intervalMs: 0, callId: -1, outcome };
  const counting = { isStartFailureFatal: true, onFail: "block" } as const;
  const history = recordResult(state.localHistory, "web", stop, counting);
  return { ...state, localHistory: { ...history, attributes } };
}

/** Ten seconds in which every look ends with this status. */
function play(setting: Setting, status: number) {
  let state = afterFailedStop(setting);
  let looks = 0;
  for (let now = 0; now < 10_000; now += 1000) {
    const step = proveStops(state, now);
    state = step.state;
    for (const effect of step.effects) {
      if (effect.kind !== "runOperation") continue;
      looks += 1;
      const outcome = { kind: "exited", status } as const;
      const report = {
        orderId: effect.orderId,
        outcome,
        ranForMs: 1,
        reason: "",
        wasRepaired: false,
      };
      state = acceptStopProof(state, report, { now, wallMs: now })?.state ?? assert.fail();
    }
  }
  const { localHistory } = state;
  assert.equal(localHistory.failcounts.length, 1, "the failure still counts");
  return { looks, isBlocked: listActiveIds(localHistory).includes("web") };
}

suite("a failed stop", () => {
  const { ok, error, notRunning, unimplemented } = OCF_STATUS;

  test("ends at the first look that finds nothing", () => {
    assert.deepEqual(play({}, notRunning), { looks: 1, isBlocked: false });
  });

  test("lasts while the resource is there, or cannot be looked at", () => {
    for (const status of [ok, error])
      assert.deepEqual(play({}, status), { looks: 5, isBlocked: true });
  });

  test("of an agent that cannot prove it is left to a cleanup", () => {
    assert.deepEqual(play({}, unimplemented), { looks: 1, isBlocked: true });
  });

  for (const [operation, status] of [
    ["start", ok],
    ["stop", error],
  ] as const) {
    test(`is not ended by a look that began before a later ${operation}`, () => {
      const { state, effects } = proveStops(afterFailedStop({}), 0);
      const look = effects.find((effect) => effect.kind === "runOperation") ?? assert.fail();
      const outcome = { kind: "exited", status } as const;
      const later = { ...EXAMPLE_RECORD, operation, intervalMs: 0, callId: 99, outcome };
      const counting = { isStartFailureFatal: true, onFail: "block" } as const;
      const localHistory = recordResult(state.localHistory, "web", later, counting);
      const proof = {
        orderId: look.orderId,
        outcome: { kind: "exited", status: notRunning },
        ranForMs: 1,
        reason: "",
        wasRepaired: false,
      } as const;
      const step = acceptStopProof({ ...state, localHistory }, proof, { now: 1, wallMs: 1 });
      assert.deepEqual(step?.state.localHistory, localHistory);
    });
  }

  const lasting: readonly (readonly [string, Setting])[] = [
    ["without auto-recovery", { properties: { "auto-recovery": "false" } }],
    ["with fencing", { properties: { "stonith-enabled": "true" } }],
    ["with an on-fail", { stopOptions: { "on-fail": "block" } }],
    ["with a default on-fail", { operationDefaults: { "on-fail": "block" } }],
    ["in maintenance mode", { properties: { "maintenance-mode": "true" } }],
    ["on a node in maintenance", { attributes: { maintenance: "true" } }],
  ];
  for (const [name, setting] of lasting) {
    test(`lasts ${name}`, () => assert.equal(play(setting, notRunning).isBlocked, true));
  }
});
