/** Reads the files of a server as they are on this host. */

import * as fs from "node:fs";
import { dirname, join, resolve } from "node:path";
import { execaSync } from "execa";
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
import { listFolder, openOwnerNames, statOf } from "../../resource-agents/host-checks/index.ts";
import { SEED_MAX } from "../inventory/index.ts";
import { describeTop, MODE_BITS } from "./parent-folders.ts";
import { digestFile, inFolder, locateIn } from "./revision-store.ts";
import { Stopped } from "./stopped.ts";

/** Links that are followed from one name, as in the kernel. */
const LINKS_MAX = 40;
const ARGUMENTS_MAX = 500;

/**
 * Lists the trees of the scope and the named files, with the links and folders on the way to them.
 * With `isLimited`, too much is refused. `outside`: the places of named files that are left out.
 */
export function findFiles(scope: FileScope, names: readonly string[], isLimited: boolean) {
  const found = new Map<string, fs.Stats>();
  const size = { files: 0, bytes: 0 };
  const visit = (path: string): fs.Stats | undefined => {
    if (found.has(path) || isExcluded(scope, path)) return found.get(path);
    const look = findTop(scope, path) === path ? fs.statSync : fs.lstatSync;
    const stat = look(path, { throwIfNoEntry: false });
    // A name that is not UTF-8 cannot be opened again, and must not be left out in silence.
    if (stat === undefined && path.includes("\ufffd")) throw new Stopped("notAllowed", path);
    if (!stat?.isFile() && !stat?.isDirectory() && !stat?.isSymbolicLink()) return undefined;
    found.set(path, stat);
    size.files += stat.isDirectory() ? 0 : 1;
    size.bytes += stat.isFile() ? stat.size : 0;
    const isLarge = size.files > REVISION_FILES_MAX || size.bytes > REVISION_BYTES_MAX;
    if (isLimited && isLarge) throw new Stopped("tooLarge", path);
    if (!stat.isDirectory() || !isInTree(scope, path) || isData(scope, path)) return stat;
    const inner = fs.readdirSync(path).map((name) => join(path, name));
    for (const one of inner) if (!isContent(scope, one)) visit(one);
    return stat;
  };
  /** The path at which the way leaves the scope, or meets an excluded file; null: it does not. */
  const follow = (name: string, links: number): string | null => {
    const top = findTop(scope, name);
    if (top === undefined || links > LINKS_MAX) return name;
    const parts = name.slice(top.length).split("/");
    for (let count = 1; count <= parts.length; count++) {
      const path = `${top}${parts.slice(0, count).join("/")}`;
      const stat = visit(path);
      if (stat?.isDirectory() === true) continue;
      if (stat?.isSymbolicLink() !== true) return isExcluded(scope, path) ? name : null;
      return follow(
        resolve(dirname(path), fs.readlinkSync(path), ...parts.slice(count)),
        links + 1,
      );
    }
    return null;
  };
  for (const tree of scope.trees) follow(tree, 0);
  const exits = [...new Set(names)].flatMap((name) => {
    const exit = fs.existsSync(name) ? follow(resolve(name), 0) : null;
    return exit === null ? [] : [[name, exit] as const];
  });
  return { found, outside: new Map(exits) };
}

/** Reads what `findFiles` finds. */
export function scanFiles(scope: FileScope, names: readonly string[], isLimited = false) {
  const { found, outside } = findFiles(scope, names, isLimited);
  const nameOf = openOwnerNames();
  const labels = readLabels([...found.keys()]);
  const locate = locateIn(scope);
  const files = [...found].map(([path, stat]): FileEntry => {
    return {
      ...readEntry(locate(path), stat, nameOf),
      path,
      label: labels.get(path) ?? "",
      ...(isInTree(scope, path) && !isData(scope, path) ? {} : { isSingle: true }),
      ...(findTop(scope, path) === path ? describeTop(path, nameOf) : {}),
    };
  });
  return { files: sortEntries(files), outside };
}

/** Reads a real path, without its label. Throws if a link has come into the way. */
export function readEntry(
  place: string,
  stat: fs.Stats,
  nameOf: (stat: fs.Stats) => string,
): FileEntry {
  const kind = stat.isFile() ? "file" : stat.isDirectory() ? "folder" : "link";
  const content = inFolder(place, (held) =>
    kind === "file" ? digestFile(held) : kind === "link" ? fs.readlinkSync(held) : "",
  );
  return {
    path: place,
    kind,
    content,
    mode: stat.mode & MODE_BITS,
    owner: nameOf(stat),
    label: "",
  };
}

/** The files of those data folders that are small enough to be copied to a new host. */
export function listSeeds({ data = [] }: FileScope): readonly string[] {
  let used = { files: 0, bytes: 0 };
  return data.flatMap((top) => {
    const [size, paths] = [{ ...used }, [top]];
    for (const path of paths) {
      const stat = path === top ? statOf(top) : fs.lstatSync(path, { throwIfNoEntry: false });
      size.files += 1;
      size.bytes += stat?.isFile() ? stat.size : 0;
      if (size.files > SEED_MAX.files || size.bytes > SEED_MAX.bytes) return [];
      for (const name of stat?.isDirectory() ? listFolder(path) : []) paths.push(join(path, name));
    }
    used = size;
    return paths;
  });
}

/** The place to which a path leads; itself if nothing is there. */
export function realOf(path: string): string {
  return fs.existsSync(path) ? fs.realpathSync(path) : path;
}

/** True where files have SELinux labels. */
export function hasLabels(): boolean {
  return fs.existsSync("/sys/fs/selinux/enforce");
}

/** The output of a command that is run for any number of paths. Node.js cannot reach labels. */
export function runForAll(
  words: readonly string[],
  paths: readonly string[],
  reject = true,
): string {
  const [command = "", ...options] = words;
  let output = "";
  for (let at = 0; at < paths.length; at += ARGUMENTS_MAX) {
    const some = paths.slice(at, at + ARGUMENTS_MAX);
    output += execaSync(command, [...options, "--", ...some], {
      stripFinalNewline: false,
      reject,
    }).stdout;
  }
  return output;
}

/** The type alone: the user of a label differs with the program that made the file. */
export function readLabels(paths: readonly string[]): ReadonlyMap<string, string> {
  // A path that has gone meanwhile is an error for stat, which goes on with the others.
  const text = hasLabels() ? runForAll(["stat", String.raw`--printf=%C %n\0`], paths, false) : "";
  const found = [...text.matchAll(/(\S+) ([^\0]*)\0/g)];
  return new Map(found.map(([, label = "", path = ""]) => [path, label.split(":")[2] ?? ""]));
}
