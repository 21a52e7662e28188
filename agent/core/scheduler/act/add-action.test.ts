import assert from "node:assert/strict";
import {
  dummy,
  type SmallInput,
  smallInput,
} from "../../../../test/quick/scheduler/small-input.ts";
import { assignResources } from "../assign/assign-resources.ts";
import { beginOperations } from "../operations.ts";
import { completeFacts, readPresent } from "../read/read-input.ts";
import { addAction, requireAction } from "./add-action.ts";

function scene(small: SmallInput = {}) {
  const facts = completeFacts(readPresent(smallInput({ resources: [dummy("web")], ...small })));
  const operations = beginOperations(facts, assignResources(facts));
  const resource = facts.byId.get("web");
  const [node] = facts.nodes;
  assert.ok(resource && node);
  return { operations, resource, node };
}

suite("making actions", () => {
  test("an operation of a resource on a node is one action, and stays required", () => {
    const { operations, resource, node } = scene();
    const request = { resource, node, task: "start" };
    const first = requireAction(operations, request);
    assert.equal(addAction(operations, request), first);
    assert.deepEqual([first.isOptional, operations.actions.length], [false, 1]);
  });

  test("an action without a node is for the first node asked for, and possible then", () => {
    const { operations, resource, node } = scene();
    const nowhere = requireAction(operations, { resource, task: "start", node: null });
    assert.equal(nowhere.isRunnable, false);
    assert.equal(requireAction(operations, { resource, task: "start", node }), nowhere);
    assert.deepEqual([nowhere.node, nowhere.isRunnable], [node, true]);
  });

  const policies = [
    ["stop", "start", false],
    ["stop", "stop", true],
    ["freeze", "start", false],
    ["ignore", "start", true],
    ["demote", "start", false],
  ] as const;
  for (const [policy, task, isRunnable] of policies) {
    test(`without quorum and with policy ${policy}: a ${task} can be done: ${isRunnable}`, () => {
      const properties = { "no-quorum-policy": policy };
      const resources = [dummy("web", { requires: "quorum" })];
      const { operations, resource, node } = scene({ resources, properties, isQuorate: false });
      const action = requireAction(operations, { resource, node, task });
      assert.equal(action.isRunnable, isRunnable);
      assert.equal(action.reason === "", isRunnable);
    });
  }

  test("nothing can be done on a node that is gone", () => {
    const { operations, resource, node } = scene({ nodes: { alpha: "offline", beta: "online" } });
    assert.equal(requireAction(operations, { resource, node, task: "start" }).isRunnable, false);
  });

  test("of a resource that is not managed only what repeats is asked", () => {
    const resources = [dummy("web", { "is-managed": "false" })];
    const { operations, resource, node } = scene({ resources });
    assert.equal(requireAction(operations, { resource, node, task: "stop" }).isOptional, true);
    const monitor = { resource, node, task: "monitor", intervalMs: 10_000 };
    assert.equal(requireAction(operations, monitor).isOptional, false);
  });
});
