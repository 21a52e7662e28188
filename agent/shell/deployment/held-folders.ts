/**
 * Root's access to folders that other users may own. Such a user can turn any name in them into a
 * link at any time, so a path that was checked a moment ago proves nothing.
 */
import * as fs from "node:fs";
import { basename, dirname } from "node:path";
import { getSystemErrorMap } from "node:util";
import { type FileScope, findTop } from "../../core/deployment/index.ts";
import { Stopped } from "./stopped.ts";

/** Flags that open the name itself. They refuse a link, and do not wait for a pipe. */
export const ITSELF = fs.constants.O_RDONLY | fs.constants.O_NOFOLLOW | fs.constants.O_NONBLOCK;

/** Gives the true place of each path of a scope. Only root's links may lead to its folders. */
export function locateIn(scope: FileScope): (path: string) => string {
  const tops = new Map<string, string>();
  return (path) => {
    const top = findTop(scope, path) ?? path;
    if (!tops.has(top)) tops.set(top, followOwnLinks(top));
    return `${tops.get(top)}${path.slice(top.length)}`;
  };
}

/** Acts on a true place while its folder is held open. `act` must not follow the last name. */
export function inFolder<Result>(place: string, act: (held: string) => Result): Result {
  return withOpen(dirname(place), fs.constants.O_DIRECTORY, (folder) => {
    const handle = `/proc/self/fd/${folder}`;
    if (fs.readlinkSync(handle) !== dirname(place)) throw new Stopped("changed");
    try {
      return act(`${handle}/${basename(place)}`);
    } catch (error) {
      // The system's message names the handle, which means nothing to people.
      const [code, words] = getSystemErrorMap().get(Object(error).errno) ?? [];
      if (code === undefined) throw error;
      const path = dirname(place);
      throw Object.assign(new Error(`${path}: ${words}`, { cause: error }), { code, path });
    }
  });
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

function followOwnLinks(path: string): string {
  if (path === "/") return "";
  const place = `${followOwnLinks(dirname(path))}/${basename(path)}`;
  const stat = fs.lstatSync(place, { throwIfNoEntry: false });
  if (stat?.isSymbolicLink() !== true) return place;
  if (stat.uid !== 0 && stat.uid !== process.geteuid?.()) throw new Stopped("badFolder", place);
  return fs.realpathSync(place);
}
