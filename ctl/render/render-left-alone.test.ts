import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { renderLeft } from "./render-left-alone.ts";

suite("what a deployment leaves alone", () => {
  test("pages that are not included get the command that copies them", () => {
    const uncopied = [
      { path: "/www/new", canInclude: true },
      { path: "/www/film", canInclude: false },
    ];
    const left = { peer: "ip2", kept: [], keptCount: 0, skipped: [], renewals: [] };
    assert.deepEqual(renderLeft({ ...left, included: ["/www/a"], uncopied }, "web"), [
      "Not copied, because it is not in deploy_include: /www/new, /www/film",
      "  To deploy it too: lbctl resource update web deploy_include='/www/a /www/new'",
      "  If this host has the newer files: rsync -acR --no-implied-dirs /www/film ip2:/",
    ]);
  });
});
