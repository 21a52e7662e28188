import assert from "node:assert/strict";
import {
  dummy,
  type SmallInput,
  smallInput,
} from "../../../../test/quick/scheduler/small-input.ts";
import { assignResources } from "../assign/assign-resources.ts";
import { digestCall } from "../calls/changed-calls.ts";
import type { Definition } from "../facts.ts";
import type { Action } from "../operations.ts";
import { orderActions } from "../order/order-actions.ts";
import { completeFacts, readPresent } from "../read/read-input.ts";
import { planOperations } from "./plan-operations.ts";

const CLONE: Definition = {
  kind: "clone",
  id: "c",
  meta: { notify: "true" },
  child: dummy("web"),
};

/** One instance on alpha; the second one is to be on beta, or nowhere. */
function notified(history: SmallInput["history"], second: "beta" | null): readonly Action[] {
  const nodeAttributes = { beta: { standby: String(second === null) } };
  const input = smallInput({ resources: [CLONE], history: history ?? {}, nodeAttributes });
  const digest = digestCall(dummy("web"));
  const histories = input.histories.map((each) => ({
    ...each,
    resources: each.resources.map((x) => ({
      ...x,
      records: x.records.map((y) => ({ ...y, digest })),
    })),
  }));
  const facts = completeFacts(readPresent({ ...input, histories }));
  return [...orderActions(planOperations(facts, assignResources(facts))).inputs.keys()];
}

/** The notifications of instances, as `web:0 post start alpha`. */
function told(actions: readonly Action[]): readonly string[] {
  return actions
    .filter(({ task, isPoint }) => task === "notify" && !isPoint)
    .map(({ resource, node, meta }) =>
      [resource?.id, meta["notify_type"], meta["notify_operation"], node?.name].join(" "),
    )
    .sort();
}

suite("notifications", () => {
  const first = { alpha: { web: ["start 0"] } };

  test("of a start those that run hear before and after, the new one after", () => {
    const actions = notified(first, "beta");
    assert.deepEqual(told(actions), [
      "web:0 post start alpha",
      "web:0 pre start alpha",
      "web:1 post start beta",
    ]);
    const start = actions.find(({ task, node }) => task === "start" && node?.name === "beta");
    assert.equal(start?.meta["notify_start_resource"], "web:1");
    assert.equal(start?.meta["notify_active_uname"], "alpha");
  });

  test("of a stop all hear before, and those that go on after", () => {
    const actions = notified({ ...first, beta: { web: ["start 0"] } }, null);
    assert.deepEqual(told(actions), [
      "web:0 post stop alpha",
      "web:0 pre stop alpha",
      "web:1 pre stop beta",
    ]);
  });

  test("no instance hears anything where nothing happens", () => {
    assert.deepEqual(told(notified({ ...first, beta: { web: ["start 0"] } }, "beta")), []);
  });
});
