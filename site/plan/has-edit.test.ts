import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { hasEdit } from "./has-edit.ts";

suite("whether our text has the other host's edit", () => {
  for (const [rule, from, to, text, has] of [
    ["the same edit, and one more", "a,b,c,d", "a,x,b,c,d", "a,x,b,c,y", true],
    ["their line after our own", "ann", "ann,bob", "ann,cy,bob", true],
    ["their line beside one that we have changed", "a,b", "a,x,b", "a,x,B", true],
    ["their removal, and our addition", "ann,bob,cy", "ann,cy", "ann,cy,di", true],
    ["their block after our own", "a {,}", "a {,},b {,}", "a {,},c {,},b {,}", true],
    ["their line in another block", "a {,},b {,}", "a {, x,},b {,}", "a {,},b {, x,}", false],
    ["their line in our new block", "a {,}", "a {,x,}", "a {,b {,x,},}", false],
    ["their line in our new tag", "<A>,</A>", "<A>,x,</A>", "<A>,<B>,x,</B>,</A>", false],
    ["their line in our new section", "backend a", "backend a, x", "backend a,backend b, x", false],
    ["their lines in another order", "a", "a,allow,deny", "a,deny,allow", false],
    ["their removal at another place", "a,x,b,x", "a,b,x", "a,x,b", false],
    ["a line that they removed and we moved", "bob,ann,cy", "ann,cy", "ann,cy,bob", false],
    ["a half of their edit", "a,b,c", "x,a,b,c,y", "x,a,b,c", false],
  ] as const) {
    test(`${rule}: ${has}`, () => {
      const lines = (words: string): string => `${words.replaceAll(",", "\n")}\n`;
      assert.equal(hasEdit(lines(text), { from: lines(from), to: lines(to) }), has);
    });
  }
});
