import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, test } from "mocha";
import { memoryProblemFile } from "../../resource-agents/host-checks/memory-lock.ts";
import { checkMemoryLock } from "./check-memory.ts";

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
