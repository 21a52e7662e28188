import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { parseTrackState, renderTrackState } from "../track-state.ts";
import { stepTrack } from "./index.ts";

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
});
