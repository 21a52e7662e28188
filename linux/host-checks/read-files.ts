/** Reads of files that may be missing or unreadable, such as those of a process that has ended. */
import {
  closeSync,
  existsSync,
  lstatSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  type Stats,
  statSync,
} from "node:fs";
import { isShortage } from "../../base/index.ts";
import type { LoadedServer } from "../loaded-server.ts";

/** The text of a file; "" when it cannot be read. */
export function readText(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

/** False while this process lacks file descriptors. What it reads then must not be cached. */
export function canOpenFiles(): boolean {
  try {
    closeSync(openSync("/dev/null", "r"));
    return true;
  } catch (error) {
    return !isShortage(error);
  }
}

/** The names in a folder; empty when it cannot be read. */
export function listFolder(path: string): string[] {
  try {
    // Most folders of drop-ins do not exist, and an exception costs ten times the question.
    return existsSync(path) ? readdirSync(path) : [];
  } catch {
    return [];
  }
}

/** The target of a symbolic link; null when the path is missing or is not a link. */
export function readLink(path: string): string | null {
  try {
    return readlinkSync(path);
  } catch {
    return null;
  }
}

/** Null for a path that leads nowhere, whatever the reason, such as a file in place of a folder. */
export function statOf(path: string): Stats | null {
  try {
    return statSync(path, { throwIfNoEntry: false }) ?? null;
  } catch {
    return null;
  }
}

/** The kernel counts the age of a process in coarse steps. */
const AGE_ERROR_MS = 50;

/** Stamps of files and folders by path. A stamp changes whenever the content does. */
export type FileStamps = ReadonlyMap<string, string | null>;

/**
 * A stamp that changes with the content of a file: inode, times and size. Null when the file is
 * missing or cannot be reached. It includes ctime, because a replacement may have an older mtime.
 */
export function stampFile(path: string): string | null {
  const stat = statOf(path);
  return stat === null ? null : `${stat.ino} ${stat.mtimeMs} ${stat.ctimeMs} ${stat.size}`;
}

/** Stamps of several files and folders; links are followed. */
export function stampFiles(paths: Iterable<string>): FileStamps {
  return new Map([...new Set(paths)].map((path) => [path, stampFile(path)]));
}

/** True while all files and folders are the same as when they were stamped. */
export function areUnchanged(stamps: FileStamps): boolean {
  for (const [path, known] of stamps) if (stampFile(path) !== known) return false;
  return true;
}

/** True for a file or folder that has not changed since this time, or that is not there. */
export function isOlder(path: string, atMs: number): boolean {
  const stat = statOf(path);
  return stat === null || stat.ctimeMs < atMs;
}

/** True if a file, or the link to it, was touched after a running server read it. */
export function isTouched(loaded: LoadedServer, path: string): boolean {
  const stat = loaded.readAtOnce.includes(path) ? null : statOf(path);
  if (stat === null) return false;
  const link = lstatSync(path, { throwIfNoEntry: false }) ?? stat;
  const readAtMs = loaded.readAtStart.includes(path) ? loaded.startedAtWallMs : loaded.atWallMs;
  return Math.max(stat.ctimeMs, link.ctimeMs) > readAtMs + AGE_ERROR_MS;
}

/** By its release file: Enterprise Linux may have dpkg too, which owns nothing there. */
export function isDebian(): boolean {
  return existsSync("/etc/debian_version");
}
