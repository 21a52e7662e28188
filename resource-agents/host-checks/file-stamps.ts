import { statOf } from "./read-files.ts";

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
