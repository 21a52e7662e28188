/** Reads the state of each file of an inventory. A file is read again only after a change. */

import { type BigIntStats, lstatSync } from "node:fs";
import { codeOf, isWithin, listParents } from "../../base/index.ts";
import { openOwnerNames } from "../../linux/host-checks/file-access.ts";
import { openAskedPlaces } from "../../migrations/index.ts";
import { hasLabels, readEntry, readLabels } from "../files/read-entry.ts";
import { lstatOf, openGateLister, unlessChanged } from "../files/real-paths.ts";
import { walk } from "../files/walk.ts";
import { ENTRIES_MAX, SKIPPED_PATH, takeInventory } from "../inventory/inventory.ts";
import type { InventoryItem } from "../inventory/inventory-item.ts";
import { TEXT_ROLES } from "../inventory/inventory-item.ts";
import type { SiteSource } from "../inventory/site-source.ts";
import { isUnnameable } from "../plan/content-layout.ts";
import { type FileDigest, type HeldFile, openDigester } from "./digest-file.ts";
import type { Manifest, ManifestEntry, ManifestItem } from "./manifest.ts";
import { sampleData } from "./sample-stores.ts";
import { readStored } from "./site-store.ts";
import { stampOf, UNSTABLE, type WatchedPaths } from "./watch-paths.ts";

/** Larger files are compared by samples. */
const WHOLE_MAX_BYTES = { site: 4 * 2 ** 30, writable: 2 ** 20 };
/** After this time a scan leaves the remaining large files to the next one. */
const READING_MAX_MS = 20_000;
const SMALL_BYTES = 16 * 1024;
/** File times are coarse: a second change within this time may leave the same stamp. */
const TIME_STEP_MS = { fine: 20, wholeSeconds: 2000 };
const UNREADABLE: ManifestEntry = {
  kind: "file",
  content: "",
  mode: 0,
  owner: "",
  label: "",
  unread: "unreadable",
};
/** ACME clients put short-lived tokens here. */
const CHALLENGES = "/.well-known/acme-challenge";

/** Digests by path, each with the stamp that its file had. */
export type DigestCache = readonly (readonly [string, FileDigest & { readonly stamp: string }])[];

/** What the agent knows of a server, and a scan needs. */
export interface ScanInput {
  readonly source: SiteSource;
  /** The mount points of network file systems. */
  readonly mounts: readonly string[];
  readonly hostNames: readonly string[];
  readonly entriesMax?: typeof ENTRIES_MAX;
  /** The file with the names of the other host's places of data. */
  readonly askedFile?: string;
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
  readonly #listGates = openGateLister();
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
    const { items, searched, unfollowed, ends } = takeInventory(source, mounts, { isQuick: true });
    const own = new Set(items.map(({ path }) => path));
    const read = items.filter(({ compared, kind }) => compared !== "no" && kind !== "shared");
    // If the limit is reached, that leaves out uploads and the largest root.
    const rankOf = ({ kind, files, isPastLimit }: InventoryItem) =>
      kind === "writable" ? Number.MAX_SAFE_INTEGER : files + (isPastLimit ? ENTRIES_MAX.site : 0);
    for (const item of read.sort((a, b) => rankOf(a) - rankOf(b))) this.#scanItem(item, own);
    for (const folder of searched) this.#stat(`${folder}/.`, "site");
    // The folder that has such an end, or would have it, changes when that comes or goes.
    for (const { path } of ends) {
      const folder = listParents(path).findLast((one) => lstatOf(one) !== null) ?? "";
      this.#stat(`${folder}/.`, "site");
    }
    const manifest = {
      items: items.map((item) => this.#describe(item)),
      entries: withLabels([...this.#entries]),
      ...(unfollowed.length > 0 && { unfollowed }),
      ...(ends.length > 0 && { ends }),
      data: this.#sampleData(items),
      isRefused: source.paths === null,
    };
    return { manifest, cache: this.#cache, watched: this.#watched };
  }

  #sampleData(items: readonly InventoryItem[]) {
    const { source, mounts, askedFile } = this.#input;
    const watch = (path: string, group: keyof WatchedPaths) => void this.#stat(path, group);
    if (askedFile !== undefined) watch(askedFile, "site");
    const asked = askedFile === undefined ? null : readStored(askedFile, openAskedPlaces);
    return sampleData({ source, mounts, items, asked: asked ?? [], watch });
  }

  #describe({ files: _files, bytes: _bytes, ...item }: InventoryItem): ManifestItem {
    const { source, mounts } = this.#input;
    const holds = (mount: string): boolean => isWithin(item.path, mount);
    const mount = source.clusterMounts?.some(holds) ? undefined : mounts.find(holds);
    if (mount !== undefined) return { ...item, mount };
    const gates = item.kind === "shared" ? [] : this.#listGates(item.path);
    return gates.length > 0 ? { ...item, gates } : item;
  }

  #scanItem(item: InventoryItem, items: ReadonlySet<string>): void {
    const { entriesMax = ENTRIES_MAX } = this.#input;
    const group = item.kind === "writable" ? "writable" : "site";
    const room = Math.min(entriesMax[group], entriesMax.site - this.#entries.size);
    const isConfig = TEXT_ROLES.includes(item.role);
    // An item that is absent is watched too.
    this.#watched[group].set(item.path, null);
    walk(item.path, {
      entriesMax: room,
      isData: group === "writable",
      visit: (path, held) => {
        if (path !== item.path && (items.has(path) || isSkipped(path))) return "pass";
        const entry = this.#read({ path, held, isConfig }, group);
        if (entry !== null) this.#entries.set(path, entry);
        return entry?.kind === "folder" ? "enter" : "pass";
      },
      onUnread: (folder, unread) => {
        const entry = this.#entries.get(folder) ?? { ...UNREADABLE };
        this.#entries.set(folder, Object.assign(entry, { unread }));
        return "pass";
      },
    });
  }

  /** Null for a path that is absent, or is a socket, a pipe or a device. */
  #read(named: Omit<HeldFile, "writtenAtMs">, group: keyof WatchedPaths): ManifestEntry | null {
    const { path, held, isConfig } = named;
    const stat = this.#stat(path, group, held);
    if (stat === "absent") return null;
    if (stat === "unreadable") return { ...UNREADABLE };
    const entry = unlessChanged(() => readEntry(held, stat, this.#nameOwner, () => ""));
    if (entry === null) return null;
    const file = { path, held, isConfig, writtenAtMs: Number(stat.mtimeMs) };
    const digest = entry.kind === "file" && this.#readContent(file, Number(stat.size), group);
    return Object.assign(entry, digest);
  }

  #readContent(file: HeldFile, size: number, group: keyof WatchedPaths): FileDigest {
    const { path } = file;
    const watched = this.#watched[group];
    const stamp = `${watched.get(path)} ${size} ${file.isConfig ? "config" : group}`;
    const known = this.#known.get(path);
    if (known?.stamp === stamp) {
      this.#cache.push([path, known]);
      const { stamp: _stamp, ...digest } = known;
      return digest;
    }
    const patienceMs = size > SMALL_BYTES ? 0 : READING_MAX_MS;
    if (performance.now() > this.#endsAtMs + patienceMs) {
      watched.set(path, UNSTABLE);
      return { content: "", unread: "pending" };
    }
    const digest = this.#digest(file, size, WHOLE_MAX_BYTES[group]);
    if (watched.get(path) !== UNSTABLE && digest.content !== "")
      this.#cache.push([path, { stamp, ...digest }]);
    return digest;
  }

  /** Also notes the path as one to watch. */
  #stat(
    path: string,
    group: keyof WatchedPaths,
    held = path,
  ): BigIntStats | "absent" | "unreadable" {
    this.#watched[group].set(path, null);
    try {
      const stat = lstatSync(held, { bigint: true });
      const changedAtMs = Number(stat.ctimeMs);
      const stepMs = changedAtMs % 1000 === 0 ? TIME_STEP_MS.wholeSeconds : TIME_STEP_MS.fine;
      const isRecent = changedAtMs > this.#startedAtMs - stepMs && changedAtMs <= Date.now();
      this.#watched[group].set(path, isRecent ? UNSTABLE : stampOf(stat));
      return stat;
    } catch (error) {
      const isAbsent = ["ENOENT", "ENOTDIR"].includes(codeOf(error)) && !isUnnameable(path);
      return isAbsent ? "absent" : "unreadable";
    }
  }
}

function isSkipped(path: string): boolean {
  return SKIPPED_PATH.test(path) || path.endsWith("/lost+found") || path.endsWith(CHALLENGES);
}

/** A file that has gone meanwhile gets no label. */
function withLabels(entries: Manifest["entries"]): Manifest["entries"] {
  if (!hasLabels()) return entries;
  const types = readLabels(entries.map(([path]) => path));
  return entries.map(([path, entry]) => [path, { ...entry, label: types.get(path) ?? "" }]);
}
