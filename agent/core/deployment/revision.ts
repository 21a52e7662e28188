/** The revisions of a server's files, and the drafts that deployments have stopped. */
import { compareText, coversPath, listHolding } from "../../../base/index.ts";
import type { NodeName, ResourceNote } from "../model/index.ts";
import type { DeployStop, StopCode } from "./deploy-stop.ts";
import { type Deployment, hasReached, isCrash } from "./step-deployment.ts";

// Revisions: the files of a server at one time, and the places in which they may be.

/** Most files and links of a revision. */
export const REVISION_FILES_MAX = 10_000;
/** Most bytes in its files. */
export const REVISION_BYTES_MAX = 64_000_000;
/** Revisions that a host keeps, beside the one in force. */
const KEPT_MAX = 30;

/** The bits of a mode that are compared and copied. The agent's unit may not set the others. */
export const MODE_BITS = 0o1777;

/** One file, link or folder. */
export interface FileEntry {
  readonly path: string;
  readonly kind: "file" | "link" | "folder";
  /** The SHA-256 of a file, the target of a link. */
  readonly content: string;
  readonly mode: number;
  /** `user:group` by name, because the numbers differ between hosts. */
  readonly owner: string;
  /** The SELinux type; "": the host has none. */
  readonly label: string;
  /**
   * The ACL's entries for names and for the owning group, such as `user:anna:r--`. It is not
   * compared. Absent where it could change no reader; see `isAclKnown`.
   */
  readonly acl?: readonly string[];
  /** Only in the common state: whom both hosts have had in the ACL, such as `user:anna`. */
  readonly sharedAcl?: readonly string[];
  /** The SHA-256 of a file without its own time of writing, if it has one. No revision has it. */
  readonly undated?: string;
  /** Taken alone, out of a folder that others use too. Nothing beside it is removed. */
  readonly isSingle?: true;
  /** For an outermost entry: the folders above it, from the top. */
  readonly parents?: readonly Access[];
}

/** What decides who can read a file, or enter a folder. */
export type Access = Pick<FileEntry, "path" | "mode" | "owner" | "acl">;

/** An entry in a map that has its path as the key. */
export type KeyedEntry = Omit<FileEntry, "path">;

/** The places that a host lets a deployment write to, by its own copy of the resource. */
export interface FileScope {
  /** Folders that are taken as a whole. */
  readonly trees: readonly string[];
  /** Folders of which only those files are taken that the server reads. */
  readonly shared: readonly string[];
  /** Patterns of files that belong to one host, as in `drift-ignore`. */
  readonly excluded: readonly string[];
  /** Folders that the server writes to. Nothing in them is replaced or removed. */
  readonly data?: readonly string[];
  /** The places of content. A revision has only those files of them that the server reads. */
  readonly content?: readonly string[];
}

/** The difference in one path. `access`: mode, owner or label alone. */
export interface FileChange {
  readonly path: string;
  readonly how: "added" | "changed" | "access" | "removed";
}

/** One entry of the list of revisions. */
export interface Revision {
  readonly number: number;
  /** The deployment that made it. */
  readonly id: string;
  /** `found`: a host had these files when a deployment replaced them. */
  readonly state: "deployed" | "stopped" | "found";
  /** The digest of its list of `FileEntry`. */
  readonly files: string;
  readonly node: NodeName;
  readonly by: string;
  readonly atWallMs: number;
  /** The revision that it replaced, and the one that a rollback brought back; 0: none. */
  readonly replaces: number;
  readonly restores: number;
  /** The first changes, and the number of all. */
  readonly changes: readonly FileChange[];
  readonly changeCount: number;
  /** Those of them that concern the configuration, where that is not all. */
  readonly configCount?: number;
  /** The balancers and backends that its files use and do not define. */
  readonly undefinedNames?: readonly string[];
  /** The digest of its `ContentChange` list if it has changed nothing else; otherwise "". */
  readonly content?: string;
  /** The same if it has changed the configuration too. Absent: that list is not stored. */
  readonly pages?: string;
  /** The digest of its `BroughtFiles`. Absent: it has none. */
  readonly brought?: string;
  /** It was made by `deploy --from`. Older revisions do not say so. */
  readonly isFromFolder?: true;
  /** The first of its changes that were edits on the host, and not the folder's. */
  readonly carried?: readonly string[];
  /** When the first of its edits was written on the leader. Absent: it has none. */
  readonly editedAtMs?: number;
  /** Present if that folder was in a work tree of Git. */
  readonly commit?: Commit;
  /** It was deployed while the other host was offline. */
  readonly isAlone?: true;
}

/** The paths of a revision that `deploy --from` has handed in, sorted. */
export interface BroughtFiles {
  /** Files and links. Only these are ever pruned. */
  readonly paths: readonly string[];
  /** Those of them, and the folders, that did not exist before. */
  readonly created: readonly string[];
  /** The single files that existed before they were handed in. No rollback removes them. */
  readonly adopted: readonly string[];
  /**
   * Each file and link as the last folder had it, also if somebody has removed it since. Older
   * records lack this.
   */
  readonly versions?: readonly BroughtVersion[];
}

/** A file or link of a folder. */
export interface BroughtVersion extends Pick<FileEntry, "path" | "kind" | "content"> {
  /** The `--to` of that folder. Absent: it had full paths. */
  readonly to?: string;
}

/** The commit of a checkout. */
export interface Commit {
  readonly id: string;
  readonly subject: string;
  /** True if a file of the site was not as that commit has it. */
  readonly hasUncommittedChanges: boolean;
}

/** The revisions of one resource on one host, oldest first. */
export interface RevisionList {
  /** The last one that this host has completed; 0: none. */
  readonly inForce: number;
  readonly revisions: readonly Revision[];
  /** The scope at that time, for backups. */
  readonly scope?: FileScope;
}

/** True for a path in a folder that is taken as a whole. */
export function isInTree(scope: FileScope, path: string): boolean {
  return listHolding(scope.trees, path).length > 0 && !isContent(scope, path);
}

/** True for a path in a place of content, unless a tree inside of that has it. */
export function isContent({ content = [], trees }: FileScope, path: string): boolean {
  const top = listHolding(content, path).at(-1);
  return top !== undefined && !listHolding(trees, path).some((tree) => tree.length >= top.length);
}

/** True for a folder that the server writes to, and for all below it that is no tree itself. */
export function isData({ data = [], trees }: FileScope, path: string): boolean {
  const folder = listHolding(data, path).at(-1);
  return (
    folder !== undefined && !listHolding(trees, path).some((tree) => tree.length > folder.length)
  );
}

/** The outermost allowed folder that has the path. Only these folders may be links themselves. */
export function findTop({ trees, shared }: FileScope, path: string): string | undefined {
  const around = [...listHolding(trees, path), ...listHolding(shared, path)];
  return around.sort((a, b) => a.length - b.length)[0];
}

/** True when the path, or a folder above it, belongs to one host. */
export function isExcluded({ excluded }: Pick<FileScope, "excluded">, path: string): boolean {
  return excluded.some((pattern) => coversPath(pattern, path));
}

/**
 * The first entry that would be written outside of the scope. Each entry has to follow its own
 * folder, and so nothing is ever written through a link.
 */
export function findForbidden(scope: FileScope, files: readonly FileEntry[]): string | undefined {
  const kinds = new Map<string, FileEntry["kind"]>();
  return files.find(({ path, kind, isSingle }) => {
    const top = findTop(scope, path);
    const isPlain = !/\/\.{0,2}(?:\/|$)|\0/.test(path) && !kinds.has(path);
    const isPlaced = path === top ? kind !== "link" : kinds.get(parentOf(path)) === "folder";
    const isOwn = isSingle === true || isInTree(scope, path);
    kinds.set(path, kind);
    return top === undefined || !isPlain || !isPlaced || !isOwn;
  })?.path;
}

/**
 * What turns one set of files into the other, by path. Files are removed only from folders that
 * `to` has as a whole, or when `gone` names them. A folder above single files belongs to its host,
 * so its owner and mode are no change.
 */
export function listChanges(
  from: readonly FileEntry[],
  to: readonly FileEntry[],
  gone: readonly string[] = [],
): readonly FileChange[] {
  const [old, next] = [byPath(from), byPath(to)];
  const isCovered = (path: string): boolean => {
    const entry = next.get(path);
    return entry === undefined ? path !== "" && isCovered(parentOf(path)) : !entry.isSingle;
  };
  const named = new Set(gone);
  const removed = from
    .filter(({ path }) => !next.has(path) && (named.has(path) || isCovered(path)))
    .map(({ path }): FileChange => ({ path, how: "removed" }));
  const others = to.flatMap((entry) => {
    const how = compareEntries(old.get(entry.path), entry);
    const isAbove = how === "access" && entry.kind === "folder" && entry.isSingle === true;
    return how === null || isAbove ? [] : [{ path: entry.path, how }];
  });
  return [...removed, ...others].sort((a, b) => compareText(a.path, b.path));
}

/** Changes that somebody has made on a host since a revision. Singles it lacks are not news. */
export function listEdits(revision: readonly FileEntry[], found: readonly FileEntry[]) {
  const now = byPath(found);
  return listChanges(revision, found).filter(
    ({ path, how }) => how !== "added" || now.get(path)?.isSingle !== true,
  );
}

/** The files of a host without its edits since a revision: each as the other host has it. */
export function withoutEdits(
  own: readonly FileEntry[],
  sides: { readonly revision: readonly FileEntry[]; readonly other: readonly FileEntry[] },
): readonly FileEntry[] {
  const edited = new Set(listChanges(sides.revision, own).map(({ path }) => path));
  const kept = byPath(own.filter(({ path }) => !edited.has(path)));
  const back = sides.other.filter((one) => edited.has(one.path) || one.isSingle);
  const all = sortEntries(byPath([...back, ...kept.values()]).values());
  return withoutOrphans(all, [...own, ...sides.other]);
}

/** Sorted entries without those whose folder is gone. `known` has all folders that there were. */
function withoutOrphans(files: readonly FileEntry[], known: readonly FileEntry[]) {
  const [folders, former] = [new Set<string>(), byPath(known)];
  return files.filter(({ path, kind }) => {
    const isPlaced = folders.has(parentOf(path)) || !former.has(parentOf(path));
    if (isPlaced && kind === "folder") folders.add(path);
    return isPlaced;
  });
}

/**
 * True for the files that a host had before it got the site, such as its distribution's. They are
 * listed, but are no revision of the site. Edits that a deployment has found name their changes.
 */
export function isBeforePairing(
  revision: Pick<Revision, "state" | "replaces" | "changes">,
): boolean {
  return revision.state === "found" && revision.replaces === 0 && revision.changes.length === 0;
}

/**
 * The revision that a rollback without a number brings; 0: none. After a step back that is the one
 * before, and not the one that the step has withdrawn.
 */
export function findStepBack(all: readonly Revision[], from: number): number {
  const steps = new Map<number, number>();
  for (const { number, state, replaces, restores } of all) {
    const wasStepBack = restores !== 0 && restores === steps.get(replaces);
    const before = wasStepBack ? (steps.get(restores) ?? 0) : replaces;
    // Edits that a deployment has found are no deployment, so no step undoes them.
    steps.set(number, state === "found" ? (steps.get(replaces) ?? 0) : before);
  }
  const step = steps.get(from) ?? 0;
  return all.some((one) => one.number === step && isBeforePairing(one)) ? 0 : step;
}

/** The rollback that has replaced a revision with older files; 0: there is none. */
export function findWithdrawal(all: readonly Revision[], withdrawn: number): number {
  const isBack = ({ state, replaces, restores }: Revision): boolean =>
    state === "deployed" && replaces === withdrawn && restores !== 0 && restores < withdrawn;
  return all.findLast(isBack)?.number ?? 0;
}

/** The revisions of both hosts and new ones as one list, without the oldest. */
export function joinRevisions(lists: readonly RevisionList[], added: readonly Revision[] = []) {
  const all = new Map<number, Revision>();
  for (const one of [...lists.flatMap(({ revisions }) => revisions), ...added]) {
    if (all.get(one.number)?.state !== "deployed") all.set(one.number, one);
  }
  const sorted = [...all.values()].sort((a, b) => a.number - b.number);
  // No number of failed attempts may push out the way back.
  const needed = lists.flatMap(({ inForce }) => [inForce, all.get(inForce)?.replaces]);
  return sorted.filter(
    ({ number }, at) => sorted.length - at <= KEPT_MAX || needed.includes(number),
  );
}

/** The entries by their paths. */
export function byPath(files: readonly FileEntry[]): ReadonlyMap<string, FileEntry> {
  return new Map(files.map((entry) => [entry.path, entry]));
}

/** In order of their paths, so that a folder comes before all that it has. */
export function sortEntries(files: Iterable<FileEntry>): readonly FileEntry[] {
  return [...files].sort((a, b) => compareText(a.path, b.path));
}

/** How an entry differs from the one before; null: it does not. */
export function compareEntries(
  old: KeyedEntry | undefined,
  next: KeyedEntry,
): FileChange["how"] | null {
  if (old === undefined) return "added";
  if (old.kind !== next.kind || old.content !== next.content) return "changed";
  const isLabelled = old.label === next.label || old.label === "" || next.label === "";
  const isSameMode = (old.mode & MODE_BITS) === (next.mode & MODE_BITS);
  return isSameMode && old.owner === next.owner && isLabelled ? null : "access";
}

function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf("/")));
}

// Edits that a deployment has stopped: when they are taken back, and what is left of them.

/** The folder in the folder of revisions that has a list of drafts for each resource. */
export const DRAFTS_FOLDER = "drafts";
/** Drafts that a host keeps of one resource. */
const DRAFTS_MAX = 30;
/** Stops that say that the edit itself is bad, and not that the other host lacks something. */
const BLAMING: readonly StopCode[] = [
  ...(["undefinedName", "doubledName", "noName", "memberDown"] as const),
  ...(["loadFailed", "pageBroken", "pageGone", "probeFailed"] as const),
];

/** An edit that was taken back. */
export interface Draft {
  readonly revision: number;
  /** The digests of the host's list of files with the edit, and without it. */
  readonly files: string;
  readonly base: string;
  /** True: the edit itself was found bad. */
  readonly isBad: boolean;
  /** One of the paths that it changes, and the number of all. */
  readonly path: string;
  readonly pathCount: number;
}

/** A draft as people see it. */
export type ShownDraft = Pick<Draft, "revision" | "path" | "pathCount">;

/** The stopped edits of one resource on one host. */
export interface Drafts {
  readonly takenBack: readonly Draft[];
  /** An edit that is still in place, and is bad. It counts until one of its paths is touched. */
  readonly refused: { readonly stamps: Readonly<Record<string, string | null>> } | null;
}

/** A host at the time of its undo. A pid of 0: no server runs. */
export interface Undoing {
  readonly node: string;
  /** Its files were edited before the deployment, and going back would take that away. */
  readonly hasEdit: boolean;
  /** The cluster wants the server to run here. */
  readonly isCloned: boolean;
  readonly pidBefore: number;
  readonly pid: number;
}

/**
 * What an undo does on a host. A person's edit is taken back only if the server has loaded it, or
 * is about to: after a crash, a server that does not run may be started at any moment.
 */
export function decideUndo(deployment: Deployment, host: Undoing): "nothing" | "files" | "server" {
  const { node, hasEdit, isCloned, pidBefore, pid } = host;
  const hasLoaded = hasReached(deployment, "load", node) && (pidBefore !== 0 || isCloned);
  const mayHaveRead = hasLoaded || pid !== pidBefore;
  // Before `leave`, a host may have refused the deployment because it could not go back.
  const isPrepared = deployment.reached.some(({ work }) => work === "leave");
  const isExposed =
    hasEdit && node === deployment.leader && (isPrepared || isCrash(deployment.stop));
  if (!isExposed && !hasReached(deployment, "put", node)) return "nothing";
  if (mayHaveRead) return "server";
  return !hasEdit || (pid === 0 && isCrash(deployment.stop)) ? "files" : "nothing";
}

/** True when a stop shows that the files of this host must not be loaded. */
export function blamesEdit({ code, node }: DeployStop, editor: string): boolean {
  return BLAMING.includes(code) || (code === "noFile" && node === editor);
}

/** The drafts with one more, which replaces an earlier attempt with the same files. */
export function addDraft({ takenBack }: Drafts, draft: Draft): Drafts {
  const others = takenBack.filter(({ files }) => files !== draft.files);
  return { takenBack: [...others, draft].slice(-DRAFTS_MAX), refused: null };
}

/** The present files with the changes of a draft, and nothing else changed. */
export function applyDraft(
  present: readonly FileEntry[],
  draft: { readonly base: readonly FileEntry[]; readonly files: readonly FileEntry[] },
): readonly FileEntry[] {
  const changed = listChanges(draft.base, draft.files).map(({ path }) => path);
  const [own, isChanged] = [byPath(present), new Set(changed)];
  const isNeeded = ({ path, kind }: FileEntry): boolean =>
    kind === "folder" && !own.has(path) && changed.some((one) => one.startsWith(`${path}/`));
  const brought = draft.files.filter((one) => isChanged.has(one.path) || isNeeded(one));
  const all = [...present.filter(({ path }) => !isChanged.has(path)), ...brought];
  return withoutOrphans(sortEntries(all), [...present, ...draft.files]);
}

/** The lines of the status. `isUntouched`: the paths of the refused edit are as they were. */
export function noteDrafts(resource: string, drafts: Drafts, isUntouched: boolean): ResourceNote[] {
  const [path] = isUntouched ? Object.keys(drafts.refused?.stamps ?? {}) : [];
  const refused: ResourceNote = {
    kind: "edit-refused",
    text: `A deployment refused the edit of ${path}, and every reload loads it. Correct it`,
    fix: `lbctl resource deploy ${resource}`,
  };
  const last = drafts.takenBack.at(-1);
  const [advised, other] = last?.isBad
    ? ["--drop", "--restore brings it back"]
    : ["--restore", "--drop forgets it"];
  const back: ResourceNote = {
    kind: "edit-taken-back",
    text: last === undefined ? "" : `${tellDraft(last)}, and is kept as a draft (${other})`,
    fix: `lbctl resource draft ${resource} ${advised}`,
  };
  return [...(path === undefined ? [] : [refused]), ...(last === undefined ? [] : [back])];
}

/** A draft in a sentence, without its full stop. */
export function tellDraft({ revision, path, pathCount }: ShownDraft): string {
  const more = pathCount > 1 ? ` and ${pathCount - 1} more` : "";
  return `The edit of ${path}${more} was taken back with revision ${revision}`;
}

/** True for a writable folder that nobody wants on the other host, such as a cache. */
export function isOfOneHost(folder: string): boolean {
  return /\/\.?(?:logs?|caches?|te?mp|sessions?|run)$/.test(folder);
}

/** The ACL of a file or folder in a backup. `entries`: the lines of `getfacl`. */
export interface SavedAcl {
  readonly path: string;
  readonly owner: string;
  readonly entries: readonly string[];
}
