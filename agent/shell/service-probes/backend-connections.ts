/** Reads from the kernel what this host's connections to a group of backends are doing. */
import { isIP } from "node:net";
import { canonicalAddress, groupBy, type ServedGroup } from "../../../base/index.ts";
import { runCommand } from "../../../linux/child-process.ts";
import { TROUBLE } from "../../core/service-watch/index.ts";

const COMMAND_MAX_MS = 3000;

/** One established connection to a backend. */
interface BackendConnection {
  readonly host: string;
  readonly port: number;
  /** The time since this host last sent data, if none has come back since; else 0. */
  readonly waitingMs: number;
}

/** True if a backend has over half of its connections open. Without `ss` a move finds that out. */
export async function isNearLimit(group: ServedGroup | undefined, limit: number) {
  const byBackend = groupBy(await listConnections(group), ({ host, port }) => `${host} ${port}`);
  return [...byBackend.values()].some(({ length }) => 2 * length > limit);
}

/** True if several requests have been waiting for these backends. */
export async function isAwaited(group: ServedGroup): Promise<boolean> {
  const all = await listConnections(group);
  return all.filter(({ waitingMs }) => waitingMs >= TROUBLE.waitingMs).length >= TROUBLE.waiting;
}

/** Reads the output of `ss -Htni state established`, which leaves out the numbers that are 0. */
function parseConnections(text: string): readonly BackendConnection[] {
  return text.split(/\n(?=\S)/).flatMap((entry) => {
    const words = entry.trim().split(/\s+/);
    const [, host, port] = /^\[?(?:::ffff:)?(.+?)\]?(?:%\S+)?:(\d+)$/.exec(words[3] ?? "") ?? [];
    if (host === undefined) return [];
    const numberOf = (name: string): number =>
      Number(words.find((word) => word.startsWith(`${name}:`))?.slice(name.length + 1) ?? 0);
    // The kernel's clock is too coarse to order a new connection and its first request.
    const isFirst = numberOf("bytes_received") === 0 && numberOf("bytes_acked") > 1;
    const isWaiting = isFirst || numberOf("lastrcv") > numberOf("lastsnd");
    return { host, port: Number(port), waitingMs: isWaiting ? numberOf("lastsnd") : 0 };
  });
}

/** Backends with a host name are recognized by their port alone. */
async function listConnections(group: ServedGroup | undefined) {
  const members = group?.members.filter(({ port }) => port > 0) ?? [];
  const ports = [...new Set(members.map(({ port }) => `dport = :${port}`))];
  if (ports.length === 0) return [];
  const words = ["-Htni", "state", "established", ports.join(" or ")];
  const result = await runCommand("ss", words, { timeoutMs: COMMAND_MAX_MS });
  return parseConnections(result.kind === "exited" ? result.stdout : "").filter((one) =>
    members.some(
      ({ host, port }) =>
        port === one.port && (isIP(host) === 0 || canonicalAddress(host) === one.host),
    ),
  );
}
