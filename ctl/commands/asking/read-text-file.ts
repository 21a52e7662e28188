import { closeSync, constants, openSync, readSync, statSync } from "node:fs";
import {
  CONSTRAINTS_MAX,
  checkCount,
  PRIMITIVES_MAX,
} from "../../../agent/core/configuration/index.ts";
import type { Problem } from "../../../agent/core/model/index.ts";
import type { CibDocument } from "../../cib-xml/index.ts";
import { type CtlError, refused, refusedBy, systemCode } from "../../ctl-error.ts";

/** Longest file that is read, in bytes. */
const FILE_BYTES_MAX = 64 * 1024 * 1024;

/** Most bytes that are read at a time. */
const CHUNK_BYTES = 1024 * 1024;

/** Pause before a pipe that had nothing is read again. */
const PIPE_WAIT_MS = 10;

/** The file name that means standard input, and its file descriptor. */
const INPUT_WORD = "-";
const INPUT_HANDLE = 0;

const NEVER_NOTIFIED = new Int32Array(new SharedArrayBuffer(4));

/** Byte order marks of UTF-16, as Windows editors write them. */
const UTF_16_MARKS: readonly (readonly [number, number, string])[] = [
  [0xff, 0xfe, "utf-16le"],
  [0xfe, 0xff, "utf-16be"],
];

/**
 * The text of a file that was named on the command line; `-` is standard input. Throws when it does
 * not exist, is not a file, is too long, has more resources or constraints than the limits allow,
 * or is encoded in anything but UTF-8, or UTF-16 with a byte order mark.
 */
export function readTextFile(
  file: string,
  limits = CLUSTER_LIMITS,
  bytesMax = FILE_BYTES_MAX,
): string {
  const text = decode(file, readBytes(file, bytesMax));
  const problems = checkCounts(text, limits);
  if (problems.length > 0) throw refusedIn(file, problems);
  return text;
}

function decode(file: string, bytes: Buffer): string {
  const marked = UTF_16_MARKS.find(([first, second]) => bytes[0] === first && bytes[1] === second);
  const [, , encoding] = marked ?? [0, 0, "utf-8"];
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (error) {
    const expected = encoding === "utf-8" ? "UTF-8, or in UTF-16 with a byte order mark" : "UTF-16";
    if (error instanceof TypeError) throw refused(`${nameOf(file)}: must be text in ${expected}`);
    throw error;
  }
}

/** All bytes of a file, or of a pipe such as the shell makes for `<(COMMAND)`. */
function readBytes(file: string, bytesMax: number): Buffer {
  if (file === INPUT_WORD) return readToEnd(INPUT_HANDLE, file, bytesMax);
  const stats = statSync(file, { throwIfNoEntry: false });
  if (stats === undefined) throw refused(`${file} does not exist`);
  if (!stats.isFile() && !stats.isFIFO()) {
    const kind = stats.isDirectory() ? "directory" : stats.isSocket() ? "socket" : "device";
    throw refused(`${file} is a ${kind}: must be a file`);
  }
  if (stats.size > bytesMax) {
    throw refused(`${file}: ${stats.size} bytes: at most ${bytesMax} are read`);
  }
  const isPipe = stats.isFIFO();
  // Without O_NONBLOCK, opening a pipe would wait for a writer.
  const handle = openSync(file, isPipe ? constants.O_RDONLY | constants.O_NONBLOCK : "r");
  try {
    const bytes = readToEnd(handle, file, bytesMax);
    if (!isPipe || bytes.length > 0) return bytes;
    throw refused(`${file} is a pipe with no writer: must be a file`);
  } finally {
    closeSync(handle);
  }
}

function readToEnd(handle: number, file: string, bytesMax: number): Buffer {
  const chunks: Buffer[] = [];
  for (let length = 0; length <= bytesMax; ) {
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    const count = readSome(handle, chunk);
    if (count === null) {
      Atomics.wait(NEVER_NOTIFIED, 0, 0, PIPE_WAIT_MS);
      continue;
    }
    if (count === 0) return Buffer.concat(chunks);
    chunks.push(chunk.subarray(0, count));
    length += count;
  }
  throw refused(`${nameOf(file)}: is longer than the limit of ${bytesMax} bytes`);
}

/** The name of a file in messages. */
export function nameOf(file: string): string {
  return file === INPUT_WORD ? "standard input" : file;
}

/** Number of bytes read; null: none yet, but a writer still has the pipe open. */
function readSome(handle: number, chunk: Buffer): number | null {
  try {
    return readSync(handle, chunk, 0, chunk.length, null);
  } catch (error) {
    if (systemCode(error) === "EAGAIN") return null;
    throw error;
  }
}

/** The beginning of a line in a configuration as crmsh shows it. */
const CRMSH_LINE =
  /^(?:node|primitive|group|clone|ms|location|colocation|order|property|rsc_defaults)\s+[^\s<]/m;

/**
 * The text of a CIB file. Throws for a JSON export, which has to be converted first, and for a
 * configuration in crmsh syntax.
 */
export function readCibText(file: string, limits = CLUSTER_LIMITS): string {
  const text = readTextFile(file, limits);
  if (!/^\s*</.test(text) && /^[ \t]*(?:vrrp_instance|global_defs)\b/m.test(text)) {
    const command = `lbctl cluster import ${file} --dry-run`;
    throw refused(`${nameOf(file)}: is a keepalived.conf, not a CIB file; "${command}" reads it`);
  }
  if (!/^\s*</.test(text) && CRMSH_LINE.test(text)) {
    throw refused(
      `${nameOf(file)}: is in crmsh syntax, not XML; "crm configure show xml > cib.xml" on ` +
        "the old pair writes a CIB file",
    );
  }
  if (!/^\s*[{[]/.test(text)) return text;
  throw refused(
    `${nameOf(file)}: is JSON, not a CIB file; "lbctl cib export --from ${file}" converts an ` +
      "export into one",
  );
}

export type ReadDocument = Extract<CibDocument, { readonly kind: "cib" }>;

/** Reads and parses a CIB file; throws with its problems. */
export function readCibFile(file: string, limits = CLUSTER_LIMITS): Promise<ReadDocument> {
  return parseCibText(file, readCibText(file, limits), limits);
}

/** The same for a text that has already been read from `file`. */
export async function parseCibText(
  file: string,
  text: string,
  limits = CLUSTER_LIMITS,
): Promise<ReadDocument> {
  const { readCibDocument } = await import("../../cib-xml/index.ts");
  const read = readCibDocument(text, { clockMs: Date.now(), elementsMax: limits.elements });
  if (read.kind === "refused") throw refusedIn(file, read.problems);
  return read;
}

/** The refusal for problems in a file; each line begins with the file's name. */
export function refusedIn(file: string, problems: readonly Problem[]): CtlError {
  const name = nameOf(file);
  return refusedBy(problems.map((problem) => ({ ...problem, path: `${name}: ${problem.path}` })));
}

// Counts what a file would bring into a cluster, before anything costly is done with it.

/** Limits for the contents of a file; without `elements`, the XML reader's default applies. */
export interface FileLimits {
  readonly resources: number;
  readonly constraints: number;
  readonly elements?: number;
}

/** For a file that is to be the configuration of a cluster. */
export const CLUSTER_LIMITS: FileLimits = {
  resources: PRIMITIVES_MAX,
  constraints: CONSTRAINTS_MAX,
};

/** For a file that is only analysed, and may come from a larger Pacemaker cluster. */
export const QUERY_LIMITS: FileLimits = {
  resources: 10_000,
  constraints: 25_000,
  elements: 200_000,
};

// Comments, even unterminated ones, are matched first so that their contents do not count.
const IN_XML =
  /<!--(?:[\s\S]*?-->|[\s\S]*)|<(primitive|rsc_location|rsc_colocation|rsc_order)[\s/>]/g;

// Quotes inside a string are escaped, so only members of objects match.
const IN_JSON =
  /"kind"\s*:\s*"(primitive|location|locationRules|colocation|colocationSets|order|orderSets)"/g;

/**
 * A problem for each limit that a CIB file or a JSON export exceeds. It only scans the text, so
 * even a huge file is counted in milliseconds.
 */
export function checkCounts(text: string, limits = CLUSTER_LIMITS): readonly Problem[] {
  const counts = { resources: 0, constraints: 0 };
  const pattern = /^\s*[{[]/.test(text) ? IN_JSON : IN_XML;
  for (const [, kind] of text.matchAll(pattern)) {
    if (kind === "primitive") counts.resources++;
    else if (kind !== undefined) counts.constraints++;
  }
  return [
    ...checkCount("resources", counts.resources, limits.resources),
    ...checkCount("constraints", counts.constraints, limits.constraints),
  ];
}
