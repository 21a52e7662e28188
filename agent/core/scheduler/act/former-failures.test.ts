import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  dummy,
  type SmallInput,
  smallInput,
} from "../../../../test/quick/scheduler/small-input.ts";
import type { OperationRecord, Primitive, SchedulerInput } from "../../model/index.ts";
import { digestOrder } from "../calls/changed-calls.ts";
import { buildOrder } from "../calls/operation-order.ts";
import { resolveOperation } from "../calls/operation-settings.ts";
import { scheduleTransition } from "../schedule-transition.ts";
import { readOptions } from "../values/resource-settings.ts";

const WEB = dummy("web", {}, ["start 0s timeout=10", "monitor 10s"]);
const FAILED_START = { history: ["start 1", "stop 0"], failcounts: ["web start 1000000"] };
const FAILED_MONITOR = { history: ["start 0", "stop 0"], failcounts: ["web monitor 10s 1"] };

suite("failures of operations that have been redefined", () => {
  const wrong = { ...WEB, parameters: { state: "/nowhere" } };
  const short = dummy("web", {}, ["start 0s timeout=5", "monitor 10s"]);
  const otherAgent = { ...WEB, agent: { ...WEB.agent, type: "Other" } };
  const rows: readonly (readonly [string, Primitive, typeof FAILED_START, boolean])[] = [
    ["another parameter", wrong, FAILED_START, true],
    ["another timeout of the start", short, FAILED_START, true],
    ["another agent", otherAgent, FAILED_START, true],
    ["nothing", WEB, FAILED_START, false],
    ["another parameter, and its monitor failed", wrong, FAILED_MONITOR, true],
    ["another timeout of the start, and its monitor failed", short, FAILED_MONITOR, false],
  ];
  for (const [name, before, failure, isForgotten] of rows) {
    test(`it failed with ${name}: ${isForgotten ? "forgotten" : "counts"}`, () => {
      const small = failedOn("alpha", failure);
      assert.equal(forgets(failedWith(small, before)), isForgotten);
    });
  }

  test("a failed start that was not stopped yet is stopped first", () => {
    const input = failedWith(failedOn("alpha", { ...FAILED_START, history: ["start 1"] }), short);
    assert.equal(forgets(input), false);
    assert.ok(tasks(input).includes("stop alpha"));
  });

  test("a failed stop stays one, whatever is changed", () => {
    const failure = { history: ["start 0", "stop 1"], failcounts: ["web stop 1000000"] };
    assert.equal(forgets(failedWith(failedOn("alpha", failure), wrong)), false);
  });

  test("a start that blocks when it fails is stopped once it is put right", () => {
    const blocking = dummy("web", {}, ["start 0s timeout=10 on-fail=block", "monitor 10s"]);
    const small = {
      ...failedOn("alpha", { ...FAILED_START, history: ["start 1"] }),
      resources: [blocking],
    };
    assert.ok(!tasks(failedWith(small, blocking)).includes("stop alpha"));
    const before = { ...blocking, parameters: { state: "/nowhere" } };
    assert.ok(tasks(failedWith(small, before)).includes("stop alpha"));
  });

  test("the failure of a monitor goes with the monitor", () => {
    const resources = [dummy("web", {}, ["monitor 7s"])];
    const small = { ...failedOn("alpha", FAILED_MONITOR), resources };
    assert.equal(forgets(failedWith(small, WEB)), true);
  });

  test("a probe that could not work is made again", () => {
    const small = { resources: [WEB], history: { alpha: { web: ["probe 5"] } } };
    assert.equal(forgets(failedWith(small, wrong)), true);
    assert.equal(forgets(failedWith(small, WEB)), false);
  });
});

function failedOn(node: string, failure: typeof FAILED_START): SmallInput {
  const { history, failcounts } = failure;
  return {
    resources: [WEB],
    history: { [node]: { web: history } },
    failcounts: { [node]: failcounts },
  };
}

/** The same input, where all that failed was told what `before` says. */
function failedWith(small: SmallInput, before: Primitive): SchedulerInput {
  const input = smallInput(small);
  const { cib } = input;
  const context = { cib, options: readOptions(cib.properties, { isQuorate: true }), nowS: null };
  const noted = ({ operation, intervalMs }: Pick<OperationRecord, "operation" | "intervalMs">) => {
    const resolved = resolveOperation(context, before, { task: operation, intervalMs });
    const order = buildOrder(before.id, resolved, before);
    return { definition: digestOrder(order), digest: order.digest };
  };
  const isFailed = ({ outcome, expectedStatus }: OperationRecord): boolean =>
    outcome.kind === "exited" && outcome.status !== expectedStatus;
  return {
    ...input,
    histories: input.histories.map((history) => ({
      ...history,
      resources: history.resources.map((one) => ({
        ...one,
        records: one.records.map((record) =>
          isFailed(record) ? { ...record, ...noted(record) } : record,
        ),
      })),
      failcounts: history.failcounts.map((failcount) => ({
        ...failcount,
        last: {
          outcome: { kind: "timedOut" },
          callId: 1,
          ranForMs: 1,
          reason: "",
          ...noted(failcount),
        },
      })),
    })),
  };
}

function tasks(input: SchedulerInput): readonly string[] {
  return scheduleTransition(input).actions.map(({ task, node }) => {
    const name = task.kind === "operation" ? task.order.operation : task.kind;
    return `${name} ${node}`;
  });
}

function forgets(input: SchedulerInput): boolean {
  return tasks(input).includes("clearFailcount alpha");
}
