/** The applications on a server's own host. Their code and settings are outside of its files. */
import type { ServedParts } from "../../base/index.ts";
import { showHostPort } from "../host-checks/index.ts";

const SOCKET = /(?:^|[:/])unix:(\/[^|:$%\s]+)/;
const LOOPBACK_PLACE = /(?:^|\/\/)((?:127\.[\d.]+|localhost|\[::1\]):\d+)(?:$|\/)/;
const LOOPBACK = /^(?:127\.[\d.]+|localhost|::1)$/;

/** The unix socket or the loopback port that the target of a directive names, if any. */
export function findLocalTarget(target: string): readonly string[] {
  const place = SOCKET.exec(target)?.[1] ?? LOOPBACK_PLACE.exec(target)?.[1];
  return place === undefined ? [] : [place];
}

/** Each application once: the path of a socket, `HOST:PORT`, or the name of a module. */
export function listApplications({ applications = [], groups, listeners }: ServedParts): string[] {
  const backends = groups.flatMap(({ members }) =>
    members.flatMap(({ host, port }) => (LOOPBACK.test(host) ? showHostPort(host, port) : [])),
  );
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
