import assert from "node:assert/strict";
import { test } from "mocha";
import { CIB_SIZE_MAX, checkSize } from "./check-cib.ts";

test("a configuration is refused by its size from one character above the limit on", () => {
  // In JSON a text has two quotes around it.
  const text = "x".repeat(CIB_SIZE_MAX - 2);
  assert.deepEqual(checkSize(text), []);
  assert.deepEqual(
    checkSize(`${text}x`).map(({ found }) => found),
    [`${CIB_SIZE_MAX + 1} characters of JSON`],
  );
});
