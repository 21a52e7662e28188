import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { hideSecrets } from "./event-log.ts";

suite("a command that is remembered", () => {
  const rows = [
    ["lbctl resource create db X login=hunter2", "lbctl resource create db X login=(hidden)"],
    ["lbctl resource update db 'login=it'\\''s open'", "lbctl resource update db 'login=(hidden)'"],
    ["lbctl resource update db passwd=other", "lbctl resource update db passwd=(hidden)"],
    [
      "lbctl alert update m 'password=(hidden)' a=1",
      "lbctl alert update m 'password=(hidden)' a=1",
    ],
  ] as const;
  for (const [command, shown] of rows) {
    test(`${command}: ${shown}`, () => {
      assert.equal(hideSecrets(command, ["hunter2", "it's open"]), shown);
    });
  }
});
