/** Rules that give a SYN from a spare port the server's port, to reset a client's connection. */
import { FAMILIES, ofFamily } from "./families.ts";
import type { Ruleset } from "./run-nft.ts";

/** The table of `renderTickle`. */
export const TICKLE_TABLE = "inet lb_cluster_tickle";
/** Source ports of tickles. No service is assigned to them, and the kernel never hands them out. */
export const SPARE_PORTS = { first: 334, count: 10 } as const;

/** Connection tracking would take the client's answer for invalid after it has seen the SYN. */
export function renderTickle(ips: readonly string[], ports: readonly number[]): Ruleset {
  const rules = FAMILIES.flatMap((ip) => {
    const own = ofFamily(ips, ip);
    return (own.length === 0 ? [] : ports).map((port, at) => {
      const match = `${ip} saddr { ${own} } tcp sport ${SPARE_PORTS.first + at}`;
      return `${match} tcp flags & (syn|ack) == syn notrack tcp sport set ${port} accept`;
    });
  });
  const lines = ["chain leaving { type filter hook output priority -300;", ...rules, "}"];
  return { table: TICKLE_TABLE, lines };
}
