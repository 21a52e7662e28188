import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";
import { suite, test } from "mocha";

/** A library that touches `process.stdin` makes the descriptor non-blocking, as this does. */
const TOUCH_INPUT = "--import=data:text/javascript,process.stdin";

/** The pipe runs empty between the two parts of the input. */
async function runWithSlowInput(words: readonly string[], last: string) {
  const child = spawn(process.execPath, [TOUCH_INPUT, ...words]);
  const ended = Promise.all([text(child.stderr), once(child, "close")]);
  child.stdin.on("error", () => undefined);
  await new Promise((done) => child.stdin.write(" ".repeat(2 ** 20), done));
  await pause(100);
  child.stdin.end(last);
  const [errors, [status]] = await ended;
  return { errors, status };
}

suite("the programs of the site", () => {
  test("lb-deploy waits for the rest of a backup that arrives slowly", async () => {
    const backup = JSON.stringify({ revisions: "[]" });
    const ended = await runWithSlowInput(["dist/lb-deploy.cjs", "restore", "/nonexistent"], backup);
    assert.deepEqual(ended, { errors: "", status: 0 });
  });

  test("lb-site reads its job to the end", async () => {
    const { errors } = await runWithSlowInput(["dist/lb-site.cjs"], "no-job");
    assert.match(errors, /no-job.* is not valid JSON/);
  });
});
