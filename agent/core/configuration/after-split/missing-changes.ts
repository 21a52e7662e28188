/** Finds earlier changes that a configuration lacks and that would still matter to it. */
import type { Change, Cib, NodeName, UnsharedChange } from "../../model/index.ts";
import { editCib } from "../change/apply-changes.ts";
import { hasSameContent } from "../cib-stamp.ts";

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
export const REVERSIBLE: ReadonlySet<Change["kind"]> = new Set([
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
export function withoutOutdated(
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
export function afterAll(
  cib: Cib,
  changes: readonly UnsharedChange[],
  nodes: readonly NodeName[],
): Cib {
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
