import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { dummy, smallInput } from "../../../../test/quick/scheduler/small-input.ts";
import { addAction } from "../act/add-action.ts";
import { assignResources } from "../assign/assign-resources.ts";
import { type Binding, DEPENDS, ORDER } from "../binding.ts";
import { type Action, beginOperations, link } from "../operations.ts";
import { completeFacts, readPresent } from "../read/read-input.ts";
import { type ActionFlags, beginOrdering } from "./ordering.ts";
import { propagate } from "./propagate.ts";

/** Two optional starts on one node, of which the second waits for the first. */
function bind(binding: Binding, marks: Partial<ActionFlags> = {}): readonly [Action, Action] {
  const facts = completeFacts(readPresent(smallInput({ resources: [dummy("a"), dummy("b")] })));
  const ordering = beginOrdering(beginOperations(facts, assignResources(facts)));
  const [node = null] = facts.nodes;
  const [first, next] = facts.primitives.map((resource) =>
    addAction(ordering, { resource, node, task: "start" }),
  );
  assert.ok(first && next);
  Object.assign(first, marks);
  link(first, next, binding);
  propagate(ordering, next);
  return [first, next];
}

suite("edges between actions", () => {
  const rows = [
    ["order alone changes nothing", ORDER, { isOptional: false }, [true, true]],
    ["what depends on a start happens with it", DEPENDS, { isOptional: false }, [false, true]],
    ["what depends on a start needs it", DEPENDS, { isRunnable: false }, [true, false]],
    [
      "what is only required can do without",
      { requires: "next" },
      { isRunnable: false },
      [true, true],
    ],
  ] as const;
  for (const [rule, binding, marks, expected] of rows) {
    test(rule, () => {
      const [, { isOptional, isRunnable }] = bind(binding, marks);
      assert.deepEqual([isOptional, isRunnable], expected);
    });
  }

  test("an edge that says nothing new is not added", () => {
    const [first, next] = bind(DEPENDS);
    assert.equal(link(first, next, { blocks: "next" }), false);
    assert.equal(link(first, next, { shows: "next" }), true);
    assert.equal(next.before.length, 2);
  });
});
