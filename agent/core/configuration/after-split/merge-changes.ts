/** Merges the changes that the two sides of a split have made into one history. */
import type { Change, Cib, NodeName, UnsharedChange } from "../../model/index.ts";
import { editCib } from "../change/apply-changes.ts";
import { hasSameContent } from "../cib-stamp.ts";
import { listMissing, REVERSIBLE, withoutOutdated } from "./missing-changes.ts";

/** A change of the side whose configuration wins. */
export interface KeptChange {
  /** Empty: not known. */
  readonly changes: readonly Change[];
  readonly atWallMs: number;
}

/** The changes of both sides, oldest first, by one clock. */
export interface SplitHistory {
  readonly lost: readonly UnsharedChange[];
  readonly kept: readonly KeptChange[];
  /** True when older entries of `kept` were dropped. */
  readonly isKeptCut: boolean;
}

/** A change that the winning configuration lacks. */
export interface MissingChange {
  /** The change, followed by the other side's later changes, which are applied again. */
  readonly change: UnsharedChange;
  /** False: two changes conflict, and a person has to choose. */
  readonly isClear: boolean;
}

/** False for a change that is rolled back unless somebody confirms it. */
export function isForGood({ changes }: Pick<KeptChange, "changes">): boolean {
  return !changes.some(({ kind }) => kind === "awaitConfirmation");
}

/**
 * Lists the losing side's changes that `inForce` lacks. The result is as if all commands had been
 * typed in one cluster: of two changes to the same thing, the later one wins.
 */
export function mergeSplit(
  inForce: Cib,
  { lost, kept, isKeptCut }: SplitHistory,
  nodes: readonly NodeName[],
): readonly MissingChange[] {
  const isAccepted = (change: Change): boolean => {
    return REVERSIBLE.has(change.kind) && editCib(inForce, [change], nodes).problems.length === 0;
  };
  const replayed = lost.map((one): MissingChange => {
    const { atWallMs = 0 } = one;
    const later = kept.filter((other) => other.atWallMs >= atWallMs);
    const accepted = (of: readonly KeptChange[]) =>
      of.flatMap(({ changes }) => changes.filter(isAccepted));
    const again = accepted(later.filter(isForGood));
    const change = { ...one, changes: [...one.changes, ...again] };
    const isKnown = one.changes.length > 0 && later.every(({ changes }) => changes.length > 0);
    const isOld = isKeptCut && later.length === kept.length;
    const isWhole = one.changes.some(({ kind }) => kind === "replaceConfiguration");
    // The later changes of the other side must still be possible after this change.
    const before = editCib(inForce, one.changes, nodes).cib;
    const after = editCib(before, again, nodes);
    // A change that waits for a confirmation would become permanent if it were applied again.
    const waiting = editCib(after.cib, accepted(later.filter((other) => !isForGood(other))), nodes);
    const fits = after.problems.length === 0 && hasSameContent(after.cib, waiting.cib);
    const isClear = isKnown && !isOld && fits && !(isWhole && kept.length > 0);
    return isClear ? { change, isClear } : { change: one, isClear };
  });
  // A later change of this side may undo the other side's changes that were appended above.
  const all = replayed.map(({ change }) => change);
  const changes = withoutOutdated(inForce, all, nodes);
  const merged = replayed.map((one, index) => ({ ...one, change: changes[index] ?? one.change }));
  const missing = new Set(listMissing(inForce, changes, nodes));
  return merged.filter(({ change }) => missing.has(change));
}
