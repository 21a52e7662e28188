import assert from "node:assert/strict";
import { mkdirSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { lstatOf, openResolver } from "./real-paths.ts";
import { walk } from "./walk.ts";

suite("the way through links", () => {
  let site: SiteFolder;
  /** All in `app` and `home` belongs to one other user, except what is named `root`. */
  const look = (path: string) => {
    const stat = lstatOf(path);
    const isTheirs = /^(?:app|home|tmp\/link)/.test(site.short(path)) && !path.endsWith("root");
    return stat && Object.assign(stat, { uid: isTheirs ? 1_234_567 : 0 });
  };

  setup(() => {
    site = new SiteFolder();
    site.put({
      "app/r1/root": "",
      "home/shared/a": "",
      "closed/key": "",
      tmp: 0o1777,
      "tmp/key": "",
    });
    site.put({ "closed/back": "-> ../home", "app/root": "-> ../closed", alias: "-> app" });
  });
  teardown(() => site.remove());

  for (const [rule, link, target, real] of [
    ["a release beside the link is followed", "app/link", "r1/root", "app/r1/root"],
    ["also through root's link above it", "app/link", "../alias/r1", "app/r1"],
    ["so is a folder that its owner owns", "app/link", "../home/shared", "home/shared"],
    ["root's link leads anywhere", "link", "closed/key", "closed/key"],
    ["another user's does not", "app/link", "../closed/key", null],
    ["nor to what only the other host may have", "app/link", "../closed/absent", null],
    ["nor through a link of root beside it", "app/link", "root/key", null],
    ["nor on a detour over other links", "app/link", "../closed/back/../app/r1", null],
    ["nor to its neighbour in a sticky folder", "tmp/link", "key", null],
  ] as const) {
    test(rule, () => {
      site.put({ [link]: `-> ${target}` });
      const found = openResolver(undefined, look)(site.at(link));
      assert.deepEqual(
        [site.short(found.real), found.isUnfollowed],
        real ? [real, undefined] : [link, true],
      );
    });
  }

  test("a walk counts folders towards its limit", () => {
    for (let at = 0; at < 30; at++) mkdirSync(site.at(`home/shared/${at}`));
    const seen: string[] = [];
    walk(site.at("home"), {
      entriesMax: 20,
      visit: (path) => (seen.push(site.short(path)) ? "enter" : "pass"),
      onUnread: (_folder, why) => (seen.push(why) ? "pass" : "stop"),
    });
    assert.deepEqual(seen, ["home", "home/shared", "too-many"]);
  });

  test("past its limit, a walk opens no more folders than it has room for", () => {
    for (let at = 0; at < 30; at++) mkdirSync(site.at(`home/large/${at}`), { recursive: true });
    for (let at = 0; at < 10; at++) mkdirSync(site.at(`home/shared/${at}`));
    const unread: string[] = [];
    walk(site.at("home"), {
      entriesMax: 20,
      visit: (_path, _held, isFile) => (isFile ? "pass" : "enter"),
      onUnread: (folder) => (unread.push(site.short(folder)) ? "pass" : "stop"),
    });
    assert.deepEqual(unread, ["home/large", ...[5, 6, 7, 8, 9].map((at) => `home/shared/${at}`)]);
  });
});
