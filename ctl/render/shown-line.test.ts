import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { pageOf, wholeLine, wrapLine } from "./shown-line.ts";

const LONG = "the disk of / on ip2 is nearly full, 210 MiB free: a start there may soon fail";
const COMMAND = "look at: on ip2: du -xh -d 2 / | sort -h";

suite("a line of a page", () => {
  test("is whole in a pipe, with its command", () => {
    assert.equal(wholeLine({ text: LONG, command: COMMAND }), `${LONG}; ${COMMAND}`);
  });

  test("is wrapped on a screen; its command stands alone and whole", () => {
    assert.deepEqual(wrapLine({ text: LONG, command: COMMAND }, 40), [
      "the disk of / on ip2 is nearly full, 210",
      "    MiB free: a start there may soon",
      "    fail",
      `    ${COMMAND}`,
    ]);
  });

  test("has its bullet alone, and a long word stays whole", () => {
    assert.deepEqual(wrapLine({ text: `  * web ${"x".repeat(20)} y` }, 20), [
      "  * web",
      `    ${"x".repeat(20)}`,
      "    y",
    ]);
  });

  test("has several commands broken only where a shell reads them as before", () => {
    const command = "fix: modprobe softdog && echo 'a && b' >/etc/a.conf  # then: one && two";
    assert.deepEqual(wrapLine({ text: "no watchdog", command }, 30), [
      "no watchdog",
      "    fix: modprobe softdog &&",
      "      echo 'a && b' >/etc/a.conf",
      "      # then: one && two",
    ]);
  });

  test("of a file's difference is wrapped, although it is indented", () => {
    const shown = pageOf("      +server { listen 80; root /var/www/html; }");
    assert.equal(shown.flatMap((line) => wrapLine(line, 30)).length, 2);
  });

  test("of the right length is left as it is, spaces too", () => {
    const text = "  * Last change:  Fri";
    assert.deepEqual(wrapLine({ text }, 80), [text]);
  });

  test("made of a text is the same in a pipe, and breaks no command on a screen", () => {
    const text = `${LONG}; ${COMMAND}\n    lbctl resource cleanup web node=ip2   tries it again`;
    const page = pageOf(text);
    assert.equal(page.map(wholeLine).join("\n"), text);
    const shown = page.flatMap((line) => wrapLine(line, 40));
    assert.ok(shown.includes(`    ${COMMAND}`));
    assert.ok(shown.includes("    lbctl resource cleanup web node=ip2"));
  });
});
