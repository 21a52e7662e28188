/**
 * Tests the network path that clients take to a server on the other host. A firewall that blocks
 * everything shows only from outside: the server answers on its own host.
 */
import { BlockList, connect, isIPv6 } from "node:net";
import { networkInterfaces } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import type { ClientsWay } from "../../core/model/index.ts";

/** Servers with more ports than that are tried at the first ones. */
const PORTS_MAX = 8;
/**
 * A firewall drops all packets. With 30% packet loss every second try fails, and all of these tries
 * fail once in 30,000 times.
 */
const TRIES = 16;
const TRY_GAP_MS = 125;
const TRY_MS = 1000;
/** Answers of a host that lets packets in, whether somebody listens there or not. */
const LETS_IN: ReadonlySet<string> = new Set(["ECONNREFUSED", "ECONNRESET"]);

/** Lists the ports that are blocked from here to this address. */
export async function listClosedPorts(
  ip: string,
  ports: readonly number[],
): Promise<readonly number[]> {
  const tried = [...ports].sort((a, b) => a - b).slice(0, PORTS_MAX);
  const isOpen = await Promise.all(tried.map((port) => isAnyAnswered(() => tryOnce(ip, port))));
  return tried.filter((_port, index) => isOpen[index] === false);
}

/**
 * The address of the other host in a network where clients come to this one; null: there is none.
 * In any other network, such as one for heartbeats alone, a closed port is as it should be.
 */
export function findAskedAddress(
  { peerAddresses, serviceAddresses }: ClientsWay,
  networks: readonly string[] = listNetworks(),
): string | null {
  for (const network of networks) {
    const [address = "", prefix = ""] = network.split("/");
    const family = isIPv6(address) ? "ipv6" : "ipv4";
    const list = new BlockList();
    list.addSubnet(address, Number(prefix), family);
    const isInside = (ip: string): boolean => list.check(ip, isIPv6(ip) ? "ipv6" : "ipv4");
    const found = peerAddresses.find((ip) => isInside(ip) && !serviceAddresses.includes(ip));
    if (found !== undefined && serviceAddresses.some(isInside)) return found;
  }
  return null;
}

/** Networks of this host. A single address (/32 or /128), such as a service's, does not count. */
function listNetworks(): readonly string[] {
  return Object.values(networkInterfaces()).flatMap((each = []) =>
    each.flatMap(({ internal, cidr }) =>
      internal || cidr === null || /\/(?:32|128)$/.test(cidr) ? [] : [cidr],
    ),
  );
}

/** True as soon as one try is answered. A try does not wait for the end of the one before it. */
export async function isAnyAnswered(tryOne: () => Promise<boolean>): Promise<boolean> {
  const tries: Promise<boolean>[] = [];
  let isAnswered = false;
  while (!isAnswered && tries.length < TRIES) {
    const tried = tryOne().then((is) => {
      isAnswered ||= is;
      return is;
    });
    tries.push(tried);
    await Promise.race([tried, pause(TRY_GAP_MS)]);
  }
  return isAnswered || (await Promise.all(tries)).includes(true);
}

function tryOnce(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    const end = (isAnswered: boolean): void => {
      socket.destroy();
      resolve(isAnswered);
    };
    socket.setTimeout(TRY_MS, () => end(false));
    socket.once("connect", () => end(true));
    socket.once("error", (error: NodeJS.ErrnoException) => end(LETS_IN.has(error.code ?? "")));
  });
}
