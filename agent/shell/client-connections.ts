/** The kernel's part in holding, listing and resetting the connections of clients. */
import { connect, isIP } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { canonicalAddress, type ServedListener } from "../../base/index.ts";
import {
  kernelForms,
  parseKernelPlace,
  readConnectionTable,
  runCommand,
  runNft,
} from "../../resource-agents/index.ts";

/** The rule that holds connections loses its effect after this long, unless it is loaded again. */
export const HOLD_RULE_LASTS_MS = 180_000;
/** A client asks again after 1 s, and again after 2 or 3 s. At 3 s it is refused. */
const HELD_MS = 2500;
/** Requests that are held at once; more are refused. */
const HELD_MAX = 65_536;
/** Connections that are listed for the peer; more are left to their own timeouts. */
export const LISTED_MAX = 65_536;
/** Source ports of tickles. No service is assigned to them, and the kernel never hands them out. */
const SPARE_PORTS = { first: 334, count: 10 } as const;
/** Tickles between two pauses: fewer than the kernel queues for a router that it has to ask for. */
const TICKLES_AT_ONCE = 100;
const [ESTABLISHED, LISTENING] = ["01", "0A"];
const TABLE_LINE = /^\s*\d+: (\w+):(\w+) (\w+:\w+) (\w\w) /;
const FAMILIES = [
  ["ip", 4],
  ["ip6", 6],
] as const;

/** Replaces a table; without lines it is removed. Null, or why that failed. */
export function loadTable(name: "hold" | "tickle", lines: readonly string[]) {
  const table = `table inet lb_cluster_${name}`;
  const content = lines.length === 0 ? [] : [`${table} {`, ...lines, "}"];
  const runner = { run: runCommand, timeoutMs: 24_000 };
  return runNft(runner, [`add ${table}`, `delete ${table}`, ...content]);
}

/** The places whose requests are held, and the hosts that are refused at once. */
export interface HeldPlaces {
  readonly addresses: readonly string[];
  readonly listeners: readonly Pick<ServedListener, "host" | "port">[];
  readonly exempt: readonly string[];
}

/**
 * Rules that drop the kernel's refusal of a connection, a reset with the sequence number 0, so that
 * the client asks again. The number that it acknowledges tells one request from another. None if
 * there is nothing to hold.
 */
export function renderHold({ addresses, listeners, exempt }: HeldPlaces): readonly string[] {
  const rules = FAMILIES.flatMap(([ip, version]) => {
    const [own, others] = [ofFamily(addresses, version), ofFamily(exempt, version)];
    const far = others.length === 0 ? "" : `${ip} daddr != { ${others} } `;
    return [...new Set(listeners.map(({ host }) => host))].flatMap((host) => {
      const isAny = host === "*" || host === (version === 4 ? "0.0.0.0" : "::");
      const ips = isAny ? own : ofFamily([host], version).filter((one) => own.includes(one));
      const ports = new Set(listeners.filter((one) => one.host === host).map(({ port }) => port));
      const rule = `${ip} saddr { ${ips} } ${far}tcp sport { ${[...ports]} } goto hold`;
      return ips.length === 0 ? [] : [rule];
    });
  });
  if (rules.length === 0) return [];
  const set = `typeof tcp ackseq; flags dynamic,timeout; size ${HELD_MAX};`;
  return [
    `set armed { type inet_proto; flags timeout;`,
    `elements = { tcp timeout ${HOLD_RULE_LASTS_MS / 1000}s }; }`,
    `set held { ${set} timeout ${HELD_MS}ms; }`,
    `set seen { ${set} timeout 1m; }`,
    "chain hold {",
    "tcp ackseq @held drop",
    "tcp ackseq != @seen add @seen { tcp ackseq } add @held { tcp ackseq } drop",
    "}",
    ...["chain refusal {", ...rules, "}"],
    // Before connection tracking, which would forget the request at its refusal.
    "chain leaving { type filter hook output priority -300;",
    'tcp flags == rst|ack tcp sequence 0 oifname != "lo" meta l4proto @armed goto refusal',
    "}",
  ];
}

/**
 * The open connections that clients have made to these addresses, each as `LOCAL REMOTE` in the
 * kernel's spelling. Beyond `LISTED_MAX`, only those that are `known` are added.
 */
export async function listConnections(ips: readonly string[], known: ReadonlySet<string>) {
  const wanted = new Set(ips.flatMap(kernelForms));
  const found = new Set<string>();
  for (const table of ["tcp", "tcp6"]) {
    // The kernel shows all listeners first.
    const ports = new Set<string>();
    for await (const lines of readConnectionTable(table)) {
      for (const line of lines) {
        const [, ip = "", port = "", remote, state] = TABLE_LINE.exec(line) ?? [];
        if (state === LISTENING) ports.add(port);
        if (state !== ESTABLISHED || !wanted.has(ip) || !ports.has(port)) continue;
        const key = `${ip}:${port} ${remote}`;
        if (found.size < LISTED_MAX || known.has(key)) found.add(key);
      }
    }
  }
  return found;
}

/**
 * Makes the clients of connections that another host had send a packet, which this kernel answers
 * with a reset. An open connection answers a SYN so (RFC 5961, 4.2). Node.js has no raw sockets, so
 * it connects from a spare port, and a rule writes the server's port there. Null, or why it failed.
 */
export async function tickle(connections: readonly string[]): Promise<string | null> {
  const all = connections.flatMap((key) => {
    const [local, remote] = key.split(" ").map(parseKernelPlace);
    return local && remote ? [{ local, remote }] : [];
  });
  const waiting = [...new Set(all.map(({ local }) => local.port))];
  while (waiting.length > 0) {
    const ports = waiting.splice(0, SPARE_PORTS.count);
    const due = all.filter(({ local }) => ports.includes(local.port));
    const ips = [...new Set(due.map(({ local }) => local.ip))];
    const problem = await loadTable("tickle", renderTickle(ips, ports));
    if (problem !== null) return problem;
    while (due.length > 0) {
      const sockets = due.splice(0, TICKLES_AT_ONCE).map(({ local, remote }) => {
        const localPort = SPARE_PORTS.first + ports.indexOf(local.port);
        const from = { localAddress: local.ip, localPort };
        return connect({ host: remote.ip, port: remote.port, ...from }).on("error", () => {});
      });
      await sleep(1);
      for (const socket of sockets) socket.destroy();
    }
  }
  return loadTable("tickle", []);
}

/** Connection tracking would take the client's answer for invalid after it has seen the SYN. */
function renderTickle(ips: readonly string[], ports: readonly number[]): readonly string[] {
  const rules = FAMILIES.flatMap(([ip, version]) => {
    const own = ofFamily(ips, version);
    return (own.length === 0 ? [] : ports).map((port, at) => {
      const match = `${ip} saddr { ${own} } tcp sport ${SPARE_PORTS.first + at}`;
      return `${match} tcp flags & (syn|ack) == syn notrack tcp sport set ${port} accept`;
    });
  });
  return ["chain leaving { type filter hook output priority -300;", ...rules, "}"];
}

/** The peer's addresses come from the network, and nft takes no zones. */
function ofFamily(ips: readonly string[], version: 4 | 6): readonly string[] {
  const valid = ips.filter((ip) => isIP(ip) === version && !ip.includes("%"));
  return [...new Set(valid.map(canonicalAddress))];
}
