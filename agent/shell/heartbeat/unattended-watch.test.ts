import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { RecordFile } from "./record-file.ts";
import { isUnitStopped, UnattendedWatch } from "./unattended-watch.ts";

suite("a guard without a working agent", () => {
  test("leaves most of a slow processor to others", async () => {
    const costMs = 200;
    const looks: number[] = [];
    const usedMs = () => (process.cpuUsage().user + process.cpuUsage().system) / 1000;
    await new Promise<void>((resolve) => {
      const onServer = () => {
        if (looks.length === 0) for (const until = usedMs() + costMs; usedMs() < until; );
        if (looks.push(performance.now()) < 2) return;
        watch.follow("working");
        resolve();
      };
      const record = new RecordFile(undefined, assert.fail);
      const others = { onStopped: assert.fail, onIrreplaceable: assert.fail };
      const watch = new UnattendedWatch({ record, onServer, ...others });
      watch.follow("hung");
    });
    const [first = 0, second = 0] = looks;
    assert.ok(second - first > 8 * costMs, `the next look came after ${second - first} ms`);
  });
});

suite("the unit of an agent that has ended", () => {
  for (const [what, state, status, job, isStopped] of [
    ["was stopped", "inactive", 127, "", true],
    ["was stopped while it failed", "failed", 9, "", true],
    ["waits for its restart", "activating", 127, "", false],
    ["is between the halves of a restart", "inactive", 0, "412", false],
    ["has refused its files", "failed", 2, "", false],
  ] as const) {
    test(what, () => {
      const shown = `ExecMainStatus=${status}\nActiveState=${state}\nJob=${job}\n`;
      assert.equal(isUnitStopped(shown), isStopped);
    });
  }
});
