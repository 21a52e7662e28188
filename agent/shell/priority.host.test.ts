import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { suite, test } from "mocha";

const SESSION_FILE = "/proc/self/autogroup";
const SCRIPT = `
import { existsSync, readFileSync } from "node:fs";
import { getPriority } from "node:os";
import { execFileSync } from "node:child_process";
import { raisePriority } from "./agent/shell/priority.ts";
const isRaised = await raisePriority();
const child = Number(execFileSync("nice", { encoding: "utf8" }));
const told = existsSync("${SESSION_FILE}") ? readFileSync("${SESSION_FILE}", "utf8") : "0";
const session = Number(told.trim().split(" ").at(-1));
console.log(JSON.stringify({ isRaised, own: getPriority(), child, session }));
`;

/** The priorities after a shell in a new session has run the script; `"$@"` stands for it. */
function prioritiesAfter(line: string): unknown {
  const node = [process.execPath, "--import=tsx", "--input-type=module", "-e", SCRIPT];
  const args = ["--wait", "sh", "-c", line, "sh", ...node];
  return JSON.parse(execFileSync("setsid", args, { encoding: "utf8" }));
}

suite("priority of the agent", () => {
  test("the agent runs at nice -10, its children at 0", () => {
    const session = existsSync(SESSION_FILE) ? -10 : 0;
    assert.deepEqual(prioritiesAfter('exec "$@"'), { isRaised: true, own: -10, child: 0, session });
  });

  test("an agent that is typed into a shell leaves the session of that shell as it was", () => {
    const expected = { isRaised: true, own: -10, child: 0, session: 0 };
    assert.deepEqual(prioritiesAfter('"$@"; true'), expected);
  });
});
