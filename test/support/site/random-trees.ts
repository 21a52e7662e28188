/**
 * The rules for root's work on files, tried on random trees. Run as root, the links belong to
 * another user. Two hosts take turns at one path.
 */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { test } from "mocha";
import { byPath, type FileEntry } from "../../../agent/core/deployment/index.ts";
import { scanSite } from "../../../site/drift/scan-site.ts";
import { putContent, scanContent, storeContent } from "../../../site/files/content-files.ts";
import { copyFormer, listFiles, restoreFormer } from "../../../site/files/former-files.ts";
import { putFiles } from "../../../site/files/put-files.ts";
import { RevisionStore } from "../../../site/files/revision-store.ts";
import { scanFiles } from "../../../site/files/scan-files.ts";
import { Stopped } from "../../../site/files/stopped.ts";
import { diffContent } from "../../../site/plan/content-changes.ts";
import { Dice } from "../../sim/dice.ts";
import { SiteFolder } from "./site-folder.ts";

const IS_ROOT = process.geteuid?.() === 0;
const EDITOR = 65534;
const SECRET = "outside of the site";
const ROOT = "srv/www";

/** Adds one test for each way in which files are written. */
export function testRandomTrees(seeds: number): void {
  for (const [name, run] of Object.entries({ copyContent, copyRevision, undoJoin })) {
    test(`${name} keeps the rules on ${seeds} random trees`, () => {
      for (let seed = 1; seed <= seeds; seed++) {
        const trees = new Trees(new Dice(seed, name));
        // No package owns these files, and the host's database takes long to say so.
        process.env["DPKG_ADMINDIR"] = trees.state.top;
        try {
          run(trees);
        } catch (error) {
          throw new Error(`seed ${seed}: ${error}`, { cause: error });
        } finally {
          delete process.env["DPKG_ADMINDIR"];
          trees.remove();
        }
      }
    });
  }
}

function copyContent(trees: Trees): void {
  const layout = {
    included: [],
    content: [],
    tops: [trees.root],
    followed: [],
    switches: [],
    left: [],
  };
  const scan = () => scanContent(layout, { excluded: [], closed: [] }).files;
  const source = trees.onSource(() => {
    const files = scan();
    assert.deepEqual(storeContent(trees.store, layout, files), []);
    return files;
  });
  trees.check(source, () => {
    const changes = diffContent(byPath(scan()), byPath(source));
    trees.meanwhile();
    const keeping = { known: [], keptFolder: trees.kept, folders: source };
    putContent(trees.store, layout, changes, keeping);
    return changes.length;
  });
}

function copyRevision(trees: Trees): void {
  const scope = { trees: [trees.root], shared: [trees.site.at("outside")], excluded: [] };
  const files = trees.onSource(() => {
    // The configuration names files that may have become links.
    const names = IS_ROOT ? ["a", "b/a", "c"].map((name) => join(trees.root, name)) : [];
    const found = scanFiles(scope, names).files;
    for (const one of found) if (one.kind === "file") trees.store.addFile(one.path, one.content);
    trees.store.settle();
    return found;
  });
  trees.check(files, () => {
    const present = scanFiles(scope, []).files;
    trees.meanwhile();
    const surveyed = { files: present, onEdit: "stop" } as const;
    putFiles(trees.store, { scope, files, gone: [], known: [], keptFolder: trees.kept, surveyed });
    return diffContent(byPath(present), byPath(files)).length;
  });
}

function undoJoin(trees: Trees): void {
  const tops = [trees.root];
  const former = { tops, listing: listFiles(tops), folder: trees.state.at("before") };
  copyFormer(former.folder, tops);
  trees.change("joined");
  const [outside, texts] = [trees.readOutside(), readTexts(trees.root)];
  restoreFormer(former, trees.kept);
  assert.deepEqual([listFiles(tops), trees.readOutside()], [former.listing, outside]);
  trees.assertKept(texts);
  assert.deepEqual(restoreFormer(former, trees.kept), { isKept: false, left: [] });
}

class Trees {
  readonly site = new SiteFolder();
  readonly state = new SiteFolder();
  readonly root = this.site.at(ROOT);
  readonly kept = this.state.at("kept");
  readonly store: RevisionStore;
  readonly #dice: Dice;
  /** The texts that only the target has had, and the files that all can read on the source. */
  readonly #texts = new Set<string>();
  #readable: readonly string[] = [];
  /** What happens while a file is written: a link comes into the way, or the disk is full. */
  #onWrite: (() => void) | null = null;
  #isDisturbed = true;

  constructor(dice: Dice) {
    this.#dice = dice;
    const onWrite = (): void => this.#onWrite?.();
    this.store = new (class extends RevisionStore {
      override placeOf(entry: FileEntry): string {
        onWrite();
        return super.placeOf(entry);
      }
    })(this.state.at("store"));
    fs.chmodSync(this.site.top, 0o755);
    this.site.put({ "outside/a": SECRET, "outside/b/a": SECRET, "outside/b/c": SECRET });
    this.#create("target");
  }

  onSource(work: () => readonly FileEntry[]): readonly FileEntry[] {
    fs.renameSync(this.site.at("srv"), this.state.at("target"));
    this.#create("source");
    this.#readable = this.#listReadable();
    const files = work();
    assert.equal(files[0]?.path, this.root);
    const source = this.site.source({ [ROOT]: "root" });
    const manifest = IS_ROOT && scanSite({ source, mounts: [], hostNames: ["ip1"] }, []).manifest;
    const digest = createHash("sha256").update(SECRET).digest("hex");
    assert.ok(!JSON.stringify([files, manifest]).includes(digest), "the outside was read");
    fs.rmSync(this.site.at("srv"), { recursive: true });
    fs.renameSync(this.state.at("target"), this.site.at("srv"));
    return files;
  }

  /** Runs a copy with disturbances, then without. `copy` gives the number of its changes. */
  check(source: readonly FileEntry[], copy: () => number): void {
    const outside = this.readOutside();
    const above = fs.statSync(this.site.at("srv")).mode;
    const attempt = (): number | null => {
      try {
        return copy();
      } catch (error) {
        if (error instanceof Stopped && error.stop.subject.includes("could read")) return null;
        if (!this.#isDisturbed) throw error;
        return 1;
      }
    };
    attempt();
    [this.#isDisturbed, this.#onWrite] = [false, null];
    if (attempt() !== null) assert.equal(attempt(), 0, "a second run has changed something");
    assert.deepEqual([this.readOutside(), fs.statSync(this.site.at("srv")).mode], [outside, above]);
    this.assertKept([...this.#texts]);
    const copied = new Set(source.map(({ path }) => path));
    const opened = this.#listReadable().filter(
      (path) =>
        copied.has(path) &&
        !this.#readable.includes(path) &&
        fs.readFileSync(path, "utf8").startsWith("source"),
    );
    assert.deepEqual(opened, [], "all users can read these copies");
  }

  /** Between the survey and the writing, somebody changes the target. */
  meanwhile(): void {
    if (!this.#isDisturbed) return;
    if (this.#dice.happens(300)) this.change("meanwhile");
    for (const text of readTexts(this.root)) this.#texts.add(text);
    const [name, isFull] = [this.#dice.pick(["a", "b", "c"]), this.#dice.happens(400)];
    let writesLeft = this.#dice.below(4);
    this.#onWrite = () => {
      if (writesLeft-- !== 0) return;
      if (isFull) throw Object.assign(new Error("full"), { code: "ENOSPC" });
      const path = join(this.root, name);
      if (!fs.lstatSync(path, { throwIfNoEntry: false })?.isDirectory()) return;
      fs.renameSync(path, this.state.at("moved"));
      this.#link(path, this.site.at("outside/b"));
    };
  }

  /** Replaces some names in the root and below it. */
  change(mark: string, folder = this.root): void {
    const dice = this.#dice;
    for (const path of ["a", "b", "c"].map((name) => join(folder, name))) {
      const depth = path.slice(this.root.length).split("/").length;
      const kind = dice.pick(["stays", "none", "file", "file", "link", "folder", "folder"]);
      if (kind === "stays") continue;
      fs.rmSync(path, { recursive: true, force: true });
      if (kind === "link")
        this.#link(
          path,
          dice.pick(["b", "../c", this.site.at("outside/a"), this.site.at("outside/b")]),
        );
      if (kind === "file") fs.writeFileSync(path, `${mark} ${path}`);
      if (kind === "file")
        fs.chmodSync(path, dice.pick([0o644, 0o644, 0o600, 0o664, 0o2775, 0o444]));
      if (kind !== "folder" || depth > 3) continue;
      fs.mkdirSync(path);
      fs.chmodSync(path, dice.pick([0o755, 0o755, 0o2775, 0o700, 0o1777, 0o711]));
      this.change(mark, path);
    }
  }

  assertKept(texts: readonly string[]): void {
    const left = [this.root, this.kept, this.state.at("moved")].flatMap(readTexts);
    assert.deepEqual(
      texts.filter((text) => !left.includes(text)),
      [],
      "lost without a copy",
    );
    assert.ok(!readTexts(this.state.top).includes(SECRET), "the outside was copied");
  }

  readOutside(): unknown {
    return listFiles([this.site.at("outside")]);
  }

  remove(): void {
    this.site.remove();
    this.state.remove();
  }

  #create(mark: string): void {
    this.site.put({ [ROOT]: 0o755, srv: this.#dice.pick([0o755, 0o755, 0o755, 0o700]) });
    this.change(mark);
  }

  #link(path: string, target: string): void {
    fs.symlinkSync(target, path);
    if (IS_ROOT) fs.lchownSync(path, EDITOR, EDITOR);
  }

  #listReadable(): readonly string[] {
    const isOpen = (folder: string): boolean =>
      folder === this.site.top ||
      ((fs.statSync(folder).mode & 0o001) !== 0 && isOpen(dirname(folder)));
    return listPlainFiles(this.root).filter(
      (path) => fs.statSync(path).mode & 0o004 && isOpen(dirname(path)),
    );
  }
}

function listPlainFiles(path: string): readonly string[] {
  const stat = fs.lstatSync(path, { throwIfNoEntry: false });
  if (!stat?.isDirectory()) return stat?.isFile() ? [path] : [];
  return fs.readdirSync(path).flatMap((name) => listPlainFiles(join(path, name)));
}

function readTexts(top: string): readonly string[] {
  return listPlainFiles(top).map((path) => fs.readFileSync(path, "utf8"));
}
