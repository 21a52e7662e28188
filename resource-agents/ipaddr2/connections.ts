/** TCP connections of this host, by the kernel's tables in /proc/net. */
import { createReadStream } from "node:fs";
import { isIPv6 } from "node:net";
import { inRounds } from "../../linux/in-rounds.ts";

/** States in which the other side still expects something: RFC 793, numbered as the kernel does. */
const OPEN_STATES: ReadonlySet<string> = new Set([
  "01", // ESTABLISHED
  "03", // SYN_RECV
  "04", // FIN_WAIT1
  "08", // CLOSE_WAIT
  "09", // LAST_ACK
  "0B", // CLOSING
]);

/** Those of the addresses to which a connection is open. */
const findConnected = inRounds(async (ips: readonly string[]) => {
  const found = await Promise.all(["tcp", "tcp6"].map((name) => findOpenIn(name, ips)));
  return new Set(found.flat());
});

/** True while a connection to this address of this host is open. False if that cannot be read. */
export async function hasConnections(ip: string): Promise<boolean> {
  return (await findConnected(ip)).has(ip);
}

/** True for a line of /proc/net/tcp that is an open connection to one of these addresses. */
export function isOpenAt(line: string, wanted: ReadonlySet<string>): boolean {
  const [, local = "", , state = ""] = line.trim().split(/\s+/);
  return OPEN_STATES.has(state) && wanted.has(local.slice(0, local.indexOf(":")));
}

/**
 * The forms in which the kernel writes an address there: 32-bit words in network order, each
 * printed as a little-endian number. An IPv4 address also appears in its mapped form in IPv6
 * sockets.
 */
export function kernelForms(ip: string): readonly string[] {
  const v6 = isIPv6(ip);
  const words = v6 ? wordsOfV6(ip) : [bytesOfV4(ip)];
  const text = words.map((bytes) => hex(bytes.toReversed())).join("");
  return v6 ? [text] : [text, `0000000000000000FFFF0000${text}`];
}

/** Reads `ADDRESS:PORT` in that form; a mapped address becomes one of IPv4. Null: it is none. */
export function parseKernelPlace(text: string): { ip: string; port: number } | null {
  const form = /^(?:(?:0{16}FFFF0000)?([0-9A-F]{8})|([0-9A-F]{32})):([0-9A-F]{4})$/;
  const [, four, six, port = ""] = form.exec(text) ?? [];
  if (port === "") return null;
  const bytes = Buffer.from(four ?? six ?? "", "hex").swap32();
  const ip = four ? bytes.join(".") : bytes.toString("hex").replace(/(.{4})(?!$)/g, "$1:");
  return { ip, port: Number.parseInt(port, 16) };
}

/** Stops once every address is found. */
async function findOpenIn(table: string, ips: readonly string[]): Promise<readonly string[]> {
  const wanted = new Set(ips.flatMap(kernelForms));
  const found: string[] = [];
  for await (const lines of readConnectionTable(table)) {
    for (const line of lines) {
      if (!isOpenAt(line, wanted)) continue;
      const open = ips.filter((ip) => isOpenAt(line, new Set(kernelForms(ip))));
      for (const form of open.flatMap(kernelForms)) wanted.delete(form);
      found.push(...open);
    }
    if (wanted.size === 0) break;
  }
  return found;
}

/** The kernel answers each read with one page, and a larger buffer would be garbage each time. */
const BY_PAGE = { encoding: "latin1", highWaterMark: 4096 } as const;

/** Streams the table: it may have hundreds of thousands of rows. */
export async function* readConnectionTable(table: string): AsyncGenerator<readonly string[]> {
  let rest = "";
  try {
    for await (const text of createReadStream(`/proc/net/${table}`, BY_PAGE)) {
      const lines = `${rest}${text}`.split("\n");
      rest = lines.pop() ?? "";
      yield lines;
    }
  } catch {
    // A kernel without IPv6 has no tcp6.
  }
}

function bytesOfV4(ip: string): readonly number[] {
  return ip.split(".").map(Number);
}

function wordsOfV6(ip: string): readonly (readonly number[])[] {
  const [head = "", tail] = ip.split("::");
  const groups = (text: string): readonly number[] =>
    text === "" ? [] : text.split(":").map((group) => Number.parseInt(group, 16));
  const before = groups(head);
  const after = groups(tail ?? "");
  const middle = tail === undefined ? 0 : 8 - before.length - after.length;
  const all = [...before, ...Array<number>(middle).fill(0), ...after];
  return [0, 2, 4, 6].map((at) => {
    const [high = 0, low = 0] = all.slice(at, at + 2);
    return [high >> 8, high & 255, low >> 8, low & 255];
  });
}

function hex(bytes: readonly number[]): string {
  return bytes.map((byte) => byte.toString(16).toUpperCase().padStart(2, "0")).join("");
}
