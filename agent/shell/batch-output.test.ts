import assert from "node:assert/strict";
import { suite, test } from "mocha";

import { BatchOutput } from "./batch-output.ts";

const LINE_MAX = 100;

suite("what ip says of a batch", () => {
  test("a failure has the number of its line, wherever answers stand", () => {
    const output = new BatchOutput(LINE_MAX);
    const text = 'Cannot find device "d9"\nCommand failed -:2\n[{}]\n[]\n';
    assert.deepEqual(output.read(text), [
      { kind: "failed", line: 2, reason: 'Cannot find device "d9"' },
      { kind: "shown", json: "[{}]" },
      { kind: "shown", json: "[]" },
    ]);
  });

  test("lines may come in pieces", () => {
    const output = new BatchOutput(LINE_MAX);
    const pieces = ["[{", "}]\nError: x", ".\nComm", "and failed -:", "12", "\n"];
    assert.deepEqual(
      pieces.flatMap((piece) => output.read(piece) ?? []),
      [
        { kind: "shown", json: "[{}]" },
        { kind: "failed", line: 12, reason: "Error: x." },
      ],
    );
  });

  test("a remark that is followed by no failure is none", () => {
    const output = new BatchOutput(LINE_MAX);
    const text = "Dump was interrupted and may be inconsistent.\n[]\n";
    assert.deepEqual(output.read(text), [{ kind: "shown", json: "[]" }]);
  });

  test("a line without end is given up", () => {
    const output = new BatchOutput(LINE_MAX);
    assert.deepEqual(output.read("[".repeat(LINE_MAX)), []);
    assert.equal(output.read("["), null);
  });
});
