/** Finds the edits of the configuration that a deployment would overwrite, or a rollback keeps. */

import {
  byPath,
  type FileEntry,
  listChanges,
  type Revision,
  sortEntries,
} from "../../agent/core/deployment/index.ts";
import { listParents } from "../../base/index.ts";
import { isByProduct } from "./by-products.ts";
import { withoutComments } from "./same-meaning.ts";
import { isSameEntry, whoChanged } from "./three-way.ts";

type Files = ReadonlyMap<string, FileEntry>;
type State = FileEntry | undefined;

/** The revision in force, the last state that both hosts had, and the texts of files. */
export interface Bases {
  readonly revision: Files;
  readonly common: Files;
  /** "" if it is not at hand. */
  readonly readText: (entry: FileEntry) => string;
}

/** The paths at which `next` would undo a host's edit. One that was never shared has no edit. */
export function listLostEdits(
  present: readonly FileEntry[],
  next: readonly FileEntry[],
  known: Bases,
) {
  const { revision, common, readText } = known;
  const [theirs, ours] = [byPath(present), byPath(next)];
  const isLost = (path: string): boolean => {
    const [their, our] = [theirs.get(path), ours.get(path)];
    const bases = listBases(path, { revision, common });
    if (bases.length === 0 || (their?.kind === "folder" && their.isSingle)) return false;
    if (["here", "neither"].includes(whoChanged({ here: our, there: their, bases }, isUnedited)))
      return false;
    if (their?.kind !== "file" || our?.kind !== "file") return true;
    if (their.mode !== our.mode || their.owner !== our.owner) return true;
    const base = revision.get(path);
    return !hasEdit(readText(our), { from: base ? readText(base) : "", to: readText(their) });
  };
  return listChanges(present, next)
    .map(({ path }) => path)
    .filter((path) => !isByProduct(path) && isLost(path));
}

/** True for two versions of a file of the configuration that differ only in comments. */
export function differInComments(a: State, b: State, readText: Bases["readText"]): boolean {
  if (a?.kind !== "file" || b === undefined || !isSameEntry(a, { ...b, content: a.content }))
    return false;
  const [one, other] = [a, b].map((each) => withoutComments(each.path, readText(each)));
  return one !== null && one === other;
}

/** True if both hosts have changed a path, each in its own way. */
export function isRewritten(path: string, hosts: Record<"here" | "there", Files>, known: Bases) {
  const [here, there] = [hosts.here.get(path), hosts.there.get(path)];
  // The revision may be older than a change that both hosts have had.
  const bases = known.common.has(path) ? [known.common.get(path)] : listBases(path, known);
  return whoChanged({ here, there, bases }, isUnedited) === "both";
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
  return new Set(undone.flatMap(({ changes }) => changes.map(({ path }) => path)));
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
    const who = whoChanged({ here, there, bases: listBases(path, known) }, isUnedited);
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

function listBases(path: string, { revision, common }: Pick<Bases, "revision" | "common">) {
  const isWhole = (one: string): boolean => revision.has(one) && !revision.get(one)?.isSingle;
  const isDeployed = revision.has(path) || listParents(path).some(isWhole);
  return [
    ...(isDeployed ? [revision.get(path)] : []),
    ...(common.has(path) ? [common.get(path)] : []),
  ];
}

/** A relabeling is no edit. */
function isUnedited(a: State, b: State): boolean {
  return isSameEntry(a && { ...a, label: "" }, b);
}

/** True if a text has all lines that an edit has added, and none that it has removed. */
function hasEdit(text: string, edit: { readonly from: string; readonly to: string }): boolean {
  const [own, from, to] = [countLines(text), countLines(edit.from), countLines(edit.to)];
  const edited = [...from.keys(), ...to.keys()].filter((line) => from.get(line) !== to.get(line));
  return edited.length > 0 && edited.every((line) => own.get(line) === to.get(line));
}

function countLines(text: string): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const line of text.split("\n")) counts.set(line, (counts.get(line) ?? 0) + 1);
  return counts;
}
