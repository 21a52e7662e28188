import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { ClusterStatus, Finding } from "../../../agent/core/model/index.ts";
import { dummy, smallInput } from "../../../test/quick/scheduler/small-input.ts";
import { exampleObstacle } from "../../../test/support/ctl/example-obstacle.ts";
import { remediesOfFailures } from "./explain-cause.ts";

const CLEANUP = "lbctl resource cleanup web node=alpha";

/** The commands when the check of alpha has found this; null: it was not checked. */
function commands(found: readonly Partial<Finding>[] | null) {
  const input = smallInput({
    resources: [dummy("web")],
    failcounts: { alpha: ["web start 1000000"] },
  });
  const findings = (found ?? []).map((more) => exampleObstacle("web", "", more));
  const readiness: ClusterStatus["readiness"] = [
    { node: "alpha", state: "notReady", reason: "", checkedAtWallMs: 0, findings },
  ];
  const place = { input, resource: "web", node: "alpha" };
  const remedies = remediesOfFailures(found === null ? place : { ...place, readiness });
  return remedies.map(({ command }) => command);
}

suite("what lets a failed resource be tried again", () => {
  const failed = { code: "forbidden" };

  test("a cleanup, where the node finds nothing amiss by now", () => {
    assert.deepEqual(commands([{ ...failed, fix: CLEANUP, fixKind: "cleanup" }]), [CLEANUP]);
  });

  test("a look first, where nobody has looked since it failed", () => {
    assert.deepEqual(commands([{ ...failed, lookAt: "lbctl resource check web" }]), [
      "lbctl resource check web",
    ]);
  });

  test("no cleanup while the cause is there, but what is to be done about it", () => {
    const cause = { text: "/etc/web.conf: no such file", lookAt: "lbctl drift" };
    assert.deepEqual(commands([failed, cause]), ["lbctl drift"]);
  });

  test("of a file nobody knows whether the cause has gone", () => {
    assert.deepEqual(commands(null), [CLEANUP]);
  });
});
