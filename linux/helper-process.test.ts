import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { Helper, type HelperOptions, keepHelper } from "./helper-process.ts";

/** Runs a helper to its end, and gives the reason. */
function endOf(command: readonly string[], options: Partial<HelperOptions> = {}): Promise<string> {
  return new Promise((onEnd) => new Helper(command, { ...options, onEnd }));
}

suite("a helper process", () => {
  for (const [command, reason] of [
    [["sh", "-c", "exit 3"], /^exit status 3$/],
    [["sh", "-c", "kill -9 $$"], /^SIGKILL$/],
    [["no-such-program"], /ENOENT/],
    [["sh", "a\0b"], /null bytes/],
  ] as const) {
    test(`${command.join(" ").replace("\0", "")} ends with ${reason}`, async () => {
      assert.match(await endOf(command), reason);
    });
  }

  test("a line that comes in parts is read whole", async () => {
    const line = await new Promise((onLine) => {
      const script = "printf 'one '; sleep 0.05; printf 'line\\n\\n'";
      new Helper(["sh", "-c", script], { onLine, onEnd: () => {} });
    });
    assert.equal(line, "one line");
  });

  test("a line that is too long ends it", async () => {
    const options = { lineMax: 4, onLine: () => assert.fail() };
    const script = "printf 12345; exec cat";
    assert.equal(await endOf(["sh", "-c", script], options), "a line is too long");
  });

  test("one that is told to finish gets its last words, and reports nothing", async () => {
    const heard: string[] = [];
    const note = (text: string) => void heard.push(text);
    const helper = new Helper(["sh", "-c", "read word; echo $word"], { onLine: note, onEnd: note });
    await helper.finish("bye\n");
    assert.deepEqual([heard, helper.pid], [[], null]);
  });

  test("one that never works is started again ever more slowly", async () => {
    const waits: number[] = [];
    await new Promise<void>((resolve) => {
      const kept = keepHelper(["false"], {
        onEnd: (_, waitMs) => {
          // On a busy machine a life may be long enough to start the backoff over.
          if (waitMs === 0) waits.length = 0;
          else if (waits.push(waitMs) === 3) setImmediate(() => resolve(kept.kill()));
        },
      });
    });
    assert.deepEqual(waits, [50, 100, 200]);
  });
});
