import assert from "node:assert/strict";
import {
  dummy,
  type SmallInput,
  smallInput,
} from "../../../../test/quick/scheduler/small-input.ts";
import type { NameValues } from "../../model/index.ts";
import { assignResources } from "../assign/assign-resources.ts";
import { type Action, beginOperations } from "../operations.ts";
import { completeFacts, readPresent } from "../read/read-input.ts";
import { noteRecurring } from "./answer-histories.ts";
import { addPrimitiveActions } from "./primitive-actions.ts";

interface Course {
  readonly to: string | null;
  readonly meta?: NameValues;
  readonly operations?: readonly string[];
  readonly history?: SmallInput["history"];
}

const ON_ALPHA: SmallInput["history"] = { alpha: { web: ["start 0", "monitor 10s 0"] } };

/** The actions of one resource that is to be on that node; those that are optional in brackets. */
function actionsOf({ to, meta = {}, operations = [], history = {} }: Course): readonly string[] {
  const resources = [dummy("web", meta, operations)];
  const constraints = ["alpha", "beta"]
    .filter((node) => node !== to)
    .map((node) => ({ kind: "location", id: node, resource: "web", node, score: -1e6 }) as const);
  const input = smallInput({ resources, history, constraints });
  const facts = completeFacts(readPresent(input));
  const resource = facts.byId.get("web");
  assert.ok(resource);
  const made = beginOperations(facts, assignResources(facts));
  for (const history of facts.histories) noteRecurring(made, history);
  addPrimitiveActions(made, resource, new Set());
  return made.actions.map(render).sort();
}

function render(action: Action): string {
  const { task, intervalMs, node, isOptional } = action;
  const words = [task, ...(intervalMs > 0 ? [`${intervalMs / 1000}s`] : []), node?.name ?? "-"];
  return isOptional ? `(${words.join(" ")})` : words.join(" ");
}

suite("actions of a primitive", () => {
  const operations = ["monitor 10s"];

  test("what is stopped is started, and watched from then on", () => {
    assert.deepEqual(actionsOf({ to: "alpha", operations }), ["monitor 10s alpha", "start alpha"]);
  });

  test("what stays is left alone; its restart is only noted", () => {
    const actions = actionsOf({ to: "alpha", operations, history: ON_ALPHA });
    assert.deepEqual(actions, ["(monitor 10s alpha)", "(start alpha)", "(stop alpha)"]);
  });

  test("what has nowhere to be is stopped", () => {
    assert.deepEqual(actionsOf({ to: null, history: ON_ALPHA }), [
      "(monitor 10s alpha)",
      "stop alpha",
    ]);
  });

  test("what moves is stopped here and started there", () => {
    const actions = actionsOf({ to: "beta", history: { alpha: { web: ["start 0"] } } });
    assert.deepEqual(actions, ["start beta", "stop alpha"]);
  });

  test("what may migrate has both ways noted", () => {
    const meta = { "allow-migrate": "true" };
    const actions = actionsOf({ to: "beta", meta, history: { alpha: { web: ["start 0"] } } });
    assert.deepEqual(actions, [
      "(migrate_from beta)",
      "(migrate_to alpha)",
      "start beta",
      "stop alpha",
    ]);
  });

  test("a failed one is stopped where it is and started again", () => {
    const history = { alpha: { web: ["start 0", "monitor 10s 1"] } };
    const actions = actionsOf({ to: "alpha", operations, history });
    assert.deepEqual(actions, ["monitor 10s alpha", "start alpha", "stop alpha"]);
  });

  const BOTH = { alpha: { web: ["start 0"] }, beta: { web: ["start 0"] } };
  const copies = [
    ["stop_start", ["start alpha", "stop alpha", "stop beta"]],
    ["stop_unexpected", ["start alpha", "stop beta"]],
  ] as const;
  for (const [policy, expected] of copies) {
    test(`of two copies, with multiple-active=${policy}: ${expected.join(", ")}`, () => {
      const meta = { "multiple-active": policy };
      assert.deepEqual(actionsOf({ to: "alpha", meta, history: BOTH }), expected);
    });
  }
});

suite("recurring operations", () => {
  test("a monitor of role Stopped runs where the resource is not", () => {
    const operations = ["monitor 20s role=Stopped"];
    const actions = actionsOf({ to: "alpha", operations });
    assert.deepEqual(actions, ["monitor 20s beta", "start alpha"]);
  });

  test("one that is configured twice, or switched off, does not run", () => {
    const twice = ["monitor 10s", "monitor 10s timeout=5"];
    assert.deepEqual(actionsOf({ to: "alpha", operations: twice }), ["start alpha"]);
    const off = ["monitor 10s enabled=false"];
    assert.deepEqual(actionsOf({ to: "alpha", operations: off }), ["start alpha"]);
  });

  test("one for another role than the next one ends", () => {
    const operations = ["monitor 10s role=Promoted"];
    assert.deepEqual(actionsOf({ to: "alpha", operations, history: ON_ALPHA }), [
      "(start alpha)",
      "(stop alpha)",
      "cancel 10s alpha",
    ]);
  });
});
