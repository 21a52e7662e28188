/**
 * The script of the recipe for uploads, as the page prints it, with the real rsync. The hosts are
 * two folders, and a mock of ssh puts the other host's folder into each command.
 */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";

const PAGE = readFileSync("docs/recipes/copy-uploads.md", "utf8");
const SCRIPT = /^ {4}#!\/bin\/sh\n.*?(?=^ {4}END$)/ms.exec(PAGE)?.[0].replace(/^ {4}/gm, "") ?? "";
/** `$DURING` runs on the other host once, just before rsync reads its files. */
const MOCK_SSH = `#!/bin/sh
while [ "$1" = -o ]; do shift 2; done
peer=$1; shift
case "$*" in rsync*) (cd "$ROOT/$peer/uploads" && eval "$DURING") ;; esac
exec sh -c "$(printf %s "$*" | sed "s|$ROOT/ip./|$ROOT/$peer/|g")"
`;
const HOSTS = ["ip1", "ip2"] as const;
type Host = (typeof HOSTS)[number];

let root = "";

function on(host: Host, line: string): string {
  const cwd = join(root, host, "uploads");
  const ended = spawnSync("sh", ["-ec", `umask 022; ${line}`], { cwd, encoding: "utf8" });
  assert.equal(ended.status, 0, ended.stderr);
  return ended.stdout.trim();
}

/** What the timer of this host does. */
function tryCopy(host: Host, during = "") {
  const env = { PATH: `${root}:${process.env["PATH"]}`, ROOT: root, DURING: during };
  const words = [join(root, host, "copy-uploads.sh"), host === "ip1" ? "ip2" : "ip1"];
  return spawnSync("sh", words, { env, encoding: "utf8" });
}

function copy(...hosts: readonly Host[]): void {
  for (const host of hosts) {
    const { status, stderr } = tryCopy(host);
    assert.deepEqual([status, stderr], [0, ""]);
  }
}

/** The output of a command on each host, after copies in both orders. */
function settled(line: string): readonly string[] {
  copy("ip1", "ip2", "ip1");
  return HOSTS.map((host) => on(host, line));
}

const twice = (text: string) => [text, text];
const LIST = "find . -mindepth 1 -printf '%P %y\\n' | LC_ALL=C sort | paste -sd,";

suite("the recipe for uploads", () => {
  setup(() => {
    root = mkdtempSync(join(tmpdir(), "lb-uploads-"));
    writeFileSync(join(root, "ssh"), MOCK_SSH, { mode: 0o755 });
    for (const host of HOSTS) {
      const folder = join(root, host);
      mkdirSync(join(folder, "uploads"), { recursive: true });
      mkdirSync(join(folder, "replaced-uploads"));
      const script = SCRIPT.replace(/\/var\/(?:www\/html|lib)\//g, `${folder}/`);
      writeFileSync(join(folder, "copy-uploads.sh"), script);
    }
    on("ip1", "mkdir a; echo first >a/file");
    copy("ip2");
  });
  teardown(() => rmSync(root, { recursive: true }));

  for (const [what, time] of [
    ["a moment later", "@1700000000.9"],
    ["with its own, older time", "@1600000000"],
  ]) {
    test(`a part of an upload does not replace the file that was ended ${what}`, () => {
      on("ip1", "printf half >film; touch -d @1700000000.1 film");
      copy("ip2");
      on("ip1", `printf ' and half' >>film; touch -d ${time} film`);
      assert.deepEqual(settled("cat film"), twice("half and half"));
    });
  }

  test("a file that is open for writing waits", () => {
    const file = openSync(join(root, "ip1/uploads/a/file"), "w");
    writeFileSync(file, "sec");
    assert.deepEqual(settled("cat a/file"), ["sec", "first"]);
    writeFileSync(file, "ond");
    closeSync(file);
    assert.deepEqual(settled("cat a/file"), twice("second"));
  });

  test("a file that changes during the copy waits", () => {
    on("ip1", "echo second >a/file");
    assert.equal(tryCopy("ip2", "printf th >a/file").status, 0);
    assert.equal(on("ip2", "cat a/file"), "first");
  });

  for (const host of HOSTS) {
    test(`what is closed on ${host} is closed on both, and opens again on both`, () => {
      on(host, "chmod 700 . a; chmod 600 a/file");
      assert.deepEqual(settled("echo $(stat -c %a . a a/file)"), twice("700 700 600"));
      on(host, "chmod 755 . a");
      assert.deepEqual(settled("echo $(stat -c %a . a a/file)"), twice("755 755 600"));
    });

    test(`what is deleted on ${host} is deleted on both, and kept once`, () => {
      on(host, "rm -r a");
      assert.deepEqual(settled(LIST), twice(""));
      assert.equal(on(host, "cat ../../*/replaced-uploads/*/a/file"), "first");
    });
  }

  test("a folder stays closed while the other host adds a file to it", () => {
    on("ip1", "chmod 700 a");
    on("ip2", "echo new >a/new");
    assert.deepEqual(settled("echo $(stat -c %a a) $(cat a/new)"), twice("700 new"));
  });

  test("a file that one host has closed and the other has written is reported, and stays", () => {
    on("ip1", "chmod 600 a/file");
    on("ip2", "echo second >a/file; echo new >new");
    const { status, stderr } = tryCopy("ip1");
    assert.deepEqual([status, stderr], [1, "Changed on both hosts, and not copied: ./a/file\n"]);
    assert.equal(on("ip1", "echo $(stat -c %a a/file) $(cat a/file new)"), "600 first new");
    on("ip2", "chmod 600 a/file");
    assert.deepEqual(settled("cat a/file"), twice("second"));
  });

  test("a replacement with an older time is copied, and the former file is kept", () => {
    on("ip1", "echo older >a/file; touch -d 2001-01-01 a/file");
    assert.deepEqual(settled("cat a/file"), twice("older"));
    assert.equal(on("ip2", "cat ../replaced-uploads/*/a/file"), "first");
  });

  test("a file may become a folder, and a folder a file", () => {
    on("ip1", "rm a/file; mkdir a/file; echo inner >a/file/inner");
    assert.deepEqual(settled(LIST), twice("a d,a/file d,a/file/inner f"));
    on("ip1", "rm -r a; echo plain >a");
    assert.deepEqual(settled(LIST), twice("a f"));
  });

  test("a new file in a folder that the other host has deleted survives, alone", () => {
    on("ip1", "rm -r a");
    on("ip2", "echo new >a/new");
    assert.deepEqual(settled(LIST), twice("a d,a/new f"));
  });

  for (const [what, line] of [
    ["is new", "rm -r a ../copy-uploads"],
    ["has another folder in that place", "cd ..; mv uploads unmounted; mkdir uploads"],
  ] as const) {
    test(`a host that ${what} deletes nothing`, () => {
      on("ip2", line);
      assert.deepEqual(settled("cat a/file"), twice("first"));
    });
  }

  test("a host that was restored from a snapshot takes nothing back", () => {
    on("ip2", "cp -a ../copy-uploads a ../replaced-uploads/");
    on("ip1", "echo second >a/file; echo new >new");
    copy("ip2");
    on("ip2", "rm new; cp -a ../replaced-uploads/a .; cp -a ../replaced-uploads/copy-uploads ..");
    assert.deepEqual(settled("echo $(cat a/file new)"), twice("second new"));
  });

  test("an empty file replaces no other", () => {
    on("ip1", ": >a/file");
    assert.deepEqual(settled("cat a/file"), ["", "first"]);
  });

  test("odd names are copied; databases, links and control characters are left out", () => {
    const odd = [" a\\b* ", "#c", "$(d)", "-e", "=f", "ü'\""];
    for (const name of [...odd, "shop.db", "g\n.\td 777 root:root"])
      writeFileSync(join(root, "ip1/uploads", name), "text");
    on("ip1", "ln -s a link");
    assert.equal(settled("LC_ALL=C ls | paste -sd, | tr ' ' _")[1], "_a\\b*_,#c,$(d),-e,=f,a,ü'\"");
    for (const name of odd) rmSync(join(root, "ip1/uploads", name));
    assert.equal(settled("ls")[1], "a");
  });
});
