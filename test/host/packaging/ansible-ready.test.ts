/** The last tasks of examples/ansible, run by Ansible. A mock answers for `lbctl status`. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { suite, test } from "mocha";

const TASKS = resolve("examples/ansible/roles/lb_cluster/tasks/ready.yml");
const VERDICT = "the first line of the status";

/** The exit status, and whether the verdict was shown, for these states of the standby in turn. */
function play(...standby: readonly object[]) {
  const folder = mkdtempSync(join(tmpdir(), "lb-ansible-"));
  const answers = standby.map((one) => {
    const active = { node: "ip1", state: "active", reason: "", findings: [] };
    return JSON.stringify({
      verdict: VERDICT,
      readiness: [active, { ...active, node: "ip2", ...one }],
    });
  });
  const left = join(folder, "answers");
  writeFileSync(left, `${answers.join("\n")}\n`);
  const mock = `#!/bin/sh\nhead -n 1 ${left}; sed -i '1{$!d}' ${left}\n`;
  writeFileSync(join(folder, "lbctl"), mock, { mode: 0o755 });
  const vars = { lb_cluster_ready_retries: answers.length };
  const book = [{ hosts: "all", gather_facts: false, vars, tasks: [{ import_tasks: TASKS }] }];
  writeFileSync(join(folder, "site.yml"), JSON.stringify(book));
  const PATH = `${folder}:${process.env["PATH"]}`;
  const words = ["--inventory=localhost,", "--connection=local", join(folder, "site.yml")];
  const { status, stdout } = spawnSync("ansible-playbook", words, {
    encoding: "utf8",
    env: { PATH, HOME: folder, LANG: "C.UTF-8" },
  });
  rmSync(folder, { recursive: true });
  return { status, isShown: stdout.includes(`"msg": "${VERDICT}"`) };
}

const blockedBy = (...codes: readonly string[]) => ({
  state: "notReady",
  findings: codes.map((code) => ({ code, severity: "blocks" })),
});

suite("the end of the Ansible example", () => {
  test("waits until the standby is ready", () => {
    assert.deepEqual(play({ state: "unknown" }, { state: "ready" }), { status: 0, isShown: false });
  });

  test("shows what blocks no failover, and succeeds", () => {
    const standby = blockedBy("backend-on-peer", "port-missing");
    assert.deepEqual(play(standby), { status: 0, isShown: true });
  });

  for (const [what, standby] of [
    ["whose server could not start", blockedBy("backend-on-peer", "standby-not-ready")],
    ["that is offline", { ...blockedBy(), reason: "it is offline" }],
  ] as const) {
    test(`fails for a standby ${what}`, () => assert.equal(play(standby).status, 2));
  }
});
