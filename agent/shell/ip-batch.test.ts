import assert from "node:assert/strict";
import { suite, test } from "mocha";

import { type BatchOutputLine, readBatchOutput } from "./ip-batch.ts";

function read(...lines: readonly string[]): readonly BatchOutputLine[] {
  const output: BatchOutputLine[] = [];
  lines.forEach(readBatchOutput((line) => output.push(line)));
  return output;
}

suite("what ip says of a batch", () => {
  test("a failure has the number of its line, wherever answers stand", () => {
    assert.deepEqual(read('Cannot find device "d9"', "[{}]", "Command failed -:12", "[]"), [
      { kind: "shown", json: "[{}]" },
      { kind: "failed", line: 12, reason: 'Cannot find device "d9"' },
      { kind: "shown", json: "[]" },
    ]);
  });

  test("a remark that is followed by no failure is none", () => {
    const remark = "Dump was interrupted and may be inconsistent.";
    assert.deepEqual(read(remark, "[]"), [{ kind: "shown", json: "[]" }]);
  });
});
