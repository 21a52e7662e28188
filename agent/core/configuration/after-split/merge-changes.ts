/** Makes one history of the changes that the two sides of a split have made. */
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
  /** True when older ones of `kept` are forgotten. */
  readonly isKeptCut: boolean;
}

/** A change that the winning configuration lacks. */
export interface MissingChange {
  /** With the later changes of the other side that have to come after it. */
  readonly change: UnsharedChange;
  /** False: a person has to say which of two changes is meant. */
  readonly isClear: boolean;
}

/** False for a change that is taken back unless somebody confirms it. */
export function isForGood({ changes }: Pick<KeptChange, "changes">): boolean {
  return !changes.some(({ kind }) => kind === "awaitConfirmation");
}

/**
 * Lists what `inForce` lacks of the losing side's changes, so that both sides together end up as if
 * everybody had typed in one cluster: the later of two changes of one thing counts.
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
    // Made again, a change that waits for a confirmation would stay without one.
    const waiting = editCib(after.cib, accepted(later.filter((other) => !isForGood(other))), nodes);
    const fits = after.problems.length === 0 && hasSameContent(after.cib, waiting.cib);
    const isClear = isKnown && !isOld && fits && !(isWhole && kept.length > 0);
    return isClear ? { change, isClear } : { change: one, isClear };
  });
  // Those of the other side that come after a change may be taken back by a later one of this side.
  const changes = withoutOutdated(
    inForce,
    replayed.map(({ change }) => change),
    nodes,
  );
  const merged = replayed.map((one, index) => ({ ...one, change: changes[index] ?? one.change }));
  const missing = new Set(
    listMissing(
      inForce,
      merged.map(({ change }) => change),
      nodes,
    ),
  );
  return merged.filter(({ change }) => missing.has(change));
}
