/** Reads the files of a revision as they are on this host. */

import * as fs from "node:fs";
import { dirname, resolve } from "node:path";
import {
  type FileEntry,
  type FileScope,
  findTop,
  isContent,
  isData,
  isExcluded,
  isInTree,
  REVISION_BYTES_MAX,
  REVISION_FILES_MAX,
  sortEntries,
} from "../../agent/core/deployment/index.ts";
import { openOwnerNames, readLink } from "../../linux/host-checks/index.ts";
import { ENTRIES_MAX, SEED_MAX } from "../inventory/inventory.ts";
import { isUnnameable } from "../plan/content-layout.ts";
import { AccessReader } from "./parent-folders.ts";
import { type Digester, digestAnew, kindOf, readEntry, readLabels } from "./read-entry.ts";
import {
  inFolders,
  LINKS_MAX,
  lstatOf,
  openLocator,
  openResolver,
  unlessChanged,
} from "./real-paths.ts";
import { Stopped } from "./stopped.ts";
import { walk } from "./walk.ts";

/** Gives the real place of each path of a scope. Only its outermost folders may be links. */
export function locateIn(scope: FileScope): (path: string) => string {
  return openLocator((path) => findTop(scope, path));
}

/**
 * Lists the trees of the scope and the named files, with the links and folders on the way to them.
 * With `isLimited`, too much is refused. `outside`: the places of named files that are left out.
 */
export function findFiles(scope: FileScope, names: readonly string[], isLimited: boolean) {
  const [locate, resolvePath] = [locateIn(scope), openResolver()];
  const found = new Map<string, fs.Stats>();
  const [size, trees] = [{ files: 0, bytes: 0 }, new Set(scope.trees)];
  const visit = (path: string, held: string) => {
    if (found.has(path) || isExcluded(scope, path)) return "pass";
    const stat = fs.lstatSync(held, { throwIfNoEntry: false }) ?? null;
    // It must not be left out in silence.
    if (stat === null && isUnnameable(path)) throw new Stopped("notAllowed", path);
    if (stat === null || kindOf(stat) === null) return "pass";
    found.set(path, stat);
    size.files += stat.isDirectory() ? 0 : 1;
    size.bytes += stat.isFile() ? stat.size : 0;
    const isLarge = size.files > REVISION_FILES_MAX || size.bytes > REVISION_BYTES_MAX;
    if (isLimited && isLarge) throw new Stopped("tooLarge", path);
    return stat.isDirectory() && isInTree(scope, path) && !isData(scope, path) ? "enter" : "pass";
  };
  const look = (top: string): fs.Stats | undefined => {
    if (found.has(top) || isExcluded(scope, top)) return found.get(top);
    walk(top, {
      place: locate(top),
      ...(isLimited && { entriesMax: ENTRIES_MAX.site }),
      visit: (path, held) => (path !== top && isContent(scope, path) ? "pass" : visit(path, held)),
    });
    return found.get(top);
  };
  /** The path at which the way leaves the scope, or meets an excluded file; null: it does not. */
  const follow = (name: string, links: number): string | null => {
    const top = findTop(scope, name);
    if (top === undefined || links > LINKS_MAX) return name;
    // The owner of a document root must not be able to hold up the configuration with a link.
    if (!trees.has(top) && resolvePath(top).isUnfollowed) return null;
    const parts = name.slice(top.length).split("/");
    for (let count = 1; count <= parts.length; count++) {
      const path = `${top}${parts.slice(0, count).join("/")}`;
      const stat = look(path);
      if (stat?.isDirectory() === true) continue;
      if (stat?.isSymbolicLink() !== true) return isExcluded(scope, path) ? name : null;
      const { real } = resolvePath(path);
      if (real === locate(path)) return null;
      // The target keeps its written name, unless a `..` after a link makes that mean another
      // place.
      const written = resolve(dirname(path), readLink(locate(path)) ?? "");
      const next = resolvePath(written).real === real ? written : real;
      return follow(resolve(next, ...parts.slice(count)), links + 1);
    }
    return null;
  };
  for (const tree of scope.trees) follow(tree, 0);
  const exits = [...new Set(names)].flatMap((name) => {
    // Whether something exists behind another user's link says nothing, but the link is copied.
    const { isUnfollowed } = resolvePath(resolve(name));
    const exit = isUnfollowed || fs.existsSync(name) ? follow(resolve(name), 0) : null;
    return exit === null || isUnfollowed ? [] : [[name, exit] as const];
  });
  return { found, outside: new Map(exits) };
}

/** Reads what `findFiles` finds. */
export function scanFiles(
  scope: FileScope,
  names: readonly string[],
  { isLimited = false, digest = digestAnew }: { isLimited?: boolean; digest?: Digester } = {},
) {
  const { found, outside } = findFiles(scope, names, isLimited);
  const [nameOf, locate] = [openOwnerNames(), locateIn(scope)];
  const access = new AccessReader(nameOf);
  const labels = readLabels([...found.keys()]);
  const entries = inFolders(
    [...found],
    ([path]) => locate(path),
    (held, [path, stat]) => readEntry(held, stat, nameOf, () => digest(held, locate(path))),
  );
  const files = [...found.keys()].map((path, at): FileEntry => {
    const entry = entries[at];
    if (!entry) throw new Stopped("changed");
    return {
      path,
      ...entry,
      label: labels.get(path) ?? "",
      ...(isInTree(scope, path) && !isData(scope, path) ? {} : { isSingle: true }),
      ...(findTop(scope, path) === path ? access.describeTop(path) : {}),
    };
  });
  return { files: sortEntries(access.withAcls(files, locate)), outside };
}

/** The files of those data folders that are small enough to be copied to a new host. */
export function listSeeds(scope: FileScope): readonly string[] {
  const [locate, room] = [locateIn(scope), { ...SEED_MAX }];
  return (scope.data ?? []).flatMap((top) => {
    const left = { ...room };
    const paths: string[] = [];
    const place = unlessChanged(() => locate(top));
    if (place === null) return [];
    walk(top, {
      ...{ place, entriesMax: room.files, isData: true },
      visit: (path, held) => {
        const stat = lstatOf(held);
        // A link may lead to the logs.
        if (stat === null || (path === top && stat.isSymbolicLink())) return "pass";
        paths.push(path);
        left.files -= 1;
        left.bytes -= stat.isFile() ? stat.size : 0;
        return stat.isDirectory() ? "enter" : "pass";
      },
      onUnread: () => {
        left.files = -1;
        return "stop";
      },
    });
    if (left.files < 0 || left.bytes < 0) return [];
    Object.assign(room, left);
    return paths;
  });
}
