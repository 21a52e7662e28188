/** The file of a configuration that lost against the peer's after a split. */
import type { Cib, UnsharedChange } from "../../core/model/index.ts";
import { decodeUnshared } from "./decode-unshared.ts";
import { openEnclosed, openRecord, sealRecord } from "./sealed-record.ts";

/** Kind of a CIB's record. */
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
