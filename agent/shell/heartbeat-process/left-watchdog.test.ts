import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { EXAMPLE_START } from "../../../test/support/agent/example-start.ts";
import { markWatchdog, stopLeftWatchdog } from "./index.ts";

const FED = { timeoutMs: 15_000, problem: "" };
const OFF = { timeoutMs: 0, problem: "" };

suite("a watchdog that a former agent has left running", () => {
  let folder: string;
  let device: string;

  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "mock-watchdog-"));
    device = join(folder, "feed");
    writeFileSync(device, "");
  });
  teardown(() => rmSync(folder, { recursive: true, force: true }));

  const { config } = EXAMPLE_START;
  const written = () => readFileSync(device, "utf8");
  const feeding = () => ({ ...config, watchdog: { device, timeoutMs: null } });

  test("is stopped, once, by an agent that is to use none", () => {
    markWatchdog(folder, feeding(), FED);
    stopLeftWatchdog(folder, config);
    stopLeftWatchdog(folder, config);
    assert.equal(written(), "V");
  });

  test("goes on for an agent that feeds it", () => {
    markWatchdog(folder, feeding(), FED);
    stopLeftWatchdog(folder, feeding());
    assert.equal(written(), "");
  });

  test("is not touched where the former agent has stopped it", () => {
    markWatchdog(folder, feeding(), FED);
    markWatchdog(folder, feeding(), OFF);
    stopLeftWatchdog(folder, config);
    assert.equal(written(), "");
  });
});
