/** Datagrams that only make the kernel resolve the address of their receiver. */
import { createSocket, type Socket } from "node:dgram";
import { isIPv6 } from "node:net";

/** The discard port: nothing has to listen there, only the address resolution matters. */
const DISCARD_PORT = 9;
/**
 * A datagram to an address without an answer stays in the kernel for seconds, and counts against
 * its socket's buffer. With more of them the next one would block, and no request would go out.
 */
const DATAGRAMS_OF_SOCKET_MAX = 32;

type Family = "udp4" | "udp6";

/** One socket for what is sent at the same time: opening a socket costs more than its datagrams. */
interface SharedSocket {
  readonly socket: Socket;
  readonly open: Set<() => void>;
  sent: number;
}

const sockets = new Map<Family, SharedSocket>();

/** Resolves when the kernel has taken the datagram or refused it; both are fine here. */
export function sendEmptyDatagram({
  to,
  from,
}: {
  readonly to: string;
  readonly from: string | null;
}): Promise<void> {
  const family = isIPv6(to.split("%")[0] ?? to) ? "udp6" : "udp4";
  return new Promise((resolve) => {
    const shared = from === null ? sharedSocket(family) : openSocket(family);
    const { socket, open } = shared;
    const done = (): void => {
      if (!open.delete(done)) return;
      resolve();
      if (open.size === 0) close(family, shared);
    };
    open.add(done);
    shared.sent++;
    const send = (): void => socket.send(Buffer.alloc(0), DISCARD_PORT, to, done);
    if (from === null) send();
    else socket.bind(0, from, send);
  });
}

function sharedSocket(family: Family): SharedSocket {
  const current = sockets.get(family);
  if (current !== undefined && current.sent < DATAGRAMS_OF_SOCKET_MAX) return current;
  const next = openSocket(family);
  sockets.set(family, next);
  return next;
}

function openSocket(family: Family): SharedSocket {
  const shared: SharedSocket = { socket: createSocket(family), open: new Set(), sent: 0 };
  shared.socket.on("error", () => {
    // A socket that could not be opened calls none of its callbacks.
    for (const done of [...shared.open]) done();
  });
  return shared;
}

function close(family: Family, shared: SharedSocket): void {
  if (sockets.get(family) === shared) sockets.delete(family);
  shared.socket.close();
}
