import assert from "node:assert/strict";
import { mkdtempSync, rmSync, utimesSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "mocha";
import { keepFencedMark, takeFencedMark } from "./fence-devices.ts";

test("the mark of a fenced peer counts once, and only while it is true and fresh", () => {
  const folder = mkdtempSync(join(tmpdir(), "fenced-mark-"));
  try {
    const note = keepFencedMark(folder);
    note(true, 0);
    assert.deepEqual([takeFencedMark(folder), takeFencedMark(folder)], [true, false]);
    note(true, 5000);
    note(false, 5001);
    assert.equal(takeFencedMark(folder), false);
    note(true, 5002);
    utimesSync(join(folder, "peer-fenced"), 1000, 1000);
    assert.equal(takeFencedMark(folder), false);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
