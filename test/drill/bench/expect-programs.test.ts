import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { expectPrograms } from "./expect-programs.ts";

suite("the programs of a benchmark", () => {
  test("each missing one is reported with the part that needs it", () => {
    const needs = { one: ["sh"], two: ["sh", "lb-no-such"], three: ["lb-none"] };
    const message = "two needs lb-no-such; three needs lb-none: not found in PATH";
    assert.throws(() => expectPrograms(needs), { message });
    assert.doesNotThrow(() => expectPrograms({ one: ["sh"] }));
  });
});
