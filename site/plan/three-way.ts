/** The comparison of two hosts with the last state that both had. Every other one builds on it. */
import { compareEntries, type KeyedEntry } from "../../agent/core/deployment/index.ts";
import { listParents } from "../../base/index.ts";

type State = KeyedEntry | null | undefined;

export type Changer = "neither" | "here" | "there" | "both";

/** What two hosts have now, and the earlier states from which they may have started. */
export interface ThreeStates<Value> {
  readonly here: Value;
  readonly there: Value;
  readonly bases: readonly Value[];
}

/** The records of what both hosts have had. */
export interface Shared<Entry extends KeyedEntry = KeyedEntry> {
  /** The last state of each path that a comparison or a deployment has seen on both hosts. */
  readonly common: ReadonlyMap<string, Entry>;
  /** The paths of the configuration that both hosts have removed since the last deployment. */
  readonly removed?: ReadonlySet<string> | undefined;
  /** The revision in force. It is never newer than the common state, so it only fills gaps. */
  readonly revision?: ReadonlyMap<string, Entry>;
}

/** The last state of a path that both hosts had. Undefined: it was absent, or is not known. */
export function chooseBase<Entry extends KeyedEntry>(path: string, shared: Shared<Entry>) {
  const { common, removed, revision } = shared;
  return common.get(path) ?? (removed?.has(path) ? undefined : revision?.get(path));
}

/** False for a path of which nothing is known, not even that both hosts lacked it. */
export function hasBase(path: string, { common, revision }: Shared): boolean {
  const isWhole = (one: string): boolean =>
    revision?.has(one) === true && !revision.get(one)?.isSingle;
  return common.has(path) || revision?.has(path) === true || listParents(path).some(isWhole);
}

/** Which host has changed a path since its base. A new time of writing causes no conflict. */
export function whoChangedPath(
  path: string,
  { here, there }: Readonly<Record<"here" | "there", State>>,
  shared: Shared,
  isSame: (a: State, b: State) => boolean = isSameEntry,
): Changer {
  const states = { here, there, bases: [chooseBase(path, shared)] };
  const who = whoChanged(states, isSame);
  return who === "both" ? whoChanged(states, isSameButForTime) : who;
}

/** A host whose state is one of the bases has changed nothing. Without a base, both have. */
export function whoChanged<Value>(
  { here, there, bases }: ThreeStates<Value>,
  isSame: (a: Value, b: Value) => boolean,
): Changer {
  if (isSame(here, there)) return "neither";
  if (bases.some((base) => isSame(there, base))) return "here";
  return bases.some((base) => isSame(here, base)) ? "there" : "both";
}

/** True when nothing would have to be written. The owner of a link is not compared. */
export function isSameEntry(a: State, b: State) {
  if (!a || !b) return !a && !b;
  const how = compareEntries(a, b);
  return how === null || (how === "access" && a.kind === "link");
}

/** True for two files that have their own times of writing in them, and are otherwise the same. */
export function isSameButForTime(a: State, b: State): boolean {
  if (a?.undated === undefined || a.undated !== b?.undated) return false;
  return isSameEntry(a, { ...b, content: a.content });
}
