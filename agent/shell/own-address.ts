/** Finds out whether this host has another address in the place of its node's, as a copy has. */
import { createSocket } from "node:dgram";
import { readFile } from "node:fs/promises";
import { isIPv6 } from "node:net";
import type { NetworkInterfaceInfo } from "node:os";
import { isSameAddress } from "../../base/index.ts";
import { isInSubnet, readInterfaces } from "../../linux/host-checks/index.ts";

const CHECK_EVERY_MS = 500;
/** Nothing is sent there: connecting a UDP socket only looks up the route. */
const DISCARD_PORT = 9;

type Assigned = Pick<NetworkInterfaceInfo, "cidr" | "internal">;

/**
 * Reports each change of the answer, until the host has an address of its node or `isNeeded` says
 * no. A copy may get its address long after the boot, from DHCP or when it is connected.
 */
export function watchOwnAddress(
  addresses: readonly string[],
  ports: { readonly isNeeded: () => boolean; readonly onChange: (isForeign: boolean) => void },
): void {
  // Nothing may start before the first answer.
  let wasForeign = true;
  ports.onChange(wasForeign);
  const check = async (): Promise<void> => {
    // Read first, so that the node's address cannot arrive in between and count as another one.
    const assigned = Object.values(readInterfaces()).flatMap((all = []) => all);
    const hasOwn = (await Promise.all(addresses.map(hasAddress))).includes(true);
    const isOver = hasOwn || !ports.isNeeded();
    const isForeign = !isOver && isInNetworkOf(addresses, assigned);
    if (isForeign !== wasForeign) ports.onChange(isForeign);
    wasForeign = isForeign;
    if (!isOver) setTimeout(() => void check(), CHECK_EVERY_MS).unref();
  };
  void check();
}

/**
 * True if one of the assigned addresses shares a network with one of the node's. DHCPv6 and some
 * clouds assign single addresses, for which the usual size of a network is assumed.
 */
export function isInNetworkOf(addresses: readonly string[], assigned: readonly Assigned[]) {
  const networks = assigned.flatMap(({ cidr, internal }) =>
    cidr === null || internal ? [] : cidr.replace(/^([\d.]+)\/32$/, "$1/24").replace("/128", "/64"),
  );
  return addresses.some((address) => networks.some((network) => isInSubnet(address, network)));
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
