import assert from "node:assert/strict";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { clearPidFile, readProcess } from "./find-processes.ts";

suite("a PID file before a start", () => {
  let folder: string;
  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-pid-file-"));
  });
  teardown(() => rmSync(folder, { recursive: true }));

  const self = readProcess(process.pid, process.execPath);
  for (const [name, text, parent, isKept] of [
    ["is removed if it is empty", "", null, false],
    ["is removed if it names a foreign process", `${process.pid}\n`, null, false],
    ["is kept if somebody has just started the server", `${process.pid}\n`, self, true],
  ] as const) {
    test(name, () => {
      const path = join(folder, "server.pid");
      writeFileSync(path, text);
      const mayLaunch = clearPidFile({ log: () => {} }, path, () => ({ parent, others: [] }));
      assert.deepEqual([existsSync(path), mayLaunch], [isKept, !isKept]);
    });
  }
});
