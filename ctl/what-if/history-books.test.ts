import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { forgetResource } from "../../agent/core/history/index.ts";
import type { SchedulerInput } from "../../agent/core/model/index.ts";
import { smallInput } from "../../test/quick/scheduler/small-input.ts";
import { changeHistory, HistoryIndex } from "./carry-out-transition.ts";

const INPUT = smallInput({
  history: {
    alpha: { "web:0": ["start 0"], ip: ["probe 7", "start 0"], "web:1": ["probe 7"] },
    beta: { ip: ["probe 7"] },
  },
});

function idsOf({ histories }: SchedulerInput): readonly string[] {
  return histories.map(({ resources }) => resources.map(({ resource }) => resource).join(" "));
}

suite("histories while a plan is carried out", () => {
  test("an action gets the entries of its resource, with all instances", () => {
    assert.deepEqual(idsOf(new HistoryIndex(INPUT).about("web")), ["web:0 web:1", ""]);
  });

  test("what it has changed is in the whole, and all else keeps its place", () => {
    const books = new HistoryIndex(INPUT);
    const forget = (input: SchedulerInput) =>
      changeHistory(input, "alpha", (history) => forgetResource(history, "web:0"));
    books.keep("web", forget(books.about("web")));
    assert.deepEqual(books.whole(), forget(INPUT));
  });

  test("operations are numbered on each node, whatever their resource", () => {
    const books = new HistoryIndex(INPUT);
    assert.deepEqual([books.nextCallId("alpha"), books.nextCallId("beta")], [3, 2]);
  });
});
