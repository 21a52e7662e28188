import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_RECORD } from "../../../../test/support/agent/example-record.ts";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { recordResult } from "../../history/index.ts";
import { type Cib, emptyCib, type NameValues, type OperationOutcome } from "../../model/index.ts";
import { awaitsRepair } from "../queries/awaited-repairs.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { describeStatus } from "../status/describe-status.ts";
import { retryFailed } from "./retry-failed.ts";

const OK = { kind: "exited", status: 0 } as const;
const ERROR = { kind: "exited", status: 1 } as const;

interface Setting {
  readonly properties?: NameValues;
  readonly meta?: NameValues;
  readonly startOptions?: NameValues;
  readonly stop?: OperationOutcome;
  readonly isBlocked?: boolean;
}

function cibOf({
  properties = { "auto-recovery": "true" },
  meta = {},
  startOptions = {},
}: Setting): Cib {
  const agent = { standard: "ocf", provider: "heartbeat", type: "Dummy" };
  const start = { id: "s", name: "start", intervalMs: 0, timeoutMs: null, options: startOptions };
  const web = {
    kind: "primitive",
    id: "web",
    agent,
    parameters: {},
    meta,
    operations: [start],
  } as const;
  return { ...emptyCib(["ip1", "ip2"]), properties, resources: [web] };
}

function fail(state: AgentState, { stop = OK }: Setting, changedAt: number): AgentState {
  const options = { isStartFailureFatal: true, onFail: "restart" } as const;
  const record = { ...EXAMPLE_RECORD, intervalMs: 0, expectedStatus: 0, changedAt };
  const localHistory = [
    { ...record, operation: "start", callId: 1, outcome: ERROR },
    { ...record, operation: "stop", callId: 2, outcome: stop },
  ].reduce((history, one) => recordResult(history, "web", one, options), state.localHistory);
  return { ...state, localHistory };
}

/** The seconds at which a node alone tries a resource again whose start always fails. */
function attempts(setting: Setting, forS: number): readonly number[] {
  const first = initialAgent({ ...EXAMPLE_START, cib: cibOf(setting) }, 0, 0);
  const findings = [{ severity: "blocks", problem: "no", remedy: "" } as const];
  const inspection = { resources: [{ resource: "web", findings, facts: [] }] };
  const here = setting.isBlocked === true ? { inspection, atWallMs: 0 } : null;
  let state = fail(
    { ...first, survey: "done", inspections: { ...first.inspections, here } },
    setting,
    0,
  );
  return Array.from({ length: forS }, (_, second) => second).filter((second) => {
    state = retryFailed(state, 1000 * second).state;
    if (state.localHistory.failcounts.length > 0) return false;
    state = fail(state, setting, 1000 * second);
    return true;
  });
}

function gapsOf(times: readonly number[]): readonly number[] {
  return times.map((at, index) => at - (times[index - 1] ?? 0));
}

suite("a resource that runs nowhere because its start has failed", () => {
  test("is tried after a second, then at intervals that grow to 30 s", () => {
    const gaps = gapsOf(attempts({}, 1000));
    assert.deepEqual([gaps[0], gaps.at(-1)], [1, 30]);
    assert.deepEqual(
      gaps,
      gaps.toSorted((a, b) => a - b),
    );
  });

  test("is tried rarely while the readiness check finds a cause, but still", () => {
    const gaps = gapsOf(attempts({ isBlocked: true }, 3000));
    assert.deepEqual([gaps[0], gaps.at(-1)], [30, 600]);
  });

  test("is cleared by a start by hand only where it would be tried again anyway", () => {
    const awaits = (setting: Setting): boolean => {
      const first = initialAgent({ ...EXAMPLE_START, cib: cibOf(setting) }, 0, 0);
      return awaitsRepair(fail({ ...first, survey: "done" }, setting, 0), "web", 0);
    };
    const never: readonly Setting[] = [
      { properties: { "auto-recovery": "false" } },
      { stop: ERROR },
      { meta: { "is-managed": "false" } },
      { meta: { "target-role": "Stopped" } },
    ];
    assert.deepEqual([awaits({}), never.filter(awaits)], [true, []]);
  });

  test("has its failure in the status until the next attempt has ended", () => {
    const first = initialAgent({ ...EXAMPLE_START, cib: cibOf({}) }, 0, 0);
    const { state: forgotten } = retryFailed(fail({ ...first, survey: "done" }, {}, 0), 1000);
    const shownAfter = (outcome: OperationOutcome): readonly number[] => {
      const start = { ...EXAMPLE_RECORD, operation: "start", intervalMs: 0, callId: 3, outcome };
      const options = { isStartFailureFatal: true, onFail: "restart" } as const;
      const localHistory = recordResult(forgotten.localHistory, "web", start, options);
      const { failures } = describeStatus({ ...forgotten, localHistory }, 2000);
      return failures.map(({ callId }) => callId);
    };
    assert.deepEqual(forgotten.localHistory.failcounts, []);
    assert.deepEqual([{ kind: "pending" } as const, ERROR, OK].map(shownAfter), [[1], [3], []]);
  });

  const left: readonly (readonly [string, Setting])[] = [
    ["without auto-recovery", { properties: { "auto-recovery": "false" } }],
    ["after a failed stop", { stop: ERROR }],
    ["with on-fail=stop", { startOptions: { "on-fail": "stop" } }],
    ["while it is unmanaged", { meta: { "is-managed": "false" } }],
    ["in maintenance", { properties: { "auto-recovery": "true", "maintenance-mode": "true" } }],
  ];
  for (const [when, setting] of left) {
    test(`is left alone ${when}`, () => assert.deepEqual(attempts(setting, 200), []));
  }
});
