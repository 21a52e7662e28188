import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { suite, test } from "mocha";
import { v8Settings } from "./v8-settings.ts";

const SETTINGS = v8Settings(process.versions.v8);
const HOT_CODE = "function hot(n) { return n % 7; } for (let n = 0; n < 3e6; n++) hot(n);";

function isOptimizedAfter(...steps: readonly (readonly string[])[]): boolean {
  const lines = steps.map((flags) => `v8.setFlagsFromString("${flags.join(" ")}");`);
  const words = [...SETTINGS.heartbeatCommand, "--trace-opt", "-e", lines.join("") + HOT_CODE];
  const { status, stdout } = spawnSync(process.execPath, words, { encoding: "utf8" });
  assert.equal(status, 0);
  return /completed .*JSFunction hot\b/.test(stdout);
}

suite(`the settings of V8 on Node.js ${process.versions.node}`, () => {
  test("every flag is known", () => {
    const { stdout } = spawnSync(process.execPath, ["--v8-options"], { encoding: "utf8" });
    const isKnown = (flag: string) =>
      stdout.includes(`  --${flag.replace(/^--(no-)?|=.*/g, "")} (`);
    const flags = Object.values(SETTINGS).flat();
    assert.deepEqual(flags.filter(isKnown), flags);
  });

  test("no compiler optimizes while the heartbeat process is busy, and one does afterwards", () => {
    const { heartbeatStart, heartbeatBusy, heartbeatIdle } = SETTINGS;
    assert.equal(isOptimizedAfter(heartbeatStart, heartbeatBusy), false);
    assert.equal(isOptimizedAfter(heartbeatStart, heartbeatBusy, heartbeatIdle), true);
  });

  test("none ever does with a short token timeout", () => {
    const { heartbeatStart, heartbeatShortTimeout, heartbeatIdle } = SETTINGS;
    assert.equal(isOptimizedAfter(heartbeatStart, heartbeatShortTimeout, heartbeatIdle), false);
  });

  test("the unit has the agent's flags", () => {
    const unit = new URL("../packaging/systemd/lb-agent.service", import.meta.url);
    const [, flag] = /^Environment=NODE_OPTIONS=(\S+)/m.exec(readFileSync(unit, "utf8")) ?? [];
    assert.deepEqual([flag], SETTINGS.agentEnvironment);
  });
});
