/** Rules of nft that drop ARP or neighbour requests for an address of this host for a while. */
import { isIPv6 } from "node:net";
import { isLinkLocal } from "../../base/index.ts";
import { hexOfV6 } from "./connections.ts";

/** A table for nft: its family, and what is in it. */
export interface SilenceTable {
  readonly family: "arp" | "ip6";
  readonly lines: readonly string[];
}

interface Silence {
  readonly forMs: number;
  readonly isWithOther: boolean;
  /** Counts for a link-local address, which another interface may keep. */
  readonly nic?: string | null;
}

/**
 * Silent for `forMs`: from now on, or with `isWithOther` from the moment when another host
 * announces the address.
 */
export function silenceTable(
  ip: string,
  { forMs, isWithOther, nic = null }: Silence,
): SilenceTable {
  const { family, announced, asked } = packetsOf(ip);
  const elements = isWithOther ? "" : `elements = { ${family} timeout ${forMs}ms };`;
  // The set has room for one element, the protocol. The silence lasts while that is in it.
  const set = `type ether_type; flags dynamic,timeout; size 1; timeout ${forMs}ms; ${elements}`;
  const lines = [
    `set silent { ${set} }`,
    "chain asked { type filter hook input priority 0; policy accept;",
    ...(nic !== null && isLinkLocal(ip) ? [`iifname != "${nic}" accept`] : []),
    ...(isWithOther ? [`${announced} update @silent { meta protocol }`] : []),
    `${asked} meta protocol @silent drop`,
    "}",
  ];
  return { family, lines };
}

function packetsOf(ip: string) {
  if (!isIPv6(ip)) {
    const [announced, asked] = [`arp saddr ip ${ip}`, `arp daddr ip ${ip}`];
    return { family: "arp", announced, asked } as const;
  }
  // nft 1.0.6 has no name for the target address, which follows 8 bytes of ICMPv6.
  const target = `@th,64,128 0x${hexOfV6(ip)}`;
  const announced = `icmpv6 type nd-neighbor-advert ${target}`;
  return { family: "ip6", announced, asked: `icmpv6 type nd-neighbor-solicit ${target}` } as const;
}
