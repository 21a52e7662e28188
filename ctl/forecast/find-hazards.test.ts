import assert from "node:assert/strict";
import { test } from "mocha";
import { exampleObstacle } from "../../test/support/ctl/example-obstacle.ts";
import { findHazards, type Impact, listMoves } from "./judge-impact.ts";

const PLACES = { resource: "web", from: "ip2", to: "ip1" } as const;
const IMPACT: Impact = {
  disruptions: [{ what: "move", ...PLACES, isAskedFor: true, isLast: false }],
  absence: null,
};

test("a ban that the change itself removes is not in the way of the move back", () => {
  const found = (code: string, problem: string) => {
    const finding = exampleObstacle("web", problem, { code });
    const node = { node: "ip1", state: "notReady", reason: "", checkedAtWallMs: 1 } as const;
    return findHazards(listMoves(IMPACT), { readiness: [{ ...node, findings: [finding] }] });
  };
  assert.deepEqual(
    found("forbidden", "may not run there: location constraint cli-ban-web-on-ip1"),
    [],
  );
  assert.deepEqual(found("port-taken", "port 80: taken"), [
    "ip1 is not ready for web: port 80: taken",
  ]);
});
