import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { LogEvent } from "./event-log.ts";
import { Malfunctions } from "./malfunctions.ts";

const WRITABLE = { stateFolder: "", logFolder: "" };

function warning(event: LogEvent["event"], resource = "mail"): LogEvent {
  return { level: "warning", event, fields: { resource, reason: "not sent" } };
}

function after(event: LogEvent, timesMs = [0]): Malfunctions {
  const all = new Malfunctions();
  for (const atMs of timesMs) all.note(event, atMs);
  return all;
}

suite("failures that the shell logs", () => {
  test("one is shown for an hour, and its repeats are no news", () => {
    const all = after(warning("agentSaid"), [0, 1000]);
    assert.match(all.list(WRITABLE, 3_600_000)[0]?.text ?? "", /mail: not sent$/);
    assert.equal(all.news, 1);
    assert.deepEqual(all.list(WRITABLE, 3_601_000), []);
  });

  test("a log that fails is shown until it works, unless its folder explains it", () => {
    const all = after(warning("logFailed", ""));
    assert.deepEqual(all.list({ ...WRITABLE, logFolder: "disk full" }, 0), []);
    assert.equal(all.list(WRITABLE, 7_200_000).length, 1);
    all.note({ level: "info", event: "logResumed", fields: {} });
    assert.deepEqual([all.list(WRITABLE, 0), all.news], [[], 2]);
  });

  test("a plain line of a resource agent is none", () => {
    assert.deepEqual(after({ ...warning("agentSaid"), level: "info" }).list(WRITABLE, 0), []);
  });

  test("one that is retried counts only if it keeps coming", () => {
    const count = (gapMs: number) =>
      after(
        warning("ipCommandFailed"),
        [0, 1, 2, 3, 4].map((n) => n * gapMs),
      ).list(WRITABLE, 5 * gapMs).length;
    assert.deepEqual([count(5000), count(120_000)], [1, 0]);
  });

  test("one that a full disk explains does not outlast that finding", () => {
    const all = after(warning("journalFailed"));
    assert.equal(all.list(WRITABLE, 0).length, 1);
    all.list({ ...WRITABLE, stateFolder: "full" }, 0);
    assert.deepEqual(all.list(WRITABLE, 0), []);
  });

  test("at most 16 are kept", () => {
    const all = new Malfunctions();
    for (let at = 0; at < 200; at += 1) all.note(warning("agentSaid", `ip${at}`), 0);
    assert.equal(all.list(WRITABLE, 0).length, 16);
  });
});
