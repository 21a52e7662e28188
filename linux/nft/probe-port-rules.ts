/** Rules that refuse a cloud balancer's health probe unless this host has the address. */
import { isIPv6 } from "node:net";
import { listNft, type NftRunner, type Ruleset } from "./run-nft.ts";

/** The table for one port. */
export function probeTable(port: number): string {
  return `inet lb_probe_${port}`;
}

/**
 * `own`: the addresses of this host, at which the port is probed.
 *
 * nft can only look up the addresses in a packet. So each rule puts the leased address there for
 * the lookup, and then the packet's own again.
 */
export function renderProbeGate(ip: string, port: number, own: readonly string[]): Ruleset {
  const to = isIPv6(ip) ? "ip6 daddr" : "ip daddr";
  const hosts = [...new Set(own)].filter((one) => isIPv6(one) === isIPv6(ip));
  const lines = [
    "counter probes {}",
    ...hosts.flatMap((one, at) => [
      `chain to${at} {`,
      `${to} set ${ip} fib daddr type local ${to} set ${one} accept`,
      `${to} set ${one} meta l4proto tcp reject with tcp reset`,
      "}",
    ]),
    // Behind the firewall, so that what it drops is not counted.
    "chain probed { type filter hook input priority 1000; policy accept;",
    `tcp dport ${port} tcp flags & (syn|ack) == syn counter name probes`,
    ...hosts.map((one, at) => `tcp dport ${port} ${to} ${one} goto to${at}`),
    "}",
  ];
  return { table: probeTable(port), lines };
}

/** The probes since the table was loaded, or why they cannot be read. */
export async function readProbeCount(nft: NftRunner, port: number): Promise<number | string> {
  const listing = await listNft(nft, `counter ${probeTable(port)} probes`);
  return "problem" in listing
    ? listing.problem
    : Number(/packets (\d+)/.exec(listing.text)?.[1] ?? 0);
}
