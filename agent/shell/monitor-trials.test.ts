import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { OCF_STATUS } from "../../base/index.ts";
import {
  failed,
  type ResourceAgentContext,
  type ResourceAgentResult,
  SUCCEEDED,
} from "../../resource-agents/contract.ts";
import { EXAMPLE_METADATA, UNUSED_HOST } from "../../test/support/agent/example-agent.ts";
import type { OperationRequest } from "../core/model/index.ts";
import { openMonitorTrials } from "./trial-calls.ts";

const ORDER: OperationRequest = {
  resource: "web",
  agent: { standard: "ocf", provider: "test", type: "Web" },
  operation: "monitor",
  parameters: {},
  intervalMs: 60_000,
  timeoutMs: 10_000,
  checkLevel: 10,
  expectedStatus: OCF_STATUS.ok,
  onFail: "restart",
  digest: "",
};
type Monitor = (context: ResourceAgentContext) => Promise<ResourceAgentResult>;

/** What is said of one trial of this monitor; null: this host has no such agent. */
function problemOf(
  monitor: Monitor | null,
  order: Partial<OperationRequest> = {},
): Promise<string> {
  const other = () => assert.fail("a trial runs the monitor alone");
  const parts = { metadata: EXAMPLE_METADATA, start: other, stop: other, validate: other };
  const agent = monitor === null ? null : { ...parts, monitor };
  return new Promise((resolve) => {
    const trials = openMonitorTrials({
      ...UNUSED_HOST,
      findResourceAgent: async () => agent,
      onTried: (askId, problem) => resolve(`${askId} ${problem}`.trim()),
    });
    trials.tryOnce(7, { ...ORDER, ...order });
  });
}

suite("trials of monitors", () => {
  const ends = [
    ["works", SUCCEEDED, "7"],
    ["works, if not fully", failed(OCF_STATUS.degraded, "one member is down"), "7"],
    ["has stopped meanwhile", failed(OCF_STATUS.notRunning, "not running"), "7"],
    ["fails", failed(OCF_STATUS.error, "answered 404"), "7 answered 404"],
    ["fails without a word", failed(OCF_STATUS.error, ""), "7 ended with status 1"],
  ] as const;
  for (const [name, result, said] of ends) {
    test(`one that ${name}: "${said}"`, async () => {
      assert.equal(await problemOf(async () => result), said);
    });
  }

  test("it runs as it would be run, with its own check level and timeout", async () => {
    const said = problemOf(async ({ checkLevel, timeoutMs, intervalMs, isProbe }) => {
      return failed(OCF_STATUS.error, [checkLevel, timeoutMs, intervalMs, isProbe].join());
    });
    assert.equal(await said, "7 10,10000,60000,false");
  });

  test("an agent that hangs is told to end after its timeout, and left behind", async () => {
    let wasTold = false;
    const hang: Monitor = ({ signal }) =>
      new Promise(() => {
        signal.addEventListener("abort", () => {
          wasTold = true;
        });
      });
    assert.equal(await problemOf(hang, { timeoutMs: 5 }), "7 no result within 5 ms");
    assert.ok(wasTold);
  });

  test("where the agent is not installed nobody can say", async () => {
    assert.equal(await problemOf(null), "7");
  });

  const looks = [
    ["nothing", [], "7"],
    [
      "not its own port",
      [{ severity: "blocks", problem: "80", remedy: "", code: "port-taken" }],
      "7",
    ],
    ["a warning", [{ severity: "warns", problem: "old", remedy: "" }], "7"],
    [
      "a reason",
      [{ severity: "blocks", problem: "port 80: taken", remedy: "" }],
      "7 port 80: taken",
    ],
  ] as const;
  for (const [what, findings, said] of looks) {
    test(`before a start the agent is asked what is in its way: ${what}`, async () => {
      const other = () => assert.fail("a question starts nothing");
      const agent = { metadata: EXAMPLE_METADATA, start: other, stop: other, monitor: other };
      const answer = new Promise<string>((resolve) => {
        openMonitorTrials({
          ...UNUSED_HOST,
          findResourceAgent: async () => ({
            ...agent,
            validate: other,
            checkReadiness: async () => findings,
          }),
          onTried: (askId, problem) => resolve(`${askId} ${problem}`.trim()),
        }).tryOnce(7, { ...ORDER, operation: "validate-all", holdsPorts: true });
      });
      assert.equal(await answer, said);
    });
  }
});
