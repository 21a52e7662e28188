import assert from "node:assert/strict";
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setup, suite, teardown, test } from "mocha";
import { findPython } from "../../../linux/host-checks/memory-lock.ts";
import { readText } from "../../../linux/host-checks/read-files.ts";

const LOCKER = [findPython() ?? "python3", "-I", "-S", "agent/shell/memory/lb-memlock.py"];

suite("lb-memlock", () => {
  let folder = "";
  let program: ChildProcess;

  /** A copy of a program, whose pages nobody else has in use. */
  setup(async () => {
    folder = mkdtempSync(join(tmpdir(), "lb-memlock-"));
    copyFileSync("/bin/bash", join(folder, "bash"));
    const child = spawn(join(folder, "bash"), ["--norc", "-c", "echo; read -r _"]);
    program = child;
    await once(child.stdout, "data");
  });
  teardown(() => {
    program.kill("SIGKILL");
    rmSync(folder, { recursive: true });
  });

  /** The memory in a process's mappings of the copy, by a field of smaps. */
  const kibOf = (pid: number | undefined, field: string, rights = ""): number =>
    readText(`/proc/${pid}/smaps`)
      .split(/(?<=^VmFlags:.*\n)/m)
      .filter((mapping) => mapping.includes(`${folder}/bash`) && mapping.includes(rights))
      .map((mapping) => Number(new RegExp(`^${field}: +(\\d+)`, "m").exec(mapping)?.[1]))
      .reduce((sum, kib) => sum + kib, 0);

  test("locks the code that a process has used, also after an update has replaced it", async () => {
    const locker = spawn("env", LOCKER);
    const lines = createInterface(locker.stdout)[Symbol.asyncIterator]();
    try {
      const ended = spawnSync("true").pid;
      for (const _round of [1, 2]) {
        locker.stdin.write(`${ended} ${program.pid}\n`);
        assert.equal((await lines.next()).value, "locked");
        const used = kibOf(program.pid, "Rss", " r-xp ");
        assert.ok(used > 0 && kibOf(locker.pid, "Rss", " lo ") >= used);
        rmSync(join(folder, "bash"), { force: true });
      }
      assert.equal(readText(`/proc/${locker.pid}/comm`), "lb-memlock\n");
    } finally {
      locker.stdin.end();
    }
    assert.deepEqual(await once(locker, "exit"), [0, null]);
  });

  test("locks code that an update had replaced before it started", async () => {
    rmSync(join(folder, "bash"));
    copyFileSync("/bin/sh", join(folder, "bash"));
    const locker = spawn("env", LOCKER);
    try {
      locker.stdin.write(`${program.pid}\n`);
      assert.deepEqual(await once(createInterface(locker.stdout), "line"), ["locked"]);
      const used = kibOf(program.pid, "Rss", " r-xp ");
      assert.ok(used > 0 && kibOf(locker.pid, "Rss", " lo ") >= used);
    } finally {
      locker.stdin.end();
    }
  });

  test("says so if it may not open replaced code, and keeps the rest locked", async () => {
    rmSync(join(folder, "bash"));
    const asInContainer = "--bounding-set=-sys_admin,-checkpoint_restore";
    const locker = spawn("setpriv", [asInContainer, ...LOCKER]);
    const lines = createInterface(locker.stdout)[Symbol.asyncIterator]();
    try {
      for (const _round of [1, 2]) {
        locker.stdin.write(`${program.pid}\n`);
        assert.equal((await lines.next()).value, `an update has replaced ${folder}/bash`);
        assert.match(readText(`/proc/${locker.pid}/status`), /^VmLck:\s+[1-9]/m);
      }
    } finally {
      locker.stdin.end();
    }
  });

  test("says in one line why it may not lock", () => {
    const limits = ["--memlock=0", "setpriv", "--bounding-set=-ipc_lock"];
    const { status, stdout } = spawnSync("prlimit", [...limits, ...LOCKER], {
      input: "self\n",
      encoding: "utf8",
    });
    assert.equal(status, 1);
    assert.equal(stdout, "mlock: Operation not permitted\n");
  });
});
