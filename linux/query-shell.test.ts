import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { suite, test } from "mocha";
import { type CommandOptions, runCommand, waitMs } from "./child-process.ts";

const QUERY = { isQuery: true, timeoutMs: 60_000 };
const ask = (script: string, options: CommandOptions = {}) =>
  runCommand("sh", ["-c", script], { ...QUERY, ...options });

async function outputOf(script: string, options: CommandOptions = {}): Promise<string> {
  const result = await ask(script, options);
  return result.kind === "notSpawned" ? assert.fail(result.reason) : result.stdout.trim();
}

async function untilGone(pid: string): Promise<void> {
  while (existsSync(`/proc/${pid}/cwd`)) await waitMs(10);
}

suite("queries through a running shell", () => {
  test("this process does not fork for them", async () => {
    const parents = new Set<string>();
    for (let count = 0; count < 10; count++) parents.add(await outputOf("echo $PPID"));
    assert.ok(parents.size <= 3 && !parents.has(String(process.pid)), [...parents].join());
  });

  test("their results are those of a command of its own", async () => {
    const odd = ["", "it's", '"$HOME" `id` \\n %s *', "two\nlines\n", "ä €", "-n", "a=b", "~", "#"];
    const cases: readonly (readonly [string, readonly string[], CommandOptions?])[] = [
      ["printf", ["[%s]", ...odd]],
      ...odd.map((input) => ["cat", [], { input }] as const),
      ["sh", ["-c", "printf out; echo told >&2; exit 3"]],
      ["sh", ["-c", 'echo "$ONE"'], { environment: { ONE: odd.join() } }],
      ["sh", ["-c", 'echo "$ONE$HOME"']],
      ["sh", ["-c", "head -c 300000 /dev/zero; echo end >&2"]],
      ["sh", ["-c", "kill -9 $$"]],
      ["sh", ["-c", "exit 127"]],
      ["cat", [], { input: "a\0b" }],
      ["cat", ["a\0b"]],
      ["/nonexistent/command", []],
      ["cd", []],
    ];
    for (const [command, args, options] of cases) {
      const expected = await runCommand(command, args, options);
      assert.deepEqual(await runCommand(command, args, { ...options, ...QUERY }), expected);
    }
  });

  test("many at once each get their own answer", async () => {
    const numbers = Array.from({ length: 8 }, (_, at) => String(at));
    assert.deepEqual(await Promise.all(numbers.map((one) => outputOf(`echo ${one}`))), numbers);
  });

  test("one that hangs is killed, at its limit or when it is aborted", async () => {
    for (const limit of [
      () => ({ timeoutMs: 300 }),
      () => ({ signal: AbortSignal.timeout(300) }),
    ]) {
      const result = await ask("echo $$; exec sleep 600", limit());
      assert.equal(result.kind, "timedOut");
      await untilGone(result.stdout.trim() || "0");
      assert.equal(await outputOf("echo next"), "next");
    }
  });

  test("a shell that was killed costs no answer", async () => {
    for (let count = 0; count < 4; count++) {
      const shell = Number(await outputOf("echo $PPID"));
      assert.notEqual(shell, process.pid);
      process.kill(shell, "SIGKILL");
      assert.equal(await outputOf("echo next"), "next");
    }
  });

  test("a shell keeps no process alive, and ends with it", async () => {
    const script = `import("./linux/child-process.ts")
      .then(({ runCommand }) => runCommand("sh", ["-c", "echo $PPID"], ${JSON.stringify(QUERY)}))
      .then(({ stdout }) => console.log(stdout))`;
    const words = ["--import=./scripts/typescript.mjs", "-e", script];
    await untilGone(execFileSync(process.execPath, words, { encoding: "utf8" }).trim());
  });
});
