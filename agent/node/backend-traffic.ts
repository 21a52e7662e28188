/**
 * Finds what still reaches a backend: connections that are open, and routes that bypass its group.
 * docs/develop/site.md#a-backend-is-out-when-the-kernel-says-so.
 */
import { isIP } from "node:net";
import { groupBy, type ListedGroups } from "../../base/index.ts";
import { lookUpHosts, plainAddress } from "../../linux/host-checks/index.ts";
import { listTcpSockets, listUnixSockets, type OpenSocket } from "../../linux/open-sockets.ts";
import type { ReportedBackend, ServerBackends } from "../core/model/index.ts";

const LOOKUP_MAX_MS = 1000;
/** Terms in a filter of `ss`. With more backends it filters by ports, and then not at all. */
const TERMS_MAX = 40;
/** With fewer connections to a backend, their processes are always looked up. */
const MANY = 500;
/** Routes and processes that are named for one backend. */
const NAMED_MAX = 8;

type Groups = ServerBackends["groups"];
type Addresses = (one: { readonly host: string; readonly ip?: string }) => readonly string[];

/** The groups with the addresses of the backends that have names, so that either finds them. */
export async function addAddresses(groups: Groups): Promise<Groups> {
  const isNamed = ({ host, ip }: ReportedBackend) =>
    ip === undefined && isIP(host) === 0 && !host.startsWith("/");
  const hosts = groups.flatMap(({ members }) => members.filter(isNamed).map(({ host }) => host));
  const found = await lookUpHosts(hosts, LOOKUP_MAX_MS);
  return groups.map((group) => ({
    ...group,
    members: group.members.map((one) =>
      isNamed(one) ? { ...one, ips: found.get(one.host) ?? [] } : one,
    ),
  }));
}

/**
 * Adds to the result of `addAddresses` the kernel's count of open connections, and the routes to
 * backends that are out. `names`: only these, each with its routes. Throws if `ss` fails.
 */
export async function addTraffic(
  groups: Groups,
  listed: ListedGroups | null,
  names: ReadonlySet<string> | null,
): Promise<Groups> {
  const all = groups.flatMap(({ members }) => members);
  const wanted = all.filter(({ name }) => names?.has(name) ?? true);
  const found = await lookUpHosts(listed?.routes?.map(({ host }) => host) ?? [], LOOKUP_MAX_MS);
  const ofNames = new Map(all.flatMap(({ host, ips }) => (ips ? [[host, ips]] : [])));
  const ipsOf: Addresses = ({ host, ip }) =>
    ip === undefined ? (ofNames.get(host) ?? found.get(host) ?? [plainAddress(host)]) : [ip];
  const routesOf = openRoutes(listed, ipsOf);
  const byHost = groupBy(await listSockets(wanted, ipsOf), ({ host }) => host);
  const known = new Set(all.flatMap(ipsOf));
  const strangers = [...byHost.keys()].filter((host) => !known.has(host));
  const counted = new Set<string>();
  const complete = (one: ReportedBackend): ReportedBackend => {
    const routes = names !== null || (one.mode ?? "ready") !== "ready" ? routesOf(one) : [];
    // Of a name that no longer resolves, a wait counts all that may be it.
    const ips = ipsOf(one).length === 0 && names !== null ? strangers : ipsOf(one);
    const sockets = ips.flatMap((ip) => byHost.get(ip) ?? []).filter((each) => fits(each, one));
    const isBypassed = routes.some(({ isToSamePort, backend }) => isToSamePort && !backend);
    const isCopy = counted.has(one.name);
    counted.add(one.name);
    const open = countOpen(sockets, {
      isCounted: listed?.isCounted,
      requests: isBypassed ? undefined : one.open,
      isCopy,
    });
    return { ...one, ...(ips.length > 0 && open), ...(routes.length > 0 && { routes }) };
  };
  return groups.flatMap((group) => {
    const members = group.members.filter(({ name }) => names?.has(name) ?? true).map(complete);
    return members.length === 0 && names !== null ? [] : { ...group, members };
  });
}

/**
 * Every connection is open, except those of present workers that the server's count of `requests`
 * leaves over, and that look idle. A further copy of a backend adds only its own requests.
 */
export function countOpen(
  sockets: readonly OpenSocket[],
  server: {
    readonly isCounted: ListedGroups["isCounted"];
    readonly requests: number | undefined;
    readonly isCopy?: boolean;
  },
): Pick<ReportedBackend, "open" | "heldBy"> {
  const { isCounted = () => false, requests, isCopy } = server;
  const used = sockets.filter(
    ({ holders, isEstablished }) =>
      (isEstablished || holders.length > 0) && holders.every(({ pid }) => pid !== process.pid),
  );
  const present = used.filter(({ holders }) => holders.some(isCounted));
  const others = used.filter(({ holders }) => !holders.some(isCounted));
  if (isCopy) return { open: Math.min(present.length, requests ?? 0) };
  // httpd counts without a lock, and its former workers count down what its present ones count up.
  const busy = present.filter(({ waitingMs, hasQueue }) => waitingMs > 0 || hasQueue).length;
  const open = others.length + Math.min(present.length, Math.max(busy, requests ?? Infinity));
  const holders = others.flatMap((one) => one.holders).map(({ name, pid }) => `${name} ${pid}`);
  return { open, ...(holders.length > 0 && { heldBy: [...new Set(holders)].slice(0, NAMED_MAX) }) };
}

/** A server of HAProxy without a port uses that of each client, so its other connections count. */
function fits({ host, port, holders }: OpenSocket, backend: ReportedBackend): boolean {
  if (backend.port !== 0 || host.startsWith("/")) return port === backend.port;
  return holders.some(({ name }) => name === "haproxy");
}

async function listSockets(backends: readonly ReportedBackend[], ipsOf: Addresses) {
  const paths = backends.flatMap(({ host }) => (host.startsWith("/") ? host : []));
  const remote = backends.filter(({ host }) => !host.startsWith("/"));
  const byPort = ({ port }: ReportedBackend) => (port === 0 ? "dport > :0" : `dport = :${port}`);
  const byHost = (one: ReportedBackend) => {
    const ips = ipsOf(one).map((ip) => (isIP(ip) === 6 ? `[${ip}]` : ip));
    return ips.length === 0 ? [byPort(one)] : ips.map((ip) => `( dst ${ip} and ${byPort(one)} )`);
  };
  const terms = [new Set(remote.flatMap(byHost)), new Set(remote.map(byPort))].find(
    ({ size }) => size <= TERMS_MAX,
  );
  const filter = [...(terms ?? ["dport > :0"])].join(" or ");
  const found = filter === "" ? [] : await listTcpSockets(filter);
  // Their processes only serve to excuse idle connections, and finding them is the costly part.
  const [only, other] = remote;
  const established = found.filter(({ isEstablished }) => isEstablished).length;
  const areAllBusy = other === undefined && established >= MANY && (only?.open ?? 0) >= established;
  return [
    ...(found.length === 0 || areAllBusy ? found : await listTcpSockets(filter, true)),
    ...(paths.length > 0 ? await listUnixSockets(paths) : []),
  ];
}

/** Makes a function that gives the lines, and the other backends, that lead to a backend's host. */
function openRoutes(listed: ListedGroups | null, ipsOf: Addresses) {
  const backends = (listed?.groups ?? [])
    .flatMap(({ members }) => members)
    .filter(({ mode }) => mode !== "maint" && mode !== null)
    .map((one) => ({ ...one, text: `the backend ${one.name}`, backend: one.name }));
  const keysOf = (one: Parameters<Addresses>[0]) => [...new Set([one.host, ...ipsOf(one)])];
  const lines = (listed?.routes ?? []).map((one) => ({ ...one, backend: null }));
  const byHost = groupBy(
    [...lines, ...backends].flatMap((route) => keysOf(route).map((key) => ({ key, route }))),
    ({ key }) => key,
  );
  return (one: ReportedBackend): NonNullable<ReportedBackend["routes"]> => {
    const routes = keysOf(one)
      .flatMap((key) => byHost.get(key) ?? [])
      .flatMap(({ route }) => {
        const isToSamePort = [0, one.port].includes(route.port) || one.port === 0;
        if (route.backend === null) return [{ text: route.text, isToSamePort }];
        const isOther = route.name !== one.name && (route.mode === "ready" || one.mode === "maint");
        return isOther && isToSamePort
          ? [{ text: route.text, isToSamePort, backend: route.name }]
          : [];
      })
      .toSorted((a, b) => Number(b.isToSamePort) - Number(a.isToSamePort));
    return [
      ...new Map(routes.map((route) => [`${route.text} ${route.isToSamePort}`, route])).values(),
    ].slice(0, NAMED_MAX);
  };
}
