/** Reads from the kernel which connections this host has opened, and which processes have them. */
import type { ConnectedProcess } from "../base/index.ts";
import { runCommand } from "./child-process.ts";
import { isDone } from "./command-result.ts";
import { plainAddress, readText } from "./host-checks/index.ts";

const COMMAND_MAX_MS = 10_000;
/** Room for about 200,000 connections. */
const OUTPUT_MAX_BYTES = 128 * 1024 * 1024;
/** The states in which the other side may still send. After its FIN, it has sent everything. */
const OPEN_STATES = ["established", "syn-sent", "fin-wait-1", "fin-wait-2"];

/** A process with the name of its program. */
export interface SocketHolder extends ConnectedProcess {
  readonly name: string;
}

/** One connection. The `host` of a unix socket is its path, and its port is 0. */
export interface OpenSocket {
  readonly host: string;
  readonly port: number;
  readonly isEstablished: boolean;
  /** The time since this host last sent data, if none has come back since; else 0. */
  readonly waitingMs: number;
  /** True if data waits to be read or sent. */
  readonly hasQueue: boolean;
  /** Empty if they were not asked for, or if all have closed it. */
  readonly holders: readonly SocketHolder[];
}

/**
 * The TCP connections that fit a filter of `ss`. Finding their holders costs a look at every open
 * file of the host. Throws if `ss` fails.
 */
export async function listTcpSockets(filter: string, withHolders = false) {
  const states = [...OPEN_STATES, ...(withHolders ? ["listening"] : [])];
  // Only a listening socket has the remote port 0.
  const wanted = withHolders ? `( ${filter} or dport < :1 )` : `( ${filter} )`;
  const options = withHolders ? "-Htnip" : "-Htni";
  return parseTcpSockets(
    await runSs([options, ...states.flatMap((one) => ["state", one]), wanted]),
  );
}

/** Reads the output of `ss -Htnip`, which leaves out the numbers that are 0. */
export function parseTcpSockets(text: string): readonly OpenSocket[] {
  const entries = text.split(/\n(?=\S)/);
  const isListener = (entry: string) => entry.startsWith("LISTEN");
  const holdersOf = openHolders(entries.filter(isListener));
  return entries.flatMap((entry) => {
    const [state, received, sent, , remote = ""] = entry.split(/\s+/, 5);
    const [, host, port] = /^\[?(.+?)\]?(?:%\S+)?:(\d+)$/.exec(remote) ?? [];
    if (host === undefined || isListener(entry)) return [];
    const numberOf = (name: string): number => {
      const at = entry.indexOf(` ${name}:`);
      return at < 0 ? 0 : Number.parseInt(entry.slice(at + name.length + 2, at + 40), 10);
    };
    // The kernel's clock is too coarse to order a new connection and its first request.
    const isFirst = numberOf("bytes_received") === 0 && numberOf("bytes_acked") > 1;
    const isWaiting = isFirst || numberOf("lastrcv") > numberOf("lastsnd");
    return {
      host: plainAddress(host),
      port: Number(port),
      isEstablished: state === "ESTAB",
      waitingMs: isWaiting ? numberOf("lastsnd") : 0,
      hasQueue: received !== "0" || sent !== "0",
      holders: holdersOf(entry),
    };
  });
}

/** The connections to the unix sockets with these paths. Throws if `ss` fails. */
export async function listUnixSockets(paths: readonly string[]): Promise<readonly OpenSocket[]> {
  const [all, listeners] = await Promise.all([runSs(["-Hxnp"]), runSs(["-Htlnp"])]);
  const holdersOf = openHolders(listeners.split("\n"));
  const rows = all.split("\n").map((line) => {
    const [, , received, , path = "", inode, , peer] = line.split(/\s+/, 8);
    return { line, received, path, inode, peer };
  });
  const byInode = new Map(rows.map((row) => [row.inode, row]));
  // Only the accepting end has the path.
  return rows.flatMap(({ path, peer }) => {
    const client = paths.includes(path) && peer !== "0" ? byInode.get(peer) : undefined;
    if (client === undefined) return [];
    const [hasQueue, holders] = [client.received !== "0", holdersOf(client.line)];
    return { host: path, port: 0, isEstablished: true, waitingMs: 0, hasQueue, holders };
  });
}

/** Makes a function that gives the processes of an entry, and reads each one's parent once. */
function openHolders(listeners: readonly string[]): (entry: string) => readonly SocketHolder[] {
  const usersOf = (entry: string) => [...entry.matchAll(/\("([^"]{0,64})",pid=(\d+),/g)];
  const listening = new Set(listeners.flatMap(usersOf).map(([, , pid]) => pid));
  const known = new Map<string, SocketHolder>();
  return (entry) =>
    usersOf(entry).map(([, name = "", pid = ""]) => {
      const holder = known.get(pid) ?? {
        name,
        pid: Number(pid),
        parentPid: Number(/^PPid:\t(\d+)$/m.exec(readText(`/proc/${pid}/status`))?.[1] ?? 0),
        isListening: listening.has(pid),
      };
      known.set(pid, holder);
      return holder;
    });
}

async function runSs(words: readonly string[]): Promise<string> {
  const options = { timeoutMs: COMMAND_MAX_MS, outputBytesMax: OUTPUT_MAX_BYTES };
  const result = await runCommand("ss", words, options);
  if (isDone(result)) return result.stdout;
  const why = result.kind === "exited" ? result.stderr.trim() : result.kind;
  throw new Error(`ss cannot list the connections: ${why}`);
}
