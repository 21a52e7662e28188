import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { test } from "mocha";

test("a command that shows things without end ends with the reader of its pipe", () => {
  const program = `import("./ctl/terminal/end-unread.ts").then(({ endWhenUnread }) => {
    console.log("first");
    endWhenUnread();
    setInterval(() => {}, 1000);
  });`;
  const line = `"$0" --import=tsx --eval '${program}' | head -1`;
  const { stdout, signal } = spawnSync("sh", ["-c", line, process.execPath], {
    cwd: join(import.meta.dirname, "../.."),
    encoding: "utf8",
    timeout: 60_000,
  });
  assert.deepEqual([stdout, signal], ["first\n", null]);
});
