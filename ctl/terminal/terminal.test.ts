import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { openTerminal } from "./terminal.ts";

const GIVEN = "\u001b[31mred\u009b0m \u202eturned\u202c half \ud83d\rover\u0000\nnext";
const SEEN = "\\u001b[31mred\\u009b0m \\u202eturned\\u202c half \\ud83d\\rover\\u0000\nnext";

function written(isTTY: boolean, kind: "out" | "data" | "err"): string {
  let text = "";
  const outlet = { isTTY, write: (more: string) => (text += more) };
  openTerminal(outlet, outlet)[kind](GIVEN);
  return text;
}

suite("what lbctl writes", () => {
  const rows = [
    ["for people, into a pipe", false, "out", SEEN],
    ["for people, on a screen", true, "out", SEEN],
    ["errors, into a pipe", false, "err", SEEN],
    ["for programs, into a pipe", false, "data", GIVEN],
    ["for programs, on a screen", true, "data", SEEN],
  ] as const;
  for (const [name, isScreen, kind, expected] of rows) {
    test(name, () => {
      assert.equal(written(isScreen, kind), `${expected}\n`);
    });
  }

  for (const [name, hasColours, expected] of [
    ["in colour, and nobody else's colour", true, "\u001b[31mbad \\u001b[32m\u001b[39m\n"],
    ["plain where a screen has no colours, or NO_COLOR is set", false, "bad \\u001b[32m\n"],
  ] as const) {
    test(`a page on a screen, ${name}`, () => {
      let text = "";
      const write = (more: string) => (text += more);
      const outlet = { isTTY: true, hasColors: () => hasColours, write };
      openTerminal(outlet, outlet).page?.([{ text: "bad \u001b[32m", tone: "bad" }]);
      assert.equal(text, expected);
    });
  }

  test("a screen that does not know its width, as that of a serial line, has the usual one", () => {
    let text = "";
    const outlet = { isTTY: true, columns: 0, write: (more: string) => (text += more) };
    openTerminal(outlet, outlet).page?.([{ text: "web runs on ip1" }]);
    assert.equal(text, "web runs on ip1\n");
  });

  test("only a screen is drawn on", () => {
    const outlet = { write: () => true };
    assert.equal(openTerminal(outlet, outlet).isDrawable, undefined);
    assert.ok(openTerminal({ ...outlet, isTTY: true }, outlet).isDrawable !== undefined);
  });
});
