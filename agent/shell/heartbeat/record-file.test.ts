import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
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
  right: { reason: "none", limit: null },
  tookOver: false,
  restoring: {
    ...{ restorable: [], cloned: [], missing: [] },
    ...{ isPeerFenced: false, isBound: false, wasRestored: false },
  },
} as const;

suite("the file of the ownership record", () => {
  const folder = mkdtempSync(join(tmpdir(), "lb-record-"));
  suiteTeardown(() => rmSync(folder, { recursive: true }));

  test("it has the witness's limit on the host's clock, which all processes share", async () => {
    const fromMs = hostMonotonicMs();
    const endsAt = Math.floor(performance.now()) + 600_000;
    const right = { reason: "lease", limit: { renewsUntil: endsAt, removesAt: endsAt } } as const;
    new RecordFile(folder, assert.fail).store(() => ({ ...RECORD, right }));
    await setImmediate();
    const stored = JSON.parse(readFileSync(join(folder, OWNERSHIP_FILE), "utf8"));
    assert.equal(Math.round((stored.right.limit.renewsUntil - fromMs) / 10_000), 60);
    assert.deepEqual(new RecordFile(folder, assert.fail).found?.right, right);
  });

  test("a damaged one is reported", () => {
    writeFileSync(join(folder, OWNERSHIP_FILE), '{"format":1,"addr');
    const warnings: string[] = [];
    assert.equal(new RecordFile(folder, (text) => warnings.push(text)).found, null);
    assert.match(warnings.join(), /ownership\.json is damaged/);
    rmSync(join(folder, OWNERSHIP_FILE));
  });

  test("a flush leaves no outdated record, even if it cannot write", async () => {
    const file = new RecordFile(folder, () => {});
    const flushed = (reason: "sole" | "none") => {
      file.store(() => ({ ...RECORD, right: { reason, limit: null } }));
      file.flush();
      return new RecordFile(folder, assert.fail).found?.right?.reason;
    };
    assert.equal(flushed("sole"), "sole");
    const obstacle = join(folder, `${OWNERSHIP_FILE}.new`);
    mkdirSync(obstacle);
    assert.equal(flushed("none"), undefined);
    await setImmediate();
    rmSync(obstacle, { recursive: true });
  });
});
