import { closeSync, openSync } from "node:fs";
import { readListenRows } from "../../../resource-agents/host-checks/index.ts";

/** Local and remote address, state LISTEN, two queues, two timers, two counters, the inode. */
const ROW = /: \S+ \S+ 0A [0-9A-F]{8}:([0-9A-F]{8}) \S+ \S+ +[0-9]+ +[0-9]+ ([0-9]+) /;
/** A listening socket with connections that have not been accepted yet. */
const ANY_WAITING = / 0A [0-9A-F]{8}:0*[1-9A-F]/;

/** The sockets that listen, by /proc/net/tcp or tcp6. The file stays open. */
export class ListenTable {
  readonly #file: number | null;
  #wantedBytes = 0;

  constructor(path: string) {
    this.#file = openOrNull(path);
  }

  /** Selects the sockets to poll; returns the given inodes that are in this table. */
  choose(inodes: ReadonlySet<string>): readonly string[] {
    const text = this.#read();
    const found: string[] = [];
    this.#wantedBytes = 0;
    let end = 0;
    for (const line of text.split("\n")) {
      end += line.length + 1;
      const inode = ROW.exec(line)?.[2];
      if (inode === undefined || !inodes.has(inode)) continue;
      found.push(inode);
      this.#wantedBytes = end;
    }
    return found;
  }

  /** Inodes of sockets whose connections wait to be accepted. */
  findWaiting(): readonly string[] {
    if (this.#wantedBytes === 0) return [];
    const text = this.#read(this.#wantedBytes);
    if (!ANY_WAITING.test(text)) return [];
    return text.split("\n").flatMap((line) => {
      const [, queue = "0", inode = ""] = ROW.exec(line) ?? [];
      return Number.parseInt(queue, 16) > 0 ? [inode] : [];
    });
  }

  close(): void {
    if (this.#file !== null) closeSync(this.#file);
  }

  /** Reads up to the first row that is not listening, or up to `limitBytes`. */
  #read(limitBytes?: number): string {
    return this.#file === null ? "" : readListenRows(this.#file, limitBytes);
  }
}

function openOrNull(path: string): number | null {
  try {
    return openSync(path, "r");
  } catch {
    return null; // A kernel without that family.
  }
}
