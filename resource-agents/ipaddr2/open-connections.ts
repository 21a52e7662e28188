/** The open TCP connections at some addresses of this host, for draining. */

import { spawn } from "node:child_process";
import { createReadStream, existsSync } from "node:fs";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { canonicalAddress } from "../../base/index.ts";
import { readText } from "../../linux/host-checks/read-files.ts";
import { kernelForms, parseKernelPlace, readConnectionTable } from "./connections.ts";

interface Endpoint {
  readonly ip: string;
  readonly port: number;
}

export interface OpenConnection {
  /** Its address is spelled as the caller spelled it. */
  readonly local: Endpoint;
  readonly remote: Endpoint;
  /**
   * `client`: somebody is being served. `opening`: the handshake is not complete. `spent`: all data
   * was delivered, or the client has stopped answering. `outgoing`: this host has opened it.
   */
  readonly kind: "client" | "opening" | "spent" | "outgoing";
}

/** Local and remote end, state, bytes that are not acknowledged, and retransmissions in a row. */
const SOCKET = /^ *\d+: (\w+):(\w+) (\w+:\w+) (\w\w) (\w+):\w+ \w+:\w+ (\w+) /;
const STATE = { opening: "03", listening: "0A", timeWait: "06" } as const;
/** ESTABLISHED and CLOSE_WAIT. In the other states this host has closed its side. */
const SENDING: readonly string[] = ["01", "08"];
/** So many take 25 s or longer. */
const RETRANSMISSIONS_MAX = 7;

/** The connections that have a socket on this host. */
export async function listSockets(ips: readonly string[]): Promise<OpenConnection[]> {
  const wanted = new Map(ips.flatMap((ip) => kernelForms(ip).map((form) => [form, ip] as const)));
  const found: OpenConnection[] = [];
  for (const table of ["tcp", "tcp6"]) {
    // The kernel shows all listeners first.
    const listening = new Set<string>();
    for await (const lines of readConnectionTable(table)) {
      for (const line of lines) found.push(...parseSocket(line, wanted, listening));
    }
  }
  return found;
}

/** Reads a line of /proc/net/tcp. The port of a listener is added to `listening`. */
export function parseSocket(
  line: string,
  wanted: ReadonlyMap<string, string>,
  listening: Set<string>,
): readonly OpenConnection[] {
  const [, form = "", port = "", far = "", state = "", unsent, tries] = SOCKET.exec(line) ?? [];
  if (state === STATE.listening) listening.add(port);
  const ip = state === STATE.listening || state === STATE.timeWait ? undefined : wanted.get(form);
  const remote = ip === undefined ? null : parseKernelPlace(far);
  if (ip === undefined || remote === null) return [];
  const ends = { local: { ip, port: Number(`0x${port}`) }, remote };
  if (!listening.has(port)) return [{ ...ends, kind: "outgoing" }];
  if (state === STATE.opening) return [{ ...ends, kind: "opening" }];
  // A FIN counts as one byte.
  const hasMore = SENDING.includes(state) || Number(`0x${unsent}`) > 1;
  const isHeard = Number(`0x${tries}`) < RETRANSMISSIONS_MAX;
  return [{ ...ends, kind: hasMore && isHeard ? "client" : "spent" }];
}

// Connections that NAT translates have no socket at the address: ports that podman or docker
// publish, and SNAT.

const TRACKED_TABLE = "/proc/net/nf_conntrack";
const LIST_MAX_MS = 3000;
const IS_OPEN = / (?:ESTABLISHED|SYN_RECV|FIN_WAIT|CLOSE_WAIT) /;
const DIRECTION = / src=(\S+) dst=(\S+) sport=(\d+) dport=(\d+)/g;

/** The connections that the kernel translates to or from the addresses. */
export async function listTranslated(ips: readonly string[]): Promise<OpenConnection[]> {
  if (!Number(readText("/proc/sys/net/netfilter/nf_conntrack_count"))) return [];
  const wanted = new Map(ips.map((ip) => [canonicalAddress(ip), ip]));
  const found: OpenConnection[] = [];
  try {
    for await (const line of createInterface({ input: openTracked() })) {
      found.push(...parseTracked(line, wanted));
    }
  } catch {
    // A huge table is read in part, so that no operation waits for it.
  }
  return found;
}

/** Reads a line of the kernel's table of tracked connections. */
export function parseTracked(
  line: string,
  wanted: ReadonlyMap<string, string>,
): readonly OpenConnection[] {
  const [first, reply] =
    line.includes("tcp ") && IS_OPEN.test(line) ? line.matchAll(DIRECTION) : [];
  if (first === undefined || reply === undefined) return [];
  const ways = [
    ["client", first, reply],
    ["outgoing", reply, first],
  ] as const;
  return ways.flatMap(([kind, [, from = "", to = "", fromPort, toPort], [, answering]]) => {
    const ip = to === answering ? undefined : wanted.get(canonicalAddress(to));
    const remote = { ip: from, port: Number(fromPort) };
    return ip === undefined ? [] : [{ kind, local: { ip, port: Number(toPort) }, remote }];
  });
}

/** Some kernels show the table only to the program `conntrack`, which may not be installed. */
function openTracked(): Readable {
  const signal = AbortSignal.timeout(LIST_MAX_MS);
  if (existsSync(TRACKED_TABLE))
    return createReadStream(TRACKED_TABLE, { encoding: "latin1", signal });
  const words = ["--dump", "--proto", "tcp", "--any-nat"];
  const child = spawn("conntrack", words, { signal, stdio: ["ignore", "pipe", "ignore"] });
  child.on("error", () => {}); // Its output ends, which is the answer.
  return child.stdout;
}

/** Both kinds together. */
export async function listOpenConnections(ips: readonly string[]): Promise<OpenConnection[]> {
  return (await Promise.all([listSockets(ips), listTranslated(ips)])).flat();
}
