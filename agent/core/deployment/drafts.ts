/** Edits that a deployment has stopped: when they are taken back, and what is left of them. */
import type { ResourceNote } from "../model/index.ts";
import type { DeployStop, StopCode } from "./deploy-stop.ts";
import { byPath, type FileEntry, listChanges, sortEntries, withoutOrphans } from "./revision.ts";
import { type Deployment, hasReached, isCrash } from "./step-deployment.ts";

/** The folder in the folder of revisions that has a list of drafts for each resource. */
export const DRAFTS_FOLDER = "drafts";
/** Drafts that a host keeps of one resource. */
const DRAFTS_MAX = 30;
/** Stops that say that the edit itself is bad, and not that the other host lacks something. */
const BLAMING: readonly StopCode[] = [
  ...(["undefinedName", "noName", "memberDown"] as const),
  ...(["loadFailed", "pageBroken", "pageGone"] as const),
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
    text: `A deployment refused the edit of ${path}, and the next reload would load it. Correct it`,
    fix: `lbctl resource deploy ${resource}`,
  };
  const last = drafts.takenBack.at(-1);
  const back: ResourceNote = {
    kind: "edit-taken-back",
    text: last === undefined ? "" : tellDraft(last),
    fix: `lbctl resource draft ${resource} --restore`,
  };
  return [...(path === undefined ? [] : [refused]), ...(last === undefined ? [] : [back])];
}

/** A draft in a sentence, without its full stop. */
export function tellDraft({ revision, path, pathCount }: ShownDraft): string {
  const more = pathCount > 1 ? ` and ${pathCount - 1} more` : "";
  return `The edit of ${path}${more} was taken back with revision ${revision}`;
}
