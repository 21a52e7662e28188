import assert from "node:assert/strict";
import { setup, suite, teardown, test } from "mocha";
import { FolderPair } from "../../test/support/site/folder-pair.ts";

suite("the layout of a folder", () => {
  let site: FolderPair;
  const to = (name: string) => ({ to: site.pair.site.at(name) });
  const leftOut = async (command = {}) =>
    (await site.pass(command)).shown?.leftOut?.map(({ name }) => name);

  setup(async () => {
    site = await new FolderPair().begin({ "conf/main.conf": "1", "www/index": "1" });
  });
  teardown(() => site.remove());

  test("what lies beside the site is left out, and reported", async () => {
    site.write({ "conf/a": "2" });
    site.folder.put({ "README.md": "", "docs/a": "", "etc/ssh/config": "", "notes.txt": "" });
    assert.deepEqual(await leftOut(), ["docs/", "notes.txt", "etc/ssh/"]);
  });

  test("a misspelled or misplaced part of the site is refused", async () => {
    site.write({ "conf/a": "2" });
    const misspelled = site.pair.site.at("conf/b").replace(/^\/(.)(.)/, "$2$1");
    for (const name of [misspelled, "main.conf", "var/www/shop/index.html"]) {
      site.folder.put({ [name]: "" });
      assert.equal(await site.refusal(), "badSource outside", name);
      site.folder.put({ [name.split("/")[0] ?? ""]: null });
    }
  });

  test("a folder without full paths is refused with the server's own paths", async () => {
    site.folder.put({ "sites/shop.conf": "" });
    const { stop } = await site.deploy();
    assert.deepEqual(stop?.example?.map(site.pair.site.short), ["conf", "conf/main.conf"]);
  });

  test("--to takes the top too, apart from tools to which no file refers", async () => {
    const main = "load scripts/a.lua; # see docs/a";
    site.folder.put({ "main.conf": main, "d/b": "2", ".htpasswd": "2", "scripts/a.lua": "2" });
    site.folder.put({ ".github/ci.yml": "", LICENSE: "", Makefile: "", "docs/a": "" });
    assert.deepEqual(await leftOut(to("conf")), [".github/", "LICENSE", "Makefile", "docs/"]);
    const names = ["conf/main.conf", "conf/d/b", "conf/.htpasswd", "conf/scripts/a.lua"];
    assert.deepEqual(site.read([...names, "conf/docs"]), [main, "2", "2", "2", false]);
  });

  test("tools and settings do not become pages, but the site's own scripts do", async () => {
    await site.deployByHand({ "www/scripts/app.js": "1", "www/docs/manual": "1" });
    site.folder.put({ index: "docs/internal", "scripts/app.js": "2", "docs/internal": "" });
    site.folder.put({ ".env": "", "ansible/hosts": "", "deploy.sh": "", "site.conf": "" });
    const expected = [".env", "ansible/", "deploy.sh", "docs/", "site.conf"];
    assert.deepEqual(await leftOut(to("www")), expected);
    site.folder.put({ "scripts/app.js": null, "scripts/new.js": "3" });
    await site.pass(to("www"));
    assert.deepEqual(site.read(["www/scripts/new.js", "www/docs/internal"]), ["3", false]);
  });

  test("--prune stays within what the same --to has brought", async () => {
    site.folder.put({ "outer/a": "1", "outer/sites/b": "1", "inner/c": "1", "inner/d": "1" });
    const outer = { from: site.folder.at("outer"), ...to("conf") };
    const inner = { from: site.folder.at("inner"), ...to("conf/sites") };
    for (const command of [outer, inner, outer]) await site.pass(command);
    site.folder.put({ "inner/d": null });
    await site.pass(inner);
    const names = ["conf/a", "conf/sites/b", "conf/sites/c", "conf/sites/d"];
    assert.deepEqual(site.read(names), ["1", "1", "1", false]);
  });

  test("--to is refused outside of the site, and for a folder that has it once more", async () => {
    site.folder.put({ a: "1" });
    assert.equal(await site.refusal(to("cnof")), "badSource badPlace");
    site.folder.put({ "conf/a": "1" });
    assert.equal(await site.refusal(to("conf")), "badSource nested");
    site.folder.put({ conf: null });
    site.write({ "conf/a": "1" });
    assert.equal(await site.refusal(to("conf")), "badSource nested");
  });

  test("a link in place of the server's folder is refused as that", async () => {
    site.write({ conf: "-> ../../nginx" });
    assert.equal(await site.refusal(), "badSource linkAtTop");
  });
});
