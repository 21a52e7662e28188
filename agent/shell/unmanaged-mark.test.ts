import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { keepUnmanagedMark, readUnmanagedMark } from "./unmanaged-mark.ts";

suite("the list of unmanaged resources for the next agent", () => {
  let folder: string;
  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "unmanaged-mark-"));
  });
  teardown(() => rmSync(folder, { recursive: true }));

  test("is read as it was written last, and an empty list is not a missing one", () => {
    const note = keepUnmanagedMark(folder, () => assert.fail("logged"));
    for (const ids of [null, ["ip", "web"], []]) {
      note(ids, 0);
      assert.deepEqual(readUnmanagedMark(folder), ids);
    }
  });

  test("is not written again for an equal list, as at the loss of the peer", () => {
    const note = keepUnmanagedMark(folder, () => assert.fail("logged"));
    note([], 0);
    rmSync(join(folder, "unmanaged.json"));
    note([], 1);
    assert.equal(readUnmanagedMark(folder), null);
  });

  test("counts as missing if the file has anything else", () => {
    for (const text of ['["ip"', "[1]", "{}"]) {
      writeFileSync(join(folder, "unmanaged.json"), text);
      assert.equal(readUnmanagedMark(folder), null);
    }
  });

  test("is reported if it cannot be written, and tried again later", () => {
    const missing = join(folder, "run");
    const events: string[] = [];
    const note = keepUnmanagedMark(missing, ({ event }) => events.push(event));
    const ids = ["ip"];
    for (const now of [0, 1]) note(ids, now);
    assert.deepEqual(events, ["unmanagedUnsaved"]);
    mkdirSync(missing);
    note(ids, 10_000);
    assert.deepEqual(readUnmanagedMark(missing), ids);
  });
});
