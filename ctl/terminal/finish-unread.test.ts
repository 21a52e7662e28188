import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { join } from "node:path";
import { test } from "mocha";
import { bundleLbctl } from "../../test/support/ctl/lbctl-bundle.ts";

test("a command does its work to the end, though the reader of its pipe has gone", () => {
  // Once the reader has gone, each further write fails.
  const program = `import("./ctl/terminal/finish-unread.ts").then(({ finishWhenUnread }) => {
    finishWhenUnread();
    let failures = 0;
    process.stdout.on("error", () => { failures += 1; });
    const write = () => {
      process.stdout.write("line\\n");
      if (failures < 3) return setImmediate(write);
      console.error("done");
    };
    write();
  });`;
  const line = `"$0" --import=tsx --eval '${program}' | head -1`;
  const { stdout, stderr } = spawnSync("sh", ["-c", line, process.execPath], {
    cwd: join(import.meta.dirname, "../.."),
    encoding: "utf8",
  });
  assert.deepEqual([stdout, stderr], ["line\n", "done\n"]);
});

test("the exit code is that of the command, also where its errors cannot be written", () => {
  const full = openSync("/dev/full", "w");
  const { status } = spawnSync(process.execPath, [bundleLbctl(), "no-command"], {
    cwd: join(import.meta.dirname, "../.."),
    stdio: ["ignore", "ignore", full],
  });
  closeSync(full);
  assert.equal(status, 2);
});
