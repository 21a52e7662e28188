/** Rules that count the clients of each port, while the peer lacks one of this host's ports. */
import { ADDRESS_TYPES, FAMILIES, ofFamily } from "./families.ts";
import type { Ruleset } from "./run-nft.ts";
import type { CountedPlaces } from "./watch-rules.ts";

/** The table of `renderPortUse`. */
export const PORT_USE_TABLE = "inet lb_cluster_ports";
const ELEMENTS_MAX = 2048;

/** The packets that are counted. A scanner completes handshakes too, but exchanges no data. */
const COUNTED = [
  { name: "requests", hook: "prerouting", flags: "psh == psh" },
  { name: "replies", hook: "postrouting", flags: "psh == psh" },
  { name: "connections", hook: "postrouting", flags: "(syn | ack) == syn | ack" },
] as const;

/** Counts by address and port, before and after any translation of addresses. It has no verdict. */
export function renderPortUse({ addresses, peerAddresses, ports }: CountedPlaces): Ruleset {
  const parts = FAMILIES.flatMap((ip) => {
    const [served, peers] = [ofFamily(addresses, ip), ofFamily(peerAddresses, ip)];
    return (served.length === 0 ? [] : COUNTED).map(({ name, hook, flags }) => {
      const [own, client, nic] = hook === "prerouting" ? ["d", "s", "iif"] : ["s", "d", "oif"];
      const type = `type ${ADDRESS_TYPES[ip]} . inet_service`;
      const rule = [
        `tcp flags & ${flags} ${nic} != lo`,
        `${ip} ${own}addr { ${served} } tcp ${own}port { ${ports} }`,
        ...(peers.length === 0 ? [] : [`${ip} ${client}addr != { ${peers} }`]),
        `add @${name}_${ip} { ${ip} ${own}addr . tcp ${own}port counter }`,
      ].join(" ");
      const set = `set ${name}_${ip} { ${type}; flags dynamic; size ${ELEMENTS_MAX}; }`;
      return { hook, rule, set };
    });
  });
  const chain = (hook: string, priority: number): readonly string[] => [
    `chain on_${hook} { type filter hook ${hook} priority ${priority};`,
    ...parts.flatMap((one) => (one.hook === hook ? one.rule : [])),
    "}",
  ];
  const sets = parts.map(({ set }) => set);
  return {
    table: PORT_USE_TABLE,
    lines: [...sets, ...chain("prerouting", -500), ...chain("postrouting", 500)],
  };
}
