/** Changes that one side of a split has made: finding them, and making them again. */
import { isSameContent } from "../../../base/index.ts";
import type { Change, Cib, NodeName, UnsharedChange } from "../model/index.ts";
import { editCib } from "./change/apply-changes.ts";
import { hasSameContent } from "./parse-cib.ts";

// Merges the changes that the two sides of a split have made into one history.

/** Changes of values. A standby or a move that was ended on the other side is no loss. */
const SETTINGS: ReadonlySet<Change["kind"]> = new Set([
  "setProperties",
  "setResourceDefaults",
  "setOperationDefaults",
  "setResourceMeta",
  "updateResource",
]);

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
 * typed in one cluster: of two changes to the same thing, the later one wins. A setting that
 * has lost in this way is listed as a conflict, and so is a resource that both sides created.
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
    const replacing = asReplacing(one, { lost, kept });
    if (replacing !== null) return { change: replacing, isClear: false };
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
  const open = merged.filter(({ change }) => missing.has(change));
  const made = open.filter(({ isClear }) => isClear).map(({ change }) => change);
  const settled = lost.filter((_, index) => replayed[index]?.isClear === true);
  const overridden = listMissing(afterAll(inForce, made, nodes), settled, nodes)
    .filter(isSetting)
    .map((change) => ({ change, isClear: false }));
  return [...open, ...overridden];
}

/** The winning side's settings that a reapplied change of the other side has replaced. */
export function listOverridden(
  kept: readonly UnsharedChange[],
  [before, after]: readonly [Cib, Cib],
  nodes: readonly NodeName[],
): readonly UnsharedChange[] {
  const isIn = (cib: Cib, one: UnsharedChange) => listMissing(cib, [one], nodes).length === 0;
  return kept.filter((one) => isSetting(one) && isIn(before, one) && !isIn(after, one));
}

function isSetting({ isRepeated, changes }: UnsharedChange): boolean {
  return isRepeated !== true && changes.every(({ kind }) => SETTINGS.has(kind));
}

/**
 * A command that created a resource which the other side created differently, as the changes that
 * would put it in that one's place; null: it is no such command.
 */
function asReplacing(
  one: UnsharedChange,
  { lost, kept }: Pick<SplitHistory, "lost" | "kept">,
): UnsharedChange | null {
  const all = [...lost, ...kept].flatMap(({ changes }) => changes);
  const theirs = kept.flatMap(({ changes }) => changes);
  const deletions = one.changes.flatMap((own): readonly Change[] => {
    if (own.kind !== "createResource") return [];
    const { id } = own;
    const twin = theirs.find((other) => other.kind === "createResource" && other.id === id);
    const wasDeleted = all.some((other) => other.kind === "deleteResource" && other.id === id);
    const isClash = twin !== undefined && !isSameContent(twin, own);
    return isClash && !wasDeleted ? [{ kind: "deleteResource", id }] : [];
  });
  return deletions.length === 0 ? null : { ...one, changes: [...deletions, ...one.changes] };
}

// Finds earlier changes that a configuration lacks and that would still matter to it.

/** Codes of refusals that settle a change: it is already in force, or its subject is gone. */
const SETTLED: ReadonlySet<string> = new Set([
  "already-exists",
  "duplicate-constraint",
  "no-such-constraint",
  "no-such-level",
  "no-such-operation",
  "no-such-resource",
  "no-such-set",
  "no-such-tag",
]);

/** Changes that a later change of these kinds can undo, and that are safe to repeat. */
const REVERSIBLE: ReadonlySet<Change["kind"]> = new Set([
  "setProperties",
  "setResourceDefaults",
  "setOperationDefaults",
  "setNodeAttributes",
  "setResourceMeta",
  "updateResource",
  "createResource",
  "deleteResource",
  "moveResource",
  "banResource",
  "clearResource",
]);

/** The changes that would still have an effect when applied in order. */
export function listMissing(
  inForce: Cib,
  changes: readonly UnsharedChange[],
  nodes: readonly NodeName[],
): readonly UnsharedChange[] {
  const wanted = afterAll(inForce, changes, nodes);
  const isKnown = changes.every((one) => one.changes.length > 0);
  if (isKnown && hasSameContent(wanted, inForce)) return [];
  const missing: UnsharedChange[] = [];
  let present = inForce;
  for (const one of changes) {
    if (isOutdated(wanted, one, nodes)) continue;
    const applied = applyOne(present, one, nodes);
    if (applied.isMissing) missing.push(one);
    present = applied.cib;
  }
  return missing;
}

/**
 * The commands without the individual changes that a later command undid. A command that would
 * become empty stays as it is.
 */
function withoutOutdated(
  inForce: Cib,
  changes: readonly UnsharedChange[],
  nodes: readonly NodeName[],
): readonly UnsharedChange[] {
  const wanted = afterAll(inForce, changes, nodes);
  return changes.map((one) => {
    if (!isOutdated(wanted, one, nodes)) return one;
    const left = one.changes.filter(
      (each) => !isOutdated(wanted, { ...one, changes: [each] }, nodes),
    );
    return left.length === 0 ? one : { ...one, changes: left };
  });
}

/** The configuration after the changes; one that is refused is left out. */
function afterAll(cib: Cib, changes: readonly UnsharedChange[], nodes: readonly NodeName[]): Cib {
  return changes.reduce((before, one) => applyOne(before, one, nodes).cib, cib);
}

/** True for a change that a later one undid, as an unstandby does with a standby. */
function isOutdated(wanted: Cib, one: UnsharedChange, nodes: readonly NodeName[]): boolean {
  const isReversible = one.changes.every(({ kind }) => REVERSIBLE.has(kind));
  return isReversible && applyOne(wanted, one, nodes).cib !== wanted;
}

/** Applies a change; the same `cib` is returned when nothing would change. */
function applyOne(cib: Cib, { changes }: UnsharedChange, nodes: readonly NodeName[]) {
  // The change was too long to be kept, so there is no way to know whether it was repeated.
  if (changes.length === 0) return { cib, isMissing: true };
  const edit = editCib(cib, changes, nodes);
  if (edit.problems.length > 0) {
    return { cib, isMissing: !edit.problems.every(({ code }) => SETTLED.has(code)) };
  }
  return hasSameContent(cib, edit.cib)
    ? { cib, isMissing: false }
    : { cib: edit.cib, isMissing: true };
}
