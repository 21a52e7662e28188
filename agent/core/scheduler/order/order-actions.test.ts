import assert from "node:assert/strict";
import { dummy, smallInput } from "../../../../test/quick/scheduler/small-input.ts";
import { planOperations } from "../act/plan-operations.ts";
import { assignResources } from "../assign/assign-resources.ts";
import { completeFacts, readPresent } from "../read/read-input.ts";
import { orderActions } from "./order-actions.ts";

/** The number of looks at the actions of a resource, when all instances of a clone restart. */
function countLooks(instances: number): number {
  const meta = { "clone-max": `${instances}`, "clone-node-max": `${instances}` };
  // Starts whose parameters were not recorded count as changed.
  const alpha = Object.fromEntries(
    Array.from({ length: instances }, (_, number) => [`web:${number}`, ["start 0"]]),
  );
  const clone = { kind: "clone", id: "c", meta, child: dummy("web") } as const;
  const input = smallInput({ nodes: { alpha: "online" }, resources: [clone], history: { alpha } });
  const facts = completeFacts(readPresent(input));
  const operations = planOperations(facts, assignResources(facts));
  let looks = 0;
  const actionsOf: typeof operations.actionsOf = (resource) => {
    looks++;
    return operations.actionsOf(resource);
  };
  const { inputs } = orderActions({ ...operations, actionsOf });
  const stops = [...inputs.keys()].filter(({ task, isPoint }) => task === "stop" && !isPoint);
  assert.equal(stops.length, instances);
  return looks;
}

suite("the work of ordering", () => {
  test("twice as many instances of a clone take at most four times the work", () => {
    const growth = countLooks(80) / countLooks(40);
    assert.ok(growth <= 4, `${growth} times`);
  });
});
