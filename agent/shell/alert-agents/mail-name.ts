/** The name by which this host introduces itself to a mail relay. */
import { execFile } from "node:child_process";
import { createSocket } from "node:dgram";
import { lookup, Resolver } from "node:dns/promises";
import { once } from "node:events";
import { isIP, isIPv6 } from "node:net";
import { hostname } from "node:os";

const LOOPBACK = "127.0.0.1";
/** Any port will do: connecting a UDP socket only chooses its address, and sends nothing. */
const ANY_PORT = 25;
/** A name is a courtesy, so the mail does not wait long for DNS. */
const REVERSE_LOOKUP = { timeout: 1000, tries: 1 };

/**
 * This host's fully qualified name, or else the address from which it reaches the relay, in
 * brackets (RFC 5321, section 4.1.3). Strict relays refuse anything else. Never rejects.
 */
export async function findMailName(
  relay: string,
  ownName = hostname(),
  findCanonical = findCanonicalName,
): Promise<string> {
  if (isFullName(ownName)) return ownName;
  const canonical = await findCanonical();
  if (canonical.startsWith(`${ownName}.`) && isFullName(canonical)) return canonical;
  // If the relay cannot be reached, the attempt to send reports why.
  const address = await findSourceAddress(relay).catch(() => LOOPBACK);
  const isLoopback = address.startsWith("127.") || address === "::1";
  const names = isLoopback
    ? []
    : await new Resolver(REVERSE_LOOKUP).reverse(address).catch(() => []);
  return names.find(isFullName) ?? (isIPv6(address) ? `[IPv6:${address}]` : `[${address}]`);
}

/**
 * Debian keeps the full name only in /etc/hosts. "": it is not known in time. A lookup in this
 * process could not be cancelled, and would keep it from ending.
 */
function findCanonicalName(): Promise<string> {
  return new Promise((resolve) => {
    const { timeout } = REVERSE_LOOKUP;
    execFile("hostname", ["-f"], { timeout }, (error, name) => resolve(error ? "" : name.trim()));
  });
}

function isFullName(name: string): boolean {
  return /^[\w-]+(?:\.[\w-]+)+$/.test(name) && isIP(name) === 0 && !name.startsWith("localhost");
}

async function findSourceAddress(relay: string): Promise<string> {
  // nodemailer prefers IPv4 too.
  const addresses = await lookup(relay, { all: true });
  const { address = relay } = addresses.find(({ family }) => family === 4) ?? addresses[0] ?? {};
  const socket = createSocket(isIPv6(address) ? "udp6" : "udp4");
  try {
    socket.connect(ANY_PORT, address);
    await once(socket, "connect");
    return socket.address().address.replace(/%.*/, "");
  } finally {
    socket.close();
  }
}
