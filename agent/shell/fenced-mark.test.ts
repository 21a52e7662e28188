import assert from "node:assert/strict";
import { mkdtempSync, rmSync, utimesSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "mocha";
import { leaveFencedMark, takeFencedMark } from "./fenced-mark.ts";

test("the mark of a fenced peer counts once, and only while it is fresh", () => {
  const folder = mkdtempSync(join(tmpdir(), "fenced-mark-"));
  try {
    leaveFencedMark(folder);
    assert.deepEqual([takeFencedMark(folder), takeFencedMark(folder)], [true, false]);
    leaveFencedMark(folder);
    utimesSync(join(folder, "peer-fenced"), 1000, 1000);
    assert.equal(takeFencedMark(folder), false);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
