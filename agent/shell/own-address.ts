/** Finds out whether this host has an address of its node, as a copy of the host does not. */
import { createSocket } from "node:dgram";
import { readFile } from "node:fs/promises";
import { isIPv6 } from "node:net";
import { isSameAddress } from "../../base/index.ts";

const CHECK_EVERY_MS = 500;
/** Nothing is sent there: connecting a UDP socket only looks up the route. */
const DISCARD_PORT = 9;

/** Checks at once, and then regularly until an address is there or `isNeeded` says no. */
export function awaitOwnAddress(
  addresses: readonly string[],
  ports: { readonly isNeeded: () => boolean; readonly onFound: () => void },
): void {
  const check = async (): Promise<void> => {
    const found = await Promise.all(addresses.map(hasAddress));
    if (found.includes(true)) ports.onFound();
    else if (ports.isNeeded()) setTimeout(() => void check(), CHECK_EVERY_MS).unref();
  };
  void check();
}

/** True for an address of this host, even on an interface without a carrier. */
export function hasAddress(address: string): Promise<boolean> {
  return isIPv6(address) ? isListed(address) : canSendFrom(address);
}

/** With `ip_nonlocal_bind` any address can be bound, but only a local one is a valid source. */
function canSendFrom(address: string): Promise<boolean> {
  const socket = createSocket("udp4");
  return new Promise<boolean>((resolve) => {
    socket.once("error", () => resolve(false));
    socket.once("connect", () => resolve(true));
    socket.bind({ address, exclusive: true }, () => socket.connect(DISCARD_PORT, address));
  }).finally(() => socket.close());
}

async function isListed(address: string): Promise<boolean> {
  // The file is missing while IPv6 is switched off.
  const lines = await readFile("/proc/net/if_inet6", "utf8").catch(() => "");
  return (lines.match(/^[0-9a-f]{32}/gm) ?? []).some((digits) =>
    isSameAddress(digits.replace(/(.{4})(?!$)/g, "$1:"), address),
  );
}
