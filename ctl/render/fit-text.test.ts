import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { fitText } from "./shown-line.ts";

suite("texts in columns", () => {
  const rows = [
    ["webserver", 9, "webserver"],
    ["webserver", 8, "webserv…"],
    ["漢字漢字", 8, "漢字漢字"],
    ["漢字漢字", 7, "漢字漢…"],
    ["漢字漢字", 6, "漢字…"],
    ["e\u0301te\u0301", 3, "e\u0301te\u0301"],
    ["ok 🙂🙂", 6, "ok 🙂…"],
    ["web", 1, "…"],
    ["", 5, ""],
  ] as const;
  for (const [text, columns, fitting] of rows) {
    test(`${JSON.stringify(text)} in ${columns} columns`, () => {
      assert.equal(fitText(text, columns), fitting);
    });
  }
});
