/**
 * Reads the folder of `deploy --from`. Another user may own it and change it meanwhile, so no link
 * is followed, and each file is read once.
 */
import * as fs from "node:fs";
import { dirname } from "node:path";
import {
  type Commit,
  type FolderFault,
  type LeftOutPath,
  REVISION_BYTES_MAX,
  REVISION_FILES_MAX,
} from "../../agent/core/deployment/index.ts";
import { compareText, isWithin, listParents } from "../../base/index.ts";
import { listFolder } from "../../linux/host-checks/index.ts";
import { ENTRIES_MAX } from "../inventory/inventory.ts";
import { isByProduct } from "../plan/by-products.ts";
import type { HandedFile } from "../plan/choose-access.ts";
import { isUnnameable } from "../plan/content-layout.ts";
import { findKey, hasPasswords } from "./find-secrets.ts";
import { type FolderPlace, HIDDEN_OF_SITE, openJudge } from "./folder-layout.ts";
import {
  type Checkout,
  findWorkTree,
  isStoredForm,
  isWorkTree,
  listSubmodules,
  readCheckout,
} from "./read-checkout.ts";
import { kindOf, readBytes, readEntry, TEXT_BYTES_MAX, withPlainFile } from "./read-entry.ts";
import { lstatOf } from "./real-paths.ts";
import type { RevisionStore } from "./revision-store.ts";
import { Stopped } from "./stopped.ts";
import { walk } from "./walk.ts";

const OTHERS_READ = 0o004;

export interface ReadFolder {
  /** The files, links and folders under the paths that they are to have. */
  readonly files: readonly HandedFile[];
  readonly leftOut: readonly LeftOutPath[];
  /** The paths that a sparse checkout lacks, although its commit has them. */
  readonly sparse: readonly string[];
  readonly commit: Commit | null;
}

/** The refusal of a folder. `path` is the folder, or a path that it asks for. */
export function refuseFolder(detail: FolderFault, path: string): Stopped {
  return new Stopped("badSource", path, { detail });
}

/** Contents go to the store. */
export function readFolder(
  store: RevisionStore,
  place: Omit<FolderPlace, "isSubfolder">,
): ReadFolder {
  const { folder } = place;
  if (folder === "/" || !lstatOf(folder)?.isDirectory()) throw refuseFolder("noFolder", folder);
  const top = findWorkTree(folder);
  const checkout = top === undefined ? null : readCheckout(top, folder);
  const isSubfolder = top !== undefined && top !== folder;
  // Git has nothing to say of a folder that it ignores as a whole, such as the result of a build.
  const isPlain = isSubfolder && !checkout?.listed.has(folder);
  return new FolderReader(store, { ...place, isSubfolder }).read(isPlain ? null : checkout);
}

class FolderReader {
  readonly #store: RevisionStore;
  readonly #place: FolderPlace;
  readonly #judge: ReturnType<typeof openJudge>;
  readonly #files: HandedFile[] = [];
  readonly #leftOut: LeftOutPath[] = [];
  readonly #size = { files: 0, bytes: 0 };
  /** The folders that were entered, each with the work tree that its entries belong to. */
  readonly #entered = new Map<string, Checkout | null>();
  /** Those of them with more than a `.git`. */
  readonly #filled = new Set<string>();
  readonly #submodules: string[] = [];

  constructor(store: RevisionStore, place: FolderPlace) {
    [this.#store, this.#place, this.#judge] = [store, place, openJudge(place)];
  }

  read(outer: Checkout | null): ReadFolder {
    const { folder, to } = this.#place;
    this.#entered.set(folder, outer);
    walk(folder, {
      entriesMax: ENTRIES_MAX.site,
      visit: (place, held) => (place === folder ? "enter" : this.#visit(place, held)),
    });
    const checkouts = [...new Set(this.#entered.values())].flatMap((one) => one ?? []);
    const counted = (places: readonly string[]) => places.filter((one) => this.#isOfSite(one));
    const listOf = (key: "submodules" | "unmerged" | "sparse" | "uncommitted") =>
      counted(checkouts.flatMap((one) => one[key]));
    const [unmerged] = listOf("unmerged");
    if (unmerged !== undefined) throw refuseFolder("unmerged", unmerged);
    const exported = this.#submodules.filter((one) => this.#entered.has(one));
    const missing = [...listOf("submodules"), ...exported].find((one) => !this.#filled.has(one));
    if (missing !== undefined) throw refuseFolder("submodule", missing);
    if (this.#size.files === 0) throw refuseFolder("empty", folder);
    const sparse = listOf("sparse");
    for (const place of sparse) this.#leaveOut(place, "sparse");
    const above = [...listParents(to), ...(to ? [to] : [])].map(toFolderEntry);
    const hasUncommittedChanges = listOf("uncommitted").length > 0;
    return {
      files: [...above, ...this.#files].sort((a, b) => compareText(a.path, b.path)),
      leftOut: this.#leftOut,
      sparse: sparse.map((place) => this.#pathOf(place)),
      commit: outer?.commit ? { ...outer.commit, hasUncommittedChanges } : null,
    };
  }

  #visit(place: string, held: string): "enter" | "pass" {
    const [path, stat] = [this.#pathOf(place), lstatOf(held)];
    const checkout = this.#entered.get(dirname(place)) ?? null;
    if (!place.endsWith("/.git")) this.#filled.add(dirname(place));
    if (checkout === null && place.endsWith("/.gitmodules") && stat?.isFile()) {
      const names = listSubmodules(readBytes(place, TEXT_BYTES_MAX)?.toString() ?? "");
      this.#submodules.push(...names.map((name) => `${dirname(place)}/${name}`));
    }
    const kind = kindOf(stat);
    const verdict = this.#judge(path, kind ?? "file");
    if (verdict === "skip") return "pass";
    if (checkout !== null && !checkout.listed.has(place)) {
      // Git does not list an empty folder either.
      const isEmpty = kind === "folder" && listFolder(held).length === 0;
      if (verdict === "beside" || isEmpty) return "pass";
      return this.#leaveOut(place, "ignored", kind === "folder");
    }
    if (verdict === "beside") return this.#leaveOut(place, "beside", kind === "folder");
    if (checkout?.untracked.has(place) && isStray(place.slice(checkout.top.length)))
      return this.#leaveOut(place, "stray");
    if (verdict !== "take")
      throw refuseFolder(verdict.fault, verdict.fault === "outside" ? path : place);
    if (stat === null && !isUnnameable(path)) throw new Stopped("changed");
    if (stat === null || kind === null) throw refuseFolder("special", place);
    this.#take(place, { held, stat, kind, checkout });
    if (kind !== "folder") return "pass";
    // A submodule without a repository of its own was copied there.
    const inner = checkout?.submodules.includes(place) ? null : checkout;
    this.#entered.set(place, isWorkTree(place) ? readCheckout(place) : inner);
    return "enter";
  }

  #take(
    place: string,
    found: Pick<HandedFile, "kind"> & { held: string; stat: fs.Stats; checkout: Checkout | null },
  ): void {
    const { held, stat, kind, checkout } = found;
    const [path, size] = [this.#pathOf(place), this.#size];
    size.files += kind === "folder" ? 0 : 1;
    size.bytes += kind === "file" ? stat.size : 0;
    if (size.files > REVISION_FILES_MAX || size.bytes > REVISION_BYTES_MAX)
      throw refuseFolder("large", this.#place.folder);
    const bytes = kind === "file" ? withPlainFile(held, (file) => fs.readFileSync(file)) : null;
    if (bytes?.length && (isStoredForm(bytes) || checkout?.unfiltered.has(place)))
      throw refuseFolder("unfiltered", place);
    const { content, mode } = readEntry(
      held,
      stat,
      () => "",
      () => this.#store.addBytes(bytes ?? ""),
    );
    // Git stores no such mode, so in a checkout it is the work of a umask.
    const isOfGit = checkout !== null || (kind === "folder" && isWorkTree(place));
    const isClosed = !isOfGit && (mode & OTHERS_READ) === 0 && this.#isTopOpen(place);
    const secrets = {
      key: bytes && findKey(path, bytes),
      hasPasswords: !!bytes && hasPasswords(path, bytes),
    };
    this.#files.push({
      path,
      kind,
      content,
      mode,
      isClosed,
      ...secrets,
      writtenAtMs: stat.mtimeMs,
    });
  }

  /** False if a umask has closed all of a plain folder. The one with full paths may be private. */
  #isTopOpen(place: string): boolean {
    const { folder, to } = this.#place;
    const top = to ? folder : `${folder}/${place.slice(folder.length).split("/")[1]}`;
    return ((lstatOf(top)?.mode ?? 0) & OTHERS_READ) !== 0;
  }

  /** True for a place that would be deployed. It need not exist. */
  #isOfSite(place: string): boolean {
    const { folder } = this.#place;
    const isTaken = (one: string): boolean => {
      const isFolder = one !== place || lstatOf(one)?.isDirectory();
      const verdict = this.#judge(this.#pathOf(one), isFolder ? "folder" : "file");
      return verdict !== "skip" && verdict !== "beside";
    };
    const way = [...listParents(place), place].filter((one) => one.length > folder.length);
    return isWithin(place, folder) && way.every((one) => this.#entered.has(one) || isTaken(one));
  }

  #leaveOut(place: string, why: LeftOutPath["why"], isFolder = false): "pass" {
    const name = place.slice(this.#place.folder.length + 1);
    this.#leftOut.push({ name: isFolder ? `${name}/` : name, why });
    return "pass";
  }

  #pathOf(place: string): string {
    return this.#place.to + place.slice(this.#place.folder.length);
  }
}

function toFolderEntry(path: string): HandedFile {
  const open = { mode: 0o755, isClosed: false, key: null, hasPasswords: false };
  return { path, kind: "folder", content: "", ...open };
}

/** True for a hidden file or an editor's copy, which is deployed only if Git tracks it. */
function isStray(path: string): boolean {
  const isHidden = (name: string): boolean => name.startsWith(".") && !HIDDEN_OF_SITE.test(name);
  return isByProduct(path) || path.endsWith("#") || path.split("/").some(isHidden);
}
