/** The two address families, as rules name them. */
import { isIP } from "node:net";
import { canonicalAddress } from "../../base/index.ts";

export type Family = "ip" | "ip6";

export const FAMILIES = ["ip", "ip6"] as const;

/** The type of an address in a set. */
export const ADDRESS_TYPES = { ip: "ipv4_addr", ip6: "ipv6_addr" } as const;

/** The address of the loopback interface. */
export const LOOPBACK = { ip: "127.0.0.1", ip6: "::1" } as const;

/** The family of a valid address. */
export function familyOf(ip: string): Family {
  return isIP(ip) === 6 ? "ip6" : "ip";
}

/** The valid addresses of a family. The peer's come from the network, and nft takes no zones. */
export function ofFamily(ips: readonly string[], family: Family): readonly string[] {
  const valid = ips.filter((ip) => isIP(ip) !== 0 && familyOf(ip) === family && !ip.includes("%"));
  return [...new Set(valid.map(canonicalAddress))];
}
