import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, watch, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import type { WatchdogFacts } from "../../core/model/index.ts";
import { stopWatchdog, WatchdogFeeder } from "./index.ts";

// Nothing here is a device: a file and a pipe in a folder of the test stand for one.
suite("feeding a mock of a watchdog", () => {
  let folder: string;
  let device: string;
  let told: WatchdogFacts[];

  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "mock-watchdog-"));
    device = join(folder, "feed");
    told = [];
  });
  teardown(() => rmSync(folder, { recursive: true, force: true }));

  function feederOf(timeoutMs: number | null = null): WatchdogFeeder {
    const report = (facts: WatchdogFacts) => told.push(facts);
    return new WatchdogFeeder({ device, timeoutMs }, { report, launcher: [] });
  }

  function mockFile(timeoutS = 15): void {
    writeFileSync(device, "");
    writeFileSync(join(folder, "timeout"), `${timeoutS}\n`);
  }

  /** Ends when the file says so; each change of it is an event. */
  async function untilWritten(text: string): Promise<void> {
    const watcher = watch(folder);
    while (readFileSync(device, "utf8") !== text) await once(watcher, "change");
    watcher.close();
  }

  async function untilTold(count: number): Promise<void> {
    while (told.length < count) await new Promise((resolve) => setImmediate(resolve));
  }

  test("each feeding is written, and a goodbye at the end", async () => {
    mockFile();
    const feeder = feederOf();
    feeder.feed();
    await untilWritten("1");
    feeder.feed();
    await untilWritten("11");
    feeder.stop();
    await untilWritten("11V");
    assert.deepEqual(told, [
      { timeoutMs: 15_000, problem: "" },
      { timeoutMs: 0, problem: "" },
    ]);
  });

  test("a starved one is closed without a goodbye, and the next call waits for that", async () => {
    mockFile();
    const feeder = feederOf();
    feeder.feed();
    await untilWritten("1");
    feeder.feed();
    await untilWritten("11");
    // Each opening writes from the beginning of the file.
    feeder.starve();
    feeder.stop();
    await untilWritten("V1");
    feeder.feed();
    feeder.starve();
    await untilWritten("11");
    feeder.feed();
    feeder.stop();
    await untilWritten("V1");
    assert.deepEqual(new Set(told.map(({ problem }) => problem)), new Set([""]));
  });

  test("iTCO is set to its timeout, and reported to reset after twice that", async () => {
    mockFile();
    writeFileSync(join(folder, "identity"), "iTCO_wdt\n");
    const feeder = feederOf(15_000);
    feeder.feed();
    await untilWritten("1");
    feeder.stop();
    await untilWritten("1V");
    assert.deepEqual(told[0], { timeoutMs: 30_000, problem: "" });
  });

  test("one that a former agent has left running is stopped", () => {
    mockFile();
    stopWatchdog(device);
    assert.equal(readFileSync(device, "utf8"), "V");
  });

  const refusals: readonly (readonly [string, Readonly<Record<string, string>>, RegExp])[] = [
    ["is not there", { timeout: "15" }, /feed: does not exist; expected a watchdog$/],
    ["says no timeout", { feed: "" }, /feed: no timeout is known; expected seconds in .*timeout$/],
    ["cannot be stopped", { feed: "", timeout: "15", nowayout: "1" }, /\(nowayout\)/],
    [
      "stops by itself when it is closed",
      { feed: "", timeout: "15", options: "0x8080" },
      /feed: stops when it is closed/,
    ],
  ];
  for (const [what, files, expected] of refusals) {
    test(`one that ${what} is named, and not opened`, async () => {
      for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
      feederOf().feed();
      await untilTold(1);
      assert.equal(told[0]?.timeoutMs, 0);
      assert.match(told[0]?.problem ?? "", expected);
      if (existsSync(device)) assert.equal(readFileSync(device, "utf8"), "");
    });
  }

  test("a timeout that cannot be set is said, and the one that it has counts", async () => {
    mockFile(60);
    const feeder = feederOf(15_000);
    feeder.feed();
    await untilTold(1);
    assert.equal(told[0]?.timeoutMs, 60_000);
    assert.match(
      told[0]?.problem ?? "",
      /feed: its timeout is 60 s, expected 15 s: lb-watchdog.service sets that of a pipe$/,
    );
    feeder.stop();
  });

  suite("which is the pipe of lb-watchdog", () => {
    const pipes: ChildProcess[] = [];

    teardown(() => {
      for (const pipe of pipes.splice(0)) pipe.kill("SIGKILL");
    });

    async function openPipe(at: string): Promise<ChildProcess> {
      const watcher = watch(at);
      const pipe = spawn("packaging/lb-watchdog", [at, "1"], { stdio: "ignore" });
      pipes.push(pipe);
      while (!existsSync(join(at, "timeout"))) await once(watcher, "change");
      watcher.close();
      return pipe;
    }

    test("it fails, and so has the host reset, once nobody feeds it", async () => {
      const pipe = await openPipe(folder);
      const feeder = feederOf();
      feeder.feed();
      const [status] = await once(pipe, "exit");
      assert.equal(status, 1);
      feeder.feed(); // Nobody reads it any more.
      await untilTold(2);
      assert.deepEqual(told[0], { timeoutMs: 1000, problem: "" });
      assert.match(told[1]?.problem ?? "", /feed: cannot be written to$/);
      feeder.feed();
      await untilTold(3);
      assert.match(
        told[2]?.problem ?? "",
        /feed: no process reads it; expected lb-watchdog.service/,
      );
    });

    test("after a goodbye it waits without an end", async () => {
      const stopped = await openPipe(folder);
      const feeder = feederOf();
      feeder.feed();
      await untilTold(1);
      feeder.stop();
      // Another one that is fed once, and later, tells when the first would have ended.
      const other = mkdtempSync(join(folder, "other-"));
      const later = await openPipe(other);
      writeFileSync(join(other, "feed"), "1");
      await once(later, "exit");
      assert.equal(stopped.exitCode, null);
    });
  });
});
