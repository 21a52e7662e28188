import assert from "node:assert/strict";
import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, test } from "mocha";
import { applyChanges } from "../../../agent/core/configuration/index.ts";
import { emptyCib } from "../../../agent/core/model/index.ts";
import { cibDocument, dummy } from "../../../test/support/ctl/example-documents.ts";
import { EXAMPLE_STATUS } from "../../../test/support/ctl/example-status.ts";
import { type Printed, runWithAgent } from "../../../test/support/ctl/run-with-agent.ts";
import type { AgentClient } from "../../agent-client/connect.ts";

const NODES = EXAMPLE_STATUS.nodes.map(({ name }) => name);
const RUNNING = { ...emptyCib(NODES), properties: { "stonith-enabled": "false" } };

/** Judges changes as an agent does, and fails if one is made to the cluster. */
const JUDGE: Partial<AgentClient> = {
  getCib: async () => RUNNING,
  apply: async (changes, how = {}) => {
    assert.equal(how.isDryRun, true, "the cluster is left alone");
    const stamp = { by: "root", atWallMs: 0 };
    const result = applyChanges(RUNNING, changes, { stamp, nodes: NODES });
    assert.ok(result.kind === "changed");
    const input = { cib: result.cib, nodes: [], histories: [], now: 0 };
    const rest = { isQuorate: true, hadQuorum: true, dc: "p1" };
    const { notes } = result;
    return { cibVersion: "", notes, savedOn: [], decisions: [], input: { ...input, ...rest } };
  },
};

/** Runs commands with a CIB file that has one resource; `look` gets the last end and the file. */
async function withFile(
  lines: readonly string[],
  look: (last: Printed, text: string, file: string) => void,
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "lb-file-"));
  try {
    const file = join(folder, "new.xml");
    writeFileSync(file, cibDocument({ resources: dummy("web") }));
    chmodSync(file, 0o600);
    let last: Printed = { exitCode: -1, out: "", err: "" };
    for (const line of lines) last = await runWithAgent(line.replace("FILE", file), JUDGE);
    look(last, readFileSync(file, "utf8"), file);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

suite("-f FILE", () => {
  test("does not report what the cluster has and the file lacks", () =>
    withFile(["-f FILE resource meta web priority=1"], ({ exitCode, out, err }) => {
      assert.deepEqual([exitCode, out, err], [0, "", ""]);
    }));

  test("changes the file, one command after the other, and not the cluster", () =>
    withFile(
      [
        "-f FILE resource meta web migration-threshold=3",
        "property set -f FILE maintenance-mode=true",
        "constraint location web prefers p1=50 -f FILE",
      ],
      ({ exitCode, err }, text, file) => {
        assert.deepEqual([exitCode, err], [0, ""]);
        assert.match(text, /name="migration-threshold" value="3"/);
        assert.match(text, /name="maintenance-mode" value="true"/);
        assert.match(text, /<rsc_location [^>]*node="p1"[^>]* score="50"/);
        assert.equal(statSync(file).mode & 0o777, 0o600);
      },
    ));

  test("writes out the default of an unset property, which an import would otherwise keep", () =>
    withFile(
      ["-f FILE property set service-watch=off", "-f FILE property unset service-watch"],
      (_, text) => {
        assert.match(text, /name="service-watch" value="move"/);
        assert.doesNotMatch(text, /drain-timeout/);
      },
    ));

  test("prints what the command would print for the cluster", () =>
    withFile(["-f FILE resource delete web"], ({ exitCode, out }) => {
      assert.deepEqual([exitCode, out], [0, "Deleting resource: web"]);
    }));

  test("shows what the file has", () =>
    withFile(["-f FILE resource config"], ({ exitCode, out }) => {
      assert.equal(exitCode, 0);
      assert.match(out, /Resource: web/);
    }));

  for (const [line, complaint] of [
    ["-f FILE status", /'lbctl status' works on the running cluster/],
    ["-f FILE resource status", /'lbctl resource status' works on the running cluster/],
    ["-f FILE resource", /'lbctl resource' works on .*; 'resource config' shows what the file/],
    ["-f FILE stonith", /'lbctl stonith' works on .*; 'stonith config' shows what the file has/],
    ["-f FILE resource cleanup web", /works on the running cluster/],
    ["-f FILE resource disable web --wait", /--wait, .* do not apply/],
    ["-f FILE", /usage: lbctl -f FILE COMMAND/],
    ["-f FILE.not resource config", /does not exist/],
  ] as const) {
    test(`${line}: refused in one line, and the file stays as it is`, () =>
      withFile([line], ({ exitCode, err }, text) => {
        assert.equal(exitCode, 2);
        assert.match(err, complaint);
        assert.equal(err.split("\n").length, 1);
        assert.equal(text, cibDocument({ resources: dummy("web") }));
      }));
  }
});
