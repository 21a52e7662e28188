import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { DriftStatus } from "../../../agent/core/model/index.ts";
import type { UncomparedReason } from "../../../base/index.ts";
import { listUnreadChanges } from "./unread-content.ts";

const SAME: DriftStatus = {
  ...{ comparedAtWallMs: 1, differences: [], differenceCount: 0 },
  ...{ ignored: [], ignoredCount: 0 },
};

function changedOn(node: string): DriftStatus {
  const page = { kind: "file", name: "/www/a", resources: ["web"], sides: [] } as const;
  return { ...SAME, differences: [{ ...page, sinceWallMs: 1, changedOn: [node] }] };
}

function open(reason: UncomparedReason, name = "the files", resource = "web"): DriftStatus {
  return { ...SAME, uncompared: [{ name, reason, count: 1, resource }] };
}

/** The last state stays. */
function ask(states: readonly DriftStatus[], isCompared = true) {
  let polls = 0;
  return listUnreadChanges(
    { resource: "web", unread: ["/www"] },
    {
      compare: async () => isCompared,
      getStatus: async () => ({ drift: states[polls++] ?? states.at(-1) ?? SAME, localNode: "a" }),
      onSlow: () => {},
      pollMs: 0,
    },
  );
}

suite("changes in content that a plan has not read", () => {
  for (const [rule, states, expected] of [
    ["a change of this host counts", [changedOn("a")], ["/www"]],
    ["one of the other host does not", [changedOn("b")], []],
    ["a slow comparison is waited for", [open("pending"), changedOn("a")], ["/www"]],
    ["so are files that are not read yet", [open("pending", "/www"), changedOn("a")], ["/www"]],
    ["a slow comparison of equal hosts finds nothing", [open("pending"), SAME], []],
    ["another root is not waited for", [open("pending", "/www2")], []],
    ["nor is another server", [open("pending", "the files", "web2")], []],
    ["a comparison that does not end has no result", [open("pending")], null],
    ["nor has one that fails", [open("failed")], null],
    ["nor one whose peer is lost", [open("pending"), { ...SAME, comparedAtWallMs: 0 }], null],
  ] as const) {
    test(rule, async () => assert.deepEqual(await ask(states), expected));
  }

  test("an old result does not count if a host could not compare", async () => {
    assert.equal(await ask([SAME], false), null);
  });
});
