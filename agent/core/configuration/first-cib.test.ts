import assert from "node:assert/strict";
import { compareCibVersion } from "../model/index.ts";
import { applyChanges } from "./change/apply-changes.ts";
import { checkCib } from "./check/check-cib.ts";
import { firstCib, stampOf } from "./parse-cib.ts";

const NODES = ["ip1", "ip2"];

suite("the first configuration of a cluster", () => {
  test("what runs stays where it is", () => {
    assert.deepEqual(firstCib(NODES).resourceDefaults, { "resource-stickiness": "1" });
  });

  test("its properties are valid, and are no part of its stamp", () => {
    const cib = firstCib(NODES);
    assert.equal(cib.properties["auto-recovery"], "true");
    assert.deepEqual(checkCib(cib, NODES), []);
    assert.deepEqual(stampOf(cib), stampOf({ ...cib, properties: {} }));
  });

  test("both nodes begin with the same one, and any change makes a newer one", () => {
    assert.deepEqual(stampOf(firstCib(NODES)), stampOf(firstCib(NODES)));
    const context = { stamp: { by: "an admin", atWallMs: 1 }, nodes: NODES };
    const values = { "resource-stickiness": "" };
    const changed = applyChanges(
      firstCib(NODES),
      [{ kind: "setResourceDefaults", values }],
      context,
    );
    assert.ok(changed.kind === "changed");
    assert.deepEqual(changed.cib.resourceDefaults, {});
    assert.ok(compareCibVersion(changed.cib.version, firstCib(NODES).version) > 0);
  });
});
