import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { takeFile } from "./old-words.ts";

suite("-f FILE on the command line", () => {
  const rows = [
    ["-f x.xml property set a=b", "x.xml", "property set a=b"],
    ["property set a=b -f x.xml", "x.xml", "property set a=b"],
    ["-f x.xml verify", undefined, "verify x.xml"],
    ["-f x.xml cluster verify --full", undefined, "cluster verify --full x.xml"],
    ["simulate --node-down ip1 -f x.xml", undefined, "simulate --node-down ip1 x.xml"],
    ["mon -1 -f", undefined, "mon -1 -f"],
  ] as const;
  for (const [line, file, words] of rows) {
    test(`${line}: ${words}${file === undefined ? "" : `, changing ${file}`}`, () => {
      const taken = takeFile(line.split(" "));
      assert.deepEqual([taken.file, taken.others], [file, words.split(" ")]);
    });
  }
});
