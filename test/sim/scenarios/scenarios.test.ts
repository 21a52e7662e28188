// Each scenario here must meet its expectations and give its trace exactly. `UPDATE=1` writes the
// traces again, unless an expectation fails; the difference is then reviewed like code.

import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { suite, test } from "mocha";

import { playScenario, ScenarioError } from "../scenario-script.ts";

const FOLDER = "test/sim/scenarios";

suite("scenarios", () => {
  const names = readdirSync(FOLDER).filter((name) => name.endsWith(".txt"));
  for (const name of names.sort()) {
    test(name.replace(".txt", "").replaceAll("-", " "), () => {
      const path = join(FOLDER, name);
      const before = readFileSync(path, "utf8");
      assert.match(before, /^> expect /m, "a scenario says what it expects");
      const after = playScenario(before, (sim) => sim.rating.begin());
      if (process.env["UPDATE"] === "1" && after !== before) writeFileSync(path, after);
      else assert.equal(after, before);
    });
  }

  for (const expectation of [
    "a: ip; b: nothing",
    "nothing to start or stop",
    "line a - ip",
    "no line a + ip",
    "property batch-limit is 3",
    "a miracle",
  ]) {
    test(`no trace is written where it is wrong to expect ${expectation}`, () => {
      const commands = ["cluster of token 1000 ms, supervised", "start a", "start b", "run 2 s"];
      const all = [...commands, "create pair on a", "run 2 s", `expect ${expectation}`];
      const text = all.map((command) => `> ${command}`).join("\n");
      assert.throws(() => playScenario(text), ScenarioError);
    });
  }
});
