// Only root can mount, and `npm test` runs without it.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { byPath } from "../../agent/core/deployment/index.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { describeContent, NO_HINTS } from "../deploy/site-scope.ts";
import { diffContent } from "../plan/content-changes.ts";
import { joinLayouts } from "../plan/content-layout.ts";
import { putContent, scanContent, storeContent } from "./content-files.ts";
import { RevisionStore } from "./revision-store.ts";

suite("a root on a read-only file system", () => {
  let site: SiteFolder;
  setup(() => {
    site = new SiteFolder();
    site.put({ "conf/main.conf": "", "www/page": "new" });
    execFileSync("mount", ["--bind", site.at("www"), site.at("www")]);
  });
  teardown(() => {
    execFileSync("umount", [site.at("www")]);
    site.remove();
  });

  // An undo that fails is repeated, and no other deployment can begin until then.
  test("refuses a change, and not its undo", () => {
    const source = site.source({ www: "root" }, { included: [site.at("www")] });
    const own = describeContent(source, NO_HINTS);
    const [layout, store] = [joinLayouts(own, own), new RevisionStore(site.at("revisions"))];
    const take = () => {
      const { files } = scanContent(layout, { excluded: [], closed: [] });
      storeContent(store, layout, files);
      return byPath(files);
    };
    const next = take();
    site.put({ "www/page": "old" });
    const former = take();
    execFileSync("mount", ["-o", "remount,bind,ro", site.at("www")]);
    const keeping = { known: [], keptFolder: site.at("kept") };
    assert.throws(
      () => putContent(store, layout, diffContent(former, next), keeping),
      /www: read-only file system/,
    );
    putContent(store, layout, diffContent(next, former), keeping);
    assert.equal(readFileSync(site.at("www/page"), "utf8"), "old");
  });
});
