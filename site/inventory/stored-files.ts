/** Lists the files that fill a place of data. Caches, logs, sessions and empty files do not. */
import { readSync, type Stats } from "node:fs";
import { isDatabase } from "../files/databases.ts";
import { withPlainFile } from "../files/read-entry.ts";
import { inFolder, lstatOf, unlessChanged } from "../files/real-paths.ts";
import { walk } from "../files/walk.ts";
import { isDisposableFile, isDisposableFolder } from "./store-names.ts";

/** Most files and folders that are read in one place. */
const PLACE_ENTRIES_MAX = 20_000;
/** A larger database is taken to have rows. */
const EMPTY_DATABASE_MAX_BYTES = 2 ** 20;
/** See https://www.sqlite.org/fileformat.html: the kinds of leaf pages, and the log's headers. */
const LEAF_PAGES = [0x0a, 0x0d];
const LOG_HEADER_BYTES = { file: 32, frame: 24 };

export interface DataFile {
  readonly path: string;
  readonly stat: Stats;
  readonly isDatabase: boolean;
}

/**
 * The paths that may be files of data, and the folders that were read. `isPastLimit`: there are
 * more. `isLeftOut` is asked for each path below the top.
 */
export function listDataPaths(top: string, isLeftOut: (path: string) => boolean) {
  const [files, folders]: [string[], string[]] = [[], []];
  let isPastLimit = false;
  walk(top, {
    ...{ entriesMax: PLACE_ENTRIES_MAX, isData: true },
    visit: (path, held, isFile) => {
      if (path !== top && isLeftOut(path)) return "pass";
      const stat = isFile ? null : lstatOf(held);
      if ((isFile || stat?.isFile()) && !isDisposableFile(path)) files.push(path);
      if (!stat?.isDirectory() || (path !== top && isDisposableFolder(path))) return "pass";
      folders.push(path);
      return "enter";
    },
    onUnread: (_folder, why) => {
      isPastLimit ||= why === "too-many";
      return "pass";
    },
  });
  return { files, folders, isPastLimit };
}

/** Null for a file that has gone or is empty, and for a database without a row. */
export function readDataFile(path: string): DataFile | null {
  const stat = lstatOf(path);
  if (!stat?.isFile() || stat.size === 0) return null;
  if (!isDatabase(path, stat)) return { path, stat, isDatabase: false };
  return hasRows(path, stat) ? { path, stat, isDatabase: true } : null;
}

/** The first bytes of a file; none if it has gone. */
export function readStart(path: string, bytesMax: number): Buffer {
  const read = (file: number, size: number): Buffer => {
    const start = Buffer.alloc(Math.min(size, bytesMax));
    return start.subarray(0, readSync(file, start, 0, start.length, 0));
  };
  const found = unlessChanged(() => inFolder(path, (held) => withPlainFile(held, read)));
  return found ?? Buffer.alloc(0);
}

/** An application makes its tables at its first start, on the standby too. */
function hasRows(path: string, { size }: Stats): boolean {
  const log = `${path}-wal`;
  const logBytes = lstatOf(log)?.size ?? 0;
  if (size + logBytes > EMPTY_DATABASE_MAX_BYTES) return true;
  const main = readStart(path, size);
  if (main.length < size) return true;
  // The value 1 stands for 65,536, and no page is smaller than 512 bytes.
  const pageBytes = main.readUInt16BE(16) < 512 ? 65_536 : main.readUInt16BE(16);
  // The first page, which has the schema, begins with the file's header and so is no such leaf.
  const hasLeaf = (bytes: Buffer, first: number, step: number): boolean => {
    for (let at = first; at + pageBytes <= bytes.length; at += step)
      if (LEAF_PAGES.includes(bytes.readUInt8(at)) && bytes.readUInt16BE(at + 3) > 0) return true;
    return false;
  };
  if (hasLeaf(main, 0, pageBytes)) return true;
  const { file, frame } = LOG_HEADER_BYTES;
  return logBytes > 0 && hasLeaf(readStart(log, logBytes), file + frame, frame + pageBytes);
}
