import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { FileStamps } from "./inspect-resource.ts";

let folder: string;

setup(() => {
  folder = mkdtempSync(join(tmpdir(), "lb-stamps-"));
});

teardown(() => rmSync(folder, { recursive: true }));

suite("whether files were changed", () => {
  test("told soon after it was written, made or removed", async () => {
    const path = join(folder, "httpd.conf");
    const stamps = new FileStamps();
    const untilNot = async (before: string): Promise<string> => {
      for (;;) {
        const found = stamps.of([path]);
        if (found !== before) return found;
        await new Promise(setImmediate);
      }
    };
    const missing = await untilNot("");
    writeFileSync(path, "KeepAlive On");
    const made = await untilNot(missing);
    rmSync(path);
    assert.deepEqual([await untilNot(made), missing], ["none", "none"]);
  });
});
