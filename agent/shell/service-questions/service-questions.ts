/**
 * The questions of the service watch. While all is well it asks on the beat that wakes the agent
 * anyway, starts no process, and reports nothing: docs/decisions/0033.
 */
import { isIP, isIPv6 } from "node:net";
import { canonicalAddress, InvariantError } from "../../../base/index.ts";
import type { ResourceAgent } from "../../../resource-agents/contract.ts";
import {
  isAddressAgent,
  type OperationRequest,
  type ResourceId,
  renderResourceAgentName,
  type ServiceAnswer,
  subjectKey,
  type WatchedService,
  type WatchFocus,
} from "../../core/model/index.ts";
import type { ServiceQuestions } from "../../ports/index.ts";
import { untilAborted, untilBeatMs } from "../clock/index.ts";
import { type ActionPorts, questionContext } from "../executor/index.ts";
import { Gateway } from "./ask-gateway.ts";
import type { Surroundings } from "./ask-peer.ts";
import { DropSigns, LullSigns, readTraffic } from "./client-signs.ts";
import { type CountedPlaces, RequestCounts } from "./count-requests.ts";
import { type KnownServer, listQuestions } from "./list-questions.ts";
import { QuestionTurns } from "./question-turns.ts";

const BEAT_MS = { calm: 1000, wary: 500, close: 250 } as const;
/** The servers' files are looked at again after this long, and at each suspicion. */
const FILES_MS = 30_000;
const FILES_MAX_MS = 15_000;
/** Answers that come within this time make one event. */
const GATHER_MS = 20;
/** A connection that failed counts as a sign of packet loss for this long. */
const LOSS_MS = 3000;

/** Ports that the questions need. */
export interface ServiceQuestionPorts extends ActionPorts {
  readonly findResourceAgent: (name: string) => Promise<ResourceAgent | null>;
  /** The same object as long as nothing has changed. */
  readonly service: () => WatchedService;
  /** A probe of each resource; null: not known yet. */
  readonly resources: () => readonly OperationRequest[] | null;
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
  readonly onAnswers: (answers: readonly ServiceAnswer[]) => void;
}

/** The running questions of one node. */
export class RunningQuestions implements ServiceQuestions {
  readonly #ports: ServiceQuestionPorts;
  readonly #turns = new QuestionTurns((answer) => this.#gather(answer));
  readonly #counts: RequestCounts;
  readonly #agents = new Map<string, ResourceAgent | null>();
  readonly #around: Surroundings;
  #service: WatchedService | null = null;
  #servers: readonly KnownServer[] = [];
  #counted: CountedPlaces = { addresses: [], peerAddresses: [], ports: [] };
  #signs = { drops: new DropSigns(), lulls: new LullSigns() };
  #pace: WatchFocus["pace"] = "calm";
  #answers: ServiceAnswer[] = [];
  #timer: NodeJS.Timeout | undefined;
  #filesDueAtMs = 0;
  #signsDueAtMs = 0;
  #lossAtMs = Number.NEGATIVE_INFINITY;
  /** False also if the link was down when the questions were made, so they are made again. */
  #asksPeer = false;
  #isReading = false;
  #isClosed = false;

  constructor(ports: ServiceQuestionPorts) {
    this.#ports = ports;
    this.#counts = new RequestCounts(ports.runFolder);
    this.#around = this.#surroundings();
    this.#timer = setTimeout(() => this.#beat(), untilBeatMs(BEAT_MS.calm));
  }

  focus(focus: WatchFocus): void {
    if (this.#isClosed) return;
    const isFaster = BEAT_MS[focus.pace] < BEAT_MS[this.#pace];
    // A reload may have removed what no longer answers.
    if (this.#pace === "calm") this.#filesDueAtMs = 0;
    this.#pace = focus.pace;
    this.#turns.setFocus(focus);
    if (focus.pace === "calm") void this.#counts.stop();
    if (!isFaster) return;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#beat(), 0);
  }

  /** Closes the connections to a server, whose graceful stop would wait for them. */
  release(resource: ResourceId): void {
    this.#turns.release(resource);
  }

  /** Resolves once the kernel has stopped counting. */
  close(): Promise<unknown> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#turns.replace([]);
    return this.#counts.stop();
  }

  #beat(): void {
    if (!this.#ports.isTakeoverNear()) this.#ask();
    this.#timer = setTimeout(() => this.#beat(), untilBeatMs(BEAT_MS[this.#pace]));
  }

  #ask(): void {
    const nowMs = performance.now();
    this.#follow();
    if (nowMs >= this.#filesDueAtMs && !this.#isReading) void this.#readFiles();
    const addresses = this.#service?.addresses ?? [];
    const held = addresses.filter(({ holder }) => holder === "here");
    const away = addresses.flatMap(({ ip, holder }) => (holder === "here" ? [] : [ip]));
    this.#around.gateways[4].disown(away);
    if (held.length > 0 && this.#servers.length > 0 && nowMs >= this.#signsDueAtMs) {
      this.#signsDueAtMs = nowMs + BEAT_MS.calm - BEAT_MS.close / 2;
      const { dropped, accepted } = readTraffic(held.some(({ ip }) => isIPv6(ip)));
      const signs = [this.#signs.drops.look(dropped), this.#signs.lulls.look(accepted)];
      if (signs.includes(true)) this.#turns.doubt("clients");
    }
    if (held.length === 0) this.#signs = { drops: new DropSigns(), lulls: new LullSigns() };
    this.#turns.askDue();
  }

  /** Adapts the questions when the cluster has changed. */
  #follow(): void {
    const service = this.#ports.service();
    if (service === this.#service) return;
    this.#service = service;
    this.#filesDueAtMs = 0;
    this.#list();
  }

  #list(): void {
    if (this.#service === null || this.#isClosed) return;
    // The peer's addresses are spelled as the kernel does.
    const addresses = this.#service.addresses.flatMap((one) =>
      isIP(one.ip) === 0 ? [] : [{ ...one, ip: canonicalAddress(one.ip) }],
    );
    const questions = listQuestions({ ...this.#service, addresses }, this.#servers, this.#around);
    const ports = new Set(questions.map(({ subject }) => subject.port).filter((port) => port > 0));
    const { peerAddresses } = this.#service;
    const own = peerAddresses.filter((ip) => !addresses.some((one) => one.ip === ip));
    this.#counted = {
      addresses: addresses.map(({ ip }) => ip),
      peerAddresses: own,
      ports: [...ports],
    };
    this.#asksPeer = questions.some(({ subject }) => ["wayIn", "wayBack"].includes(subject.kind));
    this.#turns.replace(questions);
  }

  async #readFiles(): Promise<void> {
    const wanted = new Set(this.#service?.servers.map(({ resource }) => resource));
    const orders = wanted.size === 0 ? [] : this.#ports.resources();
    if (orders === null) return;
    this.#isReading = true;
    this.#filesDueAtMs = performance.now() + FILES_MS;
    const servers = this.#servers.filter(
      ({ resource }) => wanted.has(resource) && !orders.some((one) => one.resource === resource),
    );
    for (const order of orders) {
      if (!wanted.has(order.resource) || isAddressAgent(order.agent)) continue;
      const before = this.#servers.find(({ resource }) => resource === order.resource);
      // A server whose files are broken still runs as they were.
      const server = (await this.#describe(order)) ?? before;
      if (server !== undefined) servers.push(server);
    }
    this.#isReading = false;
    if (this.#asksPeer && JSON.stringify(servers) === JSON.stringify(this.#servers)) return;
    this.#servers = servers;
    this.#list();
  }

  async #describe(order: OperationRequest): Promise<KnownServer | null> {
    const name = renderResourceAgentName(order.agent);
    try {
      if (!this.#agents.has(name))
        this.#agents.set(name, await this.#ports.findResourceAgent(name));
      const agent = this.#agents.get(name);
      if (agent?.describeServed === undefined) return null;
      const signal = AbortSignal.timeout(FILES_MAX_MS);
      const context = questionContext(order, this.#ports, signal);
      const served = await untilAborted(agent.describeServed(context), signal);
      const parent = (await agent.watches?.(context))?.find((one) => one.kind === "process");
      return served && { ...served, resource: order.resource, pid: parent?.pid ?? null };
    } catch (error) {
      if (error instanceof InvariantError) throw error;
      return null; // The inspection reads the same files, and reports what is wrong with them.
    }
  }

  #gather(answer: ServiceAnswer): void {
    if (this.#answers.push(answer) > 1) return;
    setTimeout(() => {
      if (this.#isClosed) return;
      // Subjects that the cluster has just stopped or moved are withdrawn in the same event.
      this.#follow();
      this.#ports.onAnswers(this.#answers.splice(0));
    }, GATHER_MS);
  }

  #surroundings(): Surroundings {
    const { neighbours, isPeerSteady, peerMacs, runFolder } = this.#ports;
    return {
      gateways: { 4: new Gateway(4, runFolder), 6: new Gateway(6, runFolder) },
      readCounts: async () => (this.#pace === "calm" ? null : this.#counts.read(this.#counted)),
      forgetNeighbour: async (ip, nic) => (isPeerSteady() ? neighbours.forget(ip, nic) : undefined),
      isPeerFound: async (ip, nic) => {
        if (!isPeerSteady()) return null;
        const mac = await neighbours.find(ip, nic);
        return mac === null ? false : peerMacs().includes(mac) || null;
      },
      isStrangerAsked: async (ip, nic) => {
        const mac = await neighbours.recall(ip, nic);
        return mac !== null && peerMacs().length > 0 && !peerMacs().includes(mac);
      },
      askSoon: (subject) => this.#turns.askSoon(subjectKey(subject)),
      noteLoss: (reply) => {
        const isLoss = reply?.outcome === "noAnswer" || reply?.outcome === "lossy";
        if (isLoss) this.#lossAtMs = performance.now();
        return reply;
      },
      isLossSeen: () => performance.now() - this.#lossAtMs < LOSS_MS,
    };
  }
}
