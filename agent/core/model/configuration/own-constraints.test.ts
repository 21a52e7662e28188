import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { isOwnConstraint, ownConstraintId, tellOwnConstraint } from "./constraint.ts";

suite("constraints that an agent adds for itself", () => {
  for (const [cause, words] of [
    ["unasked", "ip2 asks the network first whether another host has the address"],
    ["hanging", "the server hangs on ip2"],
    ["starting", "the server is still being started on ip2"],
    ["unsteady", "the agent of ip2 keeps crashing"],
  ] as const) {
    test(`"${cause}" is told in words`, () => {
      const id = ownConstraintId("vip", cause, "ip2");
      assert.ok(isOwnConstraint(id));
      assert.equal(tellOwnConstraint(id), words);
    });
  }

  test("those of people keep their names", () => {
    assert.equal(tellOwnConstraint("location-vip-ip2"), null);
  });
});
