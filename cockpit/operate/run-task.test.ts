import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { Lbctl } from "../bridge/lbctl.ts";
import { type OpenTask, type Task, TaskRunner } from "./run-task.ts";

const TASK: Task = { name: "Do it", planWords: ["it", "--plan"], words: ["it"] };

/** A runner whose `lbctl` gives these plans one after the other, and then says `said`. */
function runnerWith(plans: readonly string[], said: { readonly error?: string } = {}) {
  const left = [...plans];
  const given: string[] = [];
  const shown: (OpenTask | null)[] = [];
  const lbctl: Lbctl = {
    read: async () => left.shift() ?? assert.fail("no more plans"),
    start: (words, take) => {
      given.push(words.join(" "));
      take("begun\n");
      const ended = said.error === undefined ? Promise.resolve() : Promise.reject(said.error);
      return { ended, stop: () => {} };
    },
  };
  const runner = new TaskRunner(lbctl, (open) => shown.push(open));
  return { runner, given, last: () => shown.at(-1) };
}

suite("a command of the page", () => {
  test("is given when its plan was agreed to and is still the same", async () => {
    const { runner, given, last } = runnerWith(["moves a", "moves a"]);
    await runner.open(TASK);
    assert.deepEqual([last()?.phase, last()?.text, given], ["asking", "moves a", []]);
    await runner.agree();
    assert.deepEqual([last()?.phase, last()?.text, given], ["done", "begun\n", ["it"]]);
  });

  test("is asked again when its plan has changed", async () => {
    const { runner, given, last } = runnerWith(["moves a", "stops a", "stops a"]);
    await runner.open(TASK);
    await runner.agree();
    assert.deepEqual([last()?.phase, last()?.hasChanged, given], ["asking", true, []]);
    await runner.agree();
    assert.deepEqual(given, ["it"]);
  });

  test("is not given after the reader has closed it", async () => {
    const { runner, given, last } = runnerWith(["moves a", "moves a"]);
    await runner.open(TASK);
    const agreed = runner.agree();
    runner.close();
    await agreed;
    assert.deepEqual([last(), given], [null, []]);
  });

  test("shows what it said when it fails", async () => {
    const { runner, last } = runnerWith(["moves a", "moves a"], { error: "ended" });
    await runner.open(TASK);
    await runner.agree();
    assert.deepEqual([last()?.phase, last()?.text], ["failed", "begun\n"]);
  });
});
