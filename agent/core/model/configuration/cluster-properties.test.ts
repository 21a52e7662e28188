import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  PROPERTIES,
  PROPERTY_ROWS,
  type PropertyName,
  WITHOUT_EFFECT,
} from "./cluster-properties.ts";
import { readProperty } from "./read-property.ts";

suite("the table of cluster properties", () => {
  test("each row with an effect can be read while it is unset", () => {
    const hasEffect = (name: string): name is PropertyName => Object.hasOwn(PROPERTY_ROWS, name);
    for (const name of Object.keys(PROPERTY_ROWS).filter(hasEffect)) {
      assert.doesNotThrow(() => readProperty({}, name), name);
    }
  });

  test("protect-edits is described by its effect", () => {
    assert.ok(WITHOUT_EFFECT.every(({ name }) => name !== "protect-edits"));
    const row = PROPERTIES.find(({ name }) => name === "protect-edits");
    assert.match(row?.description ?? "", /deployment/);
  });

  for (const [name, text, expected] of [
    ["auto-recovery", null, true],
    ["auto-recovery", "No", false],
    ["stonith-enabled", "perhaps", true],
    ["drain-timeout", null, 900_000],
    ["drain-timeout", "2s", 2000],
    ["stonith-max-attempts", "3", 3],
    ["stonith-watchdog-timeout", "-1", "auto"],
    ["stonith-watchdog-timeout", "10", 10_000],
    ["node-health-red", null, -1_000_000],
    ["service-watch", "WARN", "warn"],
    ["service-watch", "loud", "move"],
    ["service-watch-paths", null, []],
    ["service-watch-skip", "8080  /admin", ["8080", "/admin"]],
  ] as const) {
    test(`${name} ${text ?? "unset"} is read as ${JSON.stringify(expected)}`, () => {
      assert.deepEqual(readProperty(text === null ? {} : { [name]: text }, name), expected);
    });
  }
});
