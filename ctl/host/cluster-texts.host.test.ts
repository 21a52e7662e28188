import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "mocha";
import { writeClusterTexts } from "./cluster-texts.ts";

test("both files of a cluster are written, or neither is touched", () => {
  const folder = mkdtempSync(join(tmpdir(), "lbctl-texts-"));
  try {
    const texts = (digit: string) => ({ config: `name: ${digit}\n`, authkey: digit.repeat(64) });
    writeClusterTexts(folder, texts("1"));
    // Nothing can be written where a folder with something in it stands.
    mkdirSync(join(folder, "cluster.yaml.new", "in-the-way"), { recursive: true });
    assert.throws(() => writeClusterTexts(folder, texts("2")));
    assert.equal(readFileSync(join(folder, "authkey"), "utf8"), "1".repeat(64));
    assert.equal(readFileSync(join(folder, "cluster.yaml"), "utf8"), "name: 1\n");
    rmSync(join(folder, "cluster.yaml.new"), { recursive: true });
    writeClusterTexts(folder, texts("2"));
    assert.deepEqual(readdirSync(folder).sort(), ["authkey", "cluster.yaml"]);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});

test("files of a cluster that cannot be written are named", () => {
  const folder = mkdtempSync(join(tmpdir(), "lbctl-texts-"));
  try {
    mkdirSync(join(folder, "authkey"));
    const texts = { config: "name: a\n", authkey: "1".repeat(64) };
    assert.throws(() => writeClusterTexts(folder, texts), /cluster.yaml and .*: not written: /);
    assert.deepEqual(readdirSync(folder), ["authkey"]);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});

test("a folder is made with those above it, and a file in its place is named", () => {
  const folder = mkdtempSync(join(tmpdir(), "lbctl-texts-"));
  const texts = { config: "name: a\n", authkey: "1".repeat(64) };
  try {
    writeClusterTexts(join(folder, "a/b/"), texts);
    assert.deepEqual(readdirSync(join(folder, "a/b")).sort(), ["authkey", "cluster.yaml"]);
    const file = join(folder, "mk.py");
    writeFileSync(file, "");
    for (const path of [file, join(file, "c")]) {
      assert.throws(() => writeClusterTexts(path, texts), {
        message: `${file} is a file; expected a folder`,
      });
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});

test("a folder that cannot be made is refused at once", () => {
  const program = `import("./ctl/host/cluster-texts.ts").then(({ writeClusterTexts }) =>
    writeClusterTexts("/proc/x/y", { config: "", authkey: "1".repeat(64) }),
  ).catch(({ message }) => console.log(message));`;
  // In a process of its own, which can be ended.
  const { stdout } = spawnSync(process.execPath, ["--import=tsx", "--eval", program], {
    cwd: join(import.meta.dirname, "../.."),
    encoding: "utf8",
    timeout: 30_000,
    killSignal: "SIGKILL",
  });
  assert.equal(stdout, "/proc/x/y cannot be created: /proc does not allow new folders\n");
});

test("a file that has no room as a whole is not written, and the reason is told", () => {
  const folder = mkdtempSync(join(tmpdir(), "lbctl-texts-"));
  const file = join(folder, "backup");
  // A limit on the size of files ends a write in its middle, as a full disk does.
  const program = `import("./ctl/host/cluster-texts.ts").then(({ replaceFile }) => {
    const limit = ["--pid", String(process.pid), "--fsize=4096"];
    require("node:child_process").execFileSync("prlimit", limit);
    replaceFile(${JSON.stringify(file)}, "x".repeat(6000), 0o600);
  }).catch(({ message }) => console.log(message));`;
  try {
    writeFileSync(file, "before");
    const { stdout } = spawnSync(process.execPath, ["--import=tsx", "--eval", program], {
      cwd: join(import.meta.dirname, "../.."),
      encoding: "utf8",
    });
    assert.equal(stdout, `${file}: not written: file too large\n`);
    assert.deepEqual(readdirSync(folder), ["backup"]);
    assert.equal(readFileSync(file, "utf8"), "before");
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});
