/** Rules by which the service watch counts connection requests, and sends half-open probes. */
import { ADDRESS_TYPES, FAMILIES, type Family, ofFamily } from "./families.ts";
import type { Ruleset } from "./run-nft.ts";

/** The table of `renderWatch`. */
export const WATCH_TABLE = "inet lb_cluster_watch";
/** Source ports of SYN probes. No service has them, and the kernel never hands them out. */
export const SYN_PROBE_PORTS = { first: 288, count: 20 } as const;
/** Most client addresses that are told apart. */
export const SOURCES_MAX = 64;

/** The addresses to count for, and the ports of known servers. The peer is no client. */
export interface CountedPlaces {
  readonly addresses: readonly string[];
  readonly peerAddresses: readonly string[];
  readonly ports: readonly number[];
}

/**
 * The packets that are counted. `service` and `client` are the ends of the packet: source or
 * destination. A probe that this host has `sent` has no client, and may also go to the peer.
 */
const COUNTED = [
  { name: "arrived", way: "inbound", flags: "syn", service: "d", client: "s" },
  { name: "acknowledged", way: "inbound", flags: "ack", service: "d", client: "s" },
  { name: "answered", way: "outbound", flags: "syn | ack", service: "s", client: "d" },
  { name: "sent", way: "outbound", flags: "syn", service: "d", client: null },
] as const;

type Counted = (typeof COUNTED)[number];

/**
 * Counts the packets of handshakes by address and port, before and after all other rules. Each hook
 * has a single rule, which the requests and answers of established connections do not match.
 */
export function renderWatch(places: CountedPlaces): Ruleset {
  const dispatch = (way: Counted["way"]): readonly string[] =>
    COUNTED.filter((one) => one.way === way).map(
      ({ name, flags }) => `tcp flags & (fin|syn|rst|psh|ack) == ${flags} goto ${name}`,
    );
  const { first, count } = SYN_PROBE_PORTS;
  const lines = [
    ...COUNTED.flatMap((counted) => {
      const parts = FAMILIES.flatMap((ip) => renderCounts(counted, ip, places));
      const rules = parts.map(({ rule }) => rule);
      return [...parts.map(({ set }) => set), `chain ${counted.name} {`, ...rules, "}"];
    }),
    ...["chain inbound {", ...dispatch("inbound"), "}"],
    ...["chain outbound {", ...dispatch("outbound"), "}"],
    "chain arriving { type filter hook prerouting priority -500;",
    "tcp flags & (fin|rst|psh) == 0 iif != lo goto inbound; }",
    "chain leaving { type filter hook postrouting priority 500;",
    "tcp flags & syn == syn oif != lo goto outbound; }",
    "chain syn_probes { type filter hook output priority -500;",
    `tcp sport ${first}-${first + count - 1} tcp flags & (syn | rst) == 0 drop; }`,
  ];
  return { table: WATCH_TABLE, lines };
}

/** The sets of one kind of packet in one family, each with the rule that fills it. */
function renderCounts({ name, service, client }: Counted, ip: Family, places: CountedPlaces) {
  const [served, peers] = [ofFamily(places.addresses, ip), ofFamily(places.peerAddresses, ip)];
  if (served.length === 0) return [];
  const addresses = client === null ? [...new Set([...served, ...peers])] : served;
  const notPeer =
    client === null || peers.length === 0 ? "" : `${ip} ${client}addr != { ${peers} }`;
  const match = (operator: "" | "!="): string =>
    `${ip} ${service}addr { ${addresses} } ` +
    `tcp ${service}port ${operator} { ${[0, ...places.ports]} } ${notPeer}`;
  const byPort = (set: string, operator: "" | "!=") => ({
    set: `set ${set} { type ${ADDRESS_TYPES[ip]} . inet_service; flags dynamic; size 512; }`,
    rule: `${match(operator)} add @${set} { ${ip} ${service}addr . tcp ${service}port counter }`,
  });
  const byClient = (set: string) => ({
    set: `set ${set} { type ${ADDRESS_TYPES[ip]}; flags dynamic; size ${SOURCES_MAX}; }`,
    rule: `${match("")} add @${set} { ${ip} ${client}addr counter }`,
  });
  return [
    byPort(`${name}_${ip}`, ""),
    // A scan of all ports must not fill the set in which the known ones are counted.
    byPort(`${name}_${ip}_other`, "!="),
    ...(client === null ? [] : [byClient(`${name}_${ip}_clients`)]),
  ];
}
