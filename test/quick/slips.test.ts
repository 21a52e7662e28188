import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  flatten,
  readCommandTree,
  type TreeCommand,
} from "../../packaging/generate/command-tree.ts";
import { runWithAgent } from "../support/ctl/run-with-agent.ts";

/** The words with two letters of the last one in the wrong order; null: they are the same. */
function swapped(path: readonly string[]): string | null {
  const last = path.at(-1) ?? "";
  const [first = "", second = "", ...rest] = last;
  const wrong = [second, first, ...rest].join("");
  return wrong === last ? null : [...path.slice(0, -1), wrong].join(" ");
}

/** What people mistype: an option that is none, one without its value, letters in wrong order. */
function slipsOf({ path, options }: TreeCommand): readonly string[] {
  const words = path.join(" ");
  const valued = options.filter(({ flags }) => flags.includes("<"));
  const withoutValue = valued.map(({ names }) => `${words} ${names.at(-1)}`);
  return [`${words} --no-such-option`, ...withoutValue, swapped(path) ?? []].flat();
}

suite("command lines with a slip", () => {
  const lines = flatten(readCommandTree())
    .filter(({ path }) => path.length > 0)
    .flatMap(slipsOf);

  test(`each of ${lines.length} is refused in one line, and nothing is done`, async () => {
    assert.ok(lines.length >= 500, "an operator can slip in more ways");
    const wrong: string[] = [];
    for (const line of lines) {
      const apply = () => assert.fail("something was done");
      const { exitCode, out, err } = await runWithAgent(line, { apply, runCommand: apply });
      const isClear = /^Error: [^\n]+$/.test(err) && !/ at .*:\d+:\d+/.test(err);
      if (exitCode !== 2 || out !== "" || !isClear) wrong.push(`${line}: ${exitCode} ${out}${err}`);
    }
    assert.deepEqual(wrong, []);
  });
});
