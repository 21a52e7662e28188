/** The file of a configuration that lost against the peer's after a split. */
import { CHANGE, type Cib, hasShape, type UnsharedChange } from "../../core/model/index.ts";
import { openEnclosed, openRecord, sealRecord } from "./sealed-record.ts";

export const CIB_KIND = "lb-cluster-cib";
/** Kind of the record of changes that no other node has. */
export const UNSHARED_KIND = "lb-cluster-unshared";
const LOST = { name: "lost", kind: UNSHARED_KIND } as const;

/** Names of the files in the agent's folder that are such copies. */
export const SET_ASIDE_NAME = /^cib\.set-aside-.*\.json$/;

/** The text of a copy; older releases read the configuration in it. */
export function sealCopy(cib: Cib, lost: readonly UnsharedChange[]): string {
  return sealRecord(CIB_KIND, cib, ...(lost.length === 0 ? [] : [{ ...LOST, content: lost }]));
}

/** The changes that were lost with a copy. None if they are unreadable: they only inform people. */
export function readLost(text: string): readonly UnsharedChange[] {
  const opened = openEnclosed(LOST, text);
  return opened.kind === "good" ? decodeUnshared(opened.content) : [];
}

/** The configuration of a copy, unchecked; null where the file is damaged. */
export function readCopiedCib(text: string): unknown {
  const opened = openRecord(CIB_KIND, text);
  return opened.kind === "good" ? opened.content : null;
}

/** The changes of a record that was written by `sealRecord`, of this release or another one. */
export function decodeUnshared(content: unknown): readonly UnsharedChange[] {
  if (!Array.isArray(content)) return [];
  const changes = content as readonly UnsharedChange[];
  // An entry with a change that this release does not know stays listed, without its changes.
  const isKnown = (change: unknown): boolean => hasShape(CHANGE, change);
  return changes.map((one) => (one.changes.every(isKnown) ? one : { ...one, changes: [] }));
}
