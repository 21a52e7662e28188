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
