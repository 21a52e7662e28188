import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { stampFile } from "./read-files.ts";

suite("stamps of files", () => {
  let folder: string;
  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-stamps-"));
  });
  teardown(() => rmSync(folder, { recursive: true }));

  test("a file that is not there has none, wherever its path ends", () => {
    const path = join(folder, "server");
    assert.equal(stampFile(path), null);
    writeFileSync(path, "");
    assert.notEqual(stampFile(path), null);
    assert.equal(stampFile(join(path, "binary")), null);
  });
});
