import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { parseTrackState, renderTrackState } from "../track-state.ts";
import { judgeTrack, stepTrack } from "./index.ts";

const PLAIN = { rise: 1, fall: 1, beginsFailed: false, delayMs: 0 };

suite("the verdict of a tracked check", () => {
  // One result a second; then the first letter of each verdict.
  for (const [name, settings, results, verdicts] of [
    ["follows each result", {}, "+-+", "ofo"],
    ["takes the first result at once", { rise: 3, fall: 3 }, "-+++", "fffo"],
    ["needs failures in a row", { fall: 2 }, "+-+--", "oooof"],
    ["needs successes in a row", { rise: 2 }, "-+-++", "ffffo"],
    ["may begin as failed", { rise: 2, beginsFailed: true }, "++", "fo"],
    ["waits after a start and after a failure", { delayMs: 2000 }, "+++-+++", "wwofwwo"],
    ["keeps waiting over a single failure", { delayMs: 2000, fall: 2 }, "+-+", "wwo"],
  ] as const) {
    test(name, () => {
      let text = "";
      const seen = [...results].map((result, at) => {
        const all = { ...PLAIN, ...settings };
        text = renderTrackState(stepTrack(parseTrackState(text), result === "+", at * 1000, all));
        return text[0];
      });
      assert.equal(seen.join(""), verdicts);
    });
  }

  test("only a failure that lasts makes the host not ready, and no advisory one", () => {
    const first = stepTrack(parseTrackState("ok 0 0"), false, 100_000, PLAIN);
    const state = stepTrack(first, false, 120_000, PLAIN);
    const judge = (nowMs: number, isAdvisory: boolean) =>
      judgeTrack(state, nowMs, { isAdvisory }).map(({ severity }) => severity);
    const found = [judge(129_000, false), judge(130_000, false), judge(130_000, true)];
    assert.deepEqual(found.flat(), ["warns", "blocks", "warns"]);
  });
});
