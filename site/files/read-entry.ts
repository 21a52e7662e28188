/** Reads one file, link or folder as an entry. */
import { isUtf8 } from "node:buffer";
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { type KeyedEntry, MODE_BITS } from "../../agent/core/deployment/index.ts";
import { ITSELF, inFolder, placeOf, withOpen } from "./real-paths.ts";
import { Stopped } from "./stopped.ts";

/** Files are read in parts of this size, so that a large one takes no more memory. */
export const PART_BYTES = 256 * 1024;
const PART = Buffer.allocUnsafe(PART_BYTES);
/** Larger files are not looked into. */
export const TEXT_BYTES_MAX = 1024 * 1024;

/** The first of the code units that no UTF-8 text has on their own. */
const LOW_SURROGATE = 0xdc00;

/** Gives `user:group`; see `openOwnerNames`. */
export type OwnerNames = (stat: Pick<fs.Stats, "uid" | "gid">) => string;

/** Gives the SHA-256 of a held file, whose real path is `place`. */
export type Digester = (held: string, place: string) => string;

/** Reads each file. */
export const digestAnew: Digester = (held) => digestFile(held);

/** Null for a socket, a pipe or a device, which are neither compared nor copied. */
export function kindOf(stat: fs.Stats | fs.BigIntStats | null): KeyedEntry["kind"] | null {
  if (stat?.isFile()) return "file";
  return stat?.isDirectory() ? "folder" : stat?.isSymbolicLink() ? "link" : null;
}

/** The entry at a held path, without its label. `digest` gives the content of a file. */
export function readEntry(
  held: string,
  stat: fs.Stats | fs.BigIntStats,
  nameOf: OwnerNames,
  digest: (held: string) => string = digestFile,
): KeyedEntry {
  const kind = kindOf(stat);
  if (kind === null) throw new Stopped("changed");
  return {
    kind,
    content: kind === "file" ? digest(held) : kind === "link" ? readTarget(held) : "",
    mode: Number(stat.mode) & MODE_BITS,
    owner: nameOf({ uid: Number(stat.uid), gid: Number(stat.gid) }),
    label: "",
  };
}

/** The entry at a real place; null: there is none. An exception for each new file is slow. */
export function readPlace(place: string, nameOf: OwnerNames): KeyedEntry | null {
  return inFolder(place, (held) => readHeld(held, nameOf));
}

/** The same for a path whose folder is held. */
export function readHeld(
  held: string,
  nameOf: OwnerNames,
  digest?: (held: string) => string,
): KeyedEntry | null {
  const stat = fs.lstatSync(held, { throwIfNoEntry: false });
  return stat === undefined ? null : readEntry(held, stat, nameOf, digest);
}

/** If a link's target is not UTF-8, each byte above ASCII becomes a lone surrogate. */
function readTarget(held: string): string {
  const bytes = fs.readlinkSync(held, "buffer");
  if (isUtf8(bytes)) return bytes.toString();
  return String.fromCharCode(...[...bytes].map((one) => (one < 0x80 ? one : LOW_SURROGATE + one)));
}

/** The bytes of a link's target, from the content of its entry. */
export function encodeTarget(content: string): Buffer {
  // Latin-1 keeps the low byte of each code unit.
  return Buffer.from(content, /\p{Surrogate}/u.test(content) ? "latin1" : "utf8");
}

/** The SHA-256 of a file that is no link. `take` gets its parts, each valid until the next one. */
export function digestFile(path: string, take?: (part: Buffer) => void): string {
  const hash = createHash("sha256");
  withPlainFile(path, (file) => {
    for (let size = fs.readSync(file, PART); size > 0; size = fs.readSync(file, PART)) {
      hash.update(PART.subarray(0, size));
      take?.(PART.subarray(0, size));
    }
  });
  return hash.digest("hex");
}

/** A digest of the size, the start and the end of a file that is too large to be read. */
export function digestSamples(path: string, size: number): string {
  const hash = createHash("sha256").update(`${size} bytes`);
  withPlainFile(path, (file) => {
    for (const at of [0, size - PART_BYTES])
      hash.update(PART.subarray(0, fs.readSync(file, PART, 0, PART_BYTES, at)));
  });
  return hash.digest("hex");
}

/** The bytes of a file of the site. Null: it has more than `bytesMax`. */
export function readBytes(path: string, bytesMax = Number.POSITIVE_INFINITY): Buffer | null {
  const read = (file: number, size: number) => (size > bytesMax ? null : fs.readFileSync(file));
  return inFolder(placeOf(path), (held) => withPlainFile(held, read));
}

/** Acts on an open file. Throws if a link, a pipe or the like has taken its place. */
export function withPlainFile<Result>(held: string, act: (file: number, size: number) => Result) {
  return withOpen(held, ITSELF, (file) => {
    const stat = fs.fstatSync(file);
    if (!stat.isFile()) throw new Stopped("changed");
    return act(file, stat.size);
  });
}

/** True where files have SELinux labels. */
export function hasLabels(): boolean {
  return fs.existsSync("/sys/fs/selinux/enforce");
}

/** The type alone: the user of a label differs with the program that made the file. */
export function readLabels(paths: readonly string[]): ReadonlyMap<string, string> {
  // A path that has gone meanwhile is an error for stat, which goes on with the others.
  const text = hasLabels() ? runForAll(["stat", String.raw`--printf=%C %n\0`], paths).output : "";
  const found = [...text.matchAll(/(\S+) ([^\0]*)\0/g)];
  return new Map(found.map(([, label = "", path = ""]) => [path, label.split(":")[2] ?? ""]));
}

/** Runs a command for any number of paths, because Node.js can reach neither labels nor ACLs. */
export function runForAll(words: readonly string[], paths: readonly string[], cwd = "/") {
  if (paths.length === 0) return { output: "", failure: "" };
  const options = { cwd, input: paths.join("\0"), maxBuffer: Number.POSITIVE_INFINITY };
  const { status, stdout, stderr } = spawnSync("xargs", ["-0", ...words, "--"], options);
  const failure = status === 0 ? "" : String(stderr ?? "") || `${words[0]} has failed`;
  return { output: String(stdout ?? ""), failure };
}
