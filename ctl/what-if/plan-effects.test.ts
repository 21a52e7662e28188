import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { emptyHistory, type OperationRecord } from "../../agent/core/model/index.ts";
import { exampleInput } from "../../test/support/what-if/example.ts";
import { supposeCommand } from "./plan-effects.ts";

suite("the plan of a cleanup", () => {
  test("a refresh forgets nothing of a node that is away, as in the agent", () => {
    const nodes = [
      { name: "ip1", presence: "held" },
      { name: "ip2", presence: "online" },
    ] as const;
    const input = { ...exampleInput(), nodes };
    const after = supposeCommand(input, { kind: "refresh", resource: null, node: null }, "ip2");
    assert.deepEqual(
      after.histories.map(({ resources }) => resources.length),
      [3, 0],
    );
  });

  const rows = [
    [0, "running", true],
    [7, "stopped", true],
    [8, "promoted", true],
    [190, "degraded", true],
    [1, "broken", false],
  ] as const;
  for (const [status, found, isKept] of rows) {
    test(`${isKept ? "keeps" : "forgets"} a probe that found the resource ${found}`, () => {
      const probe: OperationRecord = {
        operation: "monitor",
        intervalMs: 0,
        callId: 1,
        outcome: { kind: "exited", status },
        expectedStatus: null,
        digest: "",
        changedAt: 0,
        changedAtWallMs: 0,
        ranForMs: 0,
        reason: "",
      };
      const resources = [{ resource: "server", records: [probe], repairs: 0 }];
      const input = { ...exampleInput(), histories: [{ ...emptyHistory("ip1"), resources }] };
      const after = supposeCommand(input, { kind: "cleanup", resource: null, node: null }, "ip1");
      assert.deepEqual(after.histories[0]?.resources, isKept ? resources : []);
    });
  }
});
