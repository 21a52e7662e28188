import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { parseEnvironmentFile } from "./unit-environment.ts";

suite("files of variables, as systemd reads them", () => {
  for (const [text, expected] of [
    ["A=1\nB = two words  \n", { A: "1", B: "two words" }],
    ["OPTIONS=\"-D A -D 'B C'\"", { OPTIONS: "-D A -D 'B C'" }],
    ["A='x\\n$Y'\r\nB=\"x\\$Y\\n\"", { A: "x\\n$Y", B: "x$Y\\n" }],
    ["A=\"one\" 'two' three", { A: "onetwothree" }],
    ['A=not "a quote"', { A: 'not "a quote"' }],
    ["A=long \\\nline\nB=2", { A: "long line", B: "2" }],
    ['A="two\nlines"\nB=2', { A: "two\nlines", B: "2" }],
    ["# A=1\n; B=2\nexport C=3\nlone\n9X=1\nD=", { D: "" }],
    ["A=1\nA=2", { A: "2" }],
    ["A=kept\\ ", { A: "kept " }],
  ] as const) {
    test(JSON.stringify(text), () => assert.deepEqual(parseEnvironmentFile(text), expected));
  }
});
