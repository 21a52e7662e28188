import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";

suite("the queue of tests", () => {
  let folder = "";
  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-queue-"));
  });
  teardown(() => rmSync(folder, { recursive: true }));

  function evaluate(program: string) {
    const env = { ...process.env, LB_EVIDENCE: folder };
    const argv = ["--input-type=module", "--eval", program];
    const { status, stdout, stderr } = spawnSync(process.execPath, argv, { encoding: "utf8", env });
    assert.equal(stderr, "");
    return { status, stdout, last: stdout.trimEnd().split("\n").at(-1) };
  }
  const runAll = (...parts: readonly object[]) =>
    evaluate(`import { runAll } from "./scripts/queue/run-all.mjs";
      await runAll(() => ${JSON.stringify(parts)});`);
  const part = (name: string, script: string, more: object = {}) => {
    return { name, seconds: 1, uses: {}, command: ["sh", "-c", script], ...more };
  };

  test("the longest part starts first, within the budget, and no small one overtakes it", () => {
    const parts = [
      { name: "idle", seconds: 1, uses: { idleCores: 1 } },
      { name: "small", seconds: 2, uses: { cores: 0.5 } },
      { name: "large", seconds: 3, uses: { cores: 9 } },
      { name: "second", seconds: 4, uses: { cores: 0.5, pairs: 1 } },
      { name: "first", seconds: 5, uses: { cores: 0.5, pairs: 1 } },
    ];
    const { last } = evaluate(`import { runQueue } from "./scripts/queue/run-queue.mjs";
      const budget = { cores: 2, pairs: 1, idleCores: 1 }, events = [];
      await runQueue(${JSON.stringify(parts)}, budget, async ({ name }) => {
        events.push("+" + name);
        await new Promise(setImmediate);
        events.push("-" + name);
        return { outcome: "passed" };
      });
      console.log(...events);`);
    assert.equal(last, "+first +idle -first +second -idle -second +large -large +small -small");
  });

  test("on a crowded machine two parts run, and a pair with systemd does not wait", () => {
    const parts = [..."abcde"].map((name) => ({
      name,
      seconds: 1,
      uses: name === "e" ? { installers: 1 } : {},
    }));
    const { last } = evaluate(`import { runQueue } from "./scripts/queue/run-queue.mjs";
      const events = [];
      await runQueue(${JSON.stringify(parts)}, { installers: 1 }, async ({ name }) => {
        events.push("+" + name);
        await new Promise(setImmediate);
        events.push("-" + name);
        return { outcome: "passed" };
      }, () => false);
      console.log(...events);`);
    assert.equal(last, "+a +b +e -a -b +c -e +d -c -d");
  });

  test("a lull starts a third part unless a simulator uses it, and a fourth only if light", () => {
    const { last } = evaluate(`import { hasRoom } from "./scripts/queue/watch-crowding.mjs";
      const ask = (parts, usual, recent, idleParts = 0) => {
        const sample = (_, at) => ({ busy: at < 400 ? usual : recent, all: 100, parts });
        return hasRoom(Array.from({ length: 420 }, sample), { cores: 2, parts, idleParts });
      };
      console.log([ask(2, 90, 90), ask(2, 90, 40), ask(3, 90, 40), ask(3, 50, 40),
        ask(2, 90, 40, 1), ask(2, 40, 40, 1)].join());`);
    assert.equal(last, "false,true,false,true,false,true");
  });

  test("a run that passes adds up its tests and leaves nothing", () => {
    const { status, stdout, last } = runAll(
      part("tests", "echo 7 passed, 0 failed", { hasTests: true }),
      part("other", "echo 5 passed, 0 failed", { after: ["tests", "not selected"] }),
      part("absent", "false", { needs: join(folder, "missing") }),
    );
    assert.deepEqual([status, last, readdirSync(folder)], [0, "8 passed, 0 failed", []]);
    assert.match(stdout, /^left out .* absent: no .*missing$/m);
  });

  test("a failed part stops those after it, keeps its log, and ends the output", () => {
    const noise = "i=0; while [ $i -lt 200 ]; do echo $((i += 1)); done";
    const { status, stdout, last } = runAll(
      part("quick", `echo the cause; echo evidence: there; ${noise}; exit 1`),
      part("later", "true", { after: ["quick"] }),
    );
    assert.deepEqual([status, last], [1, "0 passed, 1 failed"]);
    assert.ok(stdout.split("\n").slice(-100).includes("the cause"), stdout);
    assert.match(readFileSync(/see (.*)/.exec(stdout)?.[1] ?? "", "utf8"), /^the cause/);
  });

  test("a part fails if it hangs, is killed, has no count, or contradicts its count", () => {
    const { status, last } = runAll(
      part("hangs", "exec sleep 600", { limitSeconds: 0.3 }),
      part("killed", "kill -9 $$"),
      part("silent", "true", { hasTests: true }),
      part("bad exit", "echo 1 passed, 0 failed; exit 1", { hasTests: true }),
      part("bad count", "echo 1 passed, 2 failed", { hasTests: true }),
    );
    assert.deepEqual([status, last], [1, "2 passed, 6 failed"]);
  });
});
