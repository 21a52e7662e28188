import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { decideUnitStop, stepUnitStop, type UnitStop } from "./index.ts";

suite("a stop of a server's unit that somebody else asks for", () => {
  const USUAL = {
    isKnown: true,
    isUnitActive: true,
    isServerRunning: true,
    plan: "aside",
  } as const;
  for (const [facts, decision] of [
    [{}, "aside"],
    [{ plan: "inPlace" }, "inPlace"],
    [{ plan: null }, "release"],
    [{ isServerRunning: false }, "release"],
    [{ isKnown: false, isServerRunning: false }, "wait"],
    [{ isKnown: false, isServerRunning: false, isUnitActive: false }, "release"],
  ] as const) {
    test(`${JSON.stringify(facts)}: ${decision}`, () => {
      assert.equal(decideUnitStop({ ...USUAL, ...facts }), decision);
    });
  }

  // One look each minute, by a server that may linger for 90 s. `+`: with a job; `?`: no answer.
  for (const [story, looks, steps] of [
    ["a restart", "deactivating+ activating+ active", "wait wait over"],
    ["a stop", "active+ deactivating inactive", "wait wait stopped"],
    ["a start that fails", "activating+ failed", "wait stopped"],
    [
      "a server that lingers",
      "deactivating+ deactivating+ deactivating+ active",
      "wait wait kill over",
    ],
    [
      "a wait in the queue is no lingering",
      "active+ deactivating+ deactivating+",
      "wait wait wait",
    ],
    ["silence kills nothing", "deactivating+ ? ? ?", "wait wait wait over"],
  ] as const) {
    test(story, () => {
      let state: UnitStop = { releasedAt: 0, lingerMaxMs: 90_000, killsAt: null };
      const found = looks.split(" ").map((word, at) => {
        const look = { hasJob: word.endsWith("+"), activeState: word.replace("+", "") };
        const step = stepUnitStop(state, word === "?" ? null : look, at * 60_000);
        state = step.state;
        return step.next;
      });
      assert.equal(found.join(" "), steps);
    });
  }
});
