import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { ClusterStatus } from "../../agent/core/model/index.ts";
import { dummy, smallInput } from "../../test/quick/scheduler/small-input.ts";
import { EXAMPLE_STATUS } from "../../test/support/ctl/example-status.ts";
import { runWithAgent } from "../../test/support/ctl/run-with-agent.ts";

const FENCING = "fencing is on (stonith-enabled) and there is no fence device";

/** Runs a command against an agent whose cluster has fencing on, and no device. */
function run(line: string, resources: ClusterStatus["resources"] = EXAMPLE_STATUS.resources) {
  const input = smallInput({
    properties: { "stonith-enabled": "true" },
    resources: [dummy("edge")],
    history: { alpha: { edge: ["probe 7"], webserver: ["start 0"] }, beta: { edge: ["probe 7"] } },
  });
  const applied = { cibVersion: "1", notes: [], savedOn: [], decisions: [], input };
  return runWithAgent(line, {
    getStatus: async () => ({ ...EXAMPLE_STATUS, resources }),
    apply: async () => applied,
  });
}

suite("a change after which nothing happens", () => {
  test("--wait says what keeps a new resource stopped", async () => {
    const { exitCode, out, err } = await run("resource create edge ocf:heartbeat:Dummy --wait");
    assert.equal(exitCode, 1);
    assert.equal(out, `Nothing had to be stopped, started or moved: ${FENCING}`);
    assert.equal(err, `Error: resource 'edge' is not running on any node: ${FENCING}`);
  });

  test("enable --wait fails when the resource does not run then", async () => {
    const stopped = EXAMPLE_STATUS.resources.map((one) => ({ ...one, nodes: [] }));
    const { exitCode, err } = await run("resource enable webserver --wait", stopped);
    assert.equal(exitCode, 1);
    assert.match(err, /^Error: resource 'webserver' is not running on any node: fencing is on/);
    assert.equal((await run("resource enable webserver --wait")).exitCode, 0);
  });

  test("disable --wait fails when the resource still runs then", async () => {
    const { exitCode, err } = await run("resource disable webserver --wait");
    const says = `Error: 'webserver' still runs on p1; "lbctl explain webserver" says why`;
    assert.deepEqual([exitCode, err], [1, says]);
  });

  for (const [line, isWarned] of [
    ["property set stonith-enabled=true", true],
    ["property unset stonith-enabled --force", true],
    ["property set maintenance-mode=true", false],
  ] as const) {
    test(`${line}: ${isWarned ? "a" : "no"} warning of fencing without a device`, async () => {
      const { exitCode, err } = await run(line);
      assert.equal(exitCode, 0);
      assert.equal(err.includes(`Warning: ${FENCING}: nothing is started or taken over`), isWarned);
    });
  }

  test("a deleted resource that is not stopped: what keeps the cluster from it", async () => {
    const { exitCode, err } = await run("resource delete webserver");
    assert.equal(exitCode, 1);
    assert.ok(
      err.includes(`may still run on p1: it is not stopped there (${FENCING}); check`),
      err,
    );
  });
});
