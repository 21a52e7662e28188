/**
 * Finds the places in which a site keeps data or uploads, whether deployments copy them or not.
 * docs/reference/missing-data.md has the rules. Nothing is ever changed because of this list.
 */
import type { Stats } from "node:fs";
import { basename, dirname, join } from "node:path";
import { findInnermost, isWithin, listParents, NOT_OF_A_SERVER } from "../../base/index.ts";
import { listFolder, readText } from "../../linux/host-checks/index.ts";
import type { ServerWriter } from "../../resource-agents/server-process/server-files.ts";
import { pathsOf } from "../../resource-agents/server-process/site-path.ts";
import { openUserTest } from "../../resource-agents/server-process/written-folders.ts";
import { lstatOf, openResolver } from "../files/real-paths.ts";
import { walk } from "../files/walk.ts";
import { ENTRIES_MAX } from "./inventory.ts";
import type { InventoryItem } from "./inventory-item.ts";
import type { SiteSource } from "./site-source.ts";
import {
  isDisposableFile,
  isDisposableFolder,
  isLibraryFolder,
  isNamedLikeData,
  isNamedLikeUploads,
} from "./store-names.ts";

/** Most places of one server. */
export const DATA_PLACES_MAX = 500;
const WRITABLE_BY_OTHERS = 0o022;
export const NEVER_DATA =
  /^\/(?:etc|proc|sys|dev|run|var\/(?:run|log|cache|lib\/lb-cluster))(?:\/|$)/;
const OF_ALL_PROGRAMS = /^\/(?:tmp|root|home|opt|srv|(?:usr|var)(?:\/[^/]+)?)?$/;
/** An application may know its folder of data in one of these without any setting. */
const USUAL_PARENTS = ["/", "/srv", "/var/lib", "/var/opt", "/var/www"];
/** A unit that the operator has written, and so probably runs the operator's own application. */
const OWN_UNIT = /^\/etc\/systemd\/system\/[^/]+\.service$/;

export interface DataPlace {
  /** The path by which both hosts know it. It may lead through a link to the present release. */
  readonly name: string;
  /** Its real path on this host. */
  readonly path: string;
  /** True if only its owner suggests data. It may as well have pages that this user publishes. */
  readonly isGuessed: boolean;
  /** True if the server itself may write there, or if it is named like a folder of uploads. */
  readonly isWritten: boolean;
}

type Named = Pick<DataPlace, "name" | "path">;

/** Returns the places, and the searched folders that no comparison of files watches. */
export function findDataPlaces(
  source: SiteSource,
  items: readonly InventoryItem[],
  mounts: readonly string[],
): { readonly places: readonly DataPlace[]; readonly searched: readonly string[] } {
  return new PlaceFinder(source, items, mounts).find();
}

/** Returns a test for paths on storage that both hosts share, and a resolver that spares it. */
export function openLocalPaths({ clusterMounts = [] }: SiteSource, mounts: readonly string[]) {
  const all = [...mounts, ...clusterMounts];
  const isShared = (path: string): boolean => all.some((mount) => isWithin(path, mount));
  const follow = openResolver(isShared);
  return { isShared, locate: (name: string): Named => ({ name, path: follow(name).real }) };
}

class PlaceFinder {
  readonly #source: SiteSource;
  readonly #items: ReadonlyMap<string, InventoryItem>;
  readonly #local: ReturnType<typeof openLocalPaths>;
  /** False for all paths if the server is not a unit. */
  readonly #mayUnitWrite: (path: string, stat: Stats) => boolean;
  /** The folders for logs, caches and sockets that a built-in server's configuration names. */
  readonly #ofServer: ReadonlySet<string>;
  readonly #places = new Map<string, DataPlace>();
  readonly #seen = new Set<string>();
  readonly #unwatched: string[] = [];
  #entriesLeft = ENTRIES_MAX.site;

  constructor(source: SiteSource, items: readonly InventoryItem[], mounts: readonly string[]) {
    const { writer, paths } = source;
    this.#source = source;
    this.#items = new Map(items.map((item) => [item.path, item]));
    this.#local = openLocalPaths(source, mounts);
    const users = writer?.users ?? [];
    this.#mayUnitWrite = users.length > 0 ? openUserTest(users) : () => writer !== undefined;
    const own = writer === undefined ? pathsOf(paths ?? [], "state", "folder") : [];
    this.#ofServer = new Set(own.map((name) => this.#local.locate(name).path));
  }

  find() {
    const { writer } = this.#source;
    if (writer !== undefined) this.#addOfUnit(writer);
    const items = [...this.#items.values()].filter(
      (item) => !item.isMissing && item.form !== "link" && !this.#isInDisposable(item.path),
    );
    for (const item of items) this.#addItem(item);
    for (const item of items.filter(({ role }) => role === "root")) this.#addBeside(item);
    return {
      places: [...this.#places.values()].slice(0, DATA_PLACES_MAX),
      searched: this.#unwatched.slice(0, ENTRIES_MAX.writable),
    };
  }

  #addOfUnit({ stores = [], users, code }: ServerWriter): void {
    const { locate } = this.#local;
    const paths = this.#source.paths ?? [];
    for (const store of stores.map(locate))
      if (!findInnermost(this.#places, store.path)) this.#add(store, { isWritten: true });
    const ownUnit = pathsOf(paths, "unit").find((path) => OWN_UNIT.test(path));
    const isOwn = ownUnit !== undefined;
    const usual = isOwn ? this.#listUsual(basename(ownUnit, ".service"), users) : [];
    const programs = code.map((path) => locate(path).path);
    for (const name of [...pathsOf(paths, "folder", "guessed"), ...listHomes(users), ...usual]) {
      const named = locate(name);
      const stat = this.#look(named.path);
      if (stat === null || findInnermost(this.#places, named.path)) continue;
      const hasCode = programs.some(
        (one) => isWithin(one, named.path) || isWithin(named.path, one),
      );
      // The state of a packaged server is mostly its own bookkeeping. Root can write anywhere.
      const isForData = isOwn && !hasCode && (users.length > 0 || isWithin(name, "/var/lib"));
      const isData = isNamedLikeData(name, stat.isDirectory()) || (isForData && stat.isDirectory());
      if (isData && this.#mayUnitWrite(named.path, stat)) this.#add(named, { isWritten: true });
      else if (stat.isDirectory()) this.#search(named, { isContent: false, isWatched: false });
    }
  }

  /** The folder in /var/lib with the unit's name, and those of its user in the usual places. */
  #listUsual(unit: string, users: readonly string[]): readonly string[] {
    const isOfUser = (path: string): boolean => {
      const stat = this.#items.has(path) ? null : this.#look(path);
      return stat !== null && stat.uid !== 0 && this.#mayUnitWrite(path, stat);
    };
    const all = USUAL_PARENTS.filter((top) => users.length > 0 && !this.#local.isShared(top));
    const owned = all.flatMap((top) => listFolder(top).map((name) => join(top, name)));
    return [`/var/lib/${unit}`, ...owned.filter(isOfUser)];
  }

  #addItem(item: InventoryItem): void {
    const { path, kind, role, notCopied, compared } = item;
    if (["state", "folder", "guessed"].includes(role) || kind === "shared") return;
    const around = findInnermost(this.#places, path);
    // A root that belongs to the server's user has its code too, so its uploads count apart.
    if (around !== undefined && !around.isGuessed) return;
    const named = { name: role === "linked" ? path : (item.names[0] ?? path), path };
    const stat = this.#look(path);
    if (stat === null || (compared === "no" && notCopied !== "excluded" && kind !== "writable"))
      return;
    const isContent = kind === "content";
    const isNamed = isNamedLikeData(path, stat.isDirectory()) && this.#mayBeWritten(path, stat);
    if (kind === "writable" || (isContent && isNamed)) {
      const isWritten = kind === "writable" || this.#isWritten(path, stat);
      this.#add(named, { isWritten });
      if (isNamed || item.data !== undefined) return;
    } else if (isContent && notCopied !== null && stat.uid !== 0 && stat.isDirectory())
      this.#add(named, { isGuessed: true });
    if (stat.isDirectory() && kind !== "certificates")
      this.#search(named, { isContent, isWatched: compared !== "no" });
  }

  /** Applications keep data beside their document root, where clients cannot fetch it. */
  #addBeside({ path, names: [name = path] }: InventoryItem): void {
    const folder = dirname(path);
    if (NOT_OF_A_SERVER.test(folder) || this.#local.isShared(folder)) return;
    if (this.#seen.has(`${folder}/`)) return;
    this.#seen.add(`${folder}/`);
    const isSame = this.#local.locate(dirname(name)).path === folder;
    for (const last of listFolder(folder)) {
      if (!isNamedLikeData(last, true) && !isNamedLikeData(last, false)) continue;
      const named = this.#local.locate(join(isSame ? dirname(name) : folder, last));
      const stat = findInnermost(this.#places, named.path) ? null : this.#look(named.path);
      if (stat && isNamedLikeData(last, stat.isDirectory()) && this.#mayBeWritten(named.path, stat))
        this.#add(named, { isWritten: this.#isWritten(named.path, stat) });
    }
  }

  /** Adds what is named like data, and among content the folders of another user. */
  #search(top: Named, { isContent, isWatched }: Record<"isContent" | "isWatched", boolean>): void {
    const owners = new Map<string, number>();
    const visit = (path: string, held: string, isFile: boolean) => {
      this.#entriesLeft -= 1;
      if (isFile && !isNamedLikeData(path, false)) return "pass";
      const isTop = path === top.path;
      if (this.#seen.has(path) || (!isTop && !this.#maySearch(path))) return "pass";
      const stat = lstatOf(held);
      const named = { name: top.name + path.slice(top.path.length), path };
      if (stat?.isSymbolicLink()) this.#addLinked(path);
      if (stat === null || !(stat.isDirectory() || stat.isFile())) return "pass";
      const isInPlace = findInnermost(this.#places, path) !== undefined;
      if (!isTop && isNamedLikeData(path, stat.isDirectory()) && this.#mayBeWritten(path, stat)) {
        this.#add(named, { isWritten: this.#isWritten(path, stat) });
        return "pass";
      }
      if (!stat.isDirectory()) return "pass";
      const isOfOther = stat.uid !== 0 && stat.uid !== (owners.get(dirname(path)) ?? stat.uid);
      if (isContent && isOfOther && !isInPlace) this.#add(named, { isGuessed: true });
      owners.set(path, stat.uid);
      this.#seen.add(path);
      if (!isWatched) this.#unwatched.push(path);
      return "enter";
    };
    const entriesMax = Math.min(this.#entriesLeft, isWatched ? Infinity : ENTRIES_MAX.writable);
    walk(top.path, { entriesMax, isData: true, visit, onUnread: () => "pass" });
  }

  /** A release reaches the data that all releases share through a link. */
  #addLinked(link: string): void {
    const { path } = this.#local.locate(link);
    const stat = findInnermost(this.#places, path) ? null : this.#look(path);
    if (stat === null || !this.#mayBeWritten(path, stat)) return;
    if ([link, path].some((name) => isNamedLikeData(name, stat.isDirectory())))
      this.#add(
        { name: path, path },
        { isWritten: [link, path].some((one) => this.#isWritten(one, stat)) },
      );
  }

  #maySearch(path: string): boolean {
    if (this.#local.isShared(path) || this.#ofServer.has(path)) return false;
    // An item that deployments know has its own turn.
    const isItem = this.#items.has(path) && this.#items.get(path)?.role !== "guessed";
    return (
      !isItem && !this.#places.has(path) && !isDisposableFolder(path) && !isLibraryFolder(path)
    );
  }

  /** The application behind a server may run as any user. */
  #mayBeWritten(path: string, stat: Stats): boolean {
    const isOpen = stat.uid !== 0 || (stat.mode & WRITABLE_BY_OTHERS) !== 0;
    return isOpen || this.#mayUnitWrite(path, stat);
  }

  #isWritten(path: string, stat: Stats): boolean {
    return isNamedLikeUploads(path) || this.#mayUnitWrite(path, stat);
  }

  /** True below a cache or the like. The folders above the site's own say nothing. */
  #isInDisposable(path: string): boolean {
    const parents = listParents(path);
    const first = parents.findIndex((one) => this.#items.get(one)?.compared === "yes");
    return first >= 0 && parents.slice(first + 1).some(isDisposableFolder);
  }

  /** Null for a path that is missing, or cannot have data of this host. */
  #look(path: string): Stats | null {
    if (NEVER_DATA.test(path) || OF_ALL_PROGRAMS.test(path) || this.#local.isShared(path))
      return null;
    const stat = lstatOf(path);
    if (stat?.isFile()) return isDisposableFile(path) ? null : stat;
    const isServers = this.#ofServer.has(path) && this.#items.get(path)?.role !== "root";
    return stat?.isDirectory() && !isDisposableFolder(path) && !isServers ? stat : null;
  }

  #add(named: Named, facts: Partial<DataPlace>): void {
    if (this.#look(named.path) === null || this.#places.has(named.path)) return;
    this.#places.set(named.path, { ...named, isGuessed: false, isWritten: false, ...facts });
  }
}

/** The home folders of these users that are meant for the state of a service. */
export function listHomes(users: readonly string[]): readonly string[] {
  return readText("/etc/passwd")
    .split("\n")
    .map((line) => line.split(":"))
    .flatMap(([name = "", , , , , home = ""]) => (users.includes(name) ? home : []))
    .filter((home) => home.startsWith("/var/lib/"));
}
