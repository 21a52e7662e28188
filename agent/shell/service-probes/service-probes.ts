/**
 * Drives the prober of the core: gives it the servers' files and the numbers of each interval, and
 * sends what it orders. While all is well it works on the beat that wakes the agent anyway, and the
 * agent hears nothing: docs/develop/watch-and-rating.md#would-a-move-help.
 */

import { BlockList, isIP, isIPv6 } from "node:net";
import {
  canonicalAddress,
  codeOf,
  InvariantError,
  messageOf,
  rememberByText,
} from "../../../base/index.ts";
import { findFixedMac, readInterfaces } from "../../../linux/host-checks/index.ts";
import { LateAnswerError } from "../../../linux/kernel-addresses.ts";
import type { ResourceAgent } from "../../../resource-agents/contract.ts";
import {
  type ClientReport,
  isAddressAgent,
  type OperationRequest,
  renderResourceAgentName,
  type ServiceAnswer,
  type WatchedService,
  type WatchFocus,
} from "../../core/model/index.ts";
import {
  beatMs,
  countMs,
  type KnownServer,
  NO_PROBES,
  type ProbeContext,
  type ProbeOrder,
  type ProberEvent,
  stepProber,
} from "../../core/service-watch/index.ts";
import type { OfferedPlaces, ServiceProbes } from "../../ports/index.ts";
import { untilAborted } from "../clock.ts";
import { type ActionPorts, queryContext } from "../executor/index.ts";
import { untilProbeBeatMs } from "./beat-timer.ts";
import { ClientRecords } from "./client-records.ts";
import {
  type CountedPlaces,
  type KernelCounts,
  readKernelCounts,
  WatchTable,
} from "./kernel-counts.ts";
import { LoadedParts } from "./loaded-parts.ts";
import { probeOfferedPages } from "./offered-pages.ts";
import { makeSender, readDefaultRoute, type Sender, type SenderPorts } from "./send-probes.ts";
import { listServedClients, type ServedClients, ShutOutClients } from "./shut-out-clients.ts";

/** The servers' files are read again after this long, and at each suspicion. */
const FILES_MS = 30_000;
const FILES_MAX_MS = 15_000;
/** The list of the clients that were served is read again after this long. */
const SERVED_MS = 5000;
/** News that comes within this time makes one event. */
const GATHER_MS = 20;

interface News {
  answers: ServiceAnswer[];
  clients?: ClientReport | null;
}

/** Ports that the probes need. */
export interface ServiceProbePorts extends ActionPorts {
  readonly findResourceAgent: (name: string) => Promise<ResourceAgent | null>;
  /** The same object as long as nothing has changed. */
  readonly service: () => WatchedService;
  /** A probe of each resource; null: not known yet. */
  readonly resources: () => readonly OperationRequest[] | null;
  /** What the peer's clients got a moment ago; null: nothing is known. */
  readonly peerClients: () => ClientReport | null;
  /** False while the peer's addresses may be probed for a takeover: nothing must disturb that. */
  readonly isPeerSteady: () => boolean;
  /** True while a takeover may begin or is under way: it gets the host to itself. */
  readonly isTakeoverNear: () => boolean;
  readonly neighbours: {
    readonly forget: (ip: string, nic: string) => Promise<void>;
    /** The hardware address that answers for an address; null: none does. */
    readonly find: (ip: string, nic: string) => Promise<string | null>;
    /** The one that the kernel has learnt for it; null: none. */
    readonly recall: (ip: string, nic: string) => Promise<string | null>;
  };
  readonly peerMacs: () => readonly string[];
  readonly onNews: (news: News) => void;
  readonly onOffered: (isServed: boolean | null) => void;
}

/** The running probes of one node. */
export class RunningProbes implements ServiceProbes {
  readonly #ports: ServiceProbePorts;
  readonly #table: WatchTable;
  readonly #around: SenderPorts;
  readonly #agents = new Map<string, ResourceAgent | null>();
  readonly #senders = new Map<string, { readonly form: string; readonly send: Sender }>();
  readonly #loaded = new LoadedParts();
  #records = new Map<string, ClientRecords>();
  #prober = NO_PROBES;
  #service: WatchedService | null = null;
  #known: readonly KnownServer[] = [];
  #places: CountedPlaces = { addresses: [], peerAddresses: [], ports: [] };
  #ownAddresses: ReadonlySet<string> = new Set();
  /** The last counts, with the connections of this host's probes since. */
  #kernel: KernelCounts | null = null;
  #ownConnections = 0;
  /** Requests of `lb-deploy`: whether some are under way, and whether this interval had any. */
  #own = { isOn: false, wasOn: false };
  #news: News | null = null;
  #timer: NodeJS.Timeout | undefined;
  #paceMs = Number.POSITIVE_INFINITY;
  #filesDueAtMs = 0;
  #counting: { readonly sinceMs: number; atMs: number } | null = null;
  #shutOut = new ShutOutClients();
  #served: { readonly clients: ServedClients; readonly atMs: number } | null = null;
  #openSynProbes = 0;
  readonly #busy = new Set<"files" | "sample" | "counts">();
  #isClosed = false;

  constructor(ports: ServiceProbePorts) {
    this.#ports = ports;
    this.#table = new WatchTable(ports.runFolder);
    this.#around = this.#surroundings();
    this.#arm();
  }

  /** The servers and addresses that the probes were last planned for. */
  get context(): ProbeContext | null {
    return this.#prober.context;
  }

  focus(focus: WatchFocus): void {
    // A reload may have removed what no longer answers.
    if (this.#prober.focus.length === 0) this.#filesDueAtMs = 0;
    // The agent calls this within a step of its own, and must not be asked anything in it.
    setImmediate(() => this.#step({ kind: "focused", focus }));
  }

  probeOffered(places: OfferedPlaces): void {
    void probeOfferedPages(this.#prober.context, places)
      .catch((error) => this.#report(error))
      .then(this.#ports.onOffered);
  }

  /** The running total of good answers to clients on this host. The core's is up to 10 s old. */
  countServed(): number {
    return this.#prober.answered.good;
  }

  /** Deployments and comparisons request pages too, which counters cannot tell from clients. */
  noteOwnRequests(isOn: boolean): void {
    this.#own = { isOn, wasOn: this.#own.wasOn || this.#own.isOn || isOn };
  }

  /** Resolves once the kernel has stopped counting. */
  close(): Promise<unknown> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    for (const records of this.#records.values()) records.close();
    return this.#table.remove();
  }

  #step(event: ProberEvent): void {
    if (this.#isClosed) return;
    const { prober, orders, answers, clients } = stepProber(this.#prober, event, nowMs());
    this.#prober = prober;
    const isCounted = countMs(prober, nowMs()) !== null;
    if (isCounted && this.#counting === null && !this.#ports.isTakeoverNear()) this.#count();
    for (const order of orders) void this.#send(order);
    if (answers.length > 0 || clients !== undefined) this.#gather(answers, clients);
    this.#arm();
  }

  #arm(): void {
    const paceMs = beatMs(this.#prober, nowMs());
    if (paceMs >= this.#paceMs) return;
    clearTimeout(this.#timer);
    this.#paceMs = paceMs;
    const waitMs = untilProbeBeatMs(paceMs, nowMs());
    this.#timer = setTimeout(() => {
      this.#paceMs = Number.POSITIVE_INFINITY;
      if (!this.#ports.isTakeoverNear()) this.#beat();
      this.#arm();
    }, waitMs);
  }

  #beat(): void {
    this.#follow();
    if (nowMs() >= this.#filesDueAtMs) this.#alone("files", () => this.#readFiles());
    this.#step({ kind: "beat", peer: this.#ports.peerClients() });
    const everyMs = countMs(this.#prober, nowMs());
    if (everyMs === null) this.#counting = null;
    else if (nowMs() - (this.#counting?.atMs ?? 0) > 0.8 * everyMs) this.#count();
    if (everyMs === null && this.#openSynProbes === 0) void this.#table.remove();
    if (this.#prober.traffic !== null) this.#alone("sample", () => this.#sample());
    else if (this.#kernel !== null) this.#forgetRecords();
  }

  /** Starts a piece of work, unless the last one of its kind is still under way. */
  #alone(kind: "files" | "sample" | "counts", work: () => Promise<void>): void {
    if (this.#busy.has(kind)) return;
    this.#busy.add(kind);
    void work()
      .catch((error) => this.#report(error))
      .finally(() => this.#busy.delete(kind));
  }

  /** A host without files or memory to spare cannot probe. The status then says so. */
  #report(error: unknown): null {
    // The process stood still, and the next beat tries again.
    if (error instanceof LateAnswerError) return null;
    if (codeOf(error) === "") throw error;
    this.#ports.log({
      level: "warning",
      event: "probeFailed",
      fields: { problem: messageOf(error) },
    });
    return null;
  }

  #count(): void {
    if (this.#counting === null) this.#shutOut.begin();
    this.#counting ??= { sinceMs: performance.now(), atMs: 0 };
    this.#counting.atMs = nowMs();
    this.#alone("counts", async () => {
      if (this.#prober.traffic === null) return void (await this.#table.open(this.#places));
      const counts = await this.#table.read(this.#places);
      if (counts === null) return;
      const isWanted = (ip: string): boolean =>
        !this.#ownAddresses.has(ip) &&
        [...this.#records.values()].every((records) => !records.isUnwanted(ip));
      const verdict = this.#shutOut.note(counts.sources, nowMs())
        ? this.#shutOut.judge(await this.#listServed(), isWanted)
        : {};
      // Addresses are counted only at the ports that clients are known to use.
      const ports = counts.ports.map((one) =>
        this.#places.ports.includes(one.port) ? { ...one, ...verdict } : one,
      );
      this.#step({ kind: "counted", ports });
    });
  }

  async #listServed(): Promise<ServedClients> {
    if (this.#served === null || nowMs() - this.#served.atMs > SERVED_MS) {
      this.#served = { clients: await listServedClients(this.#places.addresses), atMs: nowMs() };
    }
    return this.#served.clients;
  }

  async #sample(): Promise<void> {
    const counts = readKernelCounts(this.#places.addresses.some(isIPv6));
    const before = this.#kernel ?? counts;
    const grown = (name: keyof KernelCounts): number => Math.max(0, counts[name] - before[name]);
    const hadOwn = this.#own.wasOn;
    this.#own.wasOn = this.#own.isOn;
    const opened = hadOwn ? 0 : Math.max(0, grown("opened") - this.#ownConnections);
    const kernel = {
      opened,
      dropped: grown("dropped"),
      sent: grown("sent"),
      resent: grown("resent"),
    };
    [this.#kernel, this.#ownConnections] = [counts, 0];
    const isOwn = (ip: string): boolean => ip.startsWith("127.") || this.#ownAddresses.has(ip);
    const readings = this.#known.map((server) => {
      const records = this.#records.get(server.resource) ?? new ClientRecords(server);
      this.#records.set(server.resource, records);
      records.follow(server);
      return records.read(counts.received, isOwn, () => hadOwn || this.#own.wasOn);
    });
    const servers = (await Promise.all(readings)).filter((one) => one !== null);
    this.#step({ kind: "sampled", sample: { kernel, servers } });
  }

  #forgetRecords(): void {
    for (const records of this.#records.values()) records.close();
    [this.#records, this.#kernel, this.#shutOut] = [new Map(), null, new ShutOutClients()];
  }

  async #send(order: ProbeOrder): Promise<void> {
    const { id, probe } = order;
    const form = JSON.stringify(probe.means);
    const known = this.#senders.get(probe.key);
    const send = known?.form === form ? known.send : makeSender(probe, this.#around);
    this.#senders.set(probe.key, { form, send });
    const reply = await send(order).catch((error) => this.#report(error));
    this.#step({ kind: "replied", id, reply });
  }

  /** Adapts the probes when the cluster has changed. */
  #follow(): void {
    const service = this.#ports.service();
    if (service === this.#service) return;
    // The peer's traffic changes these lists, and says nothing about the files.
    const lists = {
      peerBodies: 0,
      peerPrompt: 0,
      peerPassing: 0,
      peerTroubledPages: 0,
      peerExpiredPages: 0,
    };
    const [before, after] = [this.#service, service].map((one) =>
      JSON.stringify({ ...one, ...lists }),
    );
    if (before !== after) this.#filesDueAtMs = 0;
    this.#service = service;
    // A new server of the same name must not be probed by the files of the old one.
    const isWatched = ({ resource }: KnownServer) =>
      service.servers.some((one) => one.resource === resource);
    if (!this.#known.every(isWatched)) this.#forgetRecords();
    this.#known = this.#known.filter(isWatched);
    this.#plan();
  }

  #plan(): void {
    if (this.#service === null) return;
    const context = findProbeContext(this.#service, this.#known);
    const addresses = context.addresses.map(({ ip }) => ip);
    const peerAddresses = this.#service.peerAddresses.filter((ip) => !addresses.includes(ip));
    const served = [
      ...this.#known.flatMap(({ listeners }) => listeners),
      ...this.#prober.otherPorts,
    ];
    const ports = served.map(({ port }) => port);
    this.#places = { addresses, peerAddresses, ports: [...new Set(ports)].slice(0, 256) };
    const own = Object.values(readInterfaces()).flatMap((all = []) =>
      all.map((one) => one.address),
    );
    this.#ownAddresses = new Set([...own, ...addresses, ...peerAddresses]);
    if (JSON.stringify(context) === JSON.stringify(this.#prober.context)) return;
    this.#step({ kind: "planned", context });
    for (const key of this.#senders.keys())
      if (!this.#prober.turns.has(key)) this.#senders.delete(key);
  }

  async #readFiles(): Promise<void> {
    const wanted = new Set(this.#service?.servers.map(({ resource }) => resource));
    const orders = wanted.size === 0 ? [] : this.#ports.resources();
    if (orders === null) return;
    this.#filesDueAtMs = nowMs() + FILES_MS;
    const servers = this.#known.filter(
      ({ resource }) => wanted.has(resource) && !orders.some((one) => one.resource === resource),
    );
    for (const order of orders) {
      if (!wanted.has(order.resource) || isAddressAgent(order.agent)) continue;
      const before = this.#known.find(({ resource }) => resource === order.resource);
      // A server whose files are broken still runs as they were.
      const server = (await this.#describe(order)) ?? before;
      if (server !== undefined) servers.push(server);
    }
    if (servers.length < this.#known.length) this.#forgetRecords();
    this.#known = servers;
    // Also where they are the same: a link that was down had no network to find the peer in.
    this.#plan();
  }

  async #describe(order: OperationRequest): Promise<KnownServer | null> {
    const name = renderResourceAgentName(order.agent);
    try {
      if (!this.#agents.has(name))
        this.#agents.set(name, await this.#ports.findResourceAgent(name));
      const agent = this.#agents.get(name);
      if (agent?.describeServed === undefined) return null;
      const signal = AbortSignal.timeout(FILES_MAX_MS);
      const context = queryContext(order, this.#ports, signal);
      const served = await untilAborted(this.#loaded.describe(agent, context), signal);
      const parent = (await agent.watches?.(context))?.find((one) => one.kind === "process");
      return served && { ...served, resource: order.resource, pid: parent?.pid ?? null };
    } catch (error) {
      if (error instanceof InvariantError) throw error;
      return null; // The inspection reads the same files, and reports what is wrong with them.
    }
  }

  #gather(answers: readonly ServiceAnswer[], clients: ClientReport | null | undefined): void {
    if (this.#news === null) setTimeout(() => this.#tell(), GATHER_MS);
    this.#news ??= { answers: [] };
    this.#news.answers.push(...answers);
    if (clients !== undefined) this.#news.clients = clients;
  }

  #tell(): void {
    if (this.#isClosed) return;
    // Subjects that the cluster has just stopped or moved are withdrawn in the same event.
    this.#follow();
    const news = this.#news;
    this.#news = null;
    if (news !== null) this.#ports.onNews(news);
  }

  #surroundings(): SenderPorts {
    const { neighbours, isPeerSteady, peerMacs } = this.#ports;
    return {
      findServer: (id) => this.#known.find(({ resource }) => resource === id),
      findRecords: (id) => this.#records.get(id),
      withTable: async (act) => {
        this.#openSynProbes += 1;
        const isOpen = !this.#isClosed && (await this.#table.open(this.#places));
        return (isOpen && !this.#isClosed ? act() : Promise.resolve(null)).finally(() => {
          this.#openSynProbes -= 1;
        });
      },
      countsSince: async (atMs) => {
        const isCounted = this.#counting !== null && this.#counting.sinceMs <= atMs;
        return isCounted && !this.#isClosed ? this.#table.read(this.#places) : null;
      },
      forgetNeighbour: async (ip, nic) => (isPeerSteady() ? neighbours.forget(ip, nic) : undefined),
      isPeerFound: async (ip, nic) => {
        if (!isPeerSteady()) return null;
        // The connection has just made the kernel ask, so an answer needs no further request.
        if (peerMacs().includes((await neighbours.recall(ip, nic)) ?? "")) return true;
        const mac = await neighbours.find(ip, nic);
        return mac === null ? false : peerMacs().includes(mac) || null;
      },
      isStrangerAsked: async (ip, nic) => {
        const mac = await neighbours.recall(ip, nic);
        return mac !== null && peerMacs().length > 0 && !peerMacs().includes(mac);
      },
      noteConnection: () => {
        this.#ownConnections += 1;
      },
    };
  }
}

/** A network of this host. */
export interface Network {
  readonly nic: string;
  readonly has: (ip: string) => boolean;
}

/**
 * Finds the peer's own address in the network of each service address. In any other network, such
 * as one for heartbeats alone, a closed port is as it should be.
 */
export function findProbeContext(
  { peerAddresses, ...service }: WatchedService,
  known: readonly KnownServer[],
  listNetworks = readNetworks,
): ProbeContext {
  // The peer's addresses are spelled as the kernel does.
  const valid = service.addresses.filter(({ ip }) => isIP(ip) !== 0);
  const ips = valid.map(({ ip }) => canonicalAddress(ip));
  const networks = listNetworks(ips);
  const peerIps = peerAddresses.filter((one) => !ips.includes(one));
  let movesRoutes = service.movesRoutes;
  const addresses = valid.map(({ holder, nic, via }, at) => {
    const ip = ips[at] ?? "";
    const network = networks.find(({ has }) => has(ip));
    const peerIp = peerIps.find((one) => network?.has(one)) ?? "";
    // A gateway in a network that only the service address is in comes and goes with it.
    const gateway = network ? null : (readDefaultRoute(isIPv6(ip) ? 6 : 4)?.ip ?? "");
    movesRoutes ||= gateway !== null && !networks.some(({ has }) => has(gateway));
    const place = {
      ip,
      holder,
      nic: (nic && (findFixedMac(nic)?.parent ?? nic)) || (network?.nic ?? ""),
    };
    return via === undefined ? { ...place, peerIp } : { ...place, peerIp: peerIp || via, via };
  });
  return { ...service, addresses, known, movesRoutes };
}

/** The networks of this host's own addresses. */
function readNetworks(serviceIps: readonly string[]): readonly Network[] {
  const service = new Set(serviceIps);
  return Object.entries(readInterfaces()).flatMap(([nic, all = []]) =>
    all.flatMap(({ internal, cidr, address }) =>
      internal || cidr === null || service.has(address) ? [] : [{ nic, has: testFor(cidr) }],
    ),
  );
}

/** Each check makes a native object, and every change of the service asks for all addresses. */
const testFor = rememberByText((cidr): Network["has"] => {
  const familyOf = (ip: string) => (isIPv6(ip) ? "ipv6" : "ipv4");
  const [address = "", length] = cidr.split("/");
  const list = new BlockList();
  list.addSubnet(address, Number(length), familyOf(address));
  return rememberByText((ip) => isIP(ip) !== 0 && list.check(ip, familyOf(ip)));
});

function nowMs(): number {
  return Math.round(performance.now());
}
