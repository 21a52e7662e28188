/**
 * Notices clients that connect to an address of this host. They prove that the network has followed
 * a takeover, even if the gateway answers no ARP request.
 */

import { parseKernelPlace } from "../../../resource-agents/index.ts";
import { canonicalIp } from "../hints/index.ts";

/** A client counts for this long, and an older reading of the table is not compared with. */
const RECENT_MS = 2000;
/** States in /proc/net/tcp without a finished handshake: SYN_SENT, SYN_RECV, CLOSE and LISTEN. */
const UNCONNECTED: ReadonlySet<string> = new Set(["02", "03", "07", "0A"]);

export interface ClientPorts {
  /** The lines of /proc/net/tcp and tcp6, in portions. */
  readonly readTables: () => AsyncIterable<readonly string[]>;
  /** False for this host, its peer, and machines that do not come over one of these interfaces. */
  readonly isClient: (ip: string, nics: readonly string[]) => boolean;
  /** A monotonic clock, in milliseconds. */
  readonly now: () => number;
}

/**
 * Compares one reading of the kernel's connections with the next. An open connection alone proves
 * nothing: it may be left from an earlier time in which this host served.
 */
export class NewClients {
  readonly #ports: ClientPorts;
  #last: { readonly connections: ReadonlySet<string>; readonly at: number } | null = null;
  #foundAt = Number.NEGATIVE_INFINITY;

  constructor(ports: ClientPorts) {
    this.#ports = ports;
  }

  /** True if a client has connected to one of these addresses since a recent call. */
  async hasAny(places: readonly { readonly ip: string; readonly nic: string }[]): Promise<boolean> {
    const { readTables, isClient, now } = this.#ports;
    if (now() - this.#foundAt < RECENT_MS) return true;
    const before = this.#last !== null && now() - this.#last.at < RECENT_MS ? this.#last : null;
    const ips = new Set(places.map(({ ip }) => canonicalIp(ip)));
    const nics = places.map(({ nic }) => nic);
    const connections = new Set<string>();
    for await (const lines of readTables()) {
      for (const { key, client } of lines.flatMap((line) => parseConnection(line, ips) ?? [])) {
        if (before?.connections.has(key) === false && isClient(client, nics)) {
          [this.#last, this.#foundAt] = [null, now()];
          return true;
        }
        connections.add(key);
      }
    }
    this.#last = { connections, at: now() };
    return false;
  }
}

/** Null: the line is no connection to one of these addresses. */
function parseConnection(line: string, ips: ReadonlySet<string>) {
  const [, local = "", remote = "", state = ""] = line.trim().split(/\s+/, 4);
  const here = UNCONNECTED.has(state) ? null : parseKernelPlace(local);
  const there = here !== null && ips.has(canonicalIp(here.ip)) ? parseKernelPlace(remote) : null;
  return there && { key: `${local} ${remote}`, client: canonicalIp(there.ip) };
}
