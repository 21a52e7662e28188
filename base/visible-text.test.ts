import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { visibleLine, visibleText } from "./text.ts";

suite("texts that are shown", () => {
  const rows = [
    ["web runs on ip1: ü, 漢, 🙂", "web runs on ip1: ü, 漢, 🙂"],
    ["a\u001b[31mred", "a\\u001b[31mred"],
    ["a\u009b31mred", "a\\u009b31mred"],
    ["a\rover", "a\\rover"],
    ["turned \u202eround", "turned \\u202eround"],
    ["\u0000\u007f", "\\u0000\\u007f"],
    ["half \ud83d of one", "half \\ud83d of one"],
    ["web\u200b\u061c", "web\\u200b\\u061c"],
  ] as const;
  for (const [given, shown] of rows) {
    test(`${JSON.stringify(given)} cannot steer the terminal`, () => {
      assert.equal(visibleLine(given), shown);
      assert.equal(visibleText(given), shown);
    });
  }

  test("JSON has the same meaning after it", () => {
    const value = "\\ \u009b \\\u202e \ud800 \ufeff\u001b";
    const shown = visibleText(JSON.stringify({ value }));
    assert.match(shown, /^[ -~]*$/);
    assert.deepEqual(JSON.parse(shown), { value });
  });

  test("a line stays one line", () => {
    assert.equal(visibleLine("a\n\tError: b"), "a\\n\\tError: b");
    assert.equal(visibleText("a\n\tb"), "a\n\tb");
  });
});
