/**
 * The one walk through a tree of the site. It follows no link, also none that appears meanwhile.
 */
import { opendirSync } from "node:fs";
import { basename, dirname } from "node:path";
import { codeOf } from "../../base/index.ts";
import { holdFolder } from "./real-paths.ts";
import { Stopped } from "./stopped.ts";

/** Why the names in a folder are not known. */
export type Unread = "too-many" | "unreadable";

export interface Walk {
  /** The real path of the top, if it goes by another name. */
  readonly place?: string;
  /** Most files and folders. A folder whose names do not fit is not entered. */
  readonly entriesMax?: number;
  /** `held` reaches the path during the call. A folder comes before all that is in it. */
  readonly visit: (path: string, held: string) => "enter" | "pass" | "stop";
  /** Without it, the walk throws for a folder that it cannot read. */
  readonly onUnread?: (folder: string, why: Unread) => "pass" | "stop";
}

/** Visits the top and what lies below it, level by level. What has gone meanwhile is left out. */
export function walk(top: string, given: Walk): void {
  const { place = top, entriesMax = Number.POSITIVE_INFINITY, visit, onUnread = refuse } = given;
  const folders: string[] = [];
  let [room, isStopped] = [entriesMax - 1, false];
  const take = (path: string, held: string): void => {
    const next = visit(path, held);
    if (next === "enter") folders.push(path);
    isStopped ||= next === "stop";
  };
  const read = (folder: string, real: string, act: (handle: string) => Unread | null): void => {
    const why = tryHolding(real, act);
    if (why !== null) isStopped ||= onUnread(folder, why) === "stop";
  };
  read(top, dirname(place), (handle) => {
    take(top, `${handle}/${basename(place)}`);
    return null;
  });
  for (const folder of folders) {
    if (isStopped) return;
    read(folder, place + folder.slice(top.length), (handle) => {
      const names = listNames(handle, room);
      if (typeof names === "string") return names;
      room -= names.length;
      for (const name of names) if (!isStopped) take(`${folder}/${name}`, `${handle}/${name}`);
      return null;
    });
  }
}

/** True for a path with bytes that are not UTF-8. Node.js cannot open it again. */
export function isUnnameable(path: string): boolean {
  return path.includes("\ufffd");
}

/** An error of `act` is passed on. */
function tryHolding(folder: string, act: (handle: string) => Unread | null): Unread | null {
  let isHeld = false;
  try {
    return holdFolder(folder, (handle) => {
      isHeld = true;
      return act(handle);
    });
  } catch (error) {
    if (isHeld) throw error;
    const isGone =
      error instanceof Stopped || ["ENOENT", "ENOTDIR", "ELOOP"].includes(codeOf(error));
    return isGone ? null : "unreadable";
  }
}

/** It stops at the limit, so a folder of any size costs no more than that. */
function listNames(handle: string, room: number): readonly string[] | Unread {
  const names: string[] = [];
  try {
    const folder = opendirSync(handle, { bufferSize: 256 });
    try {
      for (let one = folder.readSync(); one !== null; one = folder.readSync()) {
        if (names.push(one.name) > room) return "too-many";
      }
    } finally {
      folder.closeSync();
    }
  } catch (error) {
    if (codeOf(error) !== "ENOENT") return "unreadable";
  }
  return names.sort();
}

function refuse(folder: string, why: Unread): never {
  if (why === "too-many") throw new Stopped("tooLarge", folder);
  throw new Stopped("failed", `${folder} cannot be read`);
}
