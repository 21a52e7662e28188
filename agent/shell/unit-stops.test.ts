import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import type { CommandResult } from "../../linux/command-result.ts";
import { SUCCEEDED } from "../../resource-agents/contract.ts";
import { systemdAgent } from "../../resource-agents/external/systemd-unit.ts";
import { UNUSED_HOST } from "../../test/support/agent/example-agent.ts";
import { EXAMPLE_ORDER } from "../../test/support/agent/example-order.ts";
import { queryContext } from "./executor/index.ts";

const ACTIVE = "LoadState=loaded\nActiveState=active\nSubState=running\nCanReload=yes\n";

suite("a restart of a unit that waits for the agent", () => {
  let runFolder: string;
  let action: AbortController;
  setup(() => {
    runFolder = mkdtempSync(join(tmpdir(), "lb-unit-stops-"));
    mkdirSync(join(runFolder, "stopping"));
    action = new AbortController();
  });
  teardown(() => {
    action.abort();
    rmSync(runFolder, { recursive: true });
  });

  test("ends a reload that systemd has queued behind it", async () => {
    // A mock of systemctl. The restart comes during the reload, which then gets no answer.
    const run = async (_: string, words: readonly string[]): Promise<CommandResult> => {
      if (!words.includes("reload"))
        return { kind: "exited", status: 0, stdout: ACTIVE, stderr: "" };
      writeFileSync(join(runFolder, "stopping", "nginx.service"), "");
      return new Promise(() => {});
    };
    const context = queryContext(EXAMPLE_ORDER, { ...UNUSED_HOST, runFolder }, action.signal);
    assert.deepEqual(await systemdAgent("nginx").reload({ ...context, run }), SUCCEEDED);
  });
});
