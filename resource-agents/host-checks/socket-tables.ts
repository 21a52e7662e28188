/**
 * Reads what /proc says of sockets, and no more of it than is needed: a load balancer has so many
 * connections that reading all of them would hold up this process for seconds.
 */

import { type Dir, opendirSync, readSync } from "node:fs";
import { readLink } from "./read-files.ts";

const CHUNK_BYTES = 4096;
/** A remote port, and a state that is not 0A, LISTEN. */
const CONNECTION = /:[0-9A-F]{4} (?!0A)[0-9A-F]{2} /;
/**
 * Only this many open files of a process are read: a server opens its ports before clients come.
 */
const FILES_MAX = 4096;

/**
 * Reads /proc/net/tcp or tcp6 from its beginning, where the sockets that listen are, until the
 * connections begin or `limitBytes` are read. The text may end within a row.
 */
export function readListenRows(file: number, limitBytes = Number.POSITIVE_INFINITY): string {
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  let text = "";
  while (text.length < limitBytes) {
    const wanted = Math.min(CHUNK_BYTES, limitBytes - text.length);
    const part = chunk.toString("latin1", 0, readSync(file, chunk, 0, wanted, text.length));
    text += part;
    if (part === "" || CONNECTION.test(part)) break;
  }
  return text;
}

/** Inodes of the sockets of a process, by the numbers of its files; none once it has ended. */
export function* socketsOf(pid: number): Generator<string> {
  const path = `/proc/${pid}/fd`;
  let folder: Dir | null = null;
  try {
    // `readdirSync` would read all names, and put 10000 before 3.
    folder = opendirSync(path);
    for (let count = 0; count < FILES_MAX; count++) {
      const entry = folder.readSync();
      if (entry === null) return;
      const target = readLink(`${path}/${entry.name}`) ?? "";
      const inode = /^socket:\[([0-9]+)\]$/.exec(target)?.[1];
      if (inode !== undefined) yield inode;
    }
  } catch {
    // It has ended meanwhile.
  } finally {
    folder?.closeSync();
  }
}
