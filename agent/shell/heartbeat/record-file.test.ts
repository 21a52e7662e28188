import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { suite, suiteTeardown, test } from "mocha";
import { OWNERSHIP_FILE } from "../../../proto/guard-files.ts";
import { hostMonotonicMs } from "./own-process.ts";
import { RecordFile } from "./record-file.ts";

const RECORD = {
  addresses: [],
  unmanaged: [],
  keeping: "whileHeard",
  isPeerOlder: false,
  tookOver: false,
} as const;

suite("the file of the ownership record", () => {
  const folder = mkdtempSync(join(tmpdir(), "lb-record-"));
  suiteTeardown(() => rmSync(folder, { recursive: true }));

  test("it has the witness's limit on the host's clock, which all processes share", async () => {
    const fromMs = hostMonotonicMs();
    const rightEndsAt = Math.floor(performance.now()) + 600_000;
    new RecordFile(folder, assert.fail).store(() => ({ ...RECORD, rightEndsAt }));
    await setImmediate();
    const stored = JSON.parse(readFileSync(join(folder, OWNERSHIP_FILE), "utf8"));
    assert.equal(Math.round((stored.rightEndsAt - fromMs) / 10_000), 60);
    assert.equal(new RecordFile(folder, assert.fail).found?.rightEndsAt, rightEndsAt);
  });

  test("a record of 0.4.0 has no limit", async () => {
    new RecordFile(folder, assert.fail).store(() => RECORD);
    await setImmediate();
    const { found } = new RecordFile(folder, assert.fail);
    assert.deepEqual([found?.keeping, found?.rightEndsAt], ["whileHeard", undefined]);
  });
});
