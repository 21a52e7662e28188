import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { exampleInput } from "../../../../test/support/what-if/example.ts";
import { applyChanges } from "../../configuration/index.ts";
import type { SchedulerInput } from "../../model/index.ts";
import { scheduleTransition } from "../../scheduler/index.ts";
import { listArrivals } from "./plan-changes.ts";

/** The example once a node is in standby. */
function inStandby(node: string): SchedulerInput {
  const input = exampleInput();
  const change = { kind: "setNodeAttributes", node, values: { standby: "on" } } as const;
  const context = { stamp: { by: "", atWallMs: 1 }, nodes: ["ip1", "ip2"] };
  const result = applyChanges(input.cib, [change], context);
  return result.kind === "refused" ? assert.fail("refused") : { ...input, cib: result.cib };
}

suite("what a change would move", () => {
  const present = scheduleTransition(exampleInput());

  test("is named with the node that would start it, as a question", () => {
    const moved = listArrivals(scheduleTransition(inStandby("ip1")), present);
    assert.deepEqual(
      moved.map(({ node, order }) => [node, order.resource, order.operation]),
      [
        ["ip2", "address", "validate-all"],
        ["ip2", "server", "validate-all"],
      ],
    );
  });

  test("is nothing where the other node goes, or where it would move anyway", () => {
    assert.deepEqual(listArrivals(scheduleTransition(inStandby("ip2")), present), []);
    const moving = scheduleTransition(inStandby("ip1"));
    assert.deepEqual(listArrivals(moving, moving), []);
  });
});
