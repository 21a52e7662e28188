import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { findDrillObstacle, initialAgent } from "../../agent/core/agent/index.ts";
import type { NameValues, Resource } from "../../agent/core/model/index.ts";
import { ADDRESS_AGENT } from "../../base/index.ts";
import { dummy, smallInput } from "../../test/quick/scheduler/small-input.ts";
import { EXAMPLE_START } from "../../test/support/agent/example-start.ts";
import { EXAMPLE_STATUS } from "../../test/support/ctl/example-status.ts";
import { runWithAgent } from "../../test/support/ctl/run-with-agent.ts";
import { runSteps, STEPS_MAX } from "../what-if/index.ts";

const [RUNS, STOPPED] = [["start 0"], ["probe 7"]];
const CLONED: Resource = { kind: "clone", id: "web-clone", meta: {}, child: dummy("web") };

const READY = { node: "p2", state: "ready", reason: "", checkedAtWallMs: 1, findings: [] } as const;
const ON_STANDBY = { ...EXAMPLE_STATUS, localNode: "p2", readiness: [READY] };

/** The lines after the first, on the standby p2. */
async function announced(scenario: string, meta: NameValues, server: Resource): Promise<string> {
  const parameters = { ip: "192.0.2.1" };
  const begun = smallInput({
    nodes: { p1: "online", p2: "online" },
    resources: [{ ...dummy("vip", meta), agent: ADDRESS_AGENT, parameters }, server],
    history: {
      p1: { vip: RUNS, web: RUNS },
      p2: { vip: STOPPED, web: server === CLONED ? RUNS : STOPPED },
    },
  });
  const input = runSteps(begun, { stepsMax: STEPS_MAX }).end;
  const line = `drill run ${scenario} --plan --url http://192.0.2.1/`;
  const { out, err } = await runWithAgent(line, {
    getStatus: async () => ON_STANDBY,
    apply: async () => ({ cibVersion: "", notes: [], savedOn: [], decisions: [], input }),
  });
  assert.equal(err, "");
  return out.slice(out.indexOf("\n") + 1);
}

suite("what a drill announces", () => {
  for (const option of ["--plan", "--yes"]) {
    test(`${option}: a drill that the active node would refuse is refused beforehand`, async () => {
      const state = initialAgent(EXAMPLE_START, 0, 0);
      const { exitCode, err } = await runWithAgent(`drill run agent-killed ${option}`, {
        getStatus: async () => ON_STANDBY,
        query: async (node, query) => {
          assert.ok(node === "p1" && query.kind === "drillObstacle");
          return JSON.stringify(findDrillObstacle(state, query.scenario));
        },
        drill: () => assert.fail("the drill has begun"),
      });
      assert.equal(exitCode, 1);
      assert.match(err, /nothing would start lb-agent on ip1 again/);
    });
  }

  const migrates = { "allow-migrate": "true" };
  const OUTAGE = /^Clients will be without service for at most .*\n.*a second interruption\.$/;

  test("a switchover that hands the address over announces no interruption", async () => {
    assert.equal(
      await announced("switchover", migrates, CLONED),
      "The VIP is handed over, so clients should notice nothing.\n" +
        "Then the service goes back to p1 in the same way.",
    );
  });

  test("one that stops and starts the address or the server announces two", async () => {
    const single = dummy("web", { "resource-stickiness": "100" });
    assert.match(await announced("switchover", {}, CLONED), OUTAGE);
    assert.match(await announced("switchover", migrates, single), OUTAGE);
  });

  test("after a crash, only the way back is a handover", async () => {
    assert.match(
      await announced("host-crash --reset p1", migrates, CLONED),
      /^Clients will be without service .*\nThen the service is handed back to p1, which clients/,
    );
  });
});
