import assert from "node:assert/strict";
import { suite, test } from "mocha";

import type { OperationRequest } from "../model/index.ts";
import {
  type ActionEnd,
  decideJob,
  decideReport,
  type JobFacts,
  mayHold,
  NO_RUN,
  NO_STARTS,
  noteEnded,
  noteHolding,
  noteOrder,
} from "./index.ts";

const START: OperationRequest = {
  resource: "ip",
  agent: { standard: "ocf", provider: "heartbeat", type: "IPaddr2" },
  operation: "start",
  intervalMs: 0,
  timeoutMs: 1000,
  parameters: {},
  digest: "",
  expectedStatus: 0,
  checkLevel: 0,
  onFail: "restart",
};
const BEHIND = { ...START, resource: "ip2", behind: ["ip"] };
const BOTH = noteOrder(noteOrder(NO_STARTS, 1, START), 2, BEHIND);
const OK: ActionEnd = { outcome: { kind: "exited", status: 0 }, reason: "" };
const FAILED: ActionEnd = { outcome: { kind: "exited", status: 1 }, reason: "no" };

suite("the calls of a job", () => {
  const job = { orderId: 2, order: BEHIND, startsByHold: false, mayRepair: false, repairedAt: [] };
  const afterFailure = noteEnded(BOTH, 1, false);
  const rows: readonly (readonly [string, JobFacts["ends"], string])[] = [
    ["is skipped", {}, "held back"],
    ["is undone", { action: FAILED }, "undo"],
    ["counts as skipped once it is undone", { action: FAILED, undo: OK }, "held back"],
    ["has failed if it cannot be undone", { action: FAILED, undo: FAILED }, "end"],
  ];
  for (const [name, ends, expected] of rows) {
    test(`a start behind one that has failed ${name}`, () => {
      const step = decideJob(afterFailure, { ...job, ends }, 0);
      const isHeldBack = step?.kind === "end" && step.end.wasHeldBack === true;
      assert.equal(isHeldBack ? "held back" : step?.kind, expected);
    });
  }

  test("a start asks for its address as soon as the one before it has asked", () => {
    assert.deepEqual([mayHold(BOTH, 2), mayHold(noteHolding(BOTH, 1), 2)], [null, true]);
  });

  test("a stop holds back the handover of its address, and no start that has its turn", () => {
    const answers = ["migrate_from", "start"].map((operation) => {
      const begun = noteOrder(NO_STARTS, 1, { ...START, operation });
      return mayHold(noteOrder(begun, 2, { ...START, operation: "stop" }), 1);
    });
    assert.deepEqual(answers, [false, true]);
  });

  test("a stop holds back a start that still waits for the one before it", () => {
    const stop = { ...START, resource: job.order.resource, operation: "stop" };
    assert.equal(mayHold(noteHolding(noteOrder(BOTH, 3, stop), 1), 2), false);
  });

  test("a monitor reports changes only, a failure with the time since it was good", () => {
    const good = decideReport(NO_RUN, { ...OK, wasRepaired: false }, 100);
    assert.equal(decideReport(good.last, { ...OK, wasRepaired: false }, 200).news, null);
    const failed = { ...FAILED, wasRepaired: false };
    assert.deepEqual(decideReport(good.last, failed, 300).news, { ...failed, lastGoodMsAgo: 200 });
  });
});
