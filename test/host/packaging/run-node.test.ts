import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { getPriority } from "node:os";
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
