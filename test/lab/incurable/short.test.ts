import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { judgeRow, renderTold } from "./judge-row.ts";
import { playLane } from "./play-lane.ts";
import { rowOfBackends } from "./rows.ts";

/** One row of `npm run test:long -- incurable`. */
suite("a fault that no move can cure is told", function () {
  this.timeout(600_000);
  test("nginx whose backends hang: first line, CRITICAL, metric and two mails", async () => {
    await playLane({ server: "nginx", rows: [rowOfBackends("hang")] }, (record) => {
      const problems = judgeRow(record);
      assert.ok(problems.length === 0, [...problems, ...renderTold(record)].join("\n"));
      return true;
    });
  });
});
