import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { arrangeWords, unguard } from "./old-words.ts";

suite("order of words and options", () => {
  const rows = [
    ["resource create x Dummy", ["resource", "create", "x", "Dummy"]],
    ["--force resource create x", ["resource", "create", "x", "--force"]],
    ["resource create --group g x --disabled y", "resource create x y --group=g --disabled"],
    ["node standby --wait ip1", ["node", "standby", "ip1", "--wait"]],
    ["node standby --wait=5 ip1", ["node", "standby", "ip1", "--wait=5"]],
    ["cluster setup c a b --wait-for-all 0", "cluster setup c a b --wait-for-all=0"],
    ["cluster setup --wait-for-all c a b", "cluster setup c a b --wait-for-all"],
    ["cluster join -", ["cluster", "join", "-"]],
    ["mon -1 -o", ["mon", "-1", "-o"]],
  ] as const;
  for (const [line, expected] of rows) {
    test(line, () => {
      const words = typeof expected === "string" ? expected.split(" ") : expected;
      assert.deepEqual(
        arrangeWords(line.split(" "), (option) => option === "--group"),
        words,
      );
    });
  }

  const scores = ["-INFINITY", "-infinity", "-100"];
  for (const score of scores) {
    test(`${score} is a word, not an option`, () => {
      const [, , , guarded = "", option] = arrangeWords(
        ["a", "b", "c", score, "--force"],
        (option) => option === "--group",
      );
      assert.equal(guarded.startsWith("-"), false);
      assert.equal(unguard(guarded), score);
      assert.equal(option, "--force");
    });
  }

  test("everything after -- is a word", () => {
    const arranged = arrangeWords(
      ["resource", "create", "--force", "--", "x", "--y"],
      (option) => option === "--group",
    );
    assert.deepEqual(arranged.map(unguard), ["resource", "create", "x", "--y", "--force"]);
  });

  test("an option with several values takes each word that has their form", () => {
    const line = "cluster import --addr a=192.0.2.1 b=192.0.2.2 cib.xml";
    const arranged = arrangeWords(line.split(" "), (option) => option === "--addr").join(" ");
    assert.equal(arranged, "cluster import cib.xml --addr=a=192.0.2.1 --addr=b=192.0.2.2");
  });
});
