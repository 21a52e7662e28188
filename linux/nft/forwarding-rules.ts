/** Rules by which the target of a planned move passes old connections on to the source. */
import type { Forwarding } from "../drain-port.ts";
import { countByAddress } from "./drain-counters.ts";
import { ADDRESS_TYPES, type Family, familyOf, LOOPBACK } from "./families.ts";
import {
  addElements,
  type NftRunner,
  type Ruleset,
  removeElement,
  withFallbacks,
} from "./run-nft.ts";

/**
 * Connections of its own that the target can remember; with more it stops forwarding. The kernel
 * makes room for the lower 16 bits of this number at once: up to 1 MiB for each set.
 */
const CONNECTIONS_MAX = 2 ** 20;
/** After a FIN or RST has arrived, a connection is remembered until it is silent for this long. */
const CLOSING_MS = 75_000;
/** Time for the answer to a SYN that the target has sent. Each repetition renews it. */
const ANSWER_MS = 4000;
/** The bit of the packet mark on a copy of such a SYN. The original keeps its mark. */
const COPY_MARK = "0x08000000";

/** A frame of a silent source shows that it is back. The agent has this long to confirm that. */
const HEARD_MS = 2000;

const SYN = "tcp flags & (syn|ack) == syn";
const TOO_BIG = { ip: "icmp type 3 icmp code 4", ip6: "icmpv6 type packet-too-big" } as const;

interface Endpoint {
  readonly ip: string;
  readonly port: number;
}

/**
 * A netdev table for addresses of one family. It remembers the connections that begin on this host,
 * in either direction, and forwards all other TCP packets. It needs no connection tracking.
 */
export function renderForwarding(
  ips: readonly string[],
  forwarding: Forwarding,
): Omit<Ruleset, "table"> {
  const { nic, via, ownMac, sourceMac, forMs } = forwarding;
  const expiry = renderExpiry(forwarding);
  const ip = familyOf(ips[0] ?? "");
  const type = ADDRESS_TYPES[ip];
  const key = `${ip} saddr . tcp sport . ${ip} daddr . tcp dport`;
  const reversed = `${ip} daddr . tcp dport . ${ip} saddr . tcp sport`;
  const setOf = (name: string, ms: number): string =>
    `set ${name} { type ${type} . inet_service . ${type} . inet_service; ` +
    `flags dynamic,timeout; timeout ${ms}ms; size ${CONNECTIONS_MAX}; }`;
  const giveUp = `counter name overflow update @full { meta protocol } accept`;
  // The source may still pass packets on itself, as the target of the move before.
  const isOfClient = `ether saddr != ${sourceMac}`;
  const toSource = `ether saddr set ${ownMac} ether daddr set ${sourceMac}`;
  const { counters, count } = countByAddress(ips);
  const tooBig = `${ip} daddr @open ${TOO_BIG[ip]} ${isOfClient} ${toSource} dup to "${via}"`;
  return withFallbacks(["set-delete", "netdev-dup"], (lacks) => {
    const forget = (name: string): string =>
      !lacks.includes("set-delete")
        ? `${key} @${name} delete @${name} { ${key} }`
        : `${key} @${name} update @${name} { ${key} timeout 10ms }`;
    return [
      "counter overflow {}",
      ...counters,
      setOf("begun", forMs),
      setOf("closing", CLOSING_MS),
      setOf("asked", ANSWER_MS),
      `set full { type ether_type; flags dynamic,timeout; timeout ${forMs}ms; size 1; }`,
      setOfOpen(ips, ip, forMs),
      ...expiry.sets,
      ...chain("closed", [
        `update @closing { ${key} } ${forget("begun")}`,
        forget("asked"),
        "accept",
      ]),
      ...chain("theirs", [
        "meta protocol @full accept",
        ...expiry.theirs,
        `${isOfClient} ${count} ${toSource} fwd to "${via}"`,
      ]),
      // The source has opened it, perhaps from a port that this host used a moment ago.
      ...chain("reopened", [forget("begun"), forget("closing"), "goto theirs"]),
      ...chain("sort", [
        // Most packets belong to this host's own established connections.
        `tcp flags & (fin|syn|rst) == 0 ${key} @begun accept`,
        `${SYN} update @begun { ${key} } accept`,
        `${SYN} ${giveUp}`,
        `tcp flags & syn == syn ${key} != @asked goto reopened`,
        `tcp flags & (fin|rst) != 0 ${key} @begun goto closed`,
        `${key} @begun accept`,
        `${key} @closing update @closing { ${key} } accept`,
        "goto theirs",
      ]),
      ...chain("arriving", [
        `type filter hook ingress device "${nic}" priority 0; policy accept;`,
        ...expiry.arriving,
        // Later fragments have no ports, and stay here.
        `${ip} daddr @open tcp dport != 0 goto sort`,
        ...(lacks.includes("netdev-dup") ? [] : [tooBig]),
      ]),
      ...chain("opened", [
        `update @asked { ${reversed} } update @begun { ${reversed} } accept`,
        giveUp,
      ]),
      ...chain("copies", [
        'type filter hook ingress device "lo" priority 0; policy accept;',
        `meta mark & ${COPY_MARK} != 0 ${ip} saddr @open ${SYN} goto opened`,
      ]),
    ];
  });
}

/**
 * An ip or ip6 table that shows the netdev table which connections this host opens from the
 * addresses, after SNAT. Tables share no sets, and before Linux 5.16 a netdev table sees no
 * outgoing packets. So a copy of each SYN goes over the loopback interface, and is then dropped.
 */
export function renderOpenings(ips: readonly string[], forMs: number): Omit<Ruleset, "table"> {
  const ip = familyOf(ips[0] ?? "");
  const flip = `meta mark set meta mark ^ ${COPY_MARK}`;
  const loopback = LOOPBACK[ip];
  const lines = [
    setOfOpen(ips, ip, forMs),
    ...chain("copy", [
      `meta mark & ${COPY_MARK} != 0 dup to ${loopback} device "lo" accept`,
      `${flip} dup to ${loopback} device "lo" ${flip}`,
    ]),
    ...chain("leaving", [
      "type filter hook postrouting priority 300; policy accept;",
      `${SYN} ${ip} saddr @open oif != "lo" goto copy`,
    ]),
    ...chain("copies", [
      "type filter hook prerouting priority -450; policy accept;",
      `iif "lo" meta mark & ${COPY_MARK} != 0 ${ip} saddr @open ${SYN} drop`,
    ]),
  ];
  return { lines };
}

/** Tells the table of connections that this host had before it. Null, or why that failed. */
export function keepConnections(
  nft: NftRunner,
  table: string,
  connections: readonly { readonly local: Endpoint; readonly remote: Endpoint }[],
): Promise<string | null> {
  const keys = connections.map(
    ({ local, remote }) => `${remote.ip} . ${remote.port} . ${local.ip} . ${local.port}`,
  );
  return addElements(nft, `${table} begun`, keys);
}

/** Lifts the expiry of a table whose silent source is back. Null, or why that failed. */
export function keepForwarding(nft: NftRunner, table: string, nic: string): Promise<string | null> {
  return addElements(nft, `${table} kept`, [`"${nic}"`]);
}

/** Stops forwarding for one address of a table. Null, or why that failed. */
export function removeForwarded(
  nft: NftRunner,
  { table, ip }: { readonly table: string; readonly ip: string },
): Promise<string | null> {
  return removeElement(nft, `${table} open`, ip);
}

/**
 * The lines by which forwarding to a silent source expires, so that this host resets the old
 * connections even without its agent. The key of both sets is the table's one interface.
 */
function renderExpiry({ nic, sourceMac, expiresInMs }: Forwarding) {
  if (expiresInMs === undefined) return { sets: [], theirs: [], arriving: [] };
  return {
    sets: [
      `set awaited { type ifname; flags dynamic,timeout; timeout ${HEARD_MS}ms; size 2; ` +
        `elements = { "${nic}" timeout ${expiresInMs}ms }; }`,
      "set kept { type ifname; }",
    ],
    theirs: [
      "iifname != @awaited iifname != @kept accept",
      // A source that routes sends the packets back until it has begun its drain.
      `ether saddr ${sourceMac} drop`,
    ],
    arriving: [`ether saddr ${sourceMac} iifname @awaited update @awaited { iifname }`],
  };
}

function chain(name: string, rules: readonly string[]): readonly string[] {
  return [`chain ${name} {`, ...rules, "}"];
}

/** The addresses. When they expire, the table has no effect any more. */
function setOfOpen(ips: readonly string[], ip: Family, forMs: number): string {
  const elements = ips.map((each) => `${each} timeout ${forMs}ms`).join(", ");
  return `set open { type ${ADDRESS_TYPES[ip]}; flags timeout; elements = { ${elements} }; }`;
}
