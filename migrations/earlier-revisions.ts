/**
 * Reads the revisions of earlier releases. They cannot be rewritten on opening: both hosts know
 * them by their digests, and what counts as content depends on today's configuration.
 */
import {
  type Access,
  byPath,
  type FileEntry,
  type FileScope,
  findTop,
  isContent,
  isInTree,
  listChanges,
  type Revision,
} from "../agent/core/deployment/index.ts";
import { listParents } from "../base/index.ts";
import type { ContentChange } from "../site/plan/content-changes.ts";

/** True for a revision taken without a layout, as up to 0.4.0: its files have the pages. */
export function hasContentInFiles(revision: Revision): boolean {
  return revision.content === undefined;
}

/** True for a single file of the configuration. One inside a tree is data that a new host got. */
export function isSingleOf(scope: FileScope, revision: Revision, entry: FileEntry): boolean {
  const { path, isSingle } = entry;
  if (isSingle !== true || isInTree(scope, path)) return false;
  return !isContent(scope, path) || (!hasContentInFiles(revision) && !!findTop(scope, path));
}

/**
 * The configuration among the files of a revision. Up to 0.9.0 it has files outside of that too.
 * Of those, the ones that a server reads now (`isRead`) stay as single files.
 */
export function selectConfiguration(
  revision: Revision,
  files: readonly FileEntry[],
  { scope, isRead }: { readonly scope: FileScope; readonly isRead: (path: string) => boolean },
): readonly FileEntry[] {
  return files.flatMap((one) => {
    if (!isContent(scope, one.path) || isSingleOf(scope, revision, one)) return one;
    return isRead(one.path) ? { ...one, isSingle: true } : [];
  });
}

/** The changes of the content between the files of two such revisions. */
export function listContentAmongFiles(
  files: Readonly<Record<"before" | "after", readonly FileEntry[]>>,
  isOfContent: (path: string) => boolean,
): readonly ContentChange[] {
  const select = (all: readonly FileEntry[]) =>
    all.filter((one) => !one.isSingle && isOfContent(one.path));
  const [from, to] = [select(files.before), select(files.after)];
  const [old, next] = [byPath(from), byPath(to)];
  const wasDeployed = (path: string) => [path, ...listParents(path)].some((one) => old.has(one));
  return listChanges(from, to)
    .filter(({ path }) => wasDeployed(path))
    .map(({ path }) => ({ path, from: old.get(path) ?? null, to: next.get(path) ?? null }));
}

/**
 * The value for `contentRoots`. Up to 0.3.0 an included folder was deployed whoever owned it, and
 * the document roots in such a folder stay content. Each deployment records the value in `site`,
 * because old revisions are dropped.
 */
export function findAdoptedRoots(
  list: {
    readonly revisions: readonly Revision[];
    readonly site?: { readonly contentRoots?: readonly string[] };
  },
  readFiles: (digest: string) => readonly FileEntry[],
): readonly string[] {
  if (list.site !== undefined) return list.site.contentRoots ?? [];
  const found = new Set<string>();
  for (const { files } of list.revisions.filter(({ state }) => state === "deployed")) {
    const entries = readFiles(files);
    // Later releases store the folders above each included one.
    if (entries.some(({ parents }) => parents !== undefined)) break;
    const paths = new Set(entries.map(({ path }) => path));
    for (const { path, kind, isSingle } of entries) {
      const parent = path.slice(0, path.lastIndexOf("/"));
      if (kind === "folder" && !isSingle && !paths.has(parent) && parent !== "/etc")
        found.add(path);
    }
  }
  return [...found];
}

/**
 * The mode of a folder above the files of a revision, which up to 0.3.0 records none. `texts` are
 * those of the files below it. Servers read keys as root, so a folder of keys is closed.
 */
export function guessParentMode(texts: readonly (() => string)[]): number {
  const has = (word: string) => (read: () => string) => read().includes(word);
  return texts.every(has("-----BEGIN ")) && texts.some(has("PRIVATE KEY")) ? 0o700 : 0o755;
}

/** False if the path may have had an ACL that is not recorded, as up to 0.5.0. */
export function isAclKnown({ mode, acl }: Access): boolean {
  return acl !== undefined || (mode & 0o070) === 0;
}
