import { createHash } from "node:crypto";
import { asObject, canonicalJson, parseJson } from "../../../base/index.ts";

/** Version of the envelope; a file with another version is not read. */
const FORMAT_VERSION = 1;

/** The content of a file, or the reason why it cannot be trusted. */
export type OpenedRecord =
  | { readonly kind: "good"; readonly content: unknown }
  | { readonly kind: "bad"; readonly problem: string };

/** A record inside another one, under the member `name`. An older release skips it. */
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
export function openEnclosed(
  { name, kind }: Omit<Enclosed, "content">,
  text: string,
): OpenedRecord {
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
