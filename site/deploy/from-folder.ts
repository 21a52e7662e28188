/** The part of a survey that concerns the folder of `deploy --from`, and earlier folders. */

import * as fs from "node:fs";
import { dirname } from "node:path";
import {
  type BroughtFiles,
  byPath,
  type DeployRequest,
  type FileEntry,
  type FileScope,
  findTop,
  isContent,
  isInTree,
  listChanges,
  type Revision,
} from "../../agent/core/deployment/index.ts";
import { childrenOf } from "../../agent/shell/host-lists.ts";
import { groupBy, isWithin, listParents } from "../../base/index.ts";
import { findPackages } from "../../linux/find-packages.ts";
import { openOwnerNames, readText as readFile } from "../../linux/host-checks/index.ts";
import { openBroughtFiles } from "../../migrations/index.ts";
import { pathsOf } from "../../resource-agents/server-process/site-path.ts";
import { isRenewal, keepRenewals } from "../certificates/renewals.ts";
import { findKey } from "../files/find-secrets.ts";
import { readText } from "../files/read-changes.ts";
import { readBytes } from "../files/read-entry.ts";
import { type ReadFolder, readFolder, refuseFolder } from "../files/read-folder.ts";
import { isOwn, lstatOf, realOf } from "../files/real-paths.ts";
import type { RevisionStore } from "../files/revision-store.ts";
import { Stopped } from "../files/stopped.ts";
import { findTree, type SiteSource } from "../inventory/index.ts";
import { type HandedFile, listClosed } from "../plan/choose-access.ts";
import { type ContentLayout, targetOfLink } from "../plan/content-layout.ts";
import {
  applyHanded,
  fillGaps,
  listBroughtTo,
  listReleased,
  NOTHING_BROUGHT,
  pickWithFolders,
  selectHanded,
} from "../plan/hand-in.ts";
import { NAMED_MAX } from "../plan/list-revisions.ts";
import {
  ask,
  fetchObjects,
  fetchRevision,
  type Host,
  isStillStored,
  type Survey,
} from "./deploy-host.ts";
import { listRemovedClosed } from "./folder-history.ts";
import { refuseUnstaged, type StagedSurvey, surveyStaged } from "./staged-survey.ts";

/** A folder that is handed in, after its paths were checked. */
export interface Folder extends Pick<ReadFolder, "leftOut" | "commit"> {
  readonly handed: readonly HandedFile[];
  /** The place where it belongs; "": it has full paths. */
  readonly to: string;
  readonly brought: BroughtFiles;
  /** See `listLineage`. */
  readonly lineage: readonly Revision[];
  /** The paths that earlier folders for that place have brought, and this one lacks. */
  readonly dropped: readonly string[];
  /** Such paths that it lacks only because it is a sparse checkout. They are not dropped. */
  readonly withheld: readonly string[];
  /** The dropped paths to remove, and the packages that own others. */
  readonly pruned: readonly string[];
  readonly packages: Readonly<Record<string, string>>;
}

/** A test that a host has begun, with the digests of its files and of the tested ones. */
export interface BegunTest {
  readonly node: string;
  readonly from: string;
  readonly to: string;
  readonly problem: Promise<string | null>;
}

/** The record of a revision. It is empty if neither host has it any more. */
export async function readBrought(host: Host, revision?: Revision): Promise<BroughtFiles> {
  const digest = revision?.brought;
  if (digest === undefined || !(await isStillStored(fetchObjects(host, [digest]))))
    return NOTHING_BROUGHT;
  return host.store.open(digest, openBroughtFiles);
}

/** The site that gets a folder. */
interface Receiving extends Pick<Folder, "brought" | "lineage"> {
  readonly scope: FileScope;
  readonly layout: ContentLayout;
  readonly source: SiteSource;
}

/** Reads the folder. Throws for a path that cannot be deployed. */
export function openFolder({ store }: Host, request: DeployRequest, site: Receiving): Folder {
  const { from = "", to = "", prunes } = request;
  const { scope, brought, lineage } = site;
  const { handed, leftOut, sparse, commit } = withExample(site.source, () =>
    readHanded(store, { from, to }, site),
  );
  const astray = handed.find((one) => one.kind === "link" && leadsAstray(one, scope, from));
  if (astray !== undefined) throw refuseFolder("foreignLink", astray.path);
  // A file that has become a folder is dropped too.
  const paths = new Set(handed.flatMap(({ path, kind }) => (kind === "folder" ? [] : path)));
  const absent = new Set(sparse);
  const isAbsent = (path: string) => [...listParents(path), path].some((one) => absent.has(one));
  const withheld =
    absent.size === 0 ? [] : (brought.versions ?? []).map(({ path }) => path).filter(isAbsent);
  const dropped = listBroughtTo(brought, to).filter((path) => !paths.has(path) && !isAbsent(path));
  const packages = prunes ? findPackages(dropped) : {};
  const pruned = prunes ? dropped.filter((path) => packages[path] === undefined) : [];
  const named = [...groupBy(leftOut, ({ why }) => why).values()].flatMap((all) =>
    all.slice(0, NAMED_MAX),
  );
  return {
    handed,
    to,
    commit,
    leftOut: named,
    withheld,
    brought,
    lineage,
    dropped,
    pruned,
    packages,
  };
}

function readHanded(
  store: RevisionStore,
  { from, to }: Readonly<Record<"from" | "to", string>>,
  { scope, layout, source, brought }: Receiving,
) {
  const places = [...scope.trees, ...scope.shared, ...(scope.content ?? []), ...layout.switches];
  if (!places.some((top) => isWithin(top, to) || isWithin(to, top)))
    throw refuseFolder("badPlace", to);
  const place = {
    ...{ folder: from, to, scope, switches: layout.switches, own: source.configs.map(findTree) },
    named: pathsOf(source.paths ?? [], "root", "config", "loaded", "data", "certificate", "key"),
    needed: listBroughtTo(brought, to),
  };
  const first = readFolder(store, place);
  const used = isInTree(scope, to) ? listUsed(store, first, to) : [];
  const read =
    used.length === 0 ? first : readFolder(store, { ...place, needed: [...place.needed, ...used] });
  const selected = selectHanded(read.files, scope, layout);
  if ("misplaced" in selected) throw refuseFolder(selected.misplaced.why, selected.misplaced.path);
  return { ...read, ...selected };
}

/** The parts that look like a repository's tools, but to which its configuration refers. */
function listUsed(store: RevisionStore, { files, leftOut }: ReadFolder, to: string) {
  const names = leftOut.flatMap(({ name, why }) => (why === "beside" ? name : []));
  if (names.length === 0) return [];
  const words = files.flatMap((one) =>
    readText(store, one)
      .replace(/#.*/g, "")
      .split(/[\s"';=,()]+/),
  );
  const isUsed = (name: string): boolean =>
    [name, `${to}/${name}`].some((path) =>
      words.some((word) => (name.endsWith("/") ? word.startsWith(path) : word === path)),
    );
  return names.filter(isUsed).map((name) => `${to}/${name.replace(/\/$/, "")}`);
}

/** Adds this server's own paths to a refusal, which shows the expected layout with them. */
function withExample<Result>({ configs: [main] }: SiteSource, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof Stopped) || error.stop.code !== "badSource" || !main) throw error;
    const isFile = findTree(main) === main && !lstatOf(main)?.isDirectory();
    const example = [isFile ? dirname(main) : findTree(main), main] as const;
    throw new Stopped("badSource", "", { ...error.stop, example });
  }
}

/** The copy of a link belongs to root, so it must not make a user's file part of the site. */
function leadsAstray(link: HandedFile, scope: FileScope, folder: string): boolean {
  const target = targetOfLink(link);
  if (lstatOf(link.path)?.isSymbolicLink() && fs.readlinkSync(link.path) === link.content)
    return false;
  if (isWithin(target, folder) || isWithin(realOf(target), folder)) return true;
  if (findTop(scope, target) !== undefined) return false;
  const stat = lstatOf(realOf(target));
  return stat === null || !isOwn(stat);
}

/** The paths that a survey has to look for, because they lie outside of the server's folders. */
export function listNamed(
  scope: FileScope,
  given: { brought: BroughtFiles; folder: Folder | null; restored: readonly FileEntry[] },
): readonly string[] {
  // The folder of a page that was pruned is still there, although no file leads a survey to it.
  const emptied = given.restored.filter(
    ({ path, kind, isSingle }) => kind === "folder" && isSingle && isContent(scope, path),
  );
  const entries = [...(given.folder?.handed ?? []), ...emptied];
  const all = [...given.brought.paths, ...entries.map(({ path }) => path)];
  return [...new Set(all)].filter((path) => !isInTree(scope, path));
}

/** The files of this host with the folder. `own` is its survey. */
export function applyFolder({ store }: Host, folder: Folder, own: Survey): readonly FileEntry[] {
  const present = store.readFiles(own.files);
  const [had, dropped] = [byPath(present), new Set(folder.dropped)];
  const hasNew = folder.handed.some(({ path, kind }) => kind === "file" && !had.has(path));
  const [uid, nameOf] = [process.geteuid?.() ?? 0, openOwnerNames()];
  const workers = findWorkersGroup(own.pid);
  const applied = applyHanded(folder.handed, {
    ...{ scope: own.scope, present, pruned: folder.pruned, created: folder.brought.created },
    owner: nameOf({ uid, gid: process.getegid?.() ?? 0 }),
    workersOwner: workers === null ? null : nameOf({ uid, gid: workers }),
    closed: hasNew
      ? [
          ...listClosed(present, (path) => dropped.has(path)),
          ...listRemovedClosed(store, folder.lineage),
        ]
      : [],
    readText: (one) => (store.has(one.content) ? readText(store, one) : ""),
    hasKey: (one) => findKey(one.path, readBytes(store.placeOf(one)) ?? Buffer.alloc(0)) !== null,
  });
  if ("misplaced" in applied) throw refuseFolder(applied.misplaced.why, applied.misplaced.path);
  return applied.files;
}

/** The group in which a running server reads password files. Null unless there is exactly one. */
function findWorkersGroup(pid: number): number | null {
  const groups = (pid === 0 ? [] : childrenOf(pid)).map((child) =>
    Number(/^Gid:\s+\d+\s+(\d+)/m.exec(readFile(`/proc/${child}/status`))?.[1] ?? 0),
  );
  const [group = null, other] = new Set(groups.filter((one) => one !== 0));
  return other === undefined ? group : null;
}

/**
 * Tests the folder on this host, and begins the same on the other one. `staged` is null if this
 * host has all of it in place already.
 */
export async function stageFolder(
  host: Host,
  folder: Folder,
  given: {
    readonly resource: string;
    readonly layout: ContentLayout;
    readonly own: Survey;
    readonly other: Promise<Survey | null>;
  },
): Promise<{ readonly staged: StagedSurvey | null; readonly begun: readonly BegunTest[] }> {
  const { resource, layout, own } = given;
  const [present, wanted] = [host.store.readFiles(own.files), applyFolder(host, folder, own)];
  // The folder may still have a certificate that was renewed long ago.
  const { files } = keepRenewals(host.store, { wanted, present, keeps: isRenewal });
  const gone = folder.pruned;
  if (listChanges(present, files, gone).length === 0) return { staged: null, begun: [] };
  const to = host.store.write(files);
  const surveying = surveyStaged(host, resource, { from: own.files, to, gone, layout }, own.scope);
  const beginning = given.other.then((other): readonly BegunTest[] => {
    if (other === null) return [];
    const from = other.files;
    const asked = ask(host, host.peer, { kind: "stage", resource, from, to, gone, layout });
    // Without a result the plan asks again, and meets the failure itself.
    return [{ node: host.peer, from, to, problem: asked.catch(() => null) }];
  });
  const [staged, others] = await Promise.all([surveying, beginning]);
  if (staged === null) throw refuseUnstaged(host.node);
  if (staged.problem !== "") throw new Stopped("testFailed", staged.problem);
  refuseUnread(folder, own.scope, staged);
  const passed = { node: host.node, from: own.files, to, problem: Promise.resolve("") };
  return { staged, begun: [passed, ...others] };
}

/** Other programs use the folders of certificates too, so only the server's files are written. */
function refuseUnread(folder: Folder, scope: FileScope, staged: StagedSurvey): void {
  const known = new Set([...staged.singles, ...folder.brought.paths]);
  const unread = folder.handed.find(
    ({ path, kind }) => kind !== "folder" && isShared(scope, path) && !known.has(path),
  );
  if (unread !== undefined) throw refuseFolder("unread", unread.path);
}

/** True for a path in a folder of which only the files that the server reads belong to the site. */
function isShared(scope: FileScope, path: string): boolean {
  return !isInTree(scope, path) && !isContent(scope, path);
}

/**
 * A revision from before a file outside of the server's folders was handed in does not have it.
 * Gives that revision with such files as they were then, and the paths of those that did not exist.
 */
export async function completeRestored(
  host: Host,
  files: readonly FileEntry[],
  given: {
    readonly restored: Revision;
    readonly later: readonly Revision[];
    readonly brought: BroughtFiles;
    readonly scope: FileScope;
    readonly present: readonly FileEntry[];
  },
): Promise<{ readonly files: readonly FileEntry[]; readonly gone: readonly string[] }> {
  const { brought, scope } = given;
  const [known, adopted] = [byPath(files), new Set(brought.adopted)];
  let [all, open] = [files, brought.adopted.filter((path) => !known.has(path))];
  for (const revision of given.later.filter(({ state }) => state !== "stopped")) {
    if (open.length === 0) break;
    await fetchRevision(host, revision.files);
    all = fillGaps(all, pickWithFolders(host.store.readFiles(revision.files), open));
    const found = byPath(all);
    open = open.filter((path) => !found.has(path));
  }
  const gone = brought.paths.filter(
    (path) => !known.has(path) && !adopted.has(path) && !isInTree(scope, path),
  );
  // A page that the folders have given up is content again, which no plain rollback changes.
  const released = new Set(listReleased(brought, await readBrought(host, given.restored)));
  const present = byPath(given.present);
  const whole = fillGaps(all, pickWithFolders(given.present, open)).map((one) =>
    released.has(one.path) && isContent(scope, one.path) ? (present.get(one.path) ?? one) : one,
  );
  return { files: whole, gone };
}
