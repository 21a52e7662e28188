/** Reads from the kernel what this host's connections to a group of backends are doing. */
import { isIP } from "node:net";
import { canonicalAddress, groupBy, type ServedGroup } from "../../../base/index.ts";
import { listTcpSockets } from "../../../linux/open-sockets.ts";
import { TROUBLE } from "../../core/service-watch/index.ts";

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

/** Backends with a host name are recognized by their port alone. */
async function listConnections(group: ServedGroup | undefined) {
  const members = group?.members.filter(({ port }) => port > 0) ?? [];
  const ports = [...new Set(members.map(({ port }) => `dport = :${port}`))];
  if (ports.length === 0) return [];
  const all = await listTcpSockets(ports.join(" or ")).catch(() => []);
  return all.filter(
    (one) =>
      one.isEstablished &&
      members.some(
        ({ host, port }) =>
          port === one.port && (isIP(host) === 0 || canonicalAddress(host) === one.host),
      ),
  );
}
