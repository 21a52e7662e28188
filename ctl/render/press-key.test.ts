import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { CTRL_C, FIRST_VIEW, type Key, pressKey, type View } from "./lay-out-mon.ts";

const REACH = { pageRows: 10, offsetMax: 15 };

/** Keys by their names; anything else is typed. */
function press(...names: readonly string[]): View | null {
  const keys = names.map((name): Key => ({ name, text: name.length === 1 ? name : "" }));
  return keys.reduce<View | null>(
    (view, key) => (view === null ? null : pressKey(view, key, REACH)),
    FIRST_VIEW,
  );
}

suite("keys of lbctl mon", () => {
  const rows: readonly (readonly [readonly string[], Partial<View> | null])[] = [
    [["q"], null],
    [[CTRL_C], null],
    [["/", "w", CTRL_C], null],
    [["x", "escape"], {}],
    [["f"], { isFull: true }],
    [["f", "f"], {}],
    [["f", "pagedown", "pagedown"], { isFull: true, offset: 15 }],
    [["f", "pagedown", "up"], { isFull: true, offset: 9 }],
    [["f", "up"], { isFull: true }],
    [["f", "down", "f"], {}],
    [["/", "q", "f", "return"], { filter: "qf" }],
    [["/", "w", "é", "backspace"], { filter: "w", isTyping: true }],
    [["/", "w", "escape"], {}],
    [["/", "w", "return", "escape"], {}],
  ];
  for (const [names, expected] of rows) {
    test(JSON.stringify(names), () => {
      assert.deepEqual(press(...names), expected === null ? null : { ...FIRST_VIEW, ...expected });
    });
  }
});
