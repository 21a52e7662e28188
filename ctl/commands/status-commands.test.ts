import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, test } from "mocha";
import { EXAMPLE_STATUS, exampleStatus } from "../../test/support/ctl/example-status.ts";
import { runWithAgent } from "../../test/support/ctl/run-with-agent.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { failed, unreachable } from "../ctl-error.ts";

/** Runs `quorum unblock` with p2 online or not. */
async function unblock(isOnline: boolean) {
  const done: string[] = [];
  const nodes = EXAMPLE_STATUS.nodes.map((node) => ({
    ...node,
    isOnline: node.name === "p1" || isOnline,
  }));
  const printed = await runWithAgent("quorum unblock", {
    getStatus: async () => ({ ...EXAMPLE_STATUS, nodes }),
    runCommand: async ({ kind }) => {
      done.push(kind);
      return [];
    },
  });
  return { ...printed, done };
}

suite("lbctl status --brief", () => {
  test("is one line while all is well, and keeps the warnings", async () => {
    assert.match((await runWithAgent("status --brief", {})).out, /^Serving on p1\.$/);
    const getStatus = async () => exampleStatus({ isMaintenance: true });
    const brief = await runWithAgent("status --brief", { getStatus });
    const whole = await runWithAgent("status", { getStatus });
    assert.match(brief.out, /^.*\n\nWARNINGS:\n/);
    assert.equal(brief.out.split("WARNINGS:")[1], whole.out.split("WARNINGS:")[1]);
  });

  test("is refused with --full", async () => {
    assert.equal((await runWithAgent("status --brief --full", {})).exitCode, 2);
  });
});

suite("lbctl status without an agent", () => {
  test("names what keeps the agent from starting", async () => {
    const etc = mkdtempSync(join(tmpdir(), "lb-status-"));
    writeFileSync(join(etc, "cluster.yaml"), "nodes: [");
    writeFileSync(join(etc, "authkey"), "");
    const getStatus = () => Promise.reject(unreachable("no lb-agent on this host"));
    const printed = await runWithAgent("status", { getStatus }, { LB_CLUSTER_ETC: etc });
    rmSync(etc, { recursive: true });
    assert.equal(printed.exitCode, 3);
    assert.match(printed.err, /^Error: no lb-agent on this host\nError: cluster\.yaml: /);
  });
});

suite("lbctl status --follow", () => {
  const watched: Partial<AgentClient> = {
    watchStatus: async (show) => {
      show(EXAMPLE_STATUS, 4);
      show({ ...EXAMPLE_STATUS, dc: "p2" }, 5);
    },
  };

  test("programs get each change as a line", async () => {
    const { out } = await runWithAgent("status --follow --output-format json", watched);
    const lines = out.split("\n").map((line) => JSON.parse(line));
    assert.deepEqual(
      lines.map(({ dc, eventsKept }) => [dc, eventsKept]),
      [
        [EXAMPLE_STATUS.dc, 4],
        ["p2", 5],
      ],
    );
    assert.ok(lines.every(({ verdict, timeZone }) => verdict !== "" && timeZone !== ""));
  });

  for (const [part, once] of [
    ["status quorum --follow", "status quorum"],
    ["mon", "mon -1"],
  ] as const) {
    test(`people get '${part}' again, below an empty line, also after a restart`, async () => {
      const { out: shown } = await runWithAgent(once, {});
      let connections = 0;
      const watchStatus: AgentClient["watchStatus"] = async (show) => {
        connections += 1;
        if (connections === 3) throw failed("enough");
        show(EXAMPLE_STATUS, 4);
      };
      const { out, err } = await runWithAgent(part, { watchStatus });
      assert.equal(out, `${shown}\n\n${shown}`);
      const lost = "Warning: lb-agent on this host has ended; will resume when it answers again";
      assert.equal(err, `${lost}\n${lost}\nError: enough`);
    });
  }
});

suite("quorum unblock", () => {
  test("with both nodes online it says that nothing was waiting, and does nothing", async () => {
    const said = { exitCode: 0, out: "Nothing was waiting: both nodes are online", err: "" };
    assert.deepEqual(await unblock(true), { ...said, done: [] });
  });

  test("without the other node it ends the wait", async () => {
    const said = { exitCode: 0, out: "Waiting for nodes canceled", err: "" };
    assert.deepEqual(await unblock(false), { ...said, done: ["unblockQuorum"] });
  });
});
