import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { findRotated } from "./server-checks.ts";

suite("logs that a server still writes to after they were rotated", () => {
  const exists = (path: string): boolean => path === "/log/access_log" || path === "/log/web.log";
  const rows: readonly (readonly [string, readonly string[], readonly string[]])[] = [
    ["the log itself", ["/log/access_log"], []],
    ["renamed by number", ["/log/access_log.1"], ["/log/access_log"]],
    ["renamed by date", ["/log/access_log-20261224"], ["/log/access_log"]],
    ["with the extension kept", ["/log/web-20261224.log", "/log/web.1.log"], ["/log/web.log"]],
    ["deleted", ["/log/access_log (deleted)"], ["/log/access_log"]],
    ["renamed, then deleted", ["/log/other.2 (deleted)"], ["/log/other"]],
    ["a log of its own with a number", ["/log/web.log", "/log/web.1.log"], []],
    ["a number without the log before it", ["/log/site.8080"], []],
  ];
  for (const [name, open, found] of rows) {
    test(name, () => assert.deepEqual(findRotated(open, exists), found));
  }
});
