/** Runs a program that uses the progress line of `lbctl`, in a process of its own. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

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

/** All that the program has written to the terminal. */
export function play(program: string): string {
  const folder = mkdtempSync(join(tmpdir(), "lb-progress-"));
  try {
    const file = join(folder, "screen");
    const node = ["--import=./scripts/typescript.mjs", "--input-type=module", "--eval"];
    const options = { encoding: "utf8", timeout: 100_000, detached: true } as const;
    const ended = spawnSync(process.execPath, [...node, PREAMBLE + program, file], options);
    assert.deepEqual([ended.status, ended.stderr], [0, ""]);
    return readFileSync(file, "utf8");
  } finally {
    rmSync(folder, { recursive: true });
  }
}
