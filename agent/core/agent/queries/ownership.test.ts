import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_RECORD } from "../../../../test/support/agent/example-record.ts";
import type { OperationRecord } from "../../model/index.ts";
import type { OwnershipEntry } from "../state/operations-part.ts";
import { enterHolding } from "./ownership.ts";

/** Enters results such as `probe 7`, oldest first. A refresh erases the history. */
function entryAfter(steps: readonly string[]): OwnershipEntry | undefined {
  let records: readonly OperationRecord[] = [];
  let record: readonly OwnershipEntry[] = [];
  for (const [callId, step] of steps.entries()) {
    const [word = "", result = ""] = step.split(" ");
    const next: OperationRecord = {
      ...EXAMPLE_RECORD,
      callId,
      operation: word === "probe" ? "monitor" : word,
      intervalMs: word === "monitor" ? 10_000 : 0,
      outcome: result === "pending" ? { kind: result } : { kind: "exited", status: Number(result) },
    };
    records = word === "refresh" ? [] : [...records, next];
    record = enterHolding(record, { resource: "ip", records, repairs: 0 });
  }
  return record[0];
}

suite("the ownership record", () => {
  for (const [steps, isInHandover] of [
    ["migrate_to 0", true],
    ["migrate_to 0, refresh, probe pending", true],
    ["migrate_to 0, refresh, probe 0", true],
    ["migrate_to 0, refresh, probe 0, stop pending", true],
    ["migrate_from 1, refresh, probe 0", true],
    ["migrate_to 0, refresh, probe 7", false],
    ["migrate_to 0, refresh, probe 0, monitor 0", false],
    ["migrate_to 0, refresh, start 0", false],
    ["migrate_from 0, refresh, probe 0", false],
  ] as const) {
    test(`after ${steps}, the handover is ${isInHandover ? "open" : "over"}`, () => {
      assert.equal(entryAfter(steps.split(", "))?.isInHandover, isInHandover);
    });
  }

  for (const [steps, isStopping] of [
    ["start 0, stop pending", true],
    ["start 0, stop 1, refresh, probe pending", true],
    ["start 0, stop 1, refresh, probe 0", false],
    ["start 0, stop 1, start pending", false],
    ["start 0, stop 0", false],
  ] as const) {
    test(`after ${steps}, the resource is ${isStopping ? "" : "not "}being stopped`, () => {
      assert.equal(entryAfter(steps.split(", "))?.isStopping, isStopping);
    });
  }
});
