import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { Action, Decision } from "../../model/index.ts";
import { wordsOfDecisions } from "./settle-plan.ts";

const START: Decision = {
  what: "start",
  resource: "web",
  from: null,
  to: "ip1",
  isBlocked: false,
  reason: "",
};
const PROBE: Action = {
  id: 1,
  node: "ip1",
  task: {
    kind: "operation",
    order: {
      resource: "web",
      agent: { standard: "ocf", provider: "heartbeat", type: "Dummy" },
      operation: "monitor",
      intervalMs: 0,
      timeoutMs: 1000,
      parameters: {},
      digest: "",
      expectedStatus: null,
      checkLevel: 0,
      onFail: "restart",
    },
  },
  after: [],
};

suite("what a plan does, in words", () => {
  const decisions: readonly Decision[] = [START, { ...START, what: "leave", resource: "vip" }];
  for (const [name, actions, activeOn, words] of [
    ["a new resource is started", [PROBE], [], "start web"],
    ["one that ran before a cleanup is only looked at", [PROBE], ["ip1"], ""],
    ["a copy beside that of the other node is started", [PROBE], ["ip2"], "start web"],
    ["one that is known to be stopped is started", [], ["ip1"], "start web"],
  ] as const) {
    test(name, () => {
      const before = [{ resource: "web", activeOn }];
      assert.equal(wordsOfDecisions({ actions, decisions }, before), words);
    });
  }

  test("what follows a resource that is only looked at is not restarted", () => {
    const behind = [START, { ...START, what: "restart", resource: "vip" } as const];
    const wordsAfter = (activeOn: readonly string[]): string =>
      wordsOfDecisions({ actions: [PROBE], decisions: behind }, [{ resource: "web", activeOn }]);
    assert.deepEqual([wordsAfter(["ip1"]), wordsAfter([])], ["", "start web, restart vip"]);
  });
});
