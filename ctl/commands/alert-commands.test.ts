import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { Change } from "../../agent/core/model/index.ts";
import { runWithAgent } from "../../test/support/ctl/run-with-agent.ts";
import type { AgentClient } from "../agent-client/connect.ts";

const NOTHING = { description: null, options: {}, meta: {} };

async function run(line: string) {
  const asked: Change[] = [];
  const apply: AgentClient["apply"] = async (changes, { isDryRun } = {}) => {
    if (isDryRun !== true) asked.push(...changes);
    return { cibVersion: "0.1.0", notes: [], savedOn: [], decisions: [], input: null };
  };
  return { ...(await runWithAgent(line, { apply })), asked };
}

suite("lbctl alert, in the words of pcs", () => {
  const rows: readonly (readonly [string, Change])[] = [
    [
      "alert create path=/a id=x description=d options a=1 b= meta timeout=5s",
      {
        kind: "createAlert",
        id: "x",
        path: "/a",
        description: "d",
        options: { a: "1", b: "" },
        meta: { timeout: "5s" },
      },
    ],
    [
      "alert update x description=",
      { kind: "updateAlert", id: "x", path: null, ...NOTHING, description: "" },
    ],
    ["alert remove x y", { kind: "deleteAlerts", ids: ["x", "y"] }],
    [
      "alert recipient add x value=a@b --force",
      { kind: "addRecipient", alert: "x", id: null, value: "a@b", ...NOTHING, isForced: true },
    ],
    [
      "alert recipient update r value=a@b",
      { kind: "updateRecipient", id: "r", value: "a@b", ...NOTHING, isForced: false },
    ],
    ["alert recipient remove r", { kind: "deleteRecipients", ids: ["r"] }],
  ];
  for (const [line, change] of rows) {
    test(line, async () => {
      const { exitCode, asked } = await run(line);
      assert.deepEqual([exitCode, asked], [0, [change]]);
    });
  }

  for (const [line, isWarned] of [
    ["alert create path=/no/such/file", true],
    ["alert update x path=/etc/passwd", true],
    ["alert create path=/bin/sh", false],
    ["alert create path=mail", false],
    ["alert update x description=d", false],
  ] as const) {
    test(`${line}: ${isWarned ? "accepted with a warning" : "no warning"}`, async () => {
      const { exitCode, asked, err } = await run(line);
      assert.deepEqual([exitCode, asked.length], [0, 1]);
      assert.equal(/^Warning: \/.*: cannot be executed on this host/.test(err), isWarned, err);
    });
  }

  const refusals = [
    ["alert create id=x", /^Error: usage: lbctl alert create path=PATH/],
    [
      "alert create path=/a color=red",
      /^Error: invalid option 'color', allowed options are: path, id/,
    ],
    ["alert update path=/a", /^Error: usage: lbctl alert update ID/],
    ["alert recipient add x", /^Error: usage: lbctl alert recipient add ALERT value=VALUE/],
    ["alert delete", /^Error: usage: lbctl alert delete ID/],
  ] as const;
  for (const [line, says] of refusals) {
    test(`${line}: refused`, async () => {
      const { exitCode, asked, err } = await run(line);
      assert.deepEqual([exitCode, asked], [2, []]);
      assert.match(err, says);
    });
  }

  test("a test says what became of each recipient, and fails if one was not reached", async () => {
    const tests = [
      { to: "a@b (mail)", isOk: true, said: "250 ok" },
      { to: "/x", isOk: false, said: "status 1" },
    ];
    const { exitCode, out, err } = await runWithAgent("alert test", {
      testAlerts: async () => tests,
    });
    assert.equal(out, "a@b (mail): done, 250 ok\n/x: failed, status 1");
    assert.deepEqual([exitCode, err], [1, "Error: 1 of 2 recipients not reached"]);
  });
});
