import { closeSync, openSync, readSync } from "node:fs";

/** The names of the counters of TCP, and in the next line their values. */
const COUNTERS = /^Tcp: (.*)\nTcp: (.*)$/m;
const FILE_BYTES_MAX = 8192;

/**
 * Number of client connections that the kernel has completed, over IPv4 and IPv6 together. Reading
 * it takes a small part of the time that a table of sockets takes. The file stays open.
 */
export class ConnectionCount {
  readonly #file: number | null;
  readonly #bytes = Buffer.allocUnsafe(FILE_BYTES_MAX);

  constructor() {
    try {
      this.#file = openSync("/proc/net/snmp", "r");
    } catch {
      this.#file = null;
    }
  }

  /** The counter as text; null if the kernel does not provide it. */
  read(): string | null {
    if (this.#file === null) return null;
    const length = readSync(this.#file, this.#bytes, 0, FILE_BYTES_MAX, 0);
    const [, names = "", values = ""] =
      COUNTERS.exec(this.#bytes.toString("latin1", 0, length)) ?? [];
    return values.split(" ")[names.split(" ").indexOf("PassiveOpens")] ?? null;
  }

  close(): void {
    if (this.#file !== null) closeSync(this.#file);
  }
}
