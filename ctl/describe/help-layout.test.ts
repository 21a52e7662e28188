import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { COMMAND_EXAMPLES } from "../help/command-examples.ts";
import { listHelp } from "./described-program.ts";

suite("layout of --help", () => {
  const texts = listHelp();

  test("the examples of a command stand before its options", () => {
    for (const [words, examples] of Object.entries(COMMAND_EXAMPLES)) {
      const [before = ""] = (texts[words] ?? "").split("\nOptions:\n");
      const missing = examples.filter(([typed]) => !before.includes(`  lbctl ${typed}\n`));
      assert.deepEqual(missing, [], words);
    }
  });

  test("a long command has a line of its own, with as many arguments as fit", () => {
    const lines = (texts["resource"] ?? "").split("\n");
    const at = lines.indexOf("  create ID AGENT [NAME=VALUE...] [op ACTION ...");
    assert.match(lines[at + 1] ?? "", /^ {32}create a resource$/);
    assert.ok(
      lines.some((line) => /^ {2}restart ID \[NODE\] {2,}stop and start a resource/.test(line)),
    );
  });
});
