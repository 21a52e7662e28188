import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, test } from "mocha";
import type { ClusterStatus } from "../../agent/core/model/index.ts";
import { exampleEvents } from "../../test/support/agent/example-events.ts";
import { exampleObstacle } from "../../test/support/ctl/example-obstacle.ts";
import {
  EXAMPLE_NOW_MS,
  EXAMPLE_STATUS,
  exampleStatus,
} from "../../test/support/ctl/example-status.ts";
import { runWithAgent } from "../../test/support/ctl/run-with-agent.ts";
import { unreachable } from "../ctl-error.ts";

const [RESOURCE] = EXAMPLE_STATUS.resources;

function agentWith(status: Partial<ClusterStatus>) {
  return { getStatus: async () => exampleStatus(status) };
}

const [DRILL = null] = exampleEvents("1000 p1 drillBegun scenario=switchover");

const SILENT = {
  getStatus: async () => {
    throw unreachable("lb-agent on this host did not answer within 5 s");
  },
};

/** Calls `use` with a file in a folder of its own, which is removed afterwards. */
async function inFolder(use: (file: string, folder: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "lb-metrics-"));
  try {
    await use(join(folder, "lb.prom"), folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

suite("lbctl metrics", () => {
  const operation = { node: "p1", intervalMs: 0, outcome: "ok", status: 0, callId: 1, ranForMs: 9 };
  const interruption = { resources: ["virtual_ip"], unsureMs: 0, cause: null };
  const rows: readonly (readonly [Partial<ClusterStatus>, string])[] = [
    [{}, 'lb_cluster_info{name="lab",node="p1",release="0.1.0"} 1'],
    [{}, 'lb_cluster_resource_active{resource="webserver",node="p1"} 1'],
    [{}, 'lb_cluster_resource_active{resource="webserver",node="p2"} 0'],
    [{}, "lb_cluster_ring_sequence 9"],
    [{}, 'lb_cluster_findings{code="node-standby",affects="failover"} 0'],
    [
      {
        operations: [
          { ...operation, resource: "virtual_ip", operation: "start", atWallMs: 12_500 },
          { ...operation, resource: "virtual_ip", operation: "monitor", atWallMs: 99_000 },
        ],
      },
      'lb_cluster_resource_started_timestamp_seconds{resource="virtual_ip",node="p1"} 12.5',
    ],
    [
      { lastInterruption: { ...interruption, fromWallMs: 1000, untilWallMs: 2250 } },
      "lb_cluster_last_interruption_duration_seconds 1.25",
    ],
    [
      { lastInterruption: { ...interruption, fromWallMs: EXAMPLE_NOW_MS - 7000, untilWallMs: 0 } },
      "lb_cluster_last_interruption_duration_seconds 7",
    ],
    [
      { lastInterruption: { ...interruption, fromWallMs: 1000, untilWallMs: 2250 } },
      "lb_cluster_last_interruption_planned 0",
    ],
    [
      { lastInterruption: { ...interruption, cause: DRILL, fromWallMs: 1000, untilWallMs: 2250 } },
      "lb_cluster_last_interruption_planned 1",
    ],
    [
      { resources: RESOURCE === undefined ? [] : [{ ...RESOURCE, id: 'a"b\\c\nd' }] },
      'lb_cluster_resource_active{resource="a\\"b\\\\c\\\\nd",node="p1"} 1',
    ],
  ];
  for (const [status, line] of rows) {
    test(`prints ${line}`, async () => {
      const { out, exitCode } = await runWithAgent("metrics", agentWith(status));
      assert.equal(exitCode, 0);
      assert.ok(out.split("\n").includes(line), out);
    });
  }

  const readiness = { reason: "", checkedAtWallMs: 1 };
  const blocks = exampleObstacle("a", "");
  for (const [state, findings, isReady] of [
    ["ready", [], 1],
    ["active", [], 1],
    ["active", [blocks], 0],
    ["notReady", [blocks], 0],
    ["unknown", [], 0],
  ] as const) {
    test(`${state} with ${findings.length} obstacles is ready: ${isReady}`, async () => {
      const one = { ...readiness, node: "p2", state, findings };
      const { out } = await runWithAgent("metrics", agentWith({ readiness: [one] }));
      assert.match(out, new RegExp(`^lb_cluster_node_ready{node="p2"} ${isReady}$`, "m"));
    });
  }

  test("--to replaces a file that everybody may read, and leaves nothing beside it", () =>
    inFolder(async (file, folder) => {
      writeFileSync(file, "old", { mode: 0o600 });
      const { out, err } = await runWithAgent(["metrics", "--to", file], {});
      assert.deepEqual([out, err, readdirSync(folder)], ["", "", ["lb.prom"]]);
      assert.equal(statSync(file).mode & 0o777, 0o644);
      assert.match(readFileSync(file, "utf8"), /^lb_cluster_up 1$/m);
    }));

  test("without an agent the file says so, and the command fails", () =>
    inFolder(async (file) => {
      writeFileSync(file, "lb_cluster_up 1\n");
      const { exitCode, err } = await runWithAgent(["metrics", "--to", file], SILENT);
      assert.deepEqual([exitCode, err.split("\n").length], [3, 1]);
      const values = readFileSync(file, "utf8").split("\n");
      assert.deepEqual(
        values.filter((line) => !line.startsWith("#")),
        ["lb_cluster_up 0", ""],
      );
    }));

  for (const [file, complaint] of [
    ["/dev/null", /^Error: --to '\/dev\/null': expected a name that ends in \.prom/],
    ["/no/such/folder/lb.prom", /lb\.prom: not written: there is no such folder/],
  ] as const) {
    test(`--to ${file} is refused in one line`, async () => {
      const { exitCode, err } = await runWithAgent(["metrics", "--to", file], {});
      assert.notEqual(exitCode, 0);
      assert.match(err, complaint);
      assert.equal(err.split("\n").length, 1);
    });
  }
});
