import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { PROBLEM_CODES } from "../../scripts/pages/problem-codes.ts";

// These refuse no input: their codes are those of findings, of obstacles, and of a failed call.
const OTHER_CODES = ["agent/core/agent/status/", "agent/shell/inspector/", "base/outcomes.ts"];

function sourceFiles(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".ts") && !name.endsWith(".test.ts"))
    .map((name) => join(folder, name));
}

test("every code of refused input is explained, and no other", () => {
  const used = ["agent", "base", "ctl", "migrations", "site"]
    .flatMap(sourceFiles)
    .filter((file) => !OTHER_CODES.some((start) => file.startsWith(start)))
    .flatMap((file) => [...readFileSync(file, "utf8").matchAll(/\bcode: "([a-z]+(?:-[a-z]+)+)"/g)])
    .map((match) => match[1]);
  assert.deepEqual([...new Set(used)].sort(), Object.keys(PROBLEM_CODES).sort());
});
