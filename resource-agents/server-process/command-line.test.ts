import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { readOptions } from "./master-agent.ts";

suite("options of a command line", () => {
  for (const [line, expected] of [
    ["-f /a -t", "f=/a t"],
    ["-f/a -tT", "f=/a t T"],
    ["-tf /a", "t f=/a"],
    ["-D -t -k start", "D=-t k=start"],
    ["-t -- -f /a", "t"],
    ["-t word -f /a", "t"],
    ["-t -f", "t f="],
    ["", ""],
  ] as const) {
    test(`"${line}"`, () => {
      const found = readOptions(line.split(" "), "fDk");
      const shown = found.map(({ letter, value }) => letter + (value === null ? "" : `=${value}`));
      assert.equal(shown.join(" "), expected);
    });
  }
});
