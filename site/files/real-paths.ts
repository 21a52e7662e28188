/**
 * Root's access to paths in folders that other users may own. `openResolver` decides which links
 * are followed. Such a user can turn any name into a link at any time, so a resolved path is then
 * used only through `inFolder`. docs/develop/site.md#one-way-to-read-and-write has the reasons.
 */
import * as fs from "node:fs";
import { basename, dirname, join } from "node:path";
import { getSystemErrorMap } from "node:util";
import { type ClosedFolder, codeOf, groupBy, isWithin, listParents } from "../../base/index.ts";
import { openOwnerNames } from "../../linux/host-checks/file-access.ts";
import { readLink } from "../../linux/host-checks/read-files.ts";
import { Stopped } from "./stopped.ts";

/** Links that are followed from one name, as in the kernel. */
export const LINKS_MAX = 40;
/** Flags that open the name itself. They refuse a link, and do not wait for a pipe. */
export const ITSELF = fs.constants.O_RDONLY | fs.constants.O_NOFOLLOW | fs.constants.O_NONBLOCK;
/** Linux's flag for a handle that needs no right to read. Node.js has no name for it. */
export const O_PATH = 0o10000000;
const STICKY = 0o1000;

/** A path without links, which need not exist, and the links that lead to it. */
export interface RealPath {
  readonly real: string;
  readonly links: readonly string[];
  /** True: the way ends early, and `real` is a link that must not be followed. */
  readonly isUnfollowed?: true;
  /** The place that such a link names, if its owner could see whether that exists. */
  readonly end?: string;
}

/**
 * Returns a resolver that looks at each folder once. It follows root's links. Another user's link
 * is followed only below its own folder, or to something that this user owns. It does not look into
 * `isShared` folders, which may hang.
 */
export function openResolver(
  isShared: (path: string) => boolean = () => false,
  look: typeof lstatOf = lstatOf,
): (path: string) => RealPath {
  const known = new Map<string, RealPath>();
  const follow = (path: string, depth: number): RealPath => {
    if (path === dirname(path)) return { real: path, links: [] };
    const found = known.get(path) ?? followLast(path, depth);
    known.set(path, found);
    return found;
  };
  const followLast = (path: string, depth: number): RealPath => {
    const parent = follow(dirname(path), depth);
    if (parent.isUnfollowed) return parent;
    const real = join(parent.real, basename(path));
    const stat = isShared(real) ? null : look(real);
    if (!stat?.isSymbolicLink()) return { real, links: parent.links };
    const unfollowed = { real, links: parent.links, isUnfollowed: true } as const;
    const [target, again] = [readLink(real), look(real)];
    // The owner and the target have to be those of the same link.
    const isSteady = again?.ino === stat.ino && again.ctimeMs === stat.ctimeMs;
    if (target === null || !isSteady || depth >= LINKS_MAX) return unfollowed;
    const next = follow(
      target.startsWith("/") ? target : join(parent.real, "/") + target,
      depth + 1,
    );
    if (!isOwn(stat) && !mayLead(real, stat.uid, next, depth)) {
      const end = next.isUnfollowed ? next.end : next.real;
      const way = [...next.links, next.real, end ?? ""].flatMap(listParents);
      return end && way.every((one) => mayEnter(one, stat)) ? { ...unfollowed, end } : unfollowed;
    }
    return { ...next, links: [...new Set([...parent.links, real, ...next.links])] };
  };
  /** By the mode alone. A folder that is missing keeps nothing secret. */
  const mayEnter = (folder: string, { uid, gid }: fs.Stats): boolean => {
    const stat = isShared(folder) ? null : look(folder);
    if (stat === null || stat.uid === uid) return true;
    return (stat.mode & (stat.gid === gid ? 0o010 : 0o001)) !== 0;
  };
  const mayLead = (
    link: string,
    uid: number,
    { real, links }: RealPath,
    depth: number,
  ): boolean => {
    // In a folder like /tmp, whoever has made a link has no rights to what lies beside it.
    const isOwnFolder = ((look(dirname(link))?.mode ?? STICKY) & STICKY) === 0;
    const isTheirs = (path: string): boolean =>
      (isOwnFolder && isBeside(link, path)) || isShared(path) || look(path)?.uid === uid;
    // The links on the way are copied too, so a detour must not choose one.
    const isOnTheWay = (one: string): boolean => isWithin(real, follow(one, depth + 1).real);
    return isTheirs(real) && links.every((one) => isTheirs(one) || isOnTheWay(one));
  };
  return (path) => follow(path, 0);
}

/** True for a path in the folder of a link, such as the release that it selects. */
export function isBeside(link: string, path: string): boolean {
  return !["/", "/var"].includes(dirname(link)) && isWithin(path, dirname(link));
}

/** The place to which a path leads, or the link at which it ends; itself if nothing is there. */
export function realOf(path: string): string {
  return fs.existsSync(path) ? openResolver()(path).real : path;
}

/** The real path, which need not exist. Throws for a link that must not be followed. */
export function placeOf(path: string): string {
  const { real, isUnfollowed } = openResolver()(path);
  if (isUnfollowed) throw new Stopped("badFolder", real);
  return real;
}

/** The same for a path that stands for itself, also if it is a link. */
export function placeOfName(path: string): string {
  return join(placeOf(dirname(path)), basename(path));
}

/**
 * Gives the places of paths. Only their tops are resolved, each once: no link below is followed.
 */
export function openLocator(
  topOf: (path: string) => string | undefined,
  placeOfTop: (top: string) => string = placeOf,
): (path: string) => string {
  const places = new Map<string, string>();
  return (path) => {
    const top = topOf(path) ?? path;
    if (!places.has(top)) places.set(top, placeOfTop(top));
    return `${places.get(top)}${path.slice(top.length)}`;
  };
}

/** Acts on a handle of a real folder. Throws if a link has come into its path. */
export function holdFolder<Result>(folder: string, act: (handle: string, file: number) => Result) {
  return withOpen(folder, O_PATH | fs.constants.O_DIRECTORY, (file) => {
    const handle = `/proc/self/fd/${file}`;
    if (fs.readlinkSync(handle) !== folder) throw new Stopped("changed");
    return namingFolder(folder, () => act(handle, file));
  });
}

/** Gives errors of the system the name of a folder: that of a handle means nothing to people. */
export function namingFolder<Result>(folder: string, act: () => Result): Result {
  try {
    return act();
  } catch (error) {
    const [code, words] = getSystemErrorMap().get(Object(error).errno) ?? [];
    if (code === undefined) throw error;
    throw Object.assign(new Error(`${folder}: ${words}`, { cause: error }), { code, path: folder });
  }
}

/** Acts on a real place while its folder is held. `act` must not follow the last name. */
export function inFolder<Result>(place: string, act: (held: string) => Result): Result {
  return holdFolder(dirname(place), (handle) => act(`${handle}/${basename(place)}`));
}

/** `inFolder` for many places, each folder held once. Null where a place has gone or changed. */
export function inFolders<Item, Result>(
  items: readonly Item[],
  placeOfItem: (item: Item) => string,
  act: (held: string, item: Item) => Result,
): readonly (Result | null)[] {
  const results: (Result | null)[] = items.map(() => null);
  const placed = items.flatMap((item, at) => {
    const place = unlessChanged(() => placeOfItem(item));
    return place === null ? [] : { item, at, place };
  });
  for (const [folder, own] of groupBy(placed, ({ place }) => dirname(place))) {
    const actOnAll = (handle: string): void => {
      for (const { item, at, place } of own)
        results[at] = unlessChanged(() => act(`${handle}/${basename(place)}`, item));
    };
    unlessChanged(() => holdFolder(folder, actOnAll));
  }
  return results;
}

/** Acts on an open file. A new one is for root alone. */
export function withOpen<Result>(path: string, flags: fs.OpenMode, act: (file: number) => Result) {
  const file = fs.openSync(path, flags, 0o600);
  try {
    return act(file);
  } finally {
    fs.closeSync(file);
  }
}

/** Returns a function that lists the folders above a real path which keep other users out. */
export function openGateLister(): (path: string) => readonly ClosedFolder[] {
  const [known, nameOf] = [new Map<string, readonly ClosedFolder[]>([["/", []]]), openOwnerNames()];
  const describe = (path: string): readonly ClosedFolder[] => {
    const stat = lstatOf(path);
    if (stat === null || stat.mode & 0o001) return [];
    return [{ path, mode: stat.mode & 0o777, owner: nameOf(stat) }];
  };
  const listGates = (path: string): readonly ClosedFolder[] => {
    const folder = dirname(path);
    const found = known.get(folder) ?? [...listGates(folder), ...describe(folder)];
    known.set(folder, found);
    return found;
  };
  return listGates;
}

/** For a copy by hand: the real paths with the links to them, and the closed folders above. */
export function findWays(names: readonly string[]) {
  const places = names.map(openResolver()).flatMap(({ real, links }) => [real, ...links]);
  return { paths: [...new Set(places)], gates: places.flatMap(openGateLister()) };
}

/** True for a folder with no link in its path. */
export function isRealFolder(place: string): boolean {
  return [...listParents(place), place].every((path) => lstatOf(path)?.isDirectory());
}

/** Null if the path has gone, or has become something else. */
export function unlessChanged<Result>(act: () => Result): Result | null {
  try {
    return act();
  } catch (error) {
    const isGone = ["ENOENT", "ENOTDIR", "ELOOP", "EISDIR", "EINVAL"].includes(codeOf(error));
    if (isGone || error instanceof Stopped) return null;
    throw error;
  }
}

/** Null for a path that leads nowhere, whatever the reason. */
export function lstatOf(path: string): fs.Stats | null {
  try {
    return fs.lstatSync(path, { throwIfNoEntry: false }) ?? null;
  } catch {
    return null;
  }
}

/** True for what root owns, or the user who runs this program in its place. */
export function isOwn({ uid }: Pick<fs.Stats, "uid">): boolean {
  return uid === 0 || uid === process.geteuid?.();
}
