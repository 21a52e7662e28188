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
  isContent,
  isData,
  isExcluded,
  isInTree,
  sortEntries,
} from "../../agent/core/deployment/index.ts";
import { compareText, isWithin, listParents } from "../../base/index.ts";
import type { ContentLayout } from "./content-layout.ts";
import { isSameVersion } from "./folder-edits.ts";
import { isSameEntry } from "./three-way.ts";

export const NOTHING_BROUGHT: BroughtFiles = { paths: [], created: [], adopted: [] };

type PathList = Exclude<keyof BroughtFiles, "versions">;
/** The leader's files before and after a deployment. */
type Change = Readonly<Record<"before" | "after", readonly FileEntry[]>>;

/** An entry of the folder. Its mode is that of the checkout, and its owner does not count. */
export interface HandedFile extends Pick<FileEntry, "path" | "kind" | "content" | "mode"> {
  /** True: somebody has closed it to other users on purpose. */
  readonly isClosed: boolean;
  /** Whether it has a private key. `likely`: only its name or its form says so. */
  readonly key: "sure" | "likely" | null;
}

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
export interface Receiver {
  readonly scope: FileScope;
  readonly present: readonly FileEntry[];
  /** `user:group` of new files. */
  readonly owner: string;
  /** True if a present file has a private key already. */
  readonly hasKey: (entry: FileEntry) => boolean;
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
  const wanted = new Set(handed.map(({ path }) => path));
  // Inner folders come first.
  for (const path of host.pruned.length > 0 ? host.created.toSorted().toReversed() : []) {
    const isLeft = next.get(path)?.kind === "folder" && !next.get(path)?.isSingle;
    if (isLeft && !wanted.has(path) && ![...next.keys()].some((one) => one.startsWith(`${path}/`)))
      next.delete(path);
  }
  for (const one of handed) {
    const old = next.get(one.path);
    if (old !== undefined && (old.kind === "folder") !== (one.kind === "folder"))
      return { misplaced: { path: one.path, why: old.kind === "link" ? "behindLink" : "kind" } };
    next.set(one.path, toEntry(one, old?.kind === one.kind ? old : undefined, host));
  }
  return { files: sortEntries(next.values()) };
}

/** A file that exists keeps its owner and mode, unless all users could then read a secret. */
function toEntry(handed: HandedFile, old: FileEntry | undefined, host: Receiver): FileEntry {
  const { path, kind, content, isClosed } = handed;
  const isKey = handed.key === "sure" || (handed.key !== null && !isContent(host.scope, path));
  if (old === undefined) {
    const isSingle = !isInTree(host.scope, path);
    const mode = chooseMode(handed, isKey);
    return {
      path,
      kind,
      content,
      mode,
      owner: host.owner,
      label: "",
      ...(isSingle && { isSingle }),
    };
  }
  const isExposed =
    kind === "file" &&
    (old.mode & 0o004) !== 0 &&
    (isClosed || (isKey && content !== old.content && !host.hasKey(old)));
  return { ...old, content, mode: isExposed ? old.mode & chooseMode(handed, isKey) : old.mode };
}

function chooseMode({ kind, mode, isClosed }: HandedFile, isKey: boolean): number {
  if (kind === "link") return 0o777;
  if (isKey) return 0o600;
  // On a file system of Windows all files have mode 777.
  const mayRun = kind === "folder" || ((mode & 0o100) !== 0 && (mode & 0o777) !== 0o777);
  return (mayRun ? 0o755 : 0o644) & (isClosed ? 0o700 : 0o777);
}

/** The record after a folder was handed in. */
export function withHanded(
  former: BroughtFiles,
  handed: readonly HandedFile[],
  files: Change,
): BroughtFiles {
  const [had, has] = [byPath(files.before), byPath(files.after)];
  const fresh = handed.filter(({ kind }) => kind !== "folder").map(toVersion);
  const own = fresh.map(({ path }) => path);
  const created = handed.flatMap(({ path }) => (had.has(path) ? [] : path));
  const ofFolders = new Set(former.created);
  const adopted = own.filter((path) => had.get(path)?.isSingle && !ofFolders.has(path));
  const prunable = new Set(former.paths);
  const unpruned = (former.versions ?? []).filter(
    ({ path }) => prunable.has(path) && has.has(path),
  );
  const joined = joinBrought(former, { paths: own, created, adopted });
  return withVersions(joined, [...unpruned, ...fresh]);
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
    ...newer.flatMap(({ path }) => after.get(path) ?? []).map(toVersion),
    ...older,
    ...newer.filter(({ path }) => stays(path)),
    ...older.filter((one) => isSameVersion(one, after.get(one.path))),
  ]);
}

function toVersion({ path, kind, content }: BroughtVersion): BroughtVersion {
  return { path, kind, content };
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
