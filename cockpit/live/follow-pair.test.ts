import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_STATUS } from "../../test/support/ctl/example-status.ts";
import type { Lbctl } from "../bridge/lbctl.ts";
import { followPair, NO_FACTS, oneAtATime, type PairFacts } from "./follow-pair.ts";

const ANSWERS: Readonly<Record<string, string>> = {
  timeline: '{"events":[],"outages":[],"lines":[{"key":"1","atWallMs":0,"who":"ip1","text":"a"}]}',
  drill: '[{"kind":"drill"}]',
  config: '{"resources":[]}',
};

suite("the pair behind the page", () => {
  test("is read again only where a change of the status says so", async () => {
    const asked: string[] = [];
    let facts: PairFacts = NO_FACTS;
    let isBroken = false;
    let take = (_text: string): void => {};
    const lbctl: Lbctl = {
      read: async ([word = ""]) => {
        asked.push(word);
        if (isBroken) throw new Error("no answer");
        return ANSWERS[word] ?? "";
      },
      start: (_words, use) => {
        take = use;
        return { ended: new Promise(() => {}), stop: () => {} };
      },
    };
    followPair(lbctl, (news) => {
      facts = { ...facts, ...news };
    });
    const told = async (eventsKept: number, cibVersion: string): Promise<readonly string[]> => {
      asked.length = 0;
      take(`${JSON.stringify({ ...EXAMPLE_STATUS, eventsKept, cibVersion })}\n`);
      await new Promise((resolve) => setImmediate(resolve));
      return asked;
    };
    assert.deepEqual(await told(1, "0.1.0"), ["timeline", "config", "drill", "timeline"]);
    assert.deepEqual([facts.timeline?.length, facts.past?.length, facts.problem], [1, 1, ""]);
    assert.deepEqual(await told(1, "0.1.0"), []);
    // Nothing was an outage or a drill, so the former ones are the same.
    assert.deepEqual(await told(2, "0.1.0"), ["timeline"]);
    assert.deepEqual(await told(2, "0.2.0"), ["config"]);
    isBroken = true;
    assert.deepEqual([await told(3, "0.2.0"), facts.problem], [["timeline"], "no answer"]);
    isBroken = false;
    assert.deepEqual([await told(3, "0.2.0"), facts.timelineAsOf], [["timeline"], 3]);
  });

  test("calls that come while work is under way become one", async () => {
    const ends: (() => void)[] = [];
    const call = oneAtATime(() => new Promise((resolve) => ends.push(resolve)));
    for (let count = 0; count < 5; count++) call();
    assert.equal(ends.length, 1);
    ends[0]?.();
    await new Promise((resolve) => setImmediate(resolve));
    assert.equal(ends.length, 2);
    ends[1]?.();
    await new Promise((resolve) => setImmediate(resolve));
    assert.equal(ends.length, 2);
  });
});
