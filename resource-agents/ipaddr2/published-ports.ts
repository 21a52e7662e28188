/** Connections to ports that DNAT publishes, as podman and docker do. They have no socket here. */

import { createReadStream, existsSync } from "node:fs";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { execa } from "execa";
import { isSameAddress } from "../../base/index.ts";

const TABLE = "/proc/net/nf_conntrack";
const LIST_MAX_MS = 5000;
/** The state, the address that the client has connected to, and the one that answers. */
const TRACKED =
  /\btcp +6 \d+ (?:ESTABLISHED|SYN_RECV|FIN_WAIT|CLOSE_WAIT) src=\S+ dst=(\S+) .*?src=(\S+)/;

/** The number of open TCP connections to these addresses that the kernel passes on to others. */
export async function countPublished(ips: readonly string[]): Promise<number> {
  let count = 0;
  try {
    for await (const line of createInterface({ input: openTable() })) {
      count += Number(isPublishedAt(line, ips));
    }
  } catch {
    // A kernel that tracks no connections translates none.
  }
  return count;
}

/** True for a line of the kernel's table that is such a connection. */
export function isPublishedAt(line: string, ips: readonly string[]): boolean {
  const [, asked = "", answering = ""] = TRACKED.exec(line) ?? [];
  return asked !== answering && ips.some((ip) => isSameAddress(ip, asked));
}

/** Some kernels show the table only to the program `conntrack`, which may not be installed. */
function openTable(): Readable {
  if (existsSync(TABLE)) return createReadStream(TABLE, "latin1");
  const options = { timeout: LIST_MAX_MS, buffer: false, reject: false, cleanup: false } as const;
  return execa("conntrack", ["--dump", "--proto", "tcp", "--dst-nat"], options).stdout;
}
