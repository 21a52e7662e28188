import assert from "node:assert/strict";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import {
  type FileEntry,
  type FileScope,
  REVISION_BYTES_MAX,
  sortEntries,
  withoutEdits,
} from "../../agent/core/deployment/index.ts";
import { openReaderDescriber } from "../../linux/host-checks/index.ts";
import { restoreRevisions } from "../deploy/restore-revisions.ts";
import { saveRevisions } from "../deploy/saved-revisions.ts";
import { readScope } from "../deploy/site-scope.ts";
import { putFiles } from "./put-files.ts";
import { RevisionStore } from "./revision-store.ts";
import { listSeeds, scanFiles } from "./scan-files.ts";
import { Stopped } from "./stopped.ts";

suite("the files of a revision", () => {
  let root = "";
  let scope: FileScope;
  let store: RevisionStore;
  const at = (path: string): string => join(root, path);
  const write = (path: string, text: string, mode = 0o644): void => {
    fs.mkdirSync(dirname(at(path)), { recursive: true });
    fs.writeFileSync(at(path), text, { mode });
  };
  const take = (...names: string[]): readonly FileEntry[] => {
    const { files } = scanFiles(scope, names.map(at), { isLimited: true });
    for (const one of files) if (one.kind === "file") store.addFile(one.path, one.content);
    store.settle();
    return files;
  };
  const put = (files: readonly FileEntry[], gone: readonly string[] = []) =>
    putFiles(store, { scope, files, gone, known: [], keptFolder: at("kept") });
  const stops = (code: string) => (error: unknown) =>
    error instanceof Stopped && error.stop.code === code;

  setup(() => {
    root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "lb-revision-")));
    scope = { trees: [at("own")], shared: [at("ssl")], excluded: [at("own/local")] };
    store = new RevisionStore(at("store"));
    write("own/main.conf", "one");
    write("outside/victim", "untouched");
  });

  teardown(() => fs.rmSync(root, { recursive: true }));

  test("come back with their links, modes and kinds, and what was typed is kept", () => {
    write("own/sites/new\nline.conf", "site", 0o600);
    fs.symlinkSync("sites", at("own/enabled"));
    const before = take();
    write("own/main.conf", "two");
    fs.rmSync(at("own/sites"), { recursive: true });
    fs.unlinkSync(at("own/enabled"));
    write("own/sites", "a file now");
    write("own/enabled/added.conf", "added");
    write("own/local/peer.conf", "of this host");
    assert.equal(put(before), true);
    assert.deepEqual(take(), before);
    assert.ok(fs.existsSync(at("own/local/peer.conf")));
    assert.equal(fs.readFileSync(join(at("kept"), at("own/enabled/added.conf")), "utf8"), "added");
    assert.equal(put(before), false);
  });

  test("include a named certificate with the way to it, and nothing beside it", () => {
    write("ssl/archive/cert1.pem", "certificate");
    write("ssl/archive/other.pem", "of another program");
    fs.symlinkSync("archive/cert1.pem", at("ssl/live.pem"));
    fs.symlinkSync(at("outside/victim"), at("own/out.conf"));
    const { outside } = scanFiles(scope, [at("own/out.conf")]);
    assert.deepEqual([...outside.values()], [at("outside/victim")]);
    const singles = take("ssl/live.pem").filter(({ isSingle }) => isSingle);
    const names = ["ssl", "ssl/archive", "ssl/archive/cert1.pem", "ssl/live.pem"];
    assert.deepEqual(
      singles.map(({ path }) => path),
      names.map(at),
    );
    put(take(), [at("ssl/archive/cert1.pem")]);
    assert.deepEqual(fs.readdirSync(at("ssl/archive")), ["other.pem"]);
  });

  test("leave the owner and mode of an existing folder above a named file", () => {
    write("ssl/hooks/run", "one");
    const files = take("ssl/hooks/run");
    fs.rmSync(at("ssl/hooks/run"));
    fs.chmodSync(at("ssl/hooks"), 0o700);
    put(files);
    assert.deepEqual(
      [fs.statSync(at("ssl/hooks")).mode & 0o777, fs.readdirSync(at("ssl/hooks"))],
      [0o700, ["run"]],
    );
  });

  test("replace no edit that was made after the survey", () => {
    const files = take();
    write("own/main.conf", "two");
    const surveyed = take();
    write("own/late.conf", "late");
    const putting = { scope, files, gone: [], known: [], keptFolder: at("kept") };
    const run = (onEdit: "stop" | "leave") =>
      putFiles(store, { ...putting, surveyed: { files: surveyed, onEdit } });
    assert.throws(() => run("stop"), stops("changed"));
    run("leave");
    assert.deepEqual(
      ["own/main.conf", "own/late.conf"].map((path) => fs.readFileSync(at(path), "utf8")),
      ["one", "late"],
    );
  });

  test("are never written outside of the allowed folders", () => {
    const files = take();
    const [folder, file] = files;
    assert.ok(folder && file);
    const link = { ...file, path: at("own/out"), kind: "link", content: at("outside") } as const;
    const lists: readonly (readonly FileEntry[])[] = [
      [{ ...file, path: at("outside/victim") }],
      [{ ...file, path: `${at("own")}/../outside/victim` }],
      [{ ...folder, path: `${at("own")}/..` }],
      [{ ...file, path: at("own-not") }],
      [link, { ...file, path: at("own/out/victim") }],
      [{ ...folder, path: link.path }, link, { ...file, path: at("own/out/victim") }],
      [{ ...link, path: at("ssl"), isSingle: true }],
      [{ ...folder, path: at("ssl") }],
    ];
    for (const added of lists) assert.throws(() => put([...files, ...added]), stops("notAllowed"));
    // This host has a link where the revision has a folder.
    fs.symlinkSync(at("outside"), link.path);
    put([...files, { ...folder, path: link.path }, { ...file, path: at("own/out/victim") }]);
    assert.equal(fs.readFileSync(at("own/out/victim"), "utf8"), "one");
    assert.equal(fs.readFileSync(at("outside/victim"), "utf8"), "untouched");
  });

  // The owner of a folder may replace what is in it at any time.
  for (const swapped of ["the new file", "its folder"]) {
    test(`change nothing outside when ${swapped} becomes a link meanwhile`, () => {
      write("own/sites/victim", "new", 0o600);
      write("own/sites/z", "last");
      const files = take();
      fs.rmSync(at("own/sites"), { recursive: true });
      const before = scanFiles({ ...scope, trees: [at("outside")] }, []).files;
      let isSwapped = false;
      // The content of a file is fetched while that file is open.
      store = new (class extends RevisionStore {
        override pathOf(digest: string): string {
          const [name = ""] = swapped === "its folder" ? [] : fs.readdirSync(at("own/sites"));
          const path = join(at("own/sites"), name);
          if (!isSwapped) fs.renameSync(path, at("moved"));
          if (!isSwapped) fs.symlinkSync(at(name === "" ? "outside" : "outside/victim"), path);
          isSwapped = true;
          return super.pathOf(digest);
        }
      })(at("store"));
      if (swapped === "its folder") assert.throws(() => put(files), stops("changed"));
      else put(files);
      assert.deepEqual(scanFiles({ ...scope, trees: [at("outside")] }, []).files, before);
    });
  }

  test("follow a link in the place of an allowed folder, unless another user has made it", () => {
    const files = take();
    fs.renameSync(at("own"), at("moved"));
    fs.symlinkSync(at("moved"), at("own"));
    write("moved/main.conf", "two");
    put(files);
    assert.deepEqual(take(), files);
    if (process.geteuid?.() !== 0) return;
    fs.unlinkSync(at("own"));
    fs.symlinkSync(at("outside"), at("own"));
    fs.lchownSync(at("own"), 65534, 65534);
    fs.chmodSync(root, 0o1777);
    assert.throws(() => put(files), stops("badFolder"));
    assert.deepEqual(fs.readdirSync(at("outside")), ["victim"]);
  });

  test("stay as they are when one of them cannot be written", () => {
    write("own/z.conf", "last");
    const files = take();
    write("own/main.conf", "two");
    write("own/z.conf", "other");
    const before = take();
    fs.writeFileSync(store.pathOf(files.at(-1)?.content ?? ""), "damaged");
    assert.throws(() => put(files));
    assert.throws(
      () => put(files.map((one) => ({ ...one, owner: "no-such:root" }))),
      stops("noOwner"),
    );
    assert.deepEqual(take(), before);
  });

  suite("with a key that only its folder protects", () => {
    const KEY = "site/keys/shop.pem";
    const modeOf = (path: string): number => fs.statSync(at(path)).mode & 0o777;
    setup(() => {
      fs.chmodSync(root, 0o755);
      write(KEY, "-----BEGIN PRIVATE KEY-----");
      fs.chmodSync(at("site/keys"), 0o710);
      if (process.geteuid?.() === 0) fs.chownSync(at("site/keys"), 1, 2);
      scope = { ...scope, trees: [at(KEY)] };
    });

    test("get the folders above them with the owner and mode of the source", () => {
      const [files, readers] = [take(), openReaderDescriber()(at(KEY))];
      fs.rmSync(at("site"), { recursive: true });
      put(files);
      assert.deepEqual([modeOf("site/keys"), openReaderDescriber()(at(KEY))], [0o710, readers]);
    });

    test("stay closed when a link leads into that folder", () => {
      write("site/keys/open/blog.pem", "key");
      fs.symlinkSync(at("site/keys/open"), at("link"));
      scope = { ...scope, trees: [at("link/blog.pem")] };
      const files = take();
      fs.unlinkSync(at("link"));
      put(files);
      assert.equal(modeOf("link"), 0o710);
    });

    test("get a closed folder from a revision that has no modes of folders", () => {
      const files = take().map(({ parents: _, ...entry }) => entry);
      fs.rmSync(at("site"), { recursive: true });
      put(files);
      assert.equal(modeOf("site/keys"), 0o700);
    });

    test("are refused where that folder exists and is open", () => {
      const files = take();
      fs.rmSync(at(KEY));
      fs.chmodSync(at("site/keys"), 0o755);
      // The temporary folder of this test may itself be closed.
      const isOpen = openReaderDescriber()(at("own/main.conf"))?.who === "all users";
      if (isOpen) assert.throws(() => put(files), /mode 710/);
      else put(files);
    });
  });

  suite("with a folder that the server writes to", () => {
    const dataOf = (included: readonly string[], writable: RegExp) => {
      for (const path of ["www", "www/up", "own/certs", "outside"].map(at))
        fs.chmodSync(path, writable.test(path) ? 0o777 : 0o555);
      const paths = [
        { path: at("www"), role: "root" },
        { path: at("own/certs/a"), role: "certificate" },
      ] as const;
      const found = readScope({
        configs: [at("own/main.conf")],
        paths,
        included: included.map(at),
        excluded: [],
        ignored: [],
      });
      for (const path of ["www", "www/up", "own/certs", "outside"]) fs.chmodSync(at(path), 0o755);
      return found;
    };
    setup(() => {
      for (const path of ["www/index", "www/up/old", "www/up/deleted", "own/certs/a"])
        write(path, "one");
    });

    for (const [included, writable, expected] of [
      [["www"], /\/(up|certs)$/, ["www/up"]],
      [["www"], /\/www/, ["www"]],
      [["www/index", "www/up"], /\/up$/, ["www/up"]],
      [["www/index"], /\/www$/, ["www/index"]],
      [["www", "www/up"], /\/up$/, []],
      [["www/"], /\/www/, []],
      [["outside"], /\/outside$/, []],
    ] as const) {
      test(`of ${included}, with ${writable} writable, have the data [${expected}]`, () => {
        assert.deepEqual(dataOf(included, writable).data, expected.map(at));
      });
    }

    test("leave its files alone, also those that an older revision has", () => {
      scope = { ...scope, trees: [at("www")] };
      const older = take();
      scope = dataOf(["www"], /\/up$/);
      for (const path of ["www/index", "www/up/old", "www/up/new"]) write(path, "two");
      fs.rmSync(at("www/up/deleted"));
      put(older);
      put(older.filter(({ path }) => !path.startsWith(at("www/up"))));
      assert.deepEqual(fs.readdirSync(at("www/up")), ["new", "old"]);
      assert.deepEqual(
        ["www/index", "www/up/old"].map((path) => fs.readFileSync(at(path), "utf8")),
        ["one", "two"],
      );
    });

    test("bring a new host the files that it lacks there", () => {
      scope = dataOf(["www"], /\/up$/);
      const files = take(...listSeeds(scope).map((path) => path.slice(root.length)));
      write("www/up/old", "two");
      fs.rmSync(at("www/up/deleted"));
      putFiles(store, { scope, files, gone: [], known: [], keptFolder: at("kept"), isFirst: true });
      assert.deepEqual(
        ["www/up/deleted", "www/up/old"].map((path) => fs.readFileSync(at(path), "utf8")),
        ["one", "two"],
      );
    });
  });

  test("are refused when they are too large", () => {
    fs.truncateSync(at("own/main.conf"), REVISION_BYTES_MAX + 1);
    assert.throws(() => take(), stops("tooLarge"));
  });

  test("lose only this host's edits in an undo, not those of the other host", () => {
    write("own/other.conf", "one");
    const revision = take();
    write("own/other.conf", "edited there");
    const other = take();
    put(revision);
    write("own/main.conf", "edited here");
    write("own/new/added.conf", "added here");
    assert.deepEqual(withoutEdits(take(), { revision, other }), sortEntries(revision));
  });

  test("reach a new host through a backup", () => {
    const files = take();
    const revision = {
      ...{ number: 7, id: "", files: store.write(files), node: "ip1", by: "" },
      state: "deployed",
      ...{ atWallMs: 0, replaces: 0, restores: 0, changes: [], changeCount: 0 },
    } as const;
    store.writeList("web", { inForce: 7, revisions: [revision], scope });
    fs.rmSync(at("own"), { recursive: true });
    const fresh = new RevisionStore(at("fresh"));
    const host = { stateFolder: at("state"), closed: [] };
    const { text } = saveRevisions(store, { ...host, sources: {} });
    restoreRevisions(fresh, text, { ...host, keptFolder: at("kept"), offeredFolder: at("other") });
    assert.deepEqual([take(), fresh.readList("web").inForce], [files, 7]);
  });
});
