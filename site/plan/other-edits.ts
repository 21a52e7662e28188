/** Finds the edits of the configuration that a deployment would overwrite, or a rollback keeps. */

import {
  type BroughtVersion,
  byPath,
  type FileEntry,
  type KeyedEntry,
  listChanges,
  type Revision,
  sortEntries,
} from "../../agent/core/deployment/index.ts";
import { listParents } from "../../base/index.ts";
import { isByProduct } from "./by-products.ts";
import { hasEdit } from "./has-edit.ts";
import { withoutComments } from "./same-meaning.ts";
import {
  chooseBase,
  hasBase,
  isSameButForTime,
  isSameEntry,
  type Shared,
  whoChangedPath,
} from "./three-way.ts";

type Files = ReadonlyMap<string, FileEntry>;
type State = FileEntry | undefined;

/** The SHA-256 of no bytes. */
export const EMPTY_DIGEST = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

/** What both hosts have had, and the texts of files. */
export interface Bases extends Shared<FileEntry> {
  readonly revision: Files;
  /** "" if it is not at hand. */
  readonly readText: (entry: BroughtVersion) => string;
}

/** The paths at which `next` would undo a host's edit. One that was never shared has no edit. */
export function listLostEdits(
  present: readonly FileEntry[],
  next: readonly FileEntry[],
  known: Bases,
) {
  const [theirs, ours] = [byPath(present), byPath(next)];
  const isLost = (path: string): boolean => {
    const [their, our, base] = [theirs.get(path), ours.get(path), chooseBase(path, known)];
    if (!hasBase(path, known) || (their?.kind === "folder" && their.isSingle)) return false;
    const who = whoChangedPath(path, { here: our, there: their }, known, isUnedited);
    if (who === "here" || who === "neither" || isSameButForTime(their, base)) return false;
    if (their?.kind !== "file" || our?.kind !== "file") return true;
    if (their.mode !== our.mode || their.owner !== our.owner) return true;
    return !keepsEdit(our, { from: base, to: their }, known.readText);
  };
  return listChanges(present, next)
    .map(({ path }) => path)
    .filter((path) => !isByProduct(path) && isLost(path));
}

/** True if a file has all the lines of an edit that another copy of it has got. */
export function keepsEdit(
  file: BroughtVersion | undefined,
  edit: Readonly<Record<"from" | "to", BroughtVersion | undefined>>,
  readText: Bases["readText"],
): boolean {
  if (file === undefined || edit.to === undefined) return false;
  // No copy exists of a base that another tool has put on both hosts, so the edit is unknown.
  const from = edit.from === undefined ? "" : readKnownText(edit.from, readText);
  const [to, text] = [readKnownText(edit.to, readText), readKnownText(file, readText)];
  return from !== null && to !== null && text !== null && hasEdit(text, { from, to });
}

/** Null for a link, and for a file whose text is not at hand. */
export function readKnownText(entry: BroughtVersion, readText: Bases["readText"]): string | null {
  if (entry.content === EMPTY_DIGEST) return "";
  return (entry.kind === "file" && readText(entry)) || null;
}

/** True for two versions of a file of the configuration that differ only in comments. */
export function differInComments(a: State, b: State, readText: Bases["readText"]): boolean {
  if (a?.kind !== "file" || b === undefined || !isSameEntry(a, { ...b, content: a.content }))
    return false;
  const [one, other] = [a, b].map((each) => withoutComments(each.path, readText(each)));
  return one !== null && one === other;
}

/** Which host has edited a path of the configuration. */
export function whoEdited(path: string, hosts: Record<"here" | "there", Files>, known: Bases) {
  const states = { here: hosts.here.get(path), there: hosts.there.get(path) };
  return whoChangedPath(path, states, known, isUnedited);
}

/**
 * The paths that the deployments after a revision have changed. Null: that is not known.
 * `isChosen`: the operator has named the revision, so it may be one that was never in force.
 */
export function listTouched(
  revisions: readonly Revision[],
  restored: Revision,
  isChosen: boolean,
): ReadonlySet<string> | null {
  const since = revisions.filter(({ number }) => number > restored.number);
  const undone = [
    ...since.filter(({ state }) => state === "deployed"),
    ...(isChosen && restored.state !== "deployed" ? [restored] : []),
  ];
  const isWhole = since.every(({ number }, at) => number === restored.number + at + 1);
  // A revision names its changes of the configuration before those of the content.
  const isNamed = ({ changes, changeCount, configCount = changeCount }: Revision): boolean =>
    configCount <= changes.length;
  if (!isWhole || !undone.every(isNamed)) return null;
  // The rollback of a folder is not about the edits that went along with it.
  return new Set(
    undone.flatMap(({ changes, carried }) =>
      changes.flatMap(({ path }) => (carried?.includes(path) ? [] : path)),
    ),
  );
}

/** The files of a rollback, where each of `paths` stays as both hosts last had it. */
export function keepLaterEdits(
  wanted: readonly FileEntry[],
  paths: readonly string[],
  hosts: Record<"here" | "there", Files>,
  known: Bases,
): readonly FileEntry[] {
  const restored = byPath(wanted);
  const next = new Map(restored);
  for (const path of paths) {
    const [here, there] = [hosts.here.get(path), hosts.there.get(path)];
    const who = whoEdited(path, hosts, known);
    const state = { neither: here, here: there, there: here, both: restored.get(path) }[who];
    if (state === undefined) next.delete(path);
    else next.set(path, state);
  }
  // A folder stays for as long as it has a file, whether that is restored or kept.
  for (const folder of new Set([...next.keys()].flatMap(listParents))) {
    const entry = [next, restored, hosts.here, hosts.there]
      .map((files) => files.get(folder))
      .find((one) => one?.kind === "folder");
    if (entry !== undefined) next.set(folder, entry);
  }
  return sortEntries(next.values());
}

/** A relabeling is no edit. */
function isUnedited(a: KeyedEntry | null | undefined, b: typeof a): boolean {
  return isSameEntry(a && { ...a, label: "" }, b);
}
