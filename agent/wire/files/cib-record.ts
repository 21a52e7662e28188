/** The configuration on disk: the current one, and its older generations. */
import {
  CIB_NOTES,
  type Cib,
  type CibNotes,
  hasShape,
  joinNewer,
  type NewerMembers,
  NO_NOTES,
  splitNewer,
} from "../../core/model/index.ts";
import { type OpenedRecord, openEnclosed, openRecord, sealRecord } from "./sealed-record.ts";
import { CIB_KIND } from "./set-aside-copy.ts";

/** Name of the CIB's file. */
export const CIB_FILE = "cib.json";
/** Older contents that are kept, as `cib-1.json` (the newest) to `cib-50.json`. */
export const GENERATIONS_MAX = 50;

/** Enclosed records. A release that does not know them skips them and reads the rest. */
const NEWER = { name: "newer", kind: "lb-cluster-newer-members" } as const;
const NOTES = { name: "notes", kind: "lb-cluster-cib-notes" } as const;

/** The name of an older generation, 1 being the newest. */
export function generationName(number: number): string {
  return `cib-${number}.json`;
}

/** The text of the file. */
export function sealCib(cib: Cib, notes: CibNotes): string {
  const { known, newer } = splitNewer(cib);
  const more = newer === null ? [] : [{ ...NEWER, content: newer }];
  return sealRecord(CIB_KIND, known, ...more, { ...NOTES, content: notes });
}

/** Reads the text of the file. The shape of the content is not checked. */
export function openCib(text: string): OpenedRecord {
  const opened = openRecord(CIB_KIND, text);
  if (opened.kind === "bad" || !Object.hasOwn(JSON.parse(text), NEWER.name)) return opened;
  const newer = openEnclosed(NEWER, text);
  if (newer.kind === "bad") return newer;
  // Both were written by `sealCib`, as their checksums say.
  return { kind: "good", content: joinNewer(opened.content as Cib, newer.content as NewerMembers) };
}

/** The notes beside the configuration; none from a release that did not write any. */
export function readCibNotes(text: string): CibNotes {
  const opened = openEnclosed(NOTES, text);
  return opened.kind === "good" && hasShape(CIB_NOTES, opened.content) ? opened.content : NO_NOTES;
}
