/** The filters of the tunnel that carries old connections between hosts that share no link. */
import { FAMILIES, familyOf, ofFamily } from "./families.ts";
import type { Ruleset } from "./run-nft.ts";

/** The UDP port of the tunnel on both hosts. */
export const TUNNEL_PORT = 5407;
/** The table of `renderTunnelSenders`. */
export const SENDERS_TABLE = "inet lb_handover_senders";

/**
 * Admits only the peer to the port: VXLAN itself accepts any sender. The input hook sees IPv4
 * after reassembly, and leaves alone what this host only routes.
 */
export function renderTunnelSenders(peerIps: readonly string[]): Ruleset {
  const admitted = FAMILIES.flatMap((ip) => {
    const own = ofFamily(peerIps, ip);
    return own.length === 0 ? [] : [`${ip} saddr { ${own} } accept`];
  });
  const lines = [
    ...["chain sender {", ...admitted, "drop", "}"],
    "chain arriving { type filter hook input priority -300; policy accept;",
    `udp dport ${TUNNEL_PORT} goto sender`,
    "}",
  ];
  return { table: SENDERS_TABLE, lines };
}

/** An inet table that admits only packets for the address from a tunnel. */
export function renderTunnelFilter(tunnel: string, ip: string): Omit<Ruleset, "table"> {
  return {
    lines: [
      "chain tunnelled { type filter hook prerouting priority -300; policy accept;",
      `iifname "${tunnel}" ${familyOf(ip)} daddr ${ip} accept`,
      `iifname "${tunnel}" drop`,
      "}",
    ],
  };
}
