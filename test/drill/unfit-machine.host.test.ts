import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { repositoryRoot } from "../lab/repository-root.ts";

const ONE_LINE = /^[^\n]*vagrant up, then vagrant provision --provision-with drill\n$/;

/** Runs a shell line in a mount namespace of its own, with mocks in place of some programs. */
function assertRefused(line: string, mocks: Readonly<Record<string, string>>, cause: RegExp): void {
  const folder = mkdtempSync(join(tmpdir(), "lb-unfit-"));
  try {
    for (const [name, text] of Object.entries(mocks)) {
      writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    }
    const argv = ["--mount", "sh", "-c", `PATH=$0:$PATH; ${line}`, folder];
    const options = { cwd: repositoryRoot(), encoding: "utf8" } as const;
    const { status, stdout, stderr } = spawnSync("unshare", argv, options);
    assert.deepEqual([status, stdout], [3, ""], stderr);
    assert.match(stderr, ONE_LINE);
    assert.match(stderr, cause);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

suite("a machine that cannot run the drill is told so in one line, with the Vagrant way", () => {
  test("another system than Linux", () => {
    assertRefused("bash scripts/drill.sh", { uname: "echo Darwin" }, /this is Darwin/);
  });

  test("Linux without /proc, even for --help", () => {
    const line = "mount -t tmpfs none /proc && bash scripts/drill.sh --help";
    assertRefused(line, {}, /without \/proc/);
  });

  test("an ordinary user without user namespaces", () => {
    const mocks = { id: "echo 1000", unshare: "echo not permitted >&2; exit 1" };
    assertRefused("bash scripts/drill.sh", mocks, /only root .*not permitted/);
  });
});
