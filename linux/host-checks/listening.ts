import {
  closeSync,
  type Dir,
  existsSync,
  opendirSync,
  openSync,
  readdirSync,
  readlinkSync,
  readSync,
} from "node:fs";
import { endianness } from "node:os";
import { codeOf, type Obstacle, overridePath, shellWord } from "../../base/index.ts";
import { blocks, warns } from "../obstacles.ts";
import { plainAddress, showHostPort } from "./local-addresses.ts";
import { readLink, readText } from "./read-files.ts";
import { handoverUnitOf, isUnitActive, unitOfProcess } from "./systemd-units.ts";

const STATE_LISTEN = "0A";
const TABLES = [
  { path: "/proc/net/tcp", wordsExpected: 1 },
  { path: "/proc/net/tcp6", wordsExpected: 4 },
] as const;

/** A TCP socket that listens. `ip` is `0.0.0.0` or `::` when it does so on all addresses. */
export interface ListeningSocket {
  readonly ip: string;
  readonly port: number;
  readonly inode: string;
}

/** A place where a server wants to listen. `ip` null: on all addresses of both families. */
export interface WantedPort {
  readonly ip: string | null;
  readonly port: number;
  /** True: a socket on `::` is made without the IPv4 addresses. False by default. */
  readonly isIpv6Only?: boolean;
}

export interface SocketOwner {
  readonly pid: number;
  readonly name: string;
}

/** The kernel fills a page at a time, with whole rows. */
const CHUNK_BYTES = 4096;
const ROW_MAX_BYTES = 512;
/** A remote port, and a state that is not 0A, LISTEN. */
const CONNECTION = /:[0-9A-F]{4} (?!0A)[0-9A-F]{2} /;
/**
 * Only this many open files of a process are read: a server opens its ports before clients come.
 */
const FILES_MAX = 4096;

/** The listening TCP sockets of this network namespace, from the kernel's own tables. */
export function readListening(): ListeningSocket[] {
  return TABLES.flatMap(({ path }) => {
    try {
      return parseListening(readTable(path));
    } catch {
      return []; // A kernel without that family.
    }
  });
}

/** The ports of the UDP sockets that have no peer, by the address that they are bound to. */
export function readUdpSockets(): Pick<ListeningSocket, "ip" | "port">[] {
  const tables = ["/proc/net/udp", "/proc/net/udp6"].map(readText).join("\n");
  return [...tables.matchAll(/^ *\d+: (\w+):(\w{4}) 0+:0000 /gm)].map(([, ip = "", port = ""]) => {
    return { ip: parseHexAddress(ip) ?? "", port: Number.parseInt(port, 16) };
  });
}

function readTable(path: string): string {
  const file = openSync(path, "r");
  try {
    return readListenRows(file);
  } finally {
    closeSync(file);
  }
}

/** Parses /proc/net/tcp or tcp6. An IPv4 address inside of IPv6 is shown as the IPv4 one. */
export function parseListening(text: string): ListeningSocket[] {
  return text.split("\n").flatMap((line) => {
    const [, local = "", , state, , , , , , inode = ""] = line.trim().split(/\s+/);
    const [hexIp = "", hexPort = ""] = local.split(":");
    const ip = state === STATE_LISTEN ? parseHexAddress(hexIp) : null;
    return ip === null ? [] : [{ ip, port: Number.parseInt(hexPort, 16), inode }];
  });
}

/** True when a socket that listens keeps another from doing so at the wanted place. */
export function isInTheWay(socket: ListeningSocket, wantedPort: WantedPort): boolean {
  const { ip, port, isIpv6Only = false } = wantedPort;
  if (socket.port !== port || (isIpv6Only && isV4(socket.ip))) return false;
  // A socket on :: has the IPv4 addresses too, unless it was made without; that cannot be seen.
  if (ip === null || socket.ip === "::") return true;
  const wanted = plainAddress(ip);
  if (wanted === socket.ip || wanted === "::") return true;
  const isWantedV4 = !wanted.includes(":");
  return isWantedV4 && (socket.ip === "0.0.0.0" || (wanted === "0.0.0.0" && isV4(socket.ip)));
}

/**
 * The processes that have the socket open; empty when its owner is not visible. A server's main
 * process comes first, because ending a worker frees no port. It need not have the lowest id.
 */
export function findSocketOwners(inode: string): SocketOwner[] {
  const pids = readdirSync("/proc")
    .filter((name) => /^[1-9][0-9]*$/.test(name))
    .map(Number)
    .filter((pid) => hasSocket(pid, inode));
  const parentOf = (pid: number): number =>
    Number(/^PPid:\t(\d+)$/m.exec(readText(`/proc/${pid}/status`))?.[1]);
  const workers = new Set(pids.filter((pid) => pids.includes(parentOf(pid))));
  return [...pids.filter((pid) => !workers.has(pid)), ...workers].map((pid) => ({
    pid,
    name: readText(`/proc/${pid}/comm`).trim() || "process",
  }));
}

/**
 * Finds what is in the way of a server's ports. `isOwn` is true for the server's own processes,
 * which may hold them. The processes of the host are searched only when something is in the way
 * that its running parent does not hold, because a busy server has thousands of open files.
 */
export function checkPorts(
  wanted: readonly WantedPort[],
  isOwn: (pid: number) => boolean,
  parentPid?: number,
): Obstacle[] {
  const ofParent = new Set(parentPid === undefined ? [] : socketsOf(parentPid));
  const sockets = readListening().filter(({ inode }) => !ofParent.has(inode));
  return wanted.flatMap((each) => {
    for (const socket of sockets.filter((one) => isInTheWay(one, each))) {
      const owners = findSocketOwners(socket.inode);
      if (owners.some(({ pid }) => isOwn(pid))) continue;
      if (owners.length === 0 ? !isListening(socket) : owners.every(isEnding)) continue;
      const [first] = owners;
      const holder = first === undefined ? "another process" : `${first.name} (${first.pid})`;
      const place = each.ip === null ? `port ${each.port}` : showHostPort(each.ip, each.port);
      const problem = `${place}: taken by ${holder}, expected it to be free`;
      const look = `ss -ltnp 'sport = :${each.port}'`;
      const end = first === undefined ? null : endOf(first);
      return [blocks(problem, end ?? look, { code: "port-taken", onlyShows: end === null })];
    }
    return [];
  });
}

/**
 * Finds a second program that listens where a running server does. SO_REUSEPORT allows that, and
 * the kernel then shares the clients between both. `listOwn` names the server's processes.
 */
export function checkSharedPorts(listOwn: () => readonly number[]): Obstacle[] {
  const sockets = readListening();
  const twinsOf = ({ ip, port, inode }: ListeningSocket): ListeningSocket[] =>
    sockets.filter((one) => one.ip === ip && one.port === port && one.inode !== inode);
  const shared = sockets.filter((socket) => twinsOf(socket).length > 0);
  if (shared.length === 0) return [];
  const own = new Set(listOwn().flatMap((pid) => [...socketsOf(pid)]));
  for (const socket of shared.filter(({ inode }) => !own.has(inode))) {
    if (!twinsOf(socket).some(({ inode }) => own.has(inode))) continue;
    // Asked again, because a reload may have brought new workers meanwhile.
    const [rival] = findSocketOwners(socket.inode);
    if (rival === undefined || listOwn().includes(rival.pid)) continue;
    const holder = `${rival.name} (${rival.pid})`;
    const problem = `port ${socket.port}: a second server, ${holder}, gets some of the clients`;
    const end = endOf(rival);
    const remedy = end ?? `ss -ltnp 'sport = :${socket.port}'`;
    return [warns(problem, remedy, { code: "second-server", onlyShows: end === null })];
  }
  return [];
}

/**
 * The command that ends a process for good: systemd would restart a unit's process after a plain
 * kill. Null: the process may be a server that the cluster runs, as a child of this agent or as a
 * unit.
 */
function endOf({ pid }: SocketOwner): string | null {
  if (readText(`/proc/${pid}/cgroup`) === readText("/proc/self/cgroup")) return null;
  const unit = unitOfProcess(pid);
  if (unit === null) return `kill ${pid}`;
  if (unit === "lb-agent.service") return null; // Started by an agent in its former slice.
  return existsSync(overridePath(unit)) || isUnitActive(handoverUnitOf(unit))
    ? null
    : `systemctl disable --now ${shellWord(unit.replace(/\.service$/, ""))}`;
}

function isListening({ inode }: ListeningSocket): boolean {
  return readListening().some((socket) => socket.inode === inode);
}

/**
 * True for a process that is exiting. It loses its executable before its sockets, and cannot be
 * identified in between.
 */
function isEnding({ pid }: SocketOwner): boolean {
  try {
    readlinkSync(`/proc/${pid}/exe`);
    return false;
  } catch (error) {
    return codeOf(error) === "ENOENT";
  }
}

function isV4(ip: string): boolean {
  return !ip.includes(":");
}

/** Words of 32 bits, each in the byte order of this host, as the kernel prints them. */
function parseHexAddress(text: string): string | null {
  const words = text.match(/[0-9A-F]{8}/gi) ?? [];
  if (!TABLES.some(({ wordsExpected }) => wordsExpected === words.length)) return null;
  const bytes = words.flatMap((word) => {
    const four = [...Buffer.from(word, "hex")];
    return endianness() === "LE" ? four.reverse() : four;
  });
  if (words.length === 1) return bytes.join(".");
  const groups = Array.from({ length: 8 }, (_, at) =>
    (((bytes[at * 2] ?? 0) << 8) | (bytes[at * 2 + 1] ?? 0)).toString(16),
  );
  return plainAddress(groups.join(":"));
}

function hasSocket(pid: number, inode: string): boolean {
  for (const each of socketsOf(pid)) if (each === inode) return true;
  return false;
}

// Reads what /proc says of sockets, and no more of it than is needed: a load balancer has so many
// connections that reading all of them would hold up this process for seconds.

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
    // A read at the end of the table would make the kernel walk all its buckets once more.
    const isAtEnd = part === "" || part.length < wanted - ROW_MAX_BYTES;
    if (isAtEnd || CONNECTION.test(part)) break;
  }
  return text;
}

/** Inodes of the sockets of a process, by the numbers of its files; none once it has ended. */
export function* socketsOf(pid: number): Generator<string> {
  for (const { inode } of socketLinksOf(pid)) yield inode;
}

/** The inode of the socket that a link in /proc leads to; null: it leads to none. */
export function readSocketLink(link: string): string | null {
  return /^socket:\[([0-9]+)\]$/.exec(readLink(link) ?? "")?.[1] ?? null;
}

/** The sockets of a process, each with its link in /proc. */
export function* socketLinksOf(pid: number): Generator<{ link: string; inode: string }> {
  const path = `/proc/${pid}/fd`;
  let folder: Dir | null = null;
  try {
    // `readdirSync` would read all names, and put 10000 before 3.
    folder = opendirSync(path);
    for (let count = 0; count < FILES_MAX; count++) {
      const entry = folder.readSync();
      if (entry === null) return;
      const link = `${path}/${entry.name}`;
      const inode = readSocketLink(link);
      if (inode !== null) yield { link, inode };
    }
  } catch {
    // It has ended meanwhile.
  } finally {
    folder?.closeSync();
  }
}

/**
 * Null when the kernel has a listener on the port. A connection would prove no more, and a listener
 * of plain TCP would pass it on to a backend.
 */
export function explainClosed(port: number): string | null {
  return readListening().some((one) => one.port === port) ? null : `port ${port}: not open`;
}
