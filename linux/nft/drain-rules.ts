/** The rule by which a host that drains accepts no new connection. */
import { FAMILIES, ofFamily } from "./families.ts";
import type { Ruleset } from "./run-nft.ts";

/** The table of `renderDrain`. */
export const DRAIN_TABLE = "inet lb_cluster_drain";
/** The new host repeats its announcements for a second. A client that is late is still served. */
const GRACE_MS = 2000;

/**
 * Only a client with an outdated neighbor entry gets here, so nothing depends on this table. It has
 * no effect on an address that has come back.
 */
export function renderDrain(ips: readonly string[], nics: readonly string[]): Ruleset {
  const rules = FAMILIES.flatMap((ip) => {
    const own = ofFamily(ips, ip);
    return own.length === 0 ? [] : [`${ip} daddr { ${own} } fib daddr type != local drop`];
  });
  const arriving = `iifname { ${nics.map((nic) => `"${nic}"`)} }`;
  const lines = [
    `set grace { type inet_proto; flags timeout; elements = { tcp timeout ${GRACE_MS}ms }; }`,
    ...["chain opening {", ...rules, "}"],
    "chain arriving { type filter hook prerouting priority -300; policy accept;",
    `tcp flags & (syn|ack) == syn ${arriving} meta l4proto != @grace goto opening`,
    "}",
  ];
  return { table: DRAIN_TABLE, lines };
}
