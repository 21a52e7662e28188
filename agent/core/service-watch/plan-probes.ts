/** The probes of one node, from its servers' files and the state of the cluster. */
import {
  canProbeFrom,
  hasLogField,
  isSameAddress,
  listLocalGroups,
  looksLikeAction,
  type ServedFolder,
  type ServedGroup,
  type ServedListener,
  type ServedPage,
  type ServedParts,
} from "../../../base/index.ts";
import {
  type ClientReport,
  type ResourceId,
  subjectKey,
  type WatchedService,
  type WatchTarget,
} from "../model/index.ts";

/** Most subjects of one kind. Those beyond it are not watched. */
export const SUBJECTS_MAX = 128;
/** Most pages of one listener: large sites pass many paths on to the same few groups. */
const PAGES_MAX = 32;
/** So many subjects of a kind stand for all in a look at the whole host. */
const SAMPLES = 3;
const FOLDERS_MAX = 16;

/**
 * Probes share lanes, so that their number does not grow with the site. Each turn of a lane sends
 * the `batch` that has waited longest: every `ms`, or every `servedMs` while clients are seen to be
 * served here, when they add little. Null: never.
 */
export const LANES = {
  /** The only ones that reach the backends as requests. No log shows a page that breaks off. */
  page: { batch: 1, ms: 30_000, servedMs: 30_000 },
  /** Looks at the disk, which no client or backend notices. */
  folder: { batch: FOLDERS_MAX, ms: 60_000, servedMs: 60_000 },
  members: { batch: 2, ms: 10_000, servedMs: null },
  /** Few enough for a firewall that limits the connections of each source. */
  way: { batch: 2, ms: 10_000, servedMs: 10_000 },
  /** Connections that are never completed cost two processes, however many they are. */
  syn: { batch: 8, ms: 30_000, servedMs: 30_000 },
  gateway: { batch: 2, ms: 15_000, servedMs: 60_000 },
} as const;

/** A server of this host. `pid` null: it does not run. */
export interface KnownServer extends ServedParts {
  readonly resource: ResourceId;
  readonly pid: number | null;
}

/** All that the probes follow from. `peerIp`: the peer's own address in the same network, or "". */
export interface ProbeContext extends Omit<WatchedService, "addresses" | "peerAddresses"> {
  readonly addresses: readonly (WatchedService["addresses"][number] & { peerIp: string })[];
  readonly known: readonly KnownServer[];
}

/** What the shell needs to send a probe. */
export type ProbeMethod =
  | ({ readonly kind: "page"; readonly ip: string; readonly speaks: Speaks } & ServedPage)
  | {
      readonly kind: "way";
      /** The address to connect to: that of the service, or the peer's own. */
      readonly ip: string;
      readonly peerIp: string;
      readonly nic: string;
      readonly speaks: Speaks;
      /** False: no server listens there now, so a refusal shows that the port is open. */
      readonly mustListen: boolean;
    }
  | { readonly kind: "members"; readonly group: ServedGroup }
  | { readonly kind: "gateway"; readonly family: 4 | 6 }
  | { readonly kind: "workers"; readonly pid: number }
  | ({ readonly kind: "folder" } & ServedFolder)
  | { readonly kind: "clients" };

/** One subject, and the way to probe it. */
export interface Probe {
  readonly key: string;
  readonly subject: WatchTarget;
  readonly means: ProbeMethod;
  /** Null: it is sent only after a sign. For a page, `allowed-requests.ts` says when. */
  readonly lane: keyof typeof LANES | null;
  /** True for what nearly every client of a listener or of the host depends on. */
  readonly isMain: boolean;
  /** The parts of its server under which its clients are counted; null: nowhere. */
  readonly parts: readonly string[] | null;
  /** For a page: true if another site or path is counted under its part, or uses its backends. */
  readonly sharesCounts?: boolean;
  readonly sharesBackend?: boolean;
}

type Speaks = ServedListener["speaks"];
type Server = KnownServer & ProbeContext["servers"][number];
type Address = ProbeContext["addresses"][number];

/** All probes. `otherPorts`: those that clients use at an address, and no known server has. */
export function planProbes(
  context: ProbeContext,
  otherPorts: ClientReport["otherPorts"],
): readonly Probe[] {
  const { addresses, skipped } = context;
  if (addresses.length === 0) return [];
  const isWanted = ({ port }: { port: number }): boolean => !skipped.includes(String(port));
  const servers = context.known.flatMap((server) => {
    const state = context.servers.find(({ resource }) => resource === server.resource);
    const listeners = sortListeners(server.listeners.filter(isWanted)).filter((one) =>
      addresses.some(({ ip }) => isListening(one, ip)),
    );
    // A group goes with the last path or listener that uses it.
    const groupsOf = (all: readonly ServedListener[], words: readonly string[]) =>
      all.flatMap(({ pages }) =>
        pages.filter((one) => !isSkipped(one, words)).map((one) => one.group),
      );
    const [used, kept] = [groupsOf(server.listeners, []), groupsOf(listeners, skipped)];
    const groups = [...server.groups, ...(state?.runsHere ? listLocalGroups(server) : [])].filter(
      ({ name }) => kept.includes(name) || !used.includes(name),
    );
    // One line of a configuration may name thousands of ports.
    return state
      ? { ...server, ...state, groups, listeners: listeners.slice(0, SUBJECTS_MAX) }
      : [];
  });
  const running = servers.filter(({ runsHere }) => runsHere);
  const ways = [
    ...servers.flatMap((server) => listWays(server, addresses)),
    ...otherPorts.filter(isWanted).flatMap(({ ip, port }) => {
      const address = addresses.find((one) => one.ip === ip);
      return address ? toWays(address, { resource: "", port, speaks: "tcp" }, false) : [];
    }),
  ];
  const pages = running.flatMap((server) => listPages(server, context)).slice(0, SUBJECTS_MAX);
  const kinds = [
    context.movesRoutes ? [] : listGateways(addresses),
    servers.flatMap((server) => listGroups(server, addresses)),
    pages,
    ways
      .filter(({ means }) => means.kind === "way")
      .map((one, at) => ({ ...one, isMain: at === 0 })),
    ways.filter(({ means }) => means.kind === "clients"),
    running.flatMap(({ resource, pid }) => {
      const subject = { kind: "workers", resource, name: "", port: 0 } as const;
      return pid === null ? [] : toProbe(subject, { kind: "workers", pid }, { isMain: true });
    }),
    running.flatMap(listFolders).slice(0, FOLDERS_MAX),
  ];
  const all = kinds.flatMap((probes) => probes.slice(0, SUBJECTS_MAX));
  return [...new Map(all.map((one) => [one.key, one])).values()];
}

/** The part under which the requests for a page are counted: a backend, or a site and path. */
export function partOf({ logs, counters }: ServedParts, page: ServedPage): string | null {
  if (counters?.kind === "socket") return page.group ?? "";
  const log = logs?.find(({ file }) => file === page.log);
  if (log === undefined) return null;
  if (!hasLogField(log.format, "path", "request")) return "";
  return hasLogField(log.format, "site") ? page.site + page.path : page.path;
}

function toProbe(subject: WatchTarget, means: ProbeMethod, more: Partial<Probe> = {}): Probe {
  const key = subjectKey(subject);
  return { key, subject, means, lane: null, isMain: false, parts: null, ...more };
}

function listGateways(addresses: readonly Address[]): readonly Probe[] {
  const families = new Set(addresses.map(({ ip }) => (isSix(ip) ? 6 : 4)));
  return [...families].map((family) => {
    const subject = { kind: "gateway", resource: "", name: `IPv${family}`, port: 0 } as const;
    return toProbe(subject, { kind: "gateway", family }, { lane: "gateway", isMain: true });
  });
}

function listFolders(server: Server): readonly Probe[] {
  const { resource, folders = [], listeners } = server;
  const pages = listeners.flatMap((one) => one.pages);
  const parts = [...new Set(pages.flatMap((page) => partOf(server, page) ?? []))];
  return folders.map((folder) => {
    const subject = { kind: "workers", resource, name: folder.path, port: 0 } as const;
    return toProbe(subject, { kind: "folder", ...folder }, { lane: "folder", parts });
  });
}

/** False for an address of the service that is elsewhere: no backend could answer it here. */
function mayUse(ip: string, addresses: readonly Address[]): boolean {
  return addresses.every((one) => one.holder === "here" || !isSameAddress(one.ip, ip));
}

function listGroups(server: Server, addresses: readonly Address[]): readonly Probe[] {
  const { resource, listeners, counters } = server;
  const pages = listeners.flatMap((one) => (one.speaks === "tcp" ? [] : one.pages));
  const mains = listeners.slice(0, SAMPLES).map((one) => mainPageOf(one.pages)?.group);
  return server.groups.flatMap((group, at) => {
    const { name, speaks } = group;
    if (speaks === "udp" || !mayUse(group.source ?? "", addresses)) return [];
    // A group of no known page is used by a rule, whose requests may be counted under any part.
    const own = pages.filter((page) => page.group === name);
    const counted = (own.length > 0 || speaks ? own : pages).map((page) => partOf(server, page));
    const logged = [...new Set(counted.filter((part) => part !== null))];
    const parts = counters?.kind === "socket" ? [name] : logged.length > 0 ? logged : null;
    const isMain = mains.includes(name) || (at === 0 && !mains.some(Boolean));
    const more = { lane: speaks === "tcp" ? "syn" : "members", isMain, parts } as const;
    return toProbe({ kind: "members", resource, name, port: 0 }, { kind: "members", group }, more);
  });
}

/** The first page of each listener comes before the second of any. */
function listPages(server: Server, { addresses, paths, skipped }: ProbeContext): readonly Probe[] {
  const findShared = listSharing(server);
  const ranked = server.listeners.flatMap((listener) => {
    const { host, port, speaks } = listener;
    const served = addresses.filter(({ ip }) => isListening(listener, ip));
    const held = served.find(({ holder }) => holder === "here")?.ip;
    const loopback = served.every((one) => isSix(one.ip)) ? "::1" : "127.0.0.1";
    const ip = isWildcard(host) ? loopback : held;
    if (ip === undefined) return [];
    const main = mainPageOf(listener.pages);
    const pages = choosePages(listener, paths).filter(
      (page) =>
        !isSkipped(page, skipped) && canProbeFrom(page.source, (one) => mayUse(one, addresses)),
    );
    return pages.slice(0, PAGES_MAX).map((page, rank) => {
      const site = page.site === "" ? (isSix(ip) ? `[${ip}]` : ip) : page.site;
      const name = `${speaks}://${site}${speaks === "tcp" ? "" : page.path}`;
      const part = partOf(server, findAbove(listener, page) ?? page);
      // Each probe of a limited path takes from what its clients may use.
      const isRoutine = page.isChosen || (page.path === "/" && (rank === 0 || !page.spacingMs));
      const lane = speaks === "tcp" ? "syn" : isRoutine ? "page" : null;
      const more = { lane, isMain: rank === 0 || page === main, ...findShared(page) } as const;
      const subject = { kind: "page", resource: server.resource, name, port } as const;
      const { isCached: _, ...plain } = page;
      const means = { kind: "page", ip, speaks, ...plain } as const;
      const probe = toProbe(subject, means, { ...more, parts: part === null ? null : [part] });
      return { probe, rank };
    });
  });
  return ranked.sort((a, b) => a.rank - b.rank).map(({ probe }) => probe);
}

/** Finds out what a page has in common with other sites and paths of its server. */
function listSharing(server: Server) {
  const groups = new Map(
    [...server.groups, ...listLocalGroups(server)].map((one) => [one.name, one]),
  );
  const partKeyOf = (page: ServedPage): string => `part ${partOf(server, page)}`;
  const backendsOf = ({ group = "" }: ServedPage): readonly string[] =>
    groups.get(group)?.members.map(({ host, port }) => `${host} ${port}`) ?? [];
  const users = new Map<string, Set<string>>();
  for (const page of server.listeners.flatMap(({ pages }) => pages)) {
    for (const key of [partKeyOf(page), ...backendsOf(page)]) {
      users.set(key, (users.get(key) ?? new Set()).add(page.site + page.path));
    }
  }
  const isShared = (key: string): boolean => (users.get(key)?.size ?? 0) > 1;
  return (page: ServedPage) => ({
    sharesCounts: isShared(partKeyOf(page)),
    sharesBackend: backendsOf(page).some(isShared),
  });
}

/** The operator's paths; without any, the root of the first site and then the proxied prefixes. */
function choosePages(
  { pages, speaks }: ServedListener,
  paths: readonly string[],
): readonly ServedPage[] {
  const main = mainPageOf(pages) ?? { site: "", path: "/" };
  if (speaks === "tcp") return [main];
  if (paths.length === 0) {
    const first = main.path === "/" || main.isChosen ? [main] : [toRoot(main), main];
    return [...first, ...pages.filter((page) => page !== main)].filter(mayRequest);
  }
  return paths.map((path) => ({
    ...(findAbove({ pages }, { site: main.site, path }) ?? main),
    path,
    isChosen: true,
  }));
}

/** The page of the configuration under which the requests for a path are proxied and counted. */
function findAbove(
  { pages }: Pick<ServedListener, "pages">,
  { site, path }: ServedPage,
): ServedPage | undefined {
  const above = pages.filter((one) => one.site === site && path.startsWith(one.path));
  return above.toSorted((a, b) => b.path.length - a.path.length)[0];
}

/** The root of a site that proxies only other paths. It may still reach backends, by a pattern. */
function toRoot({ site, log, canEject, spacingMs }: ServedPage): ServedPage {
  return {
    ...{ site, path: "/", ...(log && { log }) },
    ...(canEject && { canEject }),
    ...(spacingMs && { spacingMs }),
  };
}

function mayRequest({ site, path, isChosen, isExact, isCached }: ServedPage): boolean {
  if (isChosen) return true;
  // Without a name to send, the probe would fill the cache with links to 127.0.0.1.
  if (isCached && site === "") return false;
  return path === "/" || !(isExact || looksLikeAction(path));
}

/** The root of the first site; without one, its first path that may be requested. */
function mainPageOf(pages: readonly ServedPage[]): ServedPage | undefined {
  const root = pages.find(({ site, path }) => site === pages[0]?.site && path === "/");
  return root ?? pages.find(mayRequest) ?? pages[0];
}

/** Each listener at one address, and each address at one listener. */
function listWays(server: Server, addresses: readonly Address[]): readonly Probe[] {
  const { resource, listeners, runsHere, runsThere } = server;
  const held = addresses.filter(
    ({ holder }) => (holder === "here" && runsHere) || (holder === "there" && runsThere),
  );
  const pairs = [
    ...listeners.flatMap((listener) =>
      [false, true].map((six) => {
        const fits = ({ ip }: Address) => isSix(ip) === six && isListening(listener, ip);
        return { listener, address: held.find(fits) };
      }),
    ),
    ...held.map((address) => {
      return { address, listener: listeners.find((one) => isListening(one, address.ip)) };
    }),
  ];
  return pairs.flatMap(({ listener, address }) => {
    if (listener === undefined || address === undefined) return [];
    const isAtAddress = address.holder === "there" && address.via === undefined;
    const mustListen = isAtAddress || (runsThere && isWildcard(listener.host));
    const ways = toWays(address, { ...listener, resource }, mustListen);
    // Each address costs an ARP request, so a batch of SYN probes has only one.
    const isFurther = isAtAddress && address !== addresses.find((one) => one.holder === "there");
    return isFurther ? ways.map((one) => ({ ...one, lane: "way" as const })) : ways;
  });
}

/** The probe of the other host, and on the holder the count of real clients at the same port. */
function toWays(
  { ip: name, nic, peerIp, holder, via }: Address,
  { resource, port, speaks }: { resource: ResourceId; port: number; speaks: Speaks },
  mustListen: boolean,
): readonly Probe[] {
  const subject = { resource, name, port };
  const ip = holder === "here" || via !== undefined ? peerIp : name;
  const means = { kind: "way", ip, peerIp, nic, speaks, mustListen } as const;
  const kind = holder === "here" ? "wayBack" : "wayIn";
  const way = toProbe({ ...subject, kind }, means, { lane: speaks === "tcp" ? "syn" : "way" });
  return [
    ...(peerIp === "" || holder === null ? [] : [way]),
    ...(holder === "here" ? [toProbe({ ...subject, kind: "clients" }, { kind: "clients" })] : []),
  ];
}

/** The usual ports first, and plain HTTP because it is cheap. */
function sortListeners(all: readonly ServedListener[]): readonly ServedListener[] {
  const rank = ({ port, speaks }: ServedListener): number =>
    (port === 80 || port === 443 ? 0 : 3) + ["http", "https", "tcp"].indexOf(speaks);
  return all.toSorted((a, b) => rank(a) - rank(b));
}

function isSkipped({ path }: ServedPage, skipped: readonly string[]): boolean {
  return skipped.some((word) => path.startsWith(word));
}

function isSix(ip: string): boolean {
  return ip.includes(":");
}

function isWildcard(host: string): boolean {
  return host === "*" || host === "0.0.0.0" || host === "::";
}

function isListening({ host }: ServedListener, ip: string): boolean {
  if (isWildcard(host)) return host === "*" || (host === "::") === isSix(ip);
  return host.toLowerCase() === ip.toLowerCase();
}
