/** The records of the state folder. */
import { createHash } from "node:crypto";
import { asObject, canonicalJson, parseJson, refuseNewerFormat } from "../../../base/index.ts";
import {
  ENCLOSED_PARTS,
  openEvent,
  upgradeChanges,
  upgradeConfiguration,
  upgradeNotes,
} from "../../../migrations/index.ts";
import {
  CHANGE,
  CIB,
  CIB_NOTES,
  type Cib,
  type CibNotes,
  type ClusterEvent,
  hasShape,
  NO_NOTES,
  type UnsharedChange,
} from "../../core/model/index.ts";

/** Version of the envelope; a file with another version is not read. */
const FORMAT_VERSION = 1;

/** The content of a file, or the reason why it cannot be trusted. */
type OpenedRecord =
  | { readonly kind: "good"; readonly content: unknown }
  | { readonly kind: "bad"; readonly problem: string };

/** A record inside another one, under the member `name`. A reader of the outer one skips it. */
export interface Enclosed {
  readonly name: string;
  readonly kind: string;
  readonly content: unknown;
}

/** The text of a file that can be checked: its kind, a SHA-256 of the content, and the content. */
export function sealRecord(
  kind: string,
  content: unknown,
  ...enclosed: readonly Enclosed[]
): string {
  const more = Object.fromEntries(
    enclosed.map((one) => [one.name, envelopeOf(one.kind, one.content)]),
  );
  return `${JSON.stringify({ ...envelopeOf(kind, content), ...more }, null, 1)}\n`;
}

function envelopeOf(kind: string, content: unknown) {
  return { kind, formatVersion: FORMAT_VERSION, sha256: digestOf(kind, content), content };
}

/** Reads what `sealRecord` wrote. Every text that differs in one meaningful byte is bad. */
export function openRecord(kind: string, text: string): OpenedRecord {
  if (text.trim() === "") return { kind: "bad", problem: "empty" };
  const envelope = parseJson(text);
  if (envelope !== undefined) return openEnvelope(kind, envelope);
  return { kind: "bad", problem: `not JSON, or cut off after ${text.length} characters` };
}

/** Reads a record that another one encloses. */
function openEnclosed({ name, kind }: Omit<Enclosed, "content">, text: string): OpenedRecord {
  const outer = parseJson(text);
  if (outer === undefined) return { kind: "bad", problem: "not JSON" };
  return openEnvelope(kind, asObject(outer)[name]);
}

function openEnvelope(kind: string, envelope: unknown): OpenedRecord {
  if (typeof envelope !== "object" || envelope === null || !("content" in envelope)) {
    return { kind: "bad", problem: "not a record of lb-cluster" };
  }
  const found = { kind: "", formatVersion: 0, sha256: "", ...envelope };
  if (found.kind !== kind) return { kind: "bad", problem: `kind "${found.kind}", not "${kind}"` };
  if (found.formatVersion !== FORMAT_VERSION) {
    const problem = `format version ${found.formatVersion}, this release reads ${FORMAT_VERSION}`;
    return { kind: "bad", problem };
  }
  const { content } = envelope;
  const isSame = found.sha256 === digestOf(kind, content);
  return isSame
    ? { kind: "good", content }
    : { kind: "bad", problem: "checksum does not match the content" };
}

function digestOf(kind: string, content: unknown): string {
  return createHash("sha256").update(`${kind}\n`).update(canonicalJson(content)).digest("hex");
}

// The configuration on disk: the current one, and its older generations.

/** Name of the CIB's file. */
export const CIB_FILE = "cib.json";
/** Older contents that are kept, as `cib-1.json` (the newest) to `cib-50.json`. */
export const GENERATIONS_MAX = 50;

const NOTES = { name: "notes", kind: "lb-cluster-cib-notes" } as const;

/** The name of an older generation, 1 being the newest. */
export function generationName(number: number): string {
  return `cib-${number}.json`;
}

/** The text of the file. */
export function sealCib(cib: Cib, notes: CibNotes): string {
  return sealRecord(CIB_KIND, cib, { ...NOTES, content: notes });
}

/**
 * Reads the text of the file, of a generation or of a copy, in today's form. A content that has not
 * the shape of a configuration is returned as it is, so that `parseCib` can say what is wrong.
 */
export function openCib(text: string): OpenedRecord {
  const opened = openRecord(CIB_KIND, text);
  if (opened.kind === "bad" || !hasShape(CIB, opened.content)) return opened;
  const outer = asObject(parseJson(text));
  const parts: Record<string, unknown> = {};
  for (const { name, kind } of ENCLOSED_PARTS.filter((part) => Object.hasOwn(outer, part.name))) {
    const part = openEnvelope(kind, outer[name]);
    if (part.kind === "bad") return part;
    parts[name] = part.content;
  }
  // Their checksums say that a release has written the parts.
  return { kind: "good", content: upgradeConfiguration(opened.content, parts) };
}

/** The line that refuses a record in a newer format, which nobody may replace; null: it is none. */
export function refuseNewerRecord(file: string, text: string): string | null {
  return refuseNewerFormat(file, asObject(parseJson(text))["formatVersion"], FORMAT_VERSION);
}

/** The notes beside the configuration; none if they are absent or damaged. */
export function readCibNotes(text: string): CibNotes {
  const opened = openEnclosed(NOTES, text);
  return opened.kind === "good" && hasShape(CIB_NOTES, opened.content)
    ? upgradeNotes(opened.content)
    : NO_NOTES;
}

// The file of a configuration that lost against the peer's after a split.

export const CIB_KIND = "lb-cluster-cib";
/** Kind of the record of changes that no other node has. */
export const UNSHARED_KIND = "lb-cluster-unshared";
const LOST = { name: "lost", kind: UNSHARED_KIND } as const;

/** Names of the files in the agent's folder that are such copies. */
export const SET_ASIDE_NAME = /^cib\.set-aside-.*\.json$/;

/** The text of a copy, with the changes that were lost with it. */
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
  const opened = openCib(text);
  return opened.kind === "good" ? opened.content : null;
}

/** The changes of a record that was written by `sealRecord`, of this release or another one. */
export function decodeUnshared(content: unknown): readonly UnsharedChange[] {
  if (!Array.isArray(content)) return [];
  const changes = content as readonly UnsharedChange[];
  // An entry with a change that this release does not know stays listed, without its changes.
  const isKnown = (change: unknown): boolean => hasShape(CHANGE, change);
  return changes.map((one) => ({
    ...one,
    changes: one.changes.every(isKnown) ? upgradeChanges(one.changes) : [],
  }));
}

// Events as lines of JSON: on the disk, and on their way to the other node.

/** The event as one line, without a line feed. */
export function encodeEvent(event: ClusterEvent): string {
  return JSON.stringify(event);
}

/** The event of a line; null: it is cut or damaged, or has a newer format. */
export function decodeEvent(line: string): ClusterEvent | null {
  const opened = openEvent("the journal", parseJson(line));
  return opened.kind === "opened" ? opened.value : null;
}
