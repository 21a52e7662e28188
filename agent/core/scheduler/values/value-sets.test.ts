import assert from "node:assert/strict";
import type { Rule } from "../../model/index.ts";
import { resolveValues } from "./resource-values.ts";

const NEVER: Rule = { kind: "rule", id: "never", combine: "or", conditions: [] };

suite("values of several sets", () => {
  test("a higher score counts first, the plain values have the score 0", () => {
    const sets = [
      { id: "low", score: -1, rule: null, values: { a: "low", b: "low", c: "low" } },
      { id: "high", score: 1, rule: null, values: { a: "high" } },
    ];
    const found = resolveValues([[{ a: "plain", b: "plain" }, sets]], { nowS: null });
    assert.deepEqual(found, { a: "high", b: "plain", c: "low" });
  });

  test("names that every object has are names like others", () => {
    const values = { constructor: "a", toString: "b" };
    assert.deepEqual(resolveValues([[values]], { nowS: null }), values);
  });

  test("a set whose rule does not hold says nothing", () => {
    const sets = [{ id: "s", score: 9, rule: NEVER, values: { a: "set" } }];
    assert.deepEqual(resolveValues([[{}, sets]], { nowS: null }), {});
  });

  test("at one score an earlier source counts before a later one, not above a higher score", () => {
    const sets = [{ id: "s", score: 5, rule: null, values: { c: "template" } }];
    const template = [{ a: "template", b: "template" }, sets] as const;
    const own = [{ a: "own", c: "own" }] as const;
    const found = resolveValues([own, template], { nowS: null });
    assert.deepEqual(found, { a: "own", b: "template", c: "template" });
  });
});
