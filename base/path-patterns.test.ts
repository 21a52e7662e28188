import assert from "node:assert/strict";
import { test } from "mocha";
import { isWithin, listHolding, listPathsIn } from "./path-patterns.ts";

test("the folders that have a path are found by whole names, outermost first", () => {
  const folders = ["/a/b/c", "/a/b", "/a/bc", "/a", "/d"];
  for (const path of ["/", "/a", "/ab", "/a/b", "/a/bcd", "/a/b/c/d", "/e/a"]) {
    const expected = folders.filter((one) => isWithin(path, one)).sort();
    assert.deepEqual(listHolding(folders, path), expected);
  }
});

for (const [words, ...paths] of [
  ["Syntax error on line 3 of /etc/httpd/a.conf: no such command", "/etc/httpd/a.conf"],
  ['unknown directive "oops" in /etc/nginx/b.conf:5', "/etc/nginx/b.conf"],
  [
    "parsing [/etc/haproxy/c.cfg:12] : cannot load '/etc/my site.pem'",
    "/etc/haproxy/c.cfg",
    "/etc/my site.pem",
  ],
  ['open() "/etc/a b" failed (/etc/c), see /etc/c.', "/etc/a b", "/etc/c"],
  ["http://127.0.0.1/status and 80/tcp are not paths"],
] as const) {
  test(`the paths in: ${words}`, () => assert.deepEqual(listPathsIn(words), paths));
}
