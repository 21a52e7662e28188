// Only root can give links to another user, and `npm test` runs without it.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chmodSync, lchownSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { testRandomTrees } from "../../test/support/site/random-trees.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { flush } from "./flush.ts";
import { withNamedFile } from "./read-named.ts";

suite("root's work on random trees with another user's links", () => testRandomTrees(25));

suite("another user's link in the place of a file", () => {
  let site: SiteFolder;
  const link = (target: string): string => {
    site.put({ "www/link": `-> ${target}` });
    lchownSync(site.at("www/link"), 65534, 65534);
    return site.at("www/link");
  };
  const read = (path: string) => withNamedFile(path, async (_stat, bytes) => String(await bytes()));

  setup(() => {
    site = new SiteFolder();
    chmodSync(site.top, 0o755);
    site.put({ "closed/key": "key", closed: 0o700, "open/map": "map", "www/own": "own" });
    site.put({ "www/root": "-> ../closed/key" });
    execFileSync("mkfifo", [site.at("www/pipe")]);
  });
  teardown(() => site.remove());

  test("lets an inspection read no more than that user could", async () => {
    const texts = [await read(site.at("www/root"))];
    for (const target of ["own", "../open/map", "../closed/key", "pipe", "/dev/zero"])
      texts.push(await read(link(target)));
    assert.deepEqual(texts, ["key", "own", "map", null, null, null]);
  });

  test("is not opened to make that file durable", () => {
    assert.throws(() => flush([link("../closed/key")]), { code: "ELOOP" });
  });
});
