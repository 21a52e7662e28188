import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { findLocalTarget } from "../server-process/local-applications.ts";
import { listUnresolved, pathsOf } from "../server-process/site-path.ts";
import { parseNginxConfig } from "./read-config.ts";
import { findNginxPaths } from "./site-paths.ts";

suite("paths of nginx with variables", () => {
  for (const [server, roots, unresolved] of [
    ["set $base /srv/shop; root $base/public;", ["/srv/shop/public"], []],
    ["set $a /srv; set $b $a/shop; location / { root $b; }", ["/srv/shop"], []],
    ["set $base /a; if ($arg_x) { set $base /b; } root $base;", [], ["$base"]],
    ["if ($arg_x) { set $base /b; } root $base;", [], ["$base"]],
    ["set $base $base/x; root $base;", [], ["$base"]],
    ["set $base /a; root /a; } server { root $base;", ["/a"], ["$base"]],
    ["root /a; auth_basic_user_file $users;", ["/a"], ["$users"]],
  ] as const) {
    test(server, () => {
      const directives = parseNginxConfig(`http { server { ${server} } }`);
      const paths = findNginxPaths({ directives, files: [], prefix: "/none", folder: "/none" });
      assert.deepEqual([pathsOf(paths, "root"), listUnresolved(paths)], [roots, unresolved]);
    });
  }

  test("the target of a directive is an application if it is on this host", () => {
    const targets = [
      ...["unix:/run/a.sock", "http://unix:/run/b.sock:/", "proxy:unix:/run/c.sock|fcgi://x"],
      ...["127.0.0.1:9000", "proxy:fcgi://localhost:9001/", "http://192.0.2.1:80", "app"],
    ];
    assert.deepEqual(targets.flatMap(findLocalTarget), [
      ...["/run/a.sock", "/run/b.sock", "/run/c.sock", "127.0.0.1:9000", "localhost:9001"],
    ]);
  });
});
