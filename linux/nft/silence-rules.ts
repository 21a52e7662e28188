/** Rules that drop ARP or neighbour requests for an address of this host for a while. */
import { isIPv6 } from "node:net";
import { canonicalAddress } from "../../base/index.ts";
import type { Silence } from "../drain-port.ts";

/**
 * The table for addresses of one family. Each is silent for `forMs`: from now on, or with
 * `isWithOther` from the moment when another host announces it.
 */
export function renderSilence(
  ips: readonly string[],
  { forMs, isWithOther, nic = null }: Silence,
): readonly string[] {
  const { family } = packetsOf(ips[0] ?? "");
  const elements = isWithOther ? "" : `elements = { ${family} timeout ${forMs}ms };`;
  // A set has room for one element, the protocol. The silence lasts while that is in it.
  const set = `type ether_type; flags dynamic,timeout; size 1; timeout ${forMs}ms; ${elements}`;
  return [
    ...ips.map((_, at) => `set silent${at} { ${set} }`),
    "chain asked { type filter hook input priority 0; policy accept;",
    // Only ICMPv6 has to pass the rules of each address.
    ...(family === "ip6" ? ["meta l4proto != 58 accept"] : []),
    ...(nic === null ? [] : [`iifname != "${nic}" accept`]),
    ...ips
      .map(packetsOf)
      .flatMap(({ announced, asked }, at) => [
        ...(isWithOther ? [`${announced} update @silent${at} { meta protocol }`] : []),
        `${asked} meta protocol @silent${at} drop`,
      ]),
    "}",
  ];
}

/** The family of the table that silences an address. */
export function silenceFamily(ip: string): "arp" | "ip6" {
  return packetsOf(ip).family;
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

/** An IPv6 address as 32 hexadecimal digits. */
function hexOfV6(ip: string): string {
  const digitsOf = (part: string) =>
    part
      .split(":")
      .map((group) => group.padStart(4, "0"))
      .join("");
  const [head = "", tail = ""] = canonicalAddress(ip).split("::").map(digitsOf);
  return head.padEnd(32 - tail.length, "0") + tail;
}
