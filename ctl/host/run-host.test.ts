import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { runHost, runHostMeanwhile } from "./run-host.ts";

for (const run of [runHost, runHostMeanwhile]) {
  suite(`tools of the host, by ${run.name}`, () => {
    const rows = [
      ["echo one; echo two", true, 0, /^two$/],
      ["echo one; echo why >&2; exit 3", false, 3, /^why$/],
      ["exit 4", false, 4, /^status 4$/],
      ["read answer || echo nobody", true, 0, /^nobody$/],
      ["kill -9 $$", false, null, /SIGKILL/],
    ] as const;
    for (const [script, isDone, status, said] of rows) {
      test(`${script}: status ${status}, and ${said}`, async () => {
        const result = await run("sh", ["-c", script]);
        assert.deepEqual([result.isDone, result.status], [isDone, status]);
        assert.match(result.said, said);
      });
    }

    test("a tool that is not installed has no status, and is named", async () => {
      const { status, stdout, said } = await run("no-such-tool", []);
      assert.deepEqual([status, stdout], [null, ""]);
      assert.match(said, /no-such-tool ENOENT/);
    });
  });
}
