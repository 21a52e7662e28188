import assert from "node:assert/strict";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { REPORT_PART_BYTES } from "../core/model/index.ts";
import { openReportParts, type ReportPorts } from "./report-parts.ts";

suite("the report of a node for the other one", () => {
  let runFolder: string;
  const calls: string[][] = [];

  setup(() => {
    runFolder = mkdtempSync(join(tmpdir(), "lbt-parts-"));
    calls.length = 0;
  });

  teardown(() => rmSync(runFolder, { recursive: true }));

  const open = (runCommand: ReportPorts["runCommand"]) => {
    const flush = async (): Promise<void> => void calls.push(["flush"]);
    const read = openReportParts({ runFolder, programFolder: "/p", flush, runCommand });
    return (number: number, sinceMs = 0) => read("name", { number, sinceMs, untilMs: 0 });
  };

  test("made with the first part, once all is written, and gone after the last", async () => {
    const archive = Buffer.alloc(REPORT_PART_BYTES + 5, "ab");
    const read = open(async (command, args) => {
      calls.push([command, ...args.slice(1)]);
      writeFileSync(join(runFolder, "report.tar.gz"), archive);
      return { kind: "exited", status: 0, stdout: "", stderr: "" };
    });
    const parts = [await read(0, 1000), await read(1), await read(2)];
    const bytes = Buffer.concat(parts.map(({ text }) => Buffer.from(text, "base64")));
    assert.ok(bytes.equals(archive));
    assert.deepEqual([parts[2]?.text, existsSync(join(runFolder, "report.tar.gz"))], ["", false]);
    const to = ["--to", join(runFolder, "report.tar.gz")];
    const since = ["--since", "1970-01-01T00:00:01.000Z"];
    const made = ["nice", "/p/lbctl.cjs", "report", "--here", ...to, ...since];
    assert.deepEqual(calls, [["flush"], made]);
  });

  test("why there is none is the first error of lbctl", async () => {
    const stderr = 'Warning: a\n{"code":"","lines":["disk full"]}\n';
    const read = open(async () => ({ kind: "exited", status: 1, stdout: "", stderr }));
    assert.deepEqual(await read(0), { name: "name", text: "", problem: "disk full" });
  });

  test("a part of a report that nobody has begun is a problem, too", async () => {
    const read = open(() => Promise.reject(new Error("not asked for")));
    assert.match((await read(3)).problem, /ENOENT/);
  });
});
