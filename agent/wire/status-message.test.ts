import assert from "node:assert/strict";
import { test } from "mocha";
import { findingOfObstacle } from "../core/model/index.ts";
import { decodeStatus, encodeStatus } from "./api-messages.ts";

const OBSTACLE = { severity: "blocks", problem: "may not run there: a ban", remedy: "ls" } as const;

test("a finding of readiness travels whole, and under its released names", () => {
  const finding = {
    ...findingOfObstacle("ip2", "web", { ...OBSTACLE, onlyShows: true }),
    code: "other",
  };
  const readiness = [
    { node: "ip2", state: "notReady", reason: "", checkedAtWallMs: 1, findings: [finding] },
  ] as const;
  const status = decodeStatus(encodeStatus({ ...decodeStatus({}), readiness }));
  assert.deepEqual(status.readiness[0]?.findings, [{ ...finding, ...OBSTACLE }]);
});

test("the findings of an older agent get a code and a severity", () => {
  const { readiness, findings } = decodeStatus({
    readiness: [
      { node: "ip2", findings: [{ ...OBSTACLE, resource: "web", code: "", lookAt: "" }] },
    ],
    findings: [{ code: "no-dc", affects: "service", text: "no DC", severity: "" }],
  });
  const { code, node, text, fix } = readiness[0]?.findings[0] ?? {};
  assert.deepEqual([code, node, text, fix], ["forbidden", "ip2", OBSTACLE.problem, "ls"]);
  assert.equal(findings[0]?.severity, "blocks");
});
