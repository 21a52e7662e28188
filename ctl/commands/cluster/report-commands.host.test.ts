import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { runWithAgent } from "../../../test/support/ctl/run-with-agent.ts";

suite("reports that are refused", () => {
  const rows = [
    ["report now", "report takes no arguments, found 'now'"],
    ["report --to=", "--to: the file name is empty"],
    ["report --to package.json", "package.json: already exists; choose another name"],
    [
      "report --since yesterday",
      "--since 'yesterday': expected a time such as 1h, 10:41 or '2026-12-23 10:41'",
    ],
    ["cluster report", "usage: lbctl cluster report [--from TIME [--to TIME]] DEST"],
    ["cluster report --to 2026-12-23 a", "--to: needs --from too"],
    [
      "cluster report --from 2026-13-40 a",
      "--from '2026-13-40': expected a time such as '2026-12-23 13:00:00'",
    ],
  ] as const;
  for (const [line, said] of rows) {
    test(`${line}: one clear line`, async () => {
      const { exitCode, err } = await runWithAgent(line, {});
      assert.deepEqual([exitCode, err], [2, `Error: ${said}`]);
    });
  }
});
