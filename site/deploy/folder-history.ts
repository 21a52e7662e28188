/** Collects the earlier versions against which the edits of a folder's paths are judged. */
import {
  type BroughtFiles,
  type BroughtVersion,
  byPath,
  type FileEntry,
  type FileScope,
  isBeforePairing,
  isContent,
  type Revision,
} from "../../agent/core/deployment/index.ts";
import { groupBy } from "../../base/index.ts";
import { openContentChanges } from "../../migrations/index.ts";
import { keepRenewals, listWay } from "../certificates/renewals.ts";
import { lstatOf } from "../files/real-paths.ts";
import type { RevisionStore } from "../files/revision-store.ts";
import { type ClosedFile, type HandedFile, listClosed } from "../plan/choose-access.ts";
import { isSameVersion, type PathHistory } from "../plan/folder-edits.ts";
import { fillGaps } from "../plan/hand-in.ts";

type Files = ReadonlyMap<string, FileEntry>;

/** A folder, with the files that it prunes, and what is on record of earlier ones. */
interface Handing {
  readonly handed: readonly HandedFile[];
  readonly pruned: readonly string[];
  readonly brought: BroughtFiles;
  readonly lineage: readonly Revision[];
}

/** The pair that gets the folder. */
interface Receiving {
  readonly scope: FileScope;
  /** The files of each host, and those that both are to have. */
  readonly hosts: readonly (readonly FileEntry[])[];
  readonly wanted: readonly FileEntry[];
  /** The stored files of the revision in force. */
  readonly recorded: Files;
}

/** The histories of the paths that the folder changes on a host. */
export function readHistories(
  store: RevisionStore,
  { handed, pruned, brought, lineage }: Handing,
  { scope, hosts, wanted, recorded }: Receiving,
): ReadonlyMap<string, PathHistory> {
  const [next, sides] = [byPath(wanted), hosts.map(byPath)];
  const changed = [
    ...handed.flatMap(({ path, kind }) => (kind === "folder" ? [] : path)),
    ...pruned,
  ].filter((path) => sides.some((files) => !isSameVersion(files.get(path), next.get(path))));
  if (changed.length === 0) return new Map();
  const renewed = new Set(hosts.flatMap((present) => listRenewed(store, present, wanted)));
  const paths = changed.filter((path) => !renewed.has(path));
  const versions = new Map(brought.versions?.map((one) => [one.path, one]));
  const ofFolders = new Set(brought.paths);
  const isKnown = (path: string): boolean => versions.has(path) && ofFolders.has(path);
  const former = listFormerVersions(
    store,
    lineage,
    paths.filter((path) => !isKnown(path)),
  );
  const writtenAtMs = new Map(handed.map((one) => [one.path, one.writtenAtMs ?? Infinity]));
  const describe = (path: string): PathHistory => ({
    // A record without versions still tells that no folder is newer than the revision in force.
    brought: versions.get(path) ?? (ofFolders.has(path) ? recorded.get(path) : undefined),
    former: former.get(path) ?? [],
    mayHaveGrown: !isKnown(path) && isContent(scope, path),
    isOlder:
      (lstatOf(path)?.mtimeMs ?? 0) >
      Math.max(writtenAtMs.get(path) ?? Infinity, lineage.at(-1)?.atWallMs ?? 0),
  });
  return new Map(paths.map((path) => [path, describe(path)]));
}

/** A renewal is no edit, so a still later certificate may replace it, with its key and chain. */
function listRenewed(
  store: RevisionStore,
  present: readonly FileEntry[],
  wanted: readonly FileEntry[],
): readonly string[] {
  const files = byPath(present);
  return keepRenewals(store, { wanted, present, keeps: () => false })
    .rivals.flatMap(({ rivalry, paths }) => (rivalry.isSuccessor ? paths : []))
    .flatMap((path) => listWay(files, path).map((one) => one.path));
}

/** The revision in force and those that have led to it, newest first. None was rolled back. */
export function listLineage(
  revisions: readonly Revision[],
  current: Revision | undefined,
): readonly Revision[] {
  if (current === undefined) return [];
  const before = revisions.find(({ number }) => number === (current.restores || current.replaces));
  // What a host had before the first deployment is no version of the site.
  const isOfSite = before !== undefined && !isBeforePairing(before);
  const isOlder = isOfSite && before.number < current.number;
  return [current, ...(isOlder ? listLineage(revisions, before) : [])];
}

/** The closed files that these revisions have removed. A later commit may bring them back. */
export function listRemovedClosed(
  store: RevisionStore,
  lineage: readonly Revision[],
): readonly ClosedFile[] {
  return lineage.slice(1).flatMap(({ files }, at) => {
    const changes = lineage[at]?.changes ?? [];
    const removed = new Set(changes.flatMap(({ path, how }) => (how === "removed" ? path : [])));
    if (removed.size === 0 || !store.has(files)) return [];
    return listClosed(store.readFiles(files), (path) => removed.has(path)).filter(
      ({ isGone }) => isGone,
    );
  });
}

/** The files of a host that folders have handed in, and the pair's present versions of them. */
interface HandedIn {
  readonly files: readonly FileEntry[];
  readonly present: readonly FileEntry[];
  readonly revisions: readonly Revision[];
}

/**
 * The revision of a host that is behind lacks the files that later folders have handed in. Adds
 * their bases: a version that the pair has had since is no edit, and any other is one.
 */
export function completeBase(
  store: RevisionStore,
  base: Revision,
  recorded: readonly FileEntry[],
  { files, present, revisions }: HandedIn,
): readonly FileEntry[] {
  if (files.length === 0) return recorded;
  const later = revisions.filter(({ number }) => number > base.number);
  const stored = later.flatMap((revision) => [
    ...(store.has(revision.files) ? store.readFiles(revision.files) : []),
    ...listReplaced(store, revision),
  ]);
  const [versions, current] = [groupBy(stored, ({ path }) => path), byPath(present)];
  const bases = files.map((one) => {
    const wasHad = versions.get(one.path)?.some((version) => isSameVersion(version, one));
    return wasHad || one.kind === "folder" ? one : (current.get(one.path) ?? one);
  });
  return fillGaps(recorded, bases);
}

/** The former versions of the content that a deployment has changed. */
function listReplaced(store: RevisionStore, { content, pages }: Revision): readonly FileEntry[] {
  const patch = content || pages;
  if (!patch || !store.has(patch)) return [];
  return store.open(patch, openContentChanges).flatMap(({ from }) => from ?? []);
}

/** The versions of each path in these revisions, back to its last change by a folder. */
function listFormerVersions(
  store: RevisionStore,
  lineage: readonly Revision[],
  paths: readonly string[],
): ReadonlyMap<string, readonly BroughtVersion[]> {
  const versions = new Map(paths.map((path): [string, BroughtVersion[]] => [path, []]));
  const open = new Set(paths);
  const add = (entry: FileEntry | null | undefined): void => {
    const known = entry && entry.kind !== "folder" && versions.get(entry.path);
    if (known && !known.some((one) => isSameVersion(one, entry))) known.push(entry);
  };
  let ofFolder: Files | null = null;
  for (const revision of lineage) {
    if (open.size === 0 || !store.has(revision.files)) break;
    const files = byPath(store.readFiles(revision.files));
    for (const path of open) {
      if (ofFolder && !isSameVersion(ofFolder.get(path), files.get(path))) open.delete(path);
      else add(files.get(path));
    }
    for (const former of revision.restores === 0 ? listReplaced(store, revision) : [])
      if (open.has(former.path)) add(former);
    ofFolder = revision.isFromFolder ? files : null;
  }
  return versions;
}
