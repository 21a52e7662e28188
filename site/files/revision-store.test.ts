import assert from "node:assert/strict";
import { setup, suite, teardown, test } from "mocha";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { copyOut, RevisionStore } from "./revision-store.ts";
import { toStop } from "./stopped.ts";

suite("the store of revisions", () => {
  let site: SiteFolder;
  setup(() => {
    site = new SiteFolder();
  });
  teardown(() => site.remove());

  // A full disk ends a transfer between two objects, and the undo then reads the first.
  test("can read each object that it has, also one that is not durable yet", () => {
    const store = new RevisionStore(site.top);
    const digest = store.addBytes('["plan"]');
    assert.deepEqual([store.has(digest), store.read(digest)], [true, ["plan"]]);
    assert.equal(new RevisionStore(site.top).has(digest), false);
    store.settle();
    assert.deepEqual(new RevisionStore(site.top).read(digest), ["plan"]);
  });

  test("names a record that is damaged", () => {
    site.put({ "lists/web": "{" });
    assert.throws(() => new RevisionStore(site.top).readList("web"), /lists\/web is damaged/);
  });

  test("names its own folder if its disk is full, and not that of the original", () => {
    site.put({ "www/page": "text", "store/part": "-> /dev/full" });
    assert.throws(
      () => copyOut(site.at("www/page"), site.at("store/part")),
      (error) => toStop(error, "ip1").subject === site.at("store"),
    );
  });

  test("names no temporary file if its disk is full", () => {
    const error = Object.assign(new Error(), {
      code: "ENOSPC",
      syscall: "open",
      path: "/a/b.part",
    });
    assert.deepEqual(toStop(error, "ip1"), { code: "diskFull", node: "ip1", subject: "/a" });
  });
});
