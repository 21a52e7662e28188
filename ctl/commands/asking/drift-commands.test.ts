import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { DriftStatus } from "../../../agent/core/model/index.ts";
import { EXAMPLE_NOW_MS, EXAMPLE_STATUS } from "../../../test/support/ctl/example-status.ts";
import { runWithAgent } from "../../../test/support/ctl/run-with-agent.ts";

const ALIKE: DriftStatus = {
  ...EXAMPLE_STATUS.drift,
  comparedAtWallMs: EXAMPLE_NOW_MS - 5000,
};
const DIFFERS: DriftStatus = {
  ...ALIKE,
  differences: [
    {
      kind: "version",
      name: "httpd",
      resources: ["webserver"],
      sides: [
        { node: "p1", value: "2.4.37" },
        { node: "p2", value: "2.4.62" },
      ],
      sinceWallMs: EXAMPLE_NOW_MS,
    },
  ],
  differenceCount: 1,
};

function drift(found: DriftStatus, words = "drift") {
  return runWithAgent(words, { getStatus: async () => ({ ...EXAMPLE_STATUS, drift: found }) });
}

suite("exit status of drift", () => {
  const rows: readonly (readonly [what: string, found: DriftStatus, exitCode: number])[] = [
    ["alike", ALIKE, 0],
    ["not compared", EXAMPLE_STATUS.drift, 1],
    ["different", DIFFERS, 4],
  ];
  for (const [what, found, expected] of rows) {
    test(`${what}: ${expected}, also as JSON, and no word of an error`, async () => {
      const text = await drift(found);
      const json = await drift(found, "drift --output-format json");
      assert.deepEqual([text.exitCode, json.exitCode], [expected, expected]);
      assert.deepEqual([text.err, json.err], ["", ""]);
    });
  }

  test("a file that was copied since the last look is said to be the same", async () => {
    const name = "/etc/nginx/nginx.conf";
    const [version] = DIFFERS.differences;
    assert.ok(version !== undefined);
    const found = { ...DIFFERS, differences: [{ ...version, kind: "file" as const, name }] };
    const { out } = await runWithAgent("drift", {
      getStatus: async () => ({ ...EXAMPLE_STATUS, drift: found }),
      readFiles: async () => [{ name, text: "events {}\n", problem: "" }],
    });
    assert.match(out, /^ {2}no longer different; to check again: lbctl drift --now$/m);
    assert.doesNotMatch(out, /---/);
  });

  test("a word too many is a mistake of the person", async () => {
    assert.equal((await drift(DIFFERS, "drift web")).exitCode, 2);
  });
});
