import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { appendFileSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { findComplaint, markLog, readSince } from "./complaints.ts";

const OLD = "[Fri Dec 18 15:00:00.1 2026] [mpm_event:notice] [pid 7:tid 7] AH00491: caught SIGTERM";
const FIRST = "[Fri Dec 18 15:31:00.1 2026] [ssl:emerg] [pid 9:tid 9] AH02565: keys do not match";
const SECOND = "[Fri Dec 18 15:31:00.2 2026] [ssl:emerg] [pid 9:tid 9] AH02312: Fatal error";

suite("what a server has logged since its start", () => {
  let folder: string;
  let path: string;
  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-log-"));
    path = join(folder, "error.log");
  });
  teardown(() => rmSync(folder, { recursive: true }));

  test("lines of before are never quoted", () => {
    writeFileSync(path, `${OLD}\n`);
    const mark = markLog(path);
    assert.equal(readSince(mark), "");
    appendFileSync(path, `${FIRST}\n`);
    assert.equal(readSince(mark), `${FIRST}\n`);
  });

  test("a log that is made, rotated or emptied meanwhile is new as a whole", () => {
    const absent = markLog(path);
    writeFileSync(path, `${OLD}\n${OLD}\n`);
    assert.equal(readSince(absent), `${OLD}\n${OLD}\n`);
    const mark = markLog(path);
    renameSync(path, `${path}.1`);
    writeFileSync(path, `${FIRST}\n${OLD}\n${SECOND}\n`);
    assert.equal(readSince(mark), `${FIRST}\n${OLD}\n${SECOND}\n`);
    const whole = markLog(path);
    writeFileSync(path, `${FIRST}\n`);
    assert.equal(readSince(whole), `${FIRST}\n`);
  });

  test("a server without a file of its own, or with one that cannot be read, says nothing", () => {
    assert.equal(readSince(markLog(null)), "");
    assert.equal(readSince(markLog(folder)), "");
    writeFileSync(path, "");
    assert.equal(readSince(markLog(join(path, "error.log"))), "");
  });

  test("a log that is a pipe is left alone: without a writer its opening would never end", () => {
    execFileSync("mkfifo", [path]);
    assert.equal(markLog(path), null);
  });

  for (const [what, text, complaint] of [
    ["nothing", "", ""],
    ["lines that complain of nothing", `${OLD}\n`, ""],
    ["lines without a level", `AH00014: first\nAH00016: last\n${OLD}\n`, "AH00016: last"],
    [
      "complaints of httpd among other lines",
      `${FIRST}\n${OLD}\n${SECOND}\nAH00016: Configuration Failed\n`,
      "AH02565: keys do not match; AH02312: Fatal error",
    ],
    [
      "a complaint of nginx",
      "2026/12/18 15:31:00 [notice] 7#7: try again\n2026/12/18 15:31:00 [emerg] 7#7: bind() failed",
      "[emerg] bind() failed",
    ],
  ] as const) {
    test(`quoted of ${what}`, () => assert.equal(findComplaint(text), complaint));
  }
});
