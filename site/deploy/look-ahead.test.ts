import assert from "node:assert/strict";
import { test } from "mocha";
import { nameWays } from "./look-ahead.ts";

test("a path that deploy_include would split gets an rsync line instead", () => {
  const stops = ["/absent/plain", "/absent/a /private"].map(
    (subject) => ({ code: "lacksFile", node: "ip2", subject }) as const,
  );
  const [plain, split] = nameWays({ included: ["/absent/old"] }, stops);
  assert.deepEqual([plain?.detail, split?.detail], ["/absent/old /absent/plain", undefined]);
  assert.match(split?.copy ?? "", /^rsync .* '\/absent\/a \/private' ip2:\/$/);
});
