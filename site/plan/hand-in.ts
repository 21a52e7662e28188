/**
 * The files that a host has once a folder is handed in with `deploy --from`, and the record of what
 * such folders have brought (docs/develop/site.md#files-from-a-folder).
 */
import {
  type BroughtFiles,
  type BroughtVersion,
  byPath,
  type FileEntry,
  type FileScope,
  type FolderFault,
  findTop,
  isData,
  isExcluded,
  isInTree,
  sortEntries,
} from "../../agent/core/deployment/index.ts";
import { compareText, isWithin, listParents } from "../../base/index.ts";
import { type AccessFacts, type HandedFile, openAccessChooser } from "./choose-access.ts";
import type { ContentLayout } from "./content-layout.ts";
import { isSameVersion } from "./folder-edits.ts";
import { isSameEntry } from "./three-way.ts";

export const NOTHING_BROUGHT: BroughtFiles = { paths: [], created: [], adopted: [] };

type PathList = Exclude<keyof BroughtFiles, "versions">;
/** The leader's files before and after a deployment. */
type Change = Readonly<Record<"before" | "after", readonly FileEntry[]>>;

/** A path that the folder may not have. */
export interface Misplaced {
  readonly path: string;
  readonly why: FolderFault;
}

/** The entries that belong to the site, without the folders above it, or the first that cannot. */
export function selectHanded(
  all: readonly HandedFile[],
  scope: FileScope,
  layout: Pick<ContentLayout, "left" | "switches">,
): { readonly handed: readonly HandedFile[] } | { readonly misplaced: Misplaced } {
  const whyNot = (path: string): FolderFault | null => {
    if (layout.switches.some((link) => isWithin(path, link))) return "release";
    if (findTop(scope, path) === undefined) return "outside";
    if (isExcluded(scope, path)) return "excluded";
    const isLeft = layout.left.some((one) => one.why !== "too-large" && isWithin(path, one.path));
    return isLeft || isData(scope, path) ? "data" : null;
  };
  const files = all.filter(({ kind }) => kind !== "folder");
  for (const { path } of files) {
    const why = whyNot(path);
    if (why !== null) return { misplaced: { path, why } };
  }
  const above = new Set(files.flatMap(({ path }) => listParents(path)));
  const isDue = ({ path, kind }: HandedFile): boolean =>
    kind !== "folder" || (whyNot(path) === null && (above.has(path) || isInTree(scope, path)));
  return { handed: all.filter(isDue) };
}

/** The host that gets the folder. */
export interface Receiver extends AccessFacts {
  readonly present: readonly FileEntry[];
  /** The files and links to remove. Of `created`, the folders that this empties go too. */
  readonly pruned: readonly string[];
  readonly created: readonly string[];
}

/** The present files with those of the folder. A folder never replaces a file, nor the reverse. */
export function applyHanded(
  handed: readonly HandedFile[],
  host: Receiver,
): { readonly files: readonly FileEntry[] } | { readonly misplaced: Misplaced } {
  const next = new Map(byPath(host.present));
  for (const path of host.pruned) if (next.get(path)?.kind !== "folder") next.delete(path);
  const wanted = new Set(handed.flatMap(({ path, kind }) => (kind === "folder" ? path : [])));
  // Inner folders come first.
  for (const path of host.pruned.length > 0 ? host.created.toSorted().toReversed() : []) {
    const isLeft = next.get(path)?.kind === "folder" && !next.get(path)?.isSingle;
    if (isLeft && !wanted.has(path) && ![...next.keys()].some((one) => one.startsWith(`${path}/`)))
      next.delete(path);
  }
  const chooseAccess = openAccessChooser(host);
  for (const one of handed) {
    const { path, kind, content } = one;
    const old = next.get(path);
    if (old !== undefined && (old.kind === "folder") !== (kind === "folder"))
      return { misplaced: { path, why: old.kind === "link" ? "behindLink" : "kind" } };
    const kept = old?.kind === kind ? old : undefined;
    const { mode, owner } = chooseAccess(one, kept);
    const isSingle = !isInTree(host.scope, path);
    const made = { path, kind, content, mode, owner, label: "", ...(isSingle && { isSingle }) };
    next.set(path, kept ? { ...kept, content, mode } : made);
  }
  return { files: sortEntries(next.values()) };
}

/** A folder for the place `to`. `withheld`: earlier files that it lacks, but has not dropped. */
interface Handing {
  readonly handed: readonly HandedFile[];
  readonly to: string;
  readonly withheld: readonly string[];
}

/** The record after a folder was handed in. */
export function withHanded(
  former: BroughtFiles,
  { handed, to, withheld }: Handing,
  files: Change,
): BroughtFiles {
  const [had, has] = [byPath(files.before), byPath(files.after)];
  const fresh = handed.filter(({ kind }) => kind !== "folder").map((one) => toVersion(one, to));
  const own = fresh.map(({ path }) => path);
  const isHanded = new Set([...own, ...withheld]);
  const isNew = (path: string, kind: string): boolean =>
    !had.has(path) || (kind === "folder" && had.get(path)?.kind !== kind);
  const created = handed.flatMap(({ path, kind }) => (isNew(path, kind) ? path : []));
  const ofFolders = new Set(former.created);
  const adopted = own.filter((path) => had.get(path)?.isSingle && !ofFolders.has(path));
  // A file that the folder has dropped, and that somebody has edited, is the hosts' own again.
  const isReleased = (one: BroughtVersion): boolean =>
    (one.to ?? "") === to && !isSameVersion(one, has.get(one.path)) && !isHanded.has(one.path);
  const released = new Set(former.versions?.filter(isReleased).map(({ path }) => path));
  const staying = (former.versions ?? []).filter(({ path }) => !released.has(path));
  const left = filterBrought(former, (path) => !released.has(path));
  const givenUp = [...released].filter((path) => has.get(path)?.isSingle);
  const joined = joinBrought(left, { paths: own, created, adopted: [...adopted, ...givenUp] });
  return withVersions(joined, [...staying, ...fresh]);
}

/**
 * The record after a rollback. A file that goes back to a time before it was handed in is the
 * host's own again.
 */
export function withRestored(
  current: BroughtFiles,
  restored: BroughtFiles,
  files: Change,
): BroughtFiles {
  const [before, after] = [byPath(files.before), byPath(files.after)];
  const stays = (path: string): boolean => isSameEntry(before.get(path), after.get(path));
  const joined = joinBrought(restored, {
    ...filterBrought(current, stays),
    adopted: current.adopted,
  });
  const older = restored.versions ?? [];
  const newer = current.versions ?? [];
  // The last of these lists that has a path counts. The first is for files of the host's own.
  return withVersions(joined, [
    ...newer.flatMap(({ path, to }) => {
      const entry = after.get(path);
      return entry ? toVersion(entry, to) : [];
    }),
    ...older,
    ...newer.filter(({ path }) => stays(path)),
    ...older.filter((one) => isSameVersion(one, after.get(one.path))),
  ]);
}

/** The paths of either record that have become the hosts' own again; see `withHanded`. */
export function listReleased(current: BroughtFiles, older: BroughtFiles): readonly string[] {
  const recorded = current.versions?.map(({ path }) => path) ?? current.adopted;
  const known = new Set([...current.paths, ...recorded]);
  const all = [...older.paths, ...older.adopted, ...current.adopted];
  return all.filter((path) => !known.has(path));
}

/** The paths that folders for the place `to` have brought. Only they are that folder's to prune. */
export function listBroughtTo(
  { paths, versions = [] }: BroughtFiles,
  to: string,
): readonly string[] {
  const places = new Map(versions.map((one) => [one.path, one.to]));
  return paths.filter((path) => (places.get(path) ?? "") === to);
}

function toVersion({ path, kind, content }: BroughtVersion, to = ""): BroughtVersion {
  return { path, kind, content, ...(to && { to }) };
}

function withVersions(brought: BroughtFiles, all: readonly BroughtVersion[]): BroughtFiles {
  const versions = [...new Map(all.map((one) => [one.path, one])).values()];
  return { ...brought, versions: versions.sort((a, b) => compareText(a.path, b.path)) };
}

/**
 * The record without the paths that are gone. A file that somebody puts there later is theirs. The
 * versions stay, because a removal is an edit.
 */
export function withinFiles(brought: BroughtFiles, files: readonly FileEntry[]): BroughtFiles {
  const present = byPath(files);
  return filterBrought(brought, (path) => present.has(path));
}

function filterBrought(brought: BroughtFiles, keeps: (path: string) => boolean): BroughtFiles {
  const filter = (key: PathList) => brought[key].filter(keeps);
  return {
    ...brought,
    paths: filter("paths"),
    created: filter("created"),
    adopted: filter("adopted"),
  };
}

function joinBrought(a: BroughtFiles, b: BroughtFiles): BroughtFiles {
  const join = (key: PathList) => [...new Set([...a[key], ...b[key]])].sort();
  return { paths: join("paths"), created: join("created"), adopted: join("adopted") };
}

/** Those of these paths that `files` has, with the folders above them. */
export function pickWithFolders(
  files: readonly FileEntry[],
  paths: readonly string[],
): readonly FileEntry[] {
  const all = byPath(files);
  const found = paths.filter((path) => all.has(path));
  return [...new Set(found.flatMap((path) => [...listParents(path), path]))].flatMap(
    (path) => all.get(path) ?? [],
  );
}

/** `files`, and those of `more` whose paths it lacks. */
export function fillGaps(files: readonly FileEntry[], more: readonly FileEntry[]) {
  const known = byPath(files);
  const added = more.filter(({ path }) => !known.has(path));
  return added.length === 0 ? files : sortEntries(byPath([...added, ...files]).values());
}
