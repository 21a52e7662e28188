import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { getPriority, tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { suite, test } from "mocha";

suite("the priority that the agent's unit asks for", () => {
  const unit = readFileSync("packaging/systemd/lb-agent.service", "utf8");
  const setting = /^Environment=(LB_NICENESS=.*)/m.exec(unit)?.[1] ?? "";
  const runner = readFileSync("packaging/run-node", "utf8").replace(/^exec .*/m, 'exec "$@"');
  const report = "util.format(os.getPriority(), process.env.LB_NICENESS)";
  const program = [process.execPath, "-p", report];
  const start = (...prefix: readonly string[]): string =>
    spawnSync("env", [setting, ...prefix, "sh", "-c", runner, "sh", ...program], {
      encoding: "utf8",
    }).stdout;

  test("is there when Node.js starts, and is not asked for again by children", () => {
    assert.equal(start(), "-10 undefined\n");
  });

  test("does not keep the agent from starting in an unprivileged container", () => {
    assert.equal(start("unshare", "--user", "--map-root-user"), `${getPriority()} undefined\n`);
  });
});

suite("the Node.js that runs the programs", () => {
  const OURS = "libexec/lb-cluster-node/node";

  /** Which of these stand-ins below /usr is run. */
  function choose(installed: readonly string[]): string {
    const usr = mkdtempSync(join(tmpdir(), "lb-run-node-"));
    for (const name of installed) {
      mkdirSync(dirname(join(usr, name)), { recursive: true });
      writeFileSync(join(usr, name), `#!/bin/sh\nprintf ${name}\n`, { mode: 0o755 });
    }
    const runner = readFileSync("packaging/run-node", "utf8").replaceAll("/usr/", `${usr}/`);
    const { stdout } = spawnSync("sh", ["-c", runner], { encoding: "utf8" });
    rmSync(usr, { recursive: true });
    return stdout;
  }

  for (const [installed, expected] of [
    [["bin/node"], "bin/node"],
    [["bin/node-24"], "bin/node-24"],
    [["bin/node", "bin/node-24"], "bin/node-24"],
    [["bin/node", "bin/node-24", "bin/node-26"], "bin/node-26"],
    [["bin/node", "bin/node-26", OURS], OURS],
  ] as const) {
    test(`is ${expected} of ${installed.join(", ")}`, () => {
      assert.equal(choose(installed), expected);
    });
  }
});
