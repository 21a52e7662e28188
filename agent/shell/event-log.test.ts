import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import {
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { setup, suite, teardown, test } from "mocha";

import {
  type EventName,
  LINES_IN_WINDOW_MAX,
  type LogEvent,
  openLog,
  RateLimit,
  redactFields,
  WINDOW_MS,
} from "./event-log.ts";

suite("event log, with real files", () => {
  let folder: string;

  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lbt-log-"));
  });

  teardown(() => rmSync(folder, { recursive: true }));

  const linesOf = (name: string): Record<string, unknown>[] =>
    readFileSync(join(folder, name), "utf8")
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line));

  test("each event is one line of JSON with its node", async () => {
    const file = join(folder, "new", "agent.log");
    const log = openLog({ file, node: "ip1" });
    log.write({ level: "warning", event: "ringChanged", fields: { ring: "1.2", why: "a\nb" } });
    log.write({ level: "info", event: "agentSaid", fields: { level: "x", message: "y" } });
    await log.close();
    log.write({ level: "info", event: "agentSaid", fields: { line: "after the close" } });
    const [first, second, ...more] = linesOf("new/agent.log");
    assert.match(String(first?.["at"]), /^\d{4}-\d\d-\d\dT[\d:.]+Z$/);
    assert.deepEqual(
      { ...first, at: 0 },
      { at: 0, level: "warning", event: "ringChanged", node: "ip1", ring: "1.2", why: "a\nb" },
    );
    assert.deepEqual([second?.["event"], second?.["message"], more], ["agentSaid", "y", []]);
  });

  test("a file that was deleted with its folder is made again", async () => {
    const file = join(folder, "cleaned", "agent.log");
    const log = openLog({ file, node: "ip1", lookEveryMs: 0 });
    const say = (): void => log.write({ level: "info", event: "agentSaid", fields: {} });
    say();
    while (!existsSync(file)) await nextTurn();
    rmSync(join(folder, "cleaned"), { recursive: true });
    while (!existsSync(file)) {
      say();
      await nextTurn();
    }
    // Of another event: on a slow disk the first one has reached its limit by now.
    log.write({ level: "warning", event: "watchRefused", fields: {} });
    await log.close();
    assert.ok(linesOf("cleaned/agent.log").some((line) => line["event"] === "watchRefused"));
    assert.equal(statSync(file).mode & 0o777, 0o640);
  });

  test("nothing that an agent said steers the terminal that shows the log", async () => {
    const file = join(folder, "agent.log");
    const log = openLog({ file, node: "ip1" });
    const line = "\u001b[31m \u009b2J \u202e \u2028 \ud83d";
    log.write({ level: "info", event: "agentSaid", fields: { line } });
    await log.close();
    assert.match(readFileSync(file, "utf8"), /^[ -~]*\n$/);
    assert.equal(linesOf("agent.log")[0]?.["line"], line);
  });

  function hasWritten(text: string): boolean {
    try {
      return readdirSync(folder).some((name) => readFileSync(join(folder, name)).includes(text));
    } catch {
      return false; // A file was renamed or removed in between.
    }
  }

  test("the files are bounded in size and number", async () => {
    const names: EventName[] = ["ringChanged", "dcChanged", "quorumChanged", "cibCommitted"];
    const file = join(folder, "agent.log");
    const log = openLog({ file, node: "ip1", fileMaxBytes: 2000 });
    for (let count = 0; count < 40; count++) {
      const text = `${"x".repeat(100)} ${count}.`;
      for (const event of names) log.write({ level: "info", event, fields: { text } });
      // What waits to be written goes to one file, however much it is.
      while (!hasWritten(text)) await new Promise((resolve) => setTimeout(resolve, 2));
    }
    await log.close();
    const files = readdirSync(folder);
    assert.ok(files.length >= 2 && files.length <= 4, files.join());
    for (const name of files) assert.ok(statSync(join(folder, name)).size < 10_000);
  });

  test("too many lines of one event are counted, and the count is said", async () => {
    const file = join(folder, "agent.log");
    const log = openLog({ file, node: "ip1" });
    for (let count = 0; count < 80; count++) {
      log.write({ level: "info", event: "agentSaid", fields: { count } });
    }
    log.write({ level: "info", event: "dcChanged", fields: {} });
    await log.close();
    const lines = linesOf("agent.log");
    assert.equal(lines.filter(({ event }) => event === "agentSaid").length, LINES_IN_WINDOW_MAX);
    assert.equal(lines.filter(({ event }) => event === "dcChanged").length, 1);
    const [dropped] = lines.filter(({ event }) => event === "linesDropped");
    assert.deepEqual([dropped?.["of"], dropped?.["count"]], ["agentSaid", 30]);
  });

  test("the journal gets one line for a sentence, which begins with its priority", async () => {
    const path = join(folder, "journal");
    const descriptor = openSync(path, "w");
    const tellJournal = ({ event }: LogEvent) => (event === "paused" ? null : `${event}\n<0>x`);
    const log = openLog({ file: null, tellJournal, node: "ip1", descriptor });
    log.write({ level: "error", event: "leaseLost", fields: {} });
    log.write({ level: "info", event: "paused", fields: {} });
    log.write({ level: "info", event: "stopping", fields: {} });
    await log.close();
    closeSync(descriptor);
    assert.match(readFileSync(path, "utf8"), /^<3>leaseLost.*x\n<6>stopping.*x\n$/);
  });

  test("a journal that nobody reads never holds up the process, nor the file", async function () {
    this.timeout(600_000);
    const pipe = join(folder, "pipe");
    execFileSync("mkfifo", [pipe]);
    const descriptor = openSync(pipe, "r+"); // Open at both ends, and never read.
    const file = join(folder, "agent.log");
    const log = openLog({ file, tellJournal: JSON.stringify, node: "ip1", descriptor });
    const names: EventName[] = ["ringChanged", "dcChanged", "quorumChanged", "cibCommitted"];
    const startedAtMs = performance.now();
    for (let count = 0; count < 50; count++) {
      for (const event of names)
        log.write({ level: "info", event, fields: { text: "x".repeat(1500) } });
    }
    assert.ok(performance.now() - startedAtMs < 5000);
    await log.close();
    assert.ok(linesOf("agent.log").length >= 200);
    // The descriptor is the log's: closed behind its back, its number would be used again. A write
    // that waits for a reader would keep this process from ending: the pipe is emptied.
    const reader = spawn("timeout", ["1", "cat", pipe], { stdio: "ignore" });
    await new Promise((resolve) => reader.once("exit", resolve));
  });

  test("a disk that refuses is reported, and gets the waiting lines once it works", async () => {
    const file = join(folder, "agent.log");
    symlinkSync("/dev/full", file);
    const told: string[] = [];
    const log = openLog({ file, node: "ip1", retryMs: 1, onWritten: (e) => told.push(e.event) });
    log.write({ level: "info", event: "stopping", fields: {} });
    while (!told.includes("logFailed")) await nextTurn();
    rmSync(file);
    while (!told.includes("logResumed")) await nextTurn();
    await log.close();
    const events = linesOf("agent.log").map(({ event }) => event);
    assert.deepEqual(events, ["stopping", "logFailed", "logResumed"]);
  });

  test("a file that cannot be written is no failure", async () => {
    writeFileSync(join(folder, "taken"), "");
    const log = openLog({
      file: join(folder, "taken", "agent.log"),

      node: "ip1",
    });
    log.write({ level: "info", event: "stopping", fields: {} });
    await log.close();
  });
});

suite("secrets and rates", () => {
  const key = "0123456789abcdef".repeat(4);
  const rows = [
    [{ authkey: "abc" }, { authkey: "(hidden)" }],
    [
      { clientSecret: "abc", smtpPassword: "x" },
      { clientSecret: "(hidden)", smtpPassword: "(hidden)" },
    ],
    [
      { tokenTimeoutMs: 1000, ring: "1.2" },
      { tokenTimeoutMs: 1000, ring: "1.2" },
    ],
    [{ line: `got ${key}!` }, { line: "got (hidden)!" }],
    [{ line: "fence --password hunter2 -x" }, { line: "fence --password (hidden) -x" }],
    [{ line: "passwd=hunter2 ip=1" }, { line: "passwd=(hidden) ip=1" }],
    [{ line: "so my-known-text it is" }, { line: "so (hidden) it is" }],
    [{ digest: "00deadbeef1234" }, { digest: "00deadbeef1234" }],
  ] as const;
  for (const [fields, expected] of rows) {
    test(`${JSON.stringify(fields).slice(0, 50)} is logged as ${JSON.stringify(expected)}`, () => {
      assert.deepEqual(redactFields(fields, ["my-known-text"]), expected);
    });
  }

  test("the rate is bounded for each event name, and dropped lines are told once", () => {
    const limit = new RateLimit();
    const allowed = Array.from({ length: 60 }, () => limit.allows("dcChanged", 5)).filter(Boolean);
    assert.equal(allowed.length, LINES_IN_WINDOW_MAX);
    assert.equal(limit.allows("paused", 5), true);
    assert.equal(limit.allows("dcChanged", 4 + WINDOW_MS), false);
    assert.equal(limit.allows("dcChanged", 5 + WINDOW_MS), true);
    assert.deepEqual(limit.takeDropped(), [{ event: "dcChanged", count: 11 }]);
    assert.deepEqual(limit.takeDropped(), []);
  });

  test("starts and monitors of two hundred resources that move at once are all logged", () => {
    const limit = new RateLimit();
    const lines = Array.from({ length: 400 }, () => limit.allows("operationFinished", 5));
    assert.ok(lines.every((isAllowed) => isAllowed));
  });
});
