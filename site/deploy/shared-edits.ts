/** The configuration for a backup: the revision in force, and the edits that both hosts have. */
import {
  byPath,
  type FileEntry,
  type FileScope,
  isData,
  listChanges,
  sortEntries,
} from "../../agent/core/deployment/index.ts";
import { listParents } from "../../base/index.ts";
import { LOADED_ROLES, pathsOf } from "../../resource-agents/server-process/site-path.ts";
import type { CommonState } from "../drift/baseline.ts";
import { locateIn, scanFiles } from "../files/scan-files.ts";
import { openConfigurationTest, type SiteSource } from "../inventory/index.ts";

export interface EditFacts extends CommonState {
  readonly scope: FileScope;
  /** The server as it is now. */
  readonly source: SiteSource;
  /** True if a server has not loaded its files. Only those that it reads for each request count. */
  readonly isUnread: boolean;
}

/** `unshared`: the paths at which this host has something else. Throws if there is too much. */
export function withSharedEdits(revision: readonly FileEntry[], facts: EditFacts) {
  const { scope, source, common, removed, isUnread } = facts;
  const paths = source.paths ?? [];
  const read = pathsOf(paths, ...LOADED_ROLES, "data").filter(openConfigurationTest(source));
  const singles = revision.flatMap(({ path, isSingle }) => (isSingle ? path : []));
  const present = byPath(scanFiles(scope, [...singles, ...read], { isLimited: true }).files);
  const [locate, forRequests] = [locateIn(scope), new Set(pathsOf(paths, "data"))];
  const isShared = (path: string): boolean => {
    const [own, both] = [present.get(path), common.get(locate(path))];
    if (isUnread && !forRequests.has(path)) return false;
    if (own === undefined) return removed.has(locate(path));
    return own.kind === both?.kind && own.content === both.content;
  };
  const edits = listChanges(revision, [...present.values()])
    .map(({ path }) => path)
    .filter((path) => !isData(scope, path));
  const before = byPath(revision);
  const files = new Map(before);
  for (const path of edits.filter(isShared)) {
    const entry = present.get(path);
    if (entry === undefined) files.delete(path);
    else files.set(path, entry);
  }
  for (const folder of new Set([...files.keys()].flatMap(listParents))) {
    const entry = [files, present, before].map((all) => all.get(folder)).find(isFolder);
    if (entry !== undefined) files.set(folder, entry);
  }
  const unshared = edits.filter((path) => !isShared(path) && !isFolder(files.get(path)));
  return { files: sortEntries(files.values()), unshared };
}

function isFolder(entry: FileEntry | undefined): boolean {
  return entry?.kind === "folder";
}
