/**
 * The backends on the pair's own hosts. Their code and settings are outside of the server's files,
 * and one at a node's address is lost with that node.
 */
import type { ServedGroup, ServedParts } from "../../base/index.ts";
import {
  isLoopback,
  openAddressTest,
  resolveHosts,
  showHostPort,
} from "../../linux/host-checks/index.ts";

const SOCKET = /(?:^|[:/])unix:(\/[^|:$%\s]+)/;
const LOOPBACK_PLACE = /(?:^|\/\/)((?:127\.[\d.]+|localhost|\[::1\]):\d+)(?:$|\/)/;

/** The addresses of a backend's host; empty: they are not known. */
export type AddressesOf = (host: string) => readonly string[];

/** The unix socket or the loopback port that the target of a directive names, if any. */
export function findLocalTarget(target: string): readonly string[] {
  const place = SOCKET.exec(target)?.[1] ?? LOOPBACK_PLACE.exec(target)?.[1];
  return place === undefined ? [] : [place];
}

/** Resolves the hosts of a server's backends, as far as they may be one of these nodes. */
export async function locateBackends(
  served: ServedParts,
  nodes: readonly string[],
): Promise<AddressesOf> {
  const hosts = listAllGroups(served).flatMap(({ members }) => members.map(({ host }) => host));
  const found = await resolveHosts(hosts, nodes);
  return (host) => found.get(host) ?? [];
}

/** Each application on this host once: the path of a socket, `HOST:PORT`, or a module's name. */
export function listApplications(served: ServedParts, addressesOf: AddressesOf): string[] {
  const { applications = [], listeners } = served;
  const groups = listAllGroups(served);
  const isHere = openAddressTest();
  const backends = groups
    .flatMap(({ members }) => members)
    .filter(({ host }) => isLoopback(host) || addressesOf(host).some(isHere))
    .map(({ host, port }) => showHostPort(host, port));
  // An ACME client listens only while it renews.
  const ofAcme = listeners.flatMap(({ pages }) =>
    pages.flatMap(({ path, group }) => (path.includes("acme-challenge") ? (group ?? []) : [])),
  );
  const skipped = [
    ...listeners.map(({ port }) => port),
    ...groups.flatMap(({ name, members }) =>
      ofAcme.includes(name) ? members.map(({ port }) => port) : [],
    ),
  ];
  return [...new Set([...applications, ...backends])].filter(
    (place) => !skipped.some((port) => place.endsWith(`:${port}`)),
  );
}

/** The backends of the groups that have all their members on one node, and so end with it. */
export function listBoundBackends(
  groups: readonly ServedGroup[],
  isOnNode: (host: string) => boolean,
): ServedGroup["members"] {
  const bound = groups
    .filter(({ members }) => members.every(({ host }) => isOnNode(host)))
    .flatMap(({ members }) => members);
  return [...new Map(bound.map((one) => [showHostPort(one.host, one.port), one])).values()];
}

function listAllGroups({ groups, loopbackGroups = [] }: ServedParts): readonly ServedGroup[] {
  return [...groups, ...loopbackGroups];
}
