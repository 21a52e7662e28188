import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { renderTransfer } from "../commands/transfer-progress.ts";

const ERASE = "\r\u001b[K";
/** A file stands in for the terminal. `blockUntil` never returns to the event loop. */
const PREAMBLE = `import fs from "node:fs";
  import { enableProgress, showProgress, withProgress } from "./ctl/terminal/progress.ts";
  import { openTerminal } from "./ctl/terminal/terminal.ts";
  const [file] = process.argv.slice(1), fd = fs.openSync(file, "a");
  const screen = { fd, columns: 40, write: (text) => fs.writeSync(fd, text) };
  const terminal = openTerminal(screen, screen);
  const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  const blockUntil = (text) => {
    while (!fs.readFileSync(file, "utf8").includes(text)) block(20);
  };`;

suite("the progress line", () => {
  let folder = "";
  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-progress-"));
  });
  teardown(() => rmSync(folder, { recursive: true }));

  /** All that the program has written to the terminal. */
  function play(program: string): string {
    const file = join(folder, "screen");
    const node = ["--import=./scripts/typescript.mjs", "--input-type=module", "--eval"];
    const options = { encoding: "utf8", timeout: 100_000, detached: true } as const;
    const ended = spawnSync(process.execPath, [...node, PREAMBLE + program, file], options);
    assert.deepEqual([ended.status, ended.stderr], [0, ""]);
    return readFileSync(file, "utf8");
  }

  test("it is drawn while the command blocks, and leaves only the command's output", () => {
    const written = play(`enableProgress(screen);
      showProgress("Copying", "7 files");
      blockUntil("Copying: 7 files... ");
      terminal.out("copied");
      showProgress("Testing \\u001b[31m" + "x".repeat(60));
      blockUntil("Testing");`);
    const frames = written.split(ERASE);
    assert.match(frames[1] ?? "", /^Copying: 7 files\.\.\. \d+ s$/);
    assert.ok(frames.every((frame) => frame.length < 40 && !frame.includes("\u001b")));
    assert.deepEqual(
      [frames.filter((frame) => frame.includes("copied")), frames.at(-1)],
      [["copied\n"], ""],
    );
  });

  test("it stays away during a question, and comes back after it", () => {
    const written = play(`enableProgress(screen);
      await withProgress("Planning", async () => {
        const ask = async () => { screen.write("Go on? "); block(1500); screen.write("y\\n"); };
        await withProgress("", ask);
        blockUntil("y\\n\\r");
      });`);
    assert.ok(written.includes(`Go on? y\n${ERASE}Planning... `), written);
  });

  test("a host that cannot start a thread runs the command without the line", () => {
    // The limit of processes counts threads too, and does not apply to root.
    const written = play(`const { execFileSync } = await import("node:child_process");
      execFileSync("prlimit", ["--pid", String(process.pid), "--nproc=1"]);
      if (process.getuid() === 0) process.setuid(65534);
      enableProgress(screen);
      await withProgress("Stopping", async () => terminal.out("stopped"));`);
    assert.equal(written, "stopped\n");
  });

  test("without a terminal nothing is added", () => {
    assert.equal(play(`showProgress("Copying"); block(1500); terminal.err("done");`), "done\n");
  });

  test("a transfer counts from the start of the command, or from that of a new lb-deploy", () => {
    const before = { pid: 7, files: 10, bytes: 1_000_000 };
    const later = { pid: 7, files: 30, bytes: 3_500_000 };
    assert.deepEqual(
      [before, later, { ...later, pid: 8 }].map((now) => renderTransfer(before, now)),
      ["", "20 files, 2.5 MB", "30 files, 3.5 MB"],
    );
  });
});
