import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { play } from "../../test/support/ctl/play-progress.ts";

suite("the progress line on a sick host", () => {
  test("a host that cannot start a thread runs the command without the line", () => {
    // The limit of processes counts threads too, and does not apply to root.
    const written = play(`const { execFileSync } = await import("node:child_process");
      execFileSync("prlimit", ["--pid", String(process.pid), "--nproc=1"]);
      if (process.getuid() === 0) process.setuid(65534);
      enableProgress(screen);
      await withProgress("Stopping", async () => terminal.out("stopped"));`);
    assert.equal(written, "stopped\n");
  });
});
