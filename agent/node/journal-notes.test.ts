import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { haveStayedAway } from "./journal-notes.ts";

suite("clients that stay away while the hosts are apart", () => {
  for (const [name, answersLastMinute, apartMs, served, expected] of [
    ["a busy site that gets almost none", 600, 7000, 5, true],
    ["one that gets half of them", 600, 7000, 35, false],
    ["a quiet site", 20, 7000, 0, false],
    ["a moment", 600, 500, 0, false],
    ["a time in which a site may fall asleep", 600, 3_600_000, 0, false],
    ["a watch that has started again", 600, 7000, -900, false],
  ] as const) {
    test(`${name}: ${expected}`, () => {
      const from = { served: 1000, answersLastMinute, now: 0 };
      assert.equal(
        haveStayedAway(from, { ...from, served: 1000 + served, now: apartMs }),
        expected,
      );
    });
  }
});
