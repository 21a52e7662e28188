import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { suite, test } from "mocha";
import { memoryProblemFile } from "../../linux/host-checks/memory-lock.ts";
import { checkMemoryLock, checkMemorySlice } from "./check-memory.ts";

function examine(python: string | null, problem?: string) {
  const folder = mkdtempSync(join(tmpdir(), "lb-doctor-"));
  if (problem !== undefined) writeFileSync(memoryProblemFile(folder), `${problem}\n`);
  const findings = checkMemoryLock({ name: "ip1", isDebian: true }, folder, python);
  rmSync(folder, { recursive: true });
  return findings;
}

suite("the doctor on an agent that may be evicted from memory", () => {
  test("says nothing while the agent knows no problem", () => {
    assert.deepEqual(examine("/usr/bin/python3"), []);
  });

  test("gives the command that installs Python", () => {
    assert.equal(examine(null)[0]?.fix, "apt-get install python3");
  });

  test("passes on the agent's problem, which is not urgent", () => {
    const [finding] = examine("/usr/bin/python3", "mlock: Operation not permitted");
    assert.deepEqual([finding?.code, finding?.affects], ["memory-unlocked", "nothing"]);
    assert.match(finding?.text ?? "", /: mlock: Operation not permitted$/);
  });
});

suite("the doctor on an agent that an upgrade has left in its old slice", () => {
  const [PID_FILE, GROUPS] = ["/run/lb-cluster/agent.pid", "/proc/77/cgroup"];
  const VERSION_2 = "/sys/fs/cgroup/cgroup.controllers";
  const PROTECTION = "/sys/fs/cgroup/system.slice/memory.min";
  const OLD = "/system.slice/lb-agent.service";
  const UPGRADED = {
    [PID_FILE]: "77\n",
    [GROUPS]: `0::${OLD}\n`,
    [VERSION_2]: "cpu memory pids\n",
    [PROTECTION]: "0\n",
  };

  /** Runs it on files that stand in for the kernel's. Null: the file is missing. */
  function examineWith(changes: Readonly<Record<string, string | null>>) {
    const root = mkdtempSync(join(tmpdir(), "lb-doctor-"));
    for (const [path, text] of Object.entries({ ...UPGRADED, ...changes })) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      if (text !== null) writeFileSync(join(root, path), text);
    }
    const findings = checkMemorySlice("ip1", PID_FILE, root);
    rmSync(root, { recursive: true });
    return findings.map(({ code, affects, fix }) => [code, affects, fix]);
  }

  test("gives one cure, which is not urgent", () => {
    const found = [["memory-unlocked", "nothing", "lbctl cluster stop && lbctl cluster start"]];
    assert.deepEqual(examineWith({}), found);
    assert.deepEqual(examineWith({ [PROTECTION]: null }), found);
    assert.deepEqual(examineWith({ [GROUPS]: `1:cpu:/\n0::/lxc/ip1${OLD}\n` }), found);
  });

  for (const [what, changes] of [
    ["an agent in its own slice", { [GROUPS]: "0::/lbcluster.slice/lb-agent.service\n" }],
    ["an agent outside of its unit", { [GROUPS]: "0::/system.slice/ssh.service\n" }],
    ["a stopped agent", { [PID_FILE]: null }],
    ["a killed agent", { [GROUPS]: null }],
    ["a protected system.slice", { [PROTECTION]: "536870912\n" }],
    ["control groups version 1", { [VERSION_2]: null, [GROUPS]: `4:memory:${OLD}\n0::${OLD}\n` }],
  ] as const) {
    test(`says nothing about ${what}`, () => assert.deepEqual(examineWith(changes), []));
  }
});
