/** Reads the state of each file of an inventory. A file is read again only after a change. */
import { spawnSync } from "node:child_process";
import { type BigIntStats, existsSync, lstatSync, readdirSync } from "node:fs";
import { codeOf, isWithin } from "../../base/index.ts";
import { openOwnerNames } from "../../resource-agents/host-checks/file-access.ts";
import { readLink } from "../../resource-agents/host-checks/read-files.ts";
import { type FileDigest, openDigester } from "../files/digest-file.ts";
import { ENTRIES_MAX, SKIPPED_NAME, takeInventory } from "../inventory/inventory.ts";
import type { InventoryItem } from "../inventory/inventory-item.ts";
import type { SiteSource } from "../inventory/site-source.ts";
import type { Manifest, ManifestEntry, ManifestItem } from "./manifest.ts";
import { stampOf, UNSTABLE, type WatchedPaths } from "./watch-paths.ts";

/** Larger files are compared by samples. */
const WHOLE_MAX_BYTES = { site: 4 * 2 ** 30, writable: 2 ** 20 };
/** After this time a scan leaves the remaining large files to the next one. */
const READING_MAX_MS = 20_000;
const SMALL_BYTES = 16 * 1024;
/** File times are coarse: a second change within this time may leave the same stamp. */
const TIME_STEP_MS = { fine: 20, wholeSeconds: 2000 };
const MODE_BITS = 0o7777;
const LABELS_AT_ONCE = 500;
/** ACME clients put short-lived tokens here. */
const CHALLENGES = "/.well-known/acme-challenge";

/** Digests by path, each with the stamp that its file had. */
export type DigestCache = readonly (readonly [string, FileDigest & { readonly stamp: string }])[];

export interface ScanInput {
  readonly source: SiteSource;
  /** The mount points of network file systems. */
  readonly mounts: readonly string[];
  readonly hostNames: readonly string[];
  readonly entriesMax?: typeof ENTRIES_MAX;
}

export interface Scan {
  readonly manifest: Manifest;
  readonly cache: DigestCache;
  readonly watched: WatchedPaths;
}

export function scanSite(input: ScanInput, cache: DigestCache): Scan {
  return new SiteScanner(input, cache).scan();
}

class SiteScanner {
  readonly #input: ScanInput;
  readonly #known: ReadonlyMap<string, DigestCache[number][1]>;
  readonly #digest: ReturnType<typeof openDigester>;
  readonly #nameOwner = openOwnerNames();
  readonly #startedAtMs = Date.now();
  readonly #endsAtMs = performance.now() + READING_MAX_MS;
  readonly #entries = new Map<string, ManifestEntry>();
  readonly #cache: DigestCache[number][] = [];
  readonly #watched: WatchedPaths = { site: new Map(), writable: new Map() };

  constructor(input: ScanInput, cache: DigestCache) {
    this.#input = input;
    this.#known = new Map(cache);
    this.#digest = openDigester(input.hostNames);
  }

  scan(): Scan {
    const { source, mounts } = this.#input;
    const { items, searched } = takeInventory(source, mounts);
    const own = new Set(items.map(({ path }) => path));
    const read = items.filter(({ compared, kind }) => compared !== "no" && kind !== "shared");
    // If the limit is reached, that leaves out uploads and the largest root.
    const rankOf = ({ kind, files }: InventoryItem) =>
      kind === "writable" ? Number.MAX_SAFE_INTEGER : files;
    for (const item of read.sort((a, b) => rankOf(a) - rankOf(b))) this.#scanItem(item, own);
    for (const folder of searched) this.#stat(`${folder}/.`, "site");
    const manifest = {
      items: items.map((item) => this.#describe(item)),
      entries: withLabels([...this.#entries]),
      isRefused: source.paths === null,
    };
    return { manifest, cache: this.#cache, watched: this.#watched };
  }

  #describe({ files: _files, bytes: _bytes, ...item }: InventoryItem): ManifestItem {
    const { source, mounts } = this.#input;
    const holds = (mount: string): boolean => isWithin(item.path, mount);
    const mount = source.clusterMounts?.some(holds) ? undefined : mounts.find(holds);
    return mount === undefined ? item : { ...item, mount };
  }

  #scanItem(item: InventoryItem, items: ReadonlySet<string>): void {
    const { entriesMax = ENTRIES_MAX } = this.#input;
    const group = item.kind === "writable" ? "writable" : "site";
    const room = Math.min(entriesMax[group], entriesMax.site - this.#entries.size);
    const paths = [item.path];
    for (const path of paths) {
      const entry = this.#read(path, group);
      if (entry === null) continue;
      this.#entries.set(path, entry);
      if (entry.kind !== "folder") continue;
      const names = listNames(path);
      if (names === null || paths.length + names.length > room) {
        this.#entries.set(path, { ...entry, unread: names === null ? "unreadable" : "too-many" });
        continue;
      }
      for (const inner of names.map((name) => `${path}/${name}`)) {
        if (!items.has(inner) && !inner.endsWith(CHALLENGES)) paths.push(inner);
      }
    }
  }

  /** Null for a path that is absent, or is a socket, a pipe or a device. */
  #read(path: string, group: keyof WatchedPaths): ManifestEntry | null {
    const stat = this.#stat(path, group);
    if (stat === "absent") return null;
    if (stat === "unreadable")
      return { kind: "file", content: "", mode: 0, owner: "", label: "", unread: stat };
    const owner = this.#nameOwner({ uid: Number(stat.uid), gid: Number(stat.gid) });
    const access = { mode: Number(stat.mode) & MODE_BITS, owner, label: "" };
    if (stat.isDirectory()) return { kind: "folder", content: "", ...access };
    if (stat.isSymbolicLink()) return { kind: "link", content: readLink(path) ?? "", ...access };
    if (!stat.isFile()) return null;
    return { kind: "file", ...this.#readContent(path, Number(stat.size), group), ...access };
  }

  #readContent(path: string, size: number, group: keyof WatchedPaths): FileDigest {
    const watched = this.#watched[group];
    const stamp = `${watched.get(path)} ${size} ${group}`;
    const { stamp: before, ...known } = this.#known.get(path) ?? { stamp: "", content: "" };
    const patienceMs = size > SMALL_BYTES ? 0 : READING_MAX_MS;
    if (before !== stamp && performance.now() > this.#endsAtMs + patienceMs) {
      watched.set(path, UNSTABLE);
      return { content: "", unread: "pending" };
    }
    const digest = before === stamp ? known : this.#digest(path, size, WHOLE_MAX_BYTES[group]);
    if (watched.get(path) !== UNSTABLE && digest.content !== "")
      this.#cache.push([path, { ...digest, stamp }]);
    return digest;
  }

  /** Also notes the path as one to watch. */
  #stat(path: string, group: keyof WatchedPaths): BigIntStats | "absent" | "unreadable" {
    this.#watched[group].set(path, null);
    try {
      const stat = lstatSync(path, { bigint: true });
      const changedAtMs = Number(stat.ctimeMs);
      const stepMs = changedAtMs % 1000 === 0 ? TIME_STEP_MS.wholeSeconds : TIME_STEP_MS.fine;
      const isRecent = changedAtMs > this.#startedAtMs - stepMs && changedAtMs <= Date.now();
      this.#watched[group].set(path, isRecent ? UNSTABLE : stampOf(stat));
      return stat;
    } catch (error) {
      // A name that is not UTF-8 cannot be opened again.
      const isAbsent = ["ENOENT", "ENOTDIR"].includes(codeOf(error)) && !path.includes("\ufffd");
      return isAbsent ? "absent" : "unreadable";
    }
  }
}

function listNames(folder: string): readonly string[] | null {
  try {
    return readdirSync(folder)
      .filter((name) => !SKIPPED_NAME.test(name) && name !== "lost+found")
      .sort();
  } catch {
    return null;
  }
}

/** Adds SELinux types, which Node.js cannot read. A file that has gone meanwhile gets none. */
function withLabels(entries: Manifest["entries"]): Manifest["entries"] {
  if (!existsSync("/sys/fs/selinux/enforce")) return entries;
  const types = new Map<string, string>();
  for (let at = 0; at < entries.length; at += LABELS_AT_ONCE) {
    const paths = entries.slice(at, at + LABELS_AT_ONCE).map(([path]) => path);
    const { stdout } = spawnSync("stat", ["--printf=%C %n\\0", "--", ...paths]);
    for (const line of String(stdout ?? "").split("\0")) {
      const end = line.indexOf(" ");
      types.set(line.slice(end + 1), line.slice(0, end).split(":")[2] ?? "");
    }
  }
  return entries.map(([path, entry]) => [path, { ...entry, label: types.get(path) ?? "" }]);
}
