/**
 * Loads the parts of a built program from V8's code cache, written at an earlier start. That takes
 * about half as long as compiling them. Node.js has this built in from 22.1 on; this works with 20
 * too.
 */
import { createHash } from "node:crypto";
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { Script } from "node:vm";
import { readPaths } from "./paths.ts";

/** The `require` that a part gets. */
export type Load = (id: string) => unknown;

/** The folders of the parts and of their compiled code, and the `require` for everything else. */
interface CodeCache {
  readonly programs: string;
  /** A folder in memory, because a file left half written by a power cut is worse than none. */
  readonly cache: string;
  readonly loadOther: Load;
}

const PART = /^\.\/[\w-]+\.cjs$/;
/** Compiling a shorter part takes no longer than reading its compiled code. */
const CACHED_LENGTH_MIN = 10_000;
const DIGEST_BYTES = 32;
const WRITABLE_BY_OTHERS = 0o022;

/** A `require` that uses this host's cache, for a program whose parts are in `programs`. */
export function loadParts(programs: string, loadOther: Load): Load {
  return cachingLoad({ programs, cache: join(readPaths(process.env).run, "code"), loadOther });
}

/**
 * A `require` for the parts. Compiled code that is not in the cache yet is put there when the
 * process ends, if its user owns the cache. A missing, damaged or untrusted cache is ignored.
 */
export function cachingLoad(where: CodeCache): Load {
  const { programs, cache, loadOther } = where;
  const loaded = new Map<string, { exports: unknown }>();
  const compiled = new Map<string, Script>();
  const isTrusted = isOwn(cache);
  const compilePlain = (text: string, filename: string): Script => new Script(text, { filename });
  const compileCached = (text: string, filename: string): Script => {
    const path = join(cache, cachedName(filename));
    const cachedData = isTrusted ? readChecked(path) : undefined;
    const script = new Script(text, { filename, ...(cachedData && { cachedData }) });
    if (cachedData === undefined || script.cachedDataRejected === true) compiled.set(path, script);
    return script;
  };
  const load: Load = (id) => {
    if (!PART.test(id)) return loadOther(id);
    const known = loaded.get(id);
    if (known !== undefined) return known.exports;
    const module = { exports: {} };
    loaded.set(id, module);
    const filename = join(programs, id);
    const text = `(function (exports, require, module) {${readFileSync(filename, "utf8")}\n})`;
    const compile = text.length < CACHED_LENGTH_MIN ? compilePlain : compileCached;
    compile(text, filename).runInThisContext()(module.exports, load, module);
    return module.exports;
  };
  process.on("exit", () => keep(where, compiled));
  return load;
}

/** A name that changes with the time and size of the file, and with the release of Node.js. */
function cachedName(filename: string): string {
  const { size, mtimeMs } = statSync(filename);
  return `${basename(filename)}-${size}-${Math.round(mtimeMs)}-${process.version}-${process.arch}`;
}

/** True when only root or this user can write to the folder, because code from it is run. */
function isOwn(folder: string): boolean {
  try {
    const { uid, mode } = lstatSync(folder);
    return (uid === 0 || uid === process.getuid?.()) && (mode & WRITABLE_BY_OTHERS) === 0;
  } catch {
    return false;
  }
}

/** The cached code if its digest matches: V8 checks only the length, and crashes on damage. */
function readChecked(path: string): Buffer | undefined {
  try {
    const bytes = readFileSync(path);
    const code = bytes.subarray(DIGEST_BYTES);
    return digestOf(code).equals(bytes.subarray(0, DIGEST_BYTES)) ? code : undefined;
  } catch {
    return undefined;
  }
}

function digestOf(code: Buffer): Buffer {
  return createHash("sha256").update(code).digest();
}

function keep({ programs, cache }: CodeCache, compiled: ReadonlyMap<string, Script>): void {
  if (compiled.size === 0) return;
  // All users share the cache, whatever the umask of the first one.
  const umask = process.umask(0o022);
  try {
    if (!existsSync(cache)) mkdirSync(cache, { mode: 0o755 });
    if (!isOwn(cache)) return;
    removeOld(programs, cache);
    for (const [path, script] of compiled) writeChecked(path, script.createCachedData());
  } catch {
    // No agent has run here, the disk is full, or the cache is root's. The command has done its
    // work, and the next one compiles again. `removeOld` takes away a half-written file.
  } finally {
    process.umask(umask);
  }
}

function writeChecked(path: string, code: Buffer): void {
  const beside = `${path}.${process.pid}`;
  writeFileSync(beside, Buffer.concat([digestOf(code), code]), { mode: 0o644 });
  renameSync(beside, path);
}

/** Removes compiled code that is left over from another release. */
function removeOld(programs: string, cache: string): void {
  const names = readdirSync(programs).filter((name) => PART.test(`./${name}`));
  const current = new Set(names.map((name) => cachedName(join(programs, name))));
  for (const name of readdirSync(cache)) {
    if (!current.has(name)) rmSync(join(cache, name), { force: true });
  }
}
