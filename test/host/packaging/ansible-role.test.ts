/** Tasks of examples/ansible, run by the Ansible on the PATH. A mock answers for `lbctl`. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { suite, test } from "mocha";

const ROLE = resolve("examples/ansible/roles/lb_cluster");
const VERDICT = "the first line of the status";

/** Runs one file of tasks. `mock` is the script of `lbctl`, which may keep files in `$HOME`. */
function runTasks(file: string, vars: object, mock: string, variables: object = {}) {
  const folder = mkdtempSync(join(tmpdir(), "lb-ansible-"));
  writeFileSync(join(folder, "lbctl"), `#!/bin/sh\n${mock}\n`, { mode: 0o755 });
  const tasks = [{ import_tasks: join(ROLE, "tasks", file) }];
  const book = [{ hosts: "all", gather_facts: false, vars, tasks }];
  writeFileSync(join(folder, "site.yml"), JSON.stringify(book));
  const PATH = `${folder}:${process.env["PATH"]}`;
  const words = ["--inventory=localhost,", "--connection=local", join(folder, "site.yml")];
  const ended = spawnSync("ansible-playbook", words, {
    encoding: "utf8",
    env: { PATH, HOME: folder, LANG: "C.UTF-8", ...variables },
  });
  rmSync(folder, { recursive: true });
  return ended;
}

/** The exit status, and whether the verdict was shown, for these states of the standby in turn. */
function play(standby: readonly object[], variables: object = {}) {
  const answers = standby.map((one) => {
    const active = { node: "ip1", state: "active", reason: "", findings: [] };
    return JSON.stringify({
      verdict: VERDICT,
      readiness: [active, { ...active, node: "ip2", ...one }],
    });
  });
  const mock = `cd; [ -e left ] || printf '%s\\n' '${answers.join("' '")}' >left
    head -n 1 left; sed -i '1{$!d}' left`;
  const vars = { lb_cluster_ready_retries: answers.length };
  const { status, stdout } = runTasks("ready.yml", vars, mock, variables);
  return { status, isShown: stdout.includes(`"msg": "${VERDICT}"`) };
}

const blockedBy = (...codes: readonly string[]) => ({
  state: "notReady",
  findings: codes.map((code) => ({ code, severity: "blocks" })),
});

suite("the end of the Ansible example", () => {
  // With native types, an older Ansible evaluates templates as 2.19 and later always do.
  for (const native of ["false", "true"]) {
    test(`waits until the standby is ready, with jinja2_native=${native}`, () => {
      const states = [{ state: "unknown" }, { state: "ready" }];
      const played = play(states, { ANSIBLE_JINJA2_NATIVE: native });
      assert.deepEqual(played, { status: 0, isShown: false });
    });
  }

  test("shows what blocks no failover, and succeeds", () => {
    const standby = blockedBy("backend-on-peer", "port-missing");
    assert.deepEqual(play([standby]), { status: 0, isShown: true });
  });

  for (const [what, standby] of [
    ["whose server could not start", blockedBy("backend-on-peer", "standby-not-ready")],
    ["that is offline", { ...blockedBy(), reason: "it is offline" }],
  ] as const) {
    test(`fails for a standby ${what}`, () => assert.equal(play([standby]).status, 2));
  }
});

suite("the files of the Ansible example", () => {
  test("a mode that is or may be a number is refused by the first task", () => {
    const good = [undefined, null, "", "0640", "02750", "u=rw,g=r,o="];
    const bad = [0o640, 640, 0, "416", "064", "{{ 416 | string }}"];
    const files = [...good, ...bad].map((mode, at) => ({ src: "key", dest: `/${at}`, mode }));
    const { status, stdout } = runTasks("main.yml", { lb_cluster_server_files: files }, "");
    const refused = [...stdout.matchAll(/^failed: .*?\(item=\/(\d+)\)/gm)].map(([, at]) =>
      Number(at),
    );
    assert.deepEqual(
      refused,
      bad.map((_, at) => good.length + at),
    );
    assert.match(stdout, /mode 416 of \/6: expected a text in quotes/);
    assert.deepEqual([status, stdout.match(/^TASK /gm)?.length], [2, 1]);
  });

  test("a deployment that lbctl refuses fails the run with that refusal", () => {
    const vars = {
      lb_cluster_source: "localhost",
      lb_cluster_server_files: [{ src: join(ROLE, "vars/main.yml"), dest: "/etc/nginx/a.conf" }],
    };
    const { status, stdout } = runTasks("deploy.yml", vars, "echo ip2 has no overlay >&2; exit 2");
    assert.equal(status, 2);
    assert.match(stdout, /ip2 has no overlay/);
  });
});
