import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type Constraint, emptyCib, type Primitive, type Resource } from "../../model/index.ts";
import { runsEverywhere } from "./effective-values.ts";

const WEB: Primitive = {
  kind: "primitive",
  id: "web",
  agent: { standard: "ocf", provider: "heartbeat", type: "Dummy" },
  parameters: {},
  meta: {},
  operations: [],
};
const CLONE: Resource = { kind: "clone", id: "web-clone", meta: {}, child: WEB };

function beside(score: number): Constraint {
  return { kind: "colocation", id: "c", resource: "web-clone", withResource: "address", score };
}

suite("a resource with a copy on each node, wherever the others are", () => {
  for (const [name, resource, constraints, expected] of [
    ["a clone", CLONE, [], true],
    ["a clone that prefers to be beside an address", CLONE, [beside(100)], true],
    ["a clone that must be beside an address", CLONE, [beside(1_000_000)], false],
    ["a clone of one copy", { ...CLONE, meta: { "clone-max": "1" } }, [], false],
    ["no clone", WEB, [], false],
  ] as const) {
    test(`${name}: ${expected}`, () => {
      const cib = { ...emptyCib(["ip1", "ip2"]), resources: [resource], constraints };
      assert.equal(runsEverywhere(cib, "web"), expected);
    });
  }
});
