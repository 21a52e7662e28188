/** SQLite files: how they are recognized, and read while a server writes to them. */
import { readSync, type Stats } from "node:fs";
import { withPlainFile } from "./read-entry.ts";
import { inFolder, unlessChanged } from "./real-paths.ts";

/** See https://www.sqlite.org/fileformat.html: the header, and the smallest size of a page. */
const HEADER = Buffer.from("SQLite format 3\0");
const PAGE_BYTES_MIN = 512;
const READS_MAX = 50;

/** The usual names of a database and of its journals. */
export const DATABASE_NAME = /\.(?:sqlite3?|db)(?:-wal|-shm|-journal)?$/;

/** True for a database, whatever its name. A new one is still empty. `place` is a real path. */
export function isDatabase(place: string, stat: Stats | null): boolean {
  if (!stat?.isFile() || stat.size % PAGE_BYTES_MIN !== 0) return false;
  if (stat.size === 0) return /\.(?:sqlite3?|db)$/.test(place);
  const start = Buffer.alloc(HEADER.length);
  const read = (file: number) => readSync(file, start, 0, start.length, 0);
  unlessChanged(() => inFolder(place, (held) => withPlainFile(held, read)));
  return start.equals(HEADER);
}

/**
 * The contents of a database and of its journals at one moment, as a crash would leave them. SQLite
 * recovers from that state. `read` gives null for a missing file. Null: they have never been still.
 */
export function readAtRest(paths: readonly string[], read: (path: string) => Buffer | null) {
  let before = paths.map(read);
  for (let count = 1; count < READS_MAX; count++) {
    const [former, now] = [before, paths.map(read)];
    const isSame = (one: Buffer | null, at: number): boolean => {
      const other = former[at] ?? null;
      return one === null || other === null ? one === other : one.equals(other);
    };
    if (now.every(isSame)) return now;
    before = now;
  }
  return null;
}
