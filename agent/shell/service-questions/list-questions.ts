/** Makes the questions of one node from its servers' files and the state of the cluster. */
import { BlockList, isIP, isIPv6 } from "node:net";
import type { ServedListener, ServedParts } from "../../../resource-agents/contract.ts";
import { readInterfaces } from "../../../resource-agents/host-checks/index.ts";
import type { ResourceId, Subject, WatchedService } from "../../core/model/index.ts";
import type { Family } from "./ask-gateway.ts";
import { MemberSample } from "./ask-members.ts";
import { askClients, askWay, type Surroundings, type Way } from "./ask-peer.ts";
import { CONNECT_MS, ServerLine, type Target } from "./ask-server.ts";
import { type Asking, KEPT_MS, type Question, type Reply } from "./question.ts";
import { measureWork, WorkerLives } from "./server-workers.ts";

/** Most subjects of one kind. Those beyond it are not asked about. */
export const SUBJECTS_MAX = 128;
/** Most pages of one listener: large sites pass many paths on to the same few groups. */
const PAGES_MAX = 32;
/** Time between two questions whose answer may move the service. */
const URGENT_MS = 2000;
/** The same for questions that can wait, such as whether the standby is ready. */
const RELAXED_MS = 8000;
/** So many subjects of a kind are asked at full speed. The others share as many turns. */
const FAST = 3;

/** A server of this host. `pid` null: it does not run. */
export interface KnownServer extends ServedParts {
  readonly resource: ResourceId;
  readonly pid: number | null;
}

/** A question before its turn is known. */
type Plain = Omit<Question, "calmMs" | "isSample">;
type Server = KnownServer & WatchedService["servers"][number];
type Address = WatchedService["addresses"][number];

/** All questions. Making them opens nothing. None without a server: clients need both. */
export function listQuestions(
  service: WatchedService,
  known: readonly KnownServer[],
  around: Surroundings,
): readonly Question[] {
  const servers = known.flatMap((server) =>
    service.servers.flatMap((one) =>
      one.resource === server.resource ? { ...server, ...one } : [],
    ),
  );
  const { addresses } = service;
  if (addresses.length === 0 || servers.length === 0) return [];
  const isServing = addresses.some(({ holder }) => holder === "here");
  const running = servers.filter(({ runsHere }) => runsHere);
  const pages = running.flatMap((server) => listPages(server, service));
  const ways = servers.flatMap((server) => listWays(server, service));
  const waysOf = (holder: Address["holder"]) => ways.filter((way) => way.holder === holder);
  const asked = (all: readonly Way[]) => all.flatMap((way) => askWay(way, around));
  return [
    // The holder notices by its counters when clients are dropped at the other ports.
    ...inTurns(asked(waysOf("there")), RELAXED_MS).map((one) =>
      one.isSample ? { ...one, calmMs: URGENT_MS } : one,
    ),
    ...inTurns(asked(waysOf("here")), RELAXED_MS),
    ...inTurns(
      pages.map((page) => askPage(page, around)),
      isServing ? URGENT_MS : KEPT_MS,
    ),
    ...inTurns(
      listGroups(servers, around),
      isServing && pages.length === 0 ? URGENT_MS : RELAXED_MS,
    ),
    ...askNetwork({ addresses, page: pages[0], isServing }, around),
    ...waysOf("here")
      .slice(0, SUBJECTS_MAX)
      .map((way) => ({ ...askClients(way, around), calmMs: null, isSample: false })),
    ...running.flatMap(askWorkers),
  ];
}

function inTurns(all: readonly Plain[], periodMs: number): readonly Question[] {
  const asked = all.slice(0, SUBJECTS_MAX);
  const rounds = Math.ceil((asked.length - FAST) / FAST);
  return asked.map((one, at) => {
    return { ...one, calmMs: at < FAST ? periodMs : periodMs * rounds, isSample: at === 0 };
  });
}

interface Page {
  readonly server: Server;
  readonly target: Target;
  readonly path: string;
  readonly isOnLoopback: boolean;
}

/** The first page of each listener comes before the second of any. */
function listPages(server: Server, { addresses, paths }: WatchedService): readonly Page[] {
  const pages = sortListeners(server.listeners).flatMap((listener) => {
    const { host, port, speaks } = listener;
    const served = addresses.filter(({ ip }) => isListening(listener, ip));
    const isOnLoopback = isWildcard(host);
    const held = served.find(({ holder }) => holder === "here")?.ip;
    const ip = isOnLoopback ? (served.every((one) => isIPv6(one.ip)) ? "::1" : "127.0.0.1") : held;
    if (served.length === 0 || ip === undefined) return [];
    return choosePages(listener, paths).map(({ site, path }, rank) => {
      return { server, target: { ip, port, speaks, site }, path, isOnLoopback, rank };
    });
  });
  return pages.sort((a, b) => a.rank - b.rank);
}

/** The first ones are asked most often: the usual ports, and plain HTTP because it is cheap. */
function sortListeners(all: readonly ServedListener[]): readonly ServedListener[] {
  const rank = ({ port, speaks }: ServedListener): number =>
    (port === 80 || port === 443 ? 0 : 3) + ["http", "https", "tcp"].indexOf(speaks);
  return all.toSorted((a, b) => rank(a) - rank(b));
}

function choosePages({ pages, speaks }: ServedListener, paths: readonly string[]) {
  const [first = { site: "", path: "/" }] = pages;
  if (speaks === "tcp") return [first];
  if (paths.length > 0) return paths.map((path) => ({ site: first.site, path }));
  return pages.length === 0 ? [first] : pages.slice(0, PAGES_MAX);
}

function askPage({ server, target, path, isOnLoopback }: Page, around: Surroundings): Plain {
  const { resource, pid } = server;
  const { ip, port, speaks, site } = target;
  const host = site === "" ? (isIPv6(ip) ? `[${ip}]` : ip) : site;
  const name = `${speaks}://${host}${speaks === "tcp" ? "" : path}`;
  const subject: Subject = { kind: "page", resource, name, port };
  const line = new ServerLine(target, () => around.askSoon(subject));
  let hasListened = false;
  const ask = async ({ isClose, isFrequent, waitMs }: Asking): Promise<Reply | null> => {
    const hasWorked = isClose && pid !== null ? measureWork(pid) : () => false;
    // A connection to an address of the service would hold up its handover.
    const reply = await line.ask({ path, waitMs, isKept: isOnLoopback && isFrequent });
    // The files may name a port that the server opens only at its next reload.
    hasListened ||= reply !== null && reply.outcome !== "refused";
    if (!hasListened) return null;
    const isSilent = reply?.outcome === "stalled" || reply?.outcome === "noAnswer";
    return isSilent && hasWorked() ? { outcome: "slow" } : reply;
  };
  return { subject, form: `${ip} ${pid}`, isTimed: true, ask, close: () => line.close() };
}

/** Each listener at one address, and each address at one listener. */
function listWays(server: Server, service: WatchedService): readonly Way[] {
  const { addresses, peerAddresses, paths } = service;
  const { resource, runsHere, runsThere } = server;
  // One line of a configuration may name thousands of ports.
  const listeners = sortListeners(server.listeners)
    .filter((one) => addresses.some(({ ip }) => isListening(one, ip)))
    .slice(0, SUBJECTS_MAX);
  const held = addresses.filter(
    ({ holder }) => (holder === "here" && runsHere) || (holder === "there" && runsThere),
  );
  const pairs = [
    ...listeners.flatMap((listener) =>
      [false, true].map((isSix) => {
        const fits = ({ ip }: Address) => isIPv6(ip) === isSix && isListening(listener, ip);
        return { listener, address: held.find(fits) };
      }),
    ),
    ...held.map((address) => {
      return { address, listener: listeners.find((one) => isListening(one, address.ip)) };
    }),
  ];
  const networks = listNetworks();
  return pairs.flatMap(({ listener, address }, at) => {
    if (listener === undefined || address === undefined) return [];
    const isFirst = (one: (typeof pairs)[number]) => one.address === address;
    if (pairs.findIndex((one) => isFirst(one) && one.listener === listener) < at) return [];
    const near = findPeerAddress(address.ip, { service, networks });
    if (near === null || peerAddresses.length === 0) return [];
    const [{ site, path } = { site: "", path: "/" }] = choosePages(listener, paths);
    // One whole request shows what happens after the handshake; other ports only have to be open.
    const isWhole = pairs.find((one) => one.listener && one.address)?.listener === listener;
    const { port } = listener;
    const ip = address.holder === "here" ? near.ip : address.ip;
    const target = { ip, port, site, speaks: isWhole ? listener.speaks : "tcp" } as const;
    const mustListen = address.holder === "there" || (runsThere && isWildcard(listener.host));
    const nic = address.nic || near.nic;
    return [{ ...address, nic, peerIp: near.ip, resource, target, path, mustListen }];
  });
}

interface Network {
  readonly nic: string;
  readonly has: (ip: string) => boolean;
}

/** Networks of this host. A single address (/32 or /128), such as a service's, does not count. */
function listNetworks(): readonly Network[] {
  const familyOf = (ip: string) => (isIPv6(ip) ? "ipv6" : "ipv4");
  return Object.entries(readInterfaces()).flatMap(([nic, all = []]) =>
    all.flatMap(({ internal, cidr, address }) => {
      if (internal || cidr === null || /\/(?:32|128)$/.test(cidr)) return [];
      const list = new BlockList();
      list.addSubnet(address, Number(cidr.split("/")[1]), familyOf(address));
      return [{ nic, has: (ip: string) => isIP(ip) !== 0 && list.check(ip, familyOf(ip)) }];
    }),
  );
}

/**
 * The peer's own address in the network of a service address; null: there is none. In any other
 * network, such as one for heartbeats alone, a closed port is as it should be.
 */
export function findPeerAddress(
  serviceIp: string,
  given: { readonly service: WatchedService; readonly networks: readonly Network[] },
): { readonly ip: string; readonly nic: string } | null {
  const { addresses, peerAddresses } = given.service;
  const network = given.networks.find(({ has }) => has(serviceIp));
  const isOwn = (ip: string): boolean => !addresses.some((one) => one.ip === ip);
  const ip = peerAddresses.find((one) => network?.has(one) === true && isOwn(one));
  return ip === undefined || network === undefined ? null : { ip, nic: network.nic };
}

function listGroups(servers: readonly Server[], around: Surroundings): readonly Plain[] {
  return servers.flatMap(({ resource, groups }) =>
    groups.map((group) => {
      const sample = new MemberSample(group);
      return {
        subject: { kind: "members", resource, name: group.name, port: 0 },
        form: JSON.stringify(group.members),
        isTimed: true,
        ask: async () => around.noteLoss(await sample.ask()),
      };
    }),
  );
}

function askNetwork(
  host: {
    readonly addresses: readonly Address[];
    readonly page: Page | undefined;
    readonly isServing: boolean;
  },
  around: Surroundings,
): readonly Question[] {
  const families = new Set(host.addresses.map(({ ip }): Family => (isIPv6(ip) ? 6 : 4)));
  return [...families].flatMap((family): readonly Question[] => {
    const gateway = around.gateways[family];
    const subject = { resource: "", name: `IPv${family}`, port: 0 };
    const common = { isSample: true, isTimed: false };
    const askLarge = (): Promise<Reply | null> =>
      gateway.answersPings() || host.page === undefined ? gateway.askLarge() : askPadded(host.page);
    return [
      {
        ...common,
        subject: { ...subject, kind: "gateway" },
        form: "",
        calmMs: host.isServing ? URGENT_MS / 2 : KEPT_MS,
        ask: ({ isClose }) => gateway.ask(isClose, around.isLossSeen),
        close: () => gateway.close(),
      },
      {
        ...common,
        subject: { ...subject, kind: "largePackets" },
        form: JSON.stringify(host.page?.target ?? ""),
        calmMs: null,
        ask: askLarge,
      },
    ];
  });
}

/** Without pings, the server has to pass a large request on to a member, and a small one too. */
async function askPadded({ target, path }: Page): Promise<Reply | null> {
  const ask = async (waitMs: number, isPadded: boolean) => {
    const reply = await new ServerLine(target).ask({ path, waitMs, isPadded });
    return reply?.outcome === "notFound" ? "ok" : reply?.outcome;
  };
  const beganAtMs = performance.now();
  if ((await ask(CONNECT_MS, false)) !== "ok") return null;
  const large = await ask(CONNECT_MS + 3 * (performance.now() - beganAtMs), true);
  if (large !== "stalled") return large === "ok" ? { outcome: "ok" } : null;
  return (await ask(CONNECT_MS / 2, false)) === "ok" ? { outcome: "dropped" } : null;
}

function askWorkers({ resource, pid }: Server): readonly Question[] {
  if (pid === null) return [];
  const lives = new WorkerLives();
  const subject: Subject = { kind: "workers", resource, name: "", port: 0 };
  const ask = async () => lives.look(pid);
  return [{ subject, form: String(pid), calmMs: null, isSample: true, isTimed: false, ask }];
}

function isWildcard(host: string): boolean {
  return host === "*" || host === "0.0.0.0" || host === "::";
}

function isListening({ host }: ServedListener, ip: string): boolean {
  if (isWildcard(host)) return host === "*" || (host === "::") === isIPv6(ip);
  return host.toLowerCase() === ip.toLowerCase();
}
