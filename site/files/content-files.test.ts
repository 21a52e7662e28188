import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, readlinkSync, symlinkSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { byPath, type FileEntry } from "../../agent/core/deployment/index.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { describeContent, NO_HINTS, readScope } from "../deploy/site-scope.ts";
import { listAdoptedRoots } from "../inventory/index.ts";
import { diffContent } from "../plan/content-changes.ts";
import { joinLayouts } from "../plan/content-layout.ts";
import { checkContent, putContent, scanContent, storeContent } from "./content-files.ts";
import { RevisionStore } from "./revision-store.ts";
import { scanFiles } from "./scan-files.ts";

suite("the content of a host", () => {
  let site: SiteFolder;
  let store: RevisionStore;
  const describe = (root = "www") =>
    describeContent(site.source({ [root]: "root" }, { included: [site.at(root)] }), NO_HINTS);
  const layout = () => ({ ...joinLayouts(describe(), describe()), tops: [site.at("www")] });
  const take = () => {
    const { files } = scanContent(layout(), { excluded: [], closed: [] });
    storeContent(store, layout(), files);
    return byPath(files);
  };
  const put = (changes: ReturnType<typeof diffContent>) =>
    putContent(store, layout(), changes, { known: [], keptFolder: site.at("kept") });

  setup(() => {
    site = new SiteFolder();
    site.put({ "conf/main.conf": "", "www/d/e/a": "1", "www/b": "1", "other/e/a": "other" });
    store = new RevisionStore(site.at("revisions"));
  });
  teardown(() => site.remove());

  test("changes can be repeated and reversed, also between a folder and a link", () => {
    const before = take();
    site.put({ "www/d": "-> ../other", "www/b": null, "www/c/new": "2" });
    const after = take();
    for (const [from, to] of [
      [after, before],
      [after, before],
      [before, after],
      [before, after],
    ] as const) {
      put(diffContent(from, to));
      assert.deepEqual(take(), to);
    }
    assert.deepEqual(readdirSync(site.at("www")), ["c", "d"]);
    assert.equal(readFileSync(site.at("other/e/a"), "utf8"), "other");
  });

  test("an undo removes the folder that an interrupted change had moved aside", () => {
    const before = take();
    site.put({ "www/d": "-> ../other" });
    const undo = diffContent(take(), before);
    const name = createHash("sha256").update(site.at("www/d")).digest("hex").slice(0, 16);
    site.put({ [`www/.lb-deploy-${name}.123/e/a`]: "1" });
    put(undo);
    assert.deepEqual([take(), readdirSync(site.at("www"))], [before, ["b", "d"]]);
  });

  test("what was published after the plan stays", () => {
    const before = take();
    site.put({ "www/b": "2", "www/c": "2", "www/d/e/a": null });
    const changes = diffContent(take(), before);
    site.put({ "www/b": "3", "www/c": "3", "www/d": "-> ../other" });
    const published = take();
    put(changes);
    assert.deepEqual(take(), published);
  });

  test("what is published while the new files are written is kept as a copy", () => {
    const before = take();
    site.put({ "www/b": "2", "www/c": "2" });
    const changes = diffContent(before, take());
    site.put({ "www/b": "1", "www/c": null });
    const slow = new (class extends RevisionStore {
      override placeOf(entry: FileEntry): string {
        site.put({ "www/b": "late", "www/c": "late" });
        return super.placeOf(entry);
      }
    })(site.at("revisions"));
    const keeping = { known: [...before.values()], keptFolder: site.at("kept") };
    assert.equal(putContent(slow, layout(), changes, keeping).isKept, true);
    for (const name of ["www/b", "www/c"])
      assert.equal(readFileSync(site.at("kept") + site.at(name), "utf8"), "late");
  });

  test("a deployment leaves such a page, and says so", () => {
    const before = take();
    site.put({ "www/b": "2", "www/c": "2" });
    const changes = diffContent(before, take());
    site.put({ "www/b": "1", "www/c": null });
    const slow = new (class extends RevisionStore {
      override placeOf(entry: FileEntry): string {
        site.put({ "www/b": "late" });
        return super.placeOf(entry);
      }
    })(site.at("revisions"));
    const keeping = { known: [], keptFolder: null, onLateEdit: "leave" } as const;
    const { left } = putContent(slow, layout(), changes, keeping);
    assert.deepEqual(left, [{ path: site.at("www/b"), why: "changed" }]);
    const texts = ["www/b", "www/c"].map((name) => readFileSync(site.at(name), "utf8"));
    assert.deepEqual(texts, ["late", "2"]);
  });

  test("a pipe in the place of a listed file is not copied", () => {
    site.put({ "www/b": "" });
    const { files } = scanContent(layout(), { excluded: [], closed: [] });
    execFileSync("sh", ["-c", "rm b; mkfifo b"], { cwd: site.at("www") });
    assert.deepEqual(storeContent(store, layout(), files), [site.at("www/b")]);
  });

  test("a path among the uploads that is too long to be opened stops nothing", () => {
    site.put({ "www/up": 0o777 });
    const deep = `${"a".repeat(200)}/`.repeat(25);
    execFileSync("mkdir", ["-p", deep], { cwd: site.at("www/up") });
    try {
      const { large } = scanContent(layout(), { excluded: [], closed: [] });
      assert.deepEqual(large, [site.at("www/up")]);
    } finally {
      execFileSync("rm", ["-r", site.at("www/up")]);
    }
  });

  test("a link keeps the bytes of its target, in any encoding", () => {
    for (const target of [Buffer.from("caf\u00e9", "latin1"), Buffer.from("\u{1f4a9}\ufffd")]) {
      symlinkSync(target, site.at("www/link"));
      const published = store.write([...take().values()]);
      site.put({ "www/link": "a file" });
      put(diffContent(take(), byPath(store.readFiles(published))));
      assert.deepEqual(readlinkSync(site.at("www/link"), "buffer"), target);
      site.put({ "www/link": null });
    }
  });

  test("a change outside of the layout is refused", () => {
    for (const path of [site.at("other/a"), `${site.at("www")}/../other/a`])
      assert.throws(
        () => checkContent(layout(), [{ path, from: null, to: null }], []),
        /notAllowed/,
      );
  });

  test("a link above a root is copied, unless the other host has a folder there", () => {
    const withFolder = describe("www/d/e");
    site.put({ "www/d": null });
    const lacking = describe("www/d/e");
    site.put({ "www/d": "-> ../other" });
    const topsFor = (target: typeof lacking) =>
      joinLayouts(describe("www/d/e"), target).tops.map(site.short);
    assert.deepEqual([topsFor(lacking), topsFor(withFolder)], [["other/e", "www/d"], ["www/d/e"]]);
  });

  test("a revision has the password file in a root, and not a root in the server's folder", () => {
    site.put({ "conf/html/index": "" });
    const source = site.source(
      { www: "root", "conf/html": "root", "www/b": "data" },
      { included: [site.at("www")] },
    );
    const own = describeContent(source, NO_HINTS);
    const { files } = scanFiles(readScope(source, joinLayouts(own, own)), [site.at("www/b")]);
    assert.deepEqual(
      files.map(({ path }) => site.short(path)),
      ["conf", "conf/main.conf", "www", "www/b"],
    );
  });

  test("a writable root is content if release 0.3.0 has deployed it", () => {
    site.put({ www: 0o777 });
    const included = [site.at("www")];
    const leftAfter = (files: readonly FileEntry[]) => {
      const revision = {
        ...{ number: 1, id: "", files: store.write(files), node: "ip1", by: "", atWallMs: 0 },
        ...({ state: "deployed", replaces: 0, restores: 0, changes: [], changeCount: 0 } as const),
      };
      store.writeList("web", { inForce: 1, revisions: [revision] });
      const source = site.source(
        { www: "root" },
        { included, contentRoots: listAdoptedRoots(site.top, "web") },
      );
      const own = describeContent(source, NO_HINTS);
      return joinLayouts(own, own).left.map(({ why }) => why);
    };
    const { files } = scanFiles({ trees: included, shared: [], excluded: [] }, []);
    assert.deepEqual(
      [leftAfter(files.map(({ parents: _, ...entry }) => entry)), leftAfter(files)],
      [[], ["writable"]],
    );
  });
});
