import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { play } from "../../test/support/ctl/play-progress.ts";
import { renderTransfer } from "../commands/transfer-progress.ts";

const ERASE = "\r\u001b[K";

suite("the progress line", () => {
  test("it is drawn while the command blocks, and leaves only the command's output", () => {
    const written = play(`enableProgress(screen);
      showProgress("Copying", "7 files");
      blockUntil("Copying: 7 files... ");
      terminal.out("copied");
      showProgress("Testing \\u001b[31m" + "x".repeat(60));
      blockUntil("Testing");`);
    const frames = written.split(ERASE);
    assert.match(frames[1] ?? "", /^Copying: 7 files\.\.\. \d+ s$/);
    assert.ok(frames.every((frame) => frame.length < 40 && !frame.includes("\u001b")));
    assert.deepEqual(
      [frames.filter((frame) => frame.includes("copied")), frames.at(-1)],
      [["copied\n"], ""],
    );
  });

  test("it stays away during a question, and comes back after it", () => {
    const written = play(`enableProgress(screen);
      await withProgress("Planning", async () => {
        const ask = async () => { screen.write("Go on? "); block(1500); screen.write("y\\n"); };
        await withProgress("", ask);
        blockUntil("y\\n\\r");
      });`);
    assert.ok(written.includes(`Go on? y\n${ERASE}Planning... `), written);
  });

  test("a pipe gets a plain line while the command blocks, and none after its last output", () => {
    const written = play(`enableProgress({ ...screen, isPlain: true });
      showProgress("Copying " + "x".repeat(60));
      blockUntil(" s\\n");
      terminal.out("copied");`);
    assert.match(written, /^(?:Copying x{60}\.\.\. \d+ s\n)+copied\n$/);
  });

  test("without a terminal nothing is added", () => {
    assert.equal(play(`showProgress("Copying"); block(1500); terminal.err("done");`), "done\n");
  });

  test("a transfer counts from the start of the command, or from that of a new lb-deploy", () => {
    const before = { pid: 7, files: 10, bytes: 1_000_000 };
    const later = { pid: 7, files: 30, bytes: 3_500_000 };
    assert.deepEqual(
      [before, later, { ...later, pid: 8 }].map((now) => renderTransfer(before, now)),
      ["", "20 files, 2.5 MB", "30 files, 3.5 MB"],
    );
  });
});
