import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { byPath, type FileEntry } from "../../agent/core/deployment/index.ts";
import { findTree } from "../inventory/index.ts";
import { showChange } from "./read-changes.ts";
import { RevisionStore } from "./revision-store.ts";

// A new file, its text, the modes of the server's folder, of its own and of itself, and the result.
const ROWS = [
  ["a configuration", "Listen 80\r\n", [0o755, 0o755, 0o644], true],
  ["a configuration in a closed folder of the server", "Listen 80\n", [0o750, 0o755, 0o644], true],
  ["a file that not all may read", "word\n", [0o755, 0o755, 0o640], false],
  ["a file in a closed folder", "word\n", [0o755, 0o700, 0o644], false],
  ["a key in PEM", "-----BEGIN PRIVATE KEY-----\nword\n", [0o755, 0o755, 0o644], false],
  ["a key of tickets in base64", `${"Ab3+".repeat(16)}\n`, [0o755, 0o755, 0o644], false],
  ["a key of bytes without a zero", "k\u0001\u0013y\n", [0o755, 0o755, 0o644], false],
] as const;

suite("the difference of a deployment", () => {
  let folder = "";
  suiteSetup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-changes-"));
  });
  suiteTeardown(() => rmSync(folder, { recursive: true }));

  for (const [name, text, modes, isShown] of ROWS) {
    test(`${isShown ? "shows" : "hides"} ${name}`, () => {
      const store = new RevisionStore(folder);
      const content = store.addBytes(text);
      store.settle();
      const files = ["/s", "/s/d", "/s/d/f"].map((path, at): FileEntry => {
        const kind = at === 2 ? "file" : "folder";
        return { path, kind, content, mode: modes[at] ?? 0, owner: "", label: "" };
      });
      const lines = showChange(store, "/s/d/f", byPath([]), byPath(files));
      assert.equal(lines[0]?.startsWith("+"), isShown);
    });
  }

  test("has every line of a long change", () => {
    const store = new RevisionStore(folder);
    const content = store.addBytes("Listen 80\n".repeat(500));
    store.settle();
    const files = byPath([
      { path: "/s", kind: "folder", content: "", mode: 0o755, owner: "", label: "" },
      { path: "/s/f", kind: "file", content, mode: 0o644, owner: "", label: "" },
    ]);
    assert.equal(showChange(store, "/s/f", byPath([]), files).length, 500);
  });

  test("shows the mode of a folder only if that changes", () => {
    const withMode = (mode: number) =>
      byPath([{ path: "/s", kind: "folder", content: "", mode, owner: "a:b", label: "" }]);
    const show = (mode: number) =>
      showChange(new RevisionStore(folder), "/s", withMode(0o755), withMode(mode));
    assert.deepEqual([show(0o755), show(0o700)], [[], ["-755 a:b", "+700 a:b"]]);
  });
});

test("the folder of a server is never one that it shares with other programs", () => {
  const trees = {
    "/etc/httpd/conf/httpd.conf": "/etc/httpd",
    "/etc/haproxy.cfg": "/etc/haproxy.cfg",
    "/etc/opt/rh/nginx/nginx.conf": "/etc/opt/rh/nginx",
    "/etc/opt/haproxy.cfg": "/etc/opt/haproxy.cfg",
    "/home/me/nginx.conf": "/home/me/nginx.conf",
  };
  assert.deepEqual(Object.keys(trees).map(findTree), Object.values(trees));
});
