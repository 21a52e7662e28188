/**
 * Loads the modules of a built program from its parts, with the code that V8 compiled at earlier
 * starts. That takes about half as long as compiling them. Node.js has such a cache from 22.1 on;
 * this works with 20 too.
 */
import { isAscii } from "node:buffer";
import {
  accessSync,
  constants,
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

/** The `require` that a module gets. */
export type Load = (id: string) => unknown;

/** The folders of the parts and of their compiled code, and the `require` for everything else. */
interface CodeCache {
  readonly programs: string;
  /** A folder in memory, because a file left half written by a power cut is worse than none. */
  readonly cache: string;
  readonly loadOther: Load;
}

/** A file of modules. Its text is an object with one function for each of them. */
interface Part {
  /** Where its compiled code is kept. */
  readonly path: string;
  readonly script: Script;
  readonly modules: Record<string, (exports: object, load: Load, module: object) => void>;
  /** The modules that have been compiled, by this process or for the cache. */
  readonly used: Set<string>;
  readonly keptCount: number;
}

/** A module of a part, such as `./lbctl-1a2b.cjs#ctl/session.ts`. */
const MODULE = /^\.\/([\w-]+\.cjs)#(.+)$/;
/** In a process that runs for long, V8 drops the code of functions that are no longer called. */
const FRESH_MAX_S = 60;
const DIGEST_BYTES = 32;
const WRITABLE_BY_OTHERS = 0o022;

/** A `require` that uses this host's cache, for a program whose parts are in `programs`. */
export function loadParts(programs: string, loadOther: Load): Load {
  return cachingLoad({ programs, cache: join(readPaths(process.env).run, "code"), loadOther });
}

/**
 * A `require` for the modules of the parts. If one is not in the cache yet, its part is put there
 * again when the process ends, provided that this user may write to the cache. A missing, damaged
 * or untrusted cache is ignored.
 */
export function cachingLoad(where: CodeCache): Load {
  const { programs, cache, loadOther } = where;
  const loaded = new Map<string, { exports: unknown }>();
  const parts = new Map<string, Part>();
  const isTrusted = isOwn(cache);
  const compile = (name: string): Part => {
    const filename = join(programs, name);
    const path = join(cache, cachedName(filename));
    const kept = isTrusted ? readChecked(path) : undefined;
    const bytes = readFileSync(filename);
    // Decoding UTF-8 takes several times as long.
    const text = bytes.toString(isAscii(bytes) ? "latin1" : "utf8");
    const script = new Script(text, { filename, ...(kept && { cachedData: kept.code }) });
    const used = new Set(script.cachedDataRejected === false ? kept?.used : []);
    return { path, script, modules: script.runInThisContext(), used, keptCount: used.size };
  };
  const load: Load = (id) => {
    const [, name, key = ""] = MODULE.exec(id) ?? [];
    if (name === undefined) return loadOther(id);
    const known = loaded.get(id);
    if (known !== undefined) return known.exports;
    const module = { exports: {} };
    loaded.set(id, module);
    const part = parts.get(name) ?? compile(name);
    parts.set(name, part);
    part.used.add(key);
    const run = part.modules[key];
    if (run === undefined) throw new Error(`${name} has no module ${key}`);
    run(module.exports, load, module);
    return module.exports;
  };
  process.on("exit", () => keep(where, [...parts.values()]));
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

/**
 * Reads a digest, a line with the names of the compiled modules, and their code. The digest must
 * match: V8 checks only the length, and crashes on damage.
 */
function readChecked(path: string): { used: string[]; code: Buffer } | undefined {
  try {
    const bytes = readFileSync(path);
    const content = bytes.subarray(DIGEST_BYTES);
    if (!digestOf(content).equals(bytes.subarray(0, DIGEST_BYTES))) return undefined;
    const end = content.indexOf("\n");
    return { used: content.toString("utf8", 0, end).split(" "), code: content.subarray(end + 1) };
  } catch {
    return undefined;
  }
}

function digestOf(code: Buffer): Buffer {
  // Loaded here, because a start without a cache may not need it.
  return process.getBuiltinModule("node:crypto").hash("sha256", code, "buffer");
}

function keep({ programs, cache }: CodeCache, parts: readonly Part[]): void {
  const grown = parts.filter(({ used, keptCount }) => used.size > keptCount);
  if (grown.length === 0 || process.uptime() > FRESH_MAX_S) return;
  // All users share the cache, whatever the umask of the first one.
  const umask = process.umask(0o022);
  try {
    if (!existsSync(cache)) mkdirSync(cache, { mode: 0o755 });
    if (!isOwn(cache)) return;
    accessSync(cache, constants.W_OK);
    removeOld(programs, cache);
    for (const part of grown) writeChecked(part);
  } catch {
    // No agent has run here, the disk is full, or the cache is root's. The command has done its
    // work, and the next one compiles again. `removeOld` takes away a half-written file.
  } finally {
    process.umask(umask);
  }
}

function writeChecked({ path, script, used }: Part): void {
  const names = Buffer.from(`${[...used].join(" ")}\n`);
  const content = Buffer.concat([names, script.createCachedData()]);
  const beside = `${path}.${process.pid}`;
  writeFileSync(beside, Buffer.concat([digestOf(content), content]), { mode: 0o644 });
  renameSync(beside, path);
}

/** Removes compiled code that is left over from another release. */
function removeOld(programs: string, cache: string): void {
  const names = readdirSync(programs).filter((name) => name.endsWith(".cjs"));
  const current = new Set(names.map((name) => cachedName(join(programs, name))));
  for (const name of readdirSync(cache)) {
    if (!current.has(name)) rmSync(join(cache, name), { force: true });
  }
}
