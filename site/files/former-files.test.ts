import assert from "node:assert/strict";
import { existsSync, readFileSync, truncateSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { copyFormer, isTooLargeToCopy, listFiles, restoreFormer } from "./former-files.ts";

suite("the way back to the files before a join", () => {
  let site: SiteFolder;
  const read = (name: string) => readFileSync(site.at(name), "utf8");

  setup(() => {
    site = new SiteFolder();
    site.put({ "www/index": "old", "www/a/page": "old", "www/a/media/1": "shared" });
  });
  teardown(() => site.remove());

  test("neither copies nor changes shared storage", () => {
    const [tops, folder, mounts] = [[site.at("www")], site.at("copy"), [site.at("www/a/media")]];
    copyFormer(folder, tops, mounts);
    assert.equal(existsSync(folder + site.at("www/a/media")), false);
    // Release 0.5.0 has listed it too.
    const listing = listFiles(tops, []);
    site.put({ "www/a/page": "new", "www/a/media/1": "edited", "www/a/media/2": "upload" });
    assert.deepEqual(restoreFormer({ tops, folder, listing }, null, mounts).left, []);
    assert.deepEqual(["www/a/page", "www/a/media/1", "www/a/media/2"].map(read), [
      "old",
      "edited",
      "upload",
    ]);
  });

  test("is not kept for a root with many uploads, unless they lie on shared storage", () => {
    assert.equal(isTooLargeToCopy(site.at("www")), false);
    truncateSync(site.at("www/a/media/1"), 2 ** 31);
    assert.equal(isTooLargeToCopy(site.at("www")), true);
    assert.equal(isTooLargeToCopy(site.at("www"), [site.at("www/a/media")]), false);
  });

  test("leaves a file that was written while it was copied, and restores the others", () => {
    const [tops, folder] = [[site.at("www")], site.at("copy")];
    copyFormer(folder, tops);
    site.put({ "www/a/page": "growing", "www/late": "growing" });
    const listing = listFiles(tops);
    site.put({ "www/index": "new", "www/a/page": "grown", "www/late": "grown" });
    const { left } = restoreFormer({ tops, folder, listing }, null);
    assert.deepEqual(
      [left.map(site.short), read("www/index")],
      [["www/a/page", "www/late"], "old"],
    );
  });
});
