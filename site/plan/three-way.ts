/** The comparison of two hosts with the states that both had. Every other one builds on it. */
import { compareEntries, type KeyedEntry } from "../../agent/core/deployment/index.ts";

/** What two hosts have now, and the earlier states from which they may have started. */
export interface ThreeStates<State> {
  readonly here: State;
  readonly there: State;
  readonly bases: readonly State[];
}

/** A host whose state is one of the bases has changed nothing. Without a base, both have. */
export function whoChanged<State>(
  { here, there, bases }: ThreeStates<State>,
  isSame: (a: State, b: State) => boolean,
): "neither" | "here" | "there" | "both" {
  if (isSame(here, there)) return "neither";
  if (bases.some((base) => isSame(there, base))) return "here";
  return bases.some((base) => isSame(here, base)) ? "there" : "both";
}

/** True when nothing would have to be written. The owner of a link is not compared. */
export function isSameEntry(a: KeyedEntry | null | undefined, b: KeyedEntry | null | undefined) {
  if (!a || !b) return !a && !b;
  const how = compareEntries(a, b);
  return how === null || (how === "access" && a.kind === "link");
}
