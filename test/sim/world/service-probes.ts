// A site with clients, and the shell of the service watch: the real prober, fed from what is true.

import {
  type AgentState,
  describeWatched,
  findPeerClients,
  hasSameWatchContext,
  isPeerSteady,
  isTakeoverNear,
} from "../../../agent/core/agent/index.ts";
import type {
  ClientReport,
  ServiceAnswer,
  WatchedService,
  WatchFocus,
} from "../../../agent/core/model/index.ts";
import {
  beatMs,
  countMs,
  type KnownServer,
  NO_PROBES,
  type PortCount,
  type Probe,
  type ProbeOrder,
  type ProberEvent,
  type Reply,
  stepProber,
  TIMEOUT,
  type TrafficSample,
} from "../../../agent/core/service-watch/index.ts";
import type { ServiceProbes } from "../../../agent/ports/index.ts";
import { Dice } from "../dice.ts";
import type { Host } from "./host.ts";
import type { Life } from "./life.ts";
import type { Network } from "./network.ts";
import { standsStill } from "./runner.ts";

/**
 * Ways in which a host that is alive serves badly. `outside`: only clients are shut out. `errors`:
 * its server answers 503. `workers`: it finishes no request.
 */
export const HOST_FAULTS = [
  "way in",
  "way out",
  "members",
  "outside",
  "errors",
  "workers",
] as const;

/**
 * States of a site that are no fault of a host.
 *
 * - `peak`: ten times the clients. They queue, and some are turned away, where the address is.
 * - `slow`: the backends take 3 s. `flaky`: they fail one request in five.
 * - `cache`: while the backends are down, this host has what clients read, but not the front page.
 *   `front page` is the reverse.
 * - `knocks`: an outsider keeps trying a closed port. `night`: no client comes.
 * - `no gateway`: it ignores this host's probes, and forwards all the same.
 * - `poison`: some clients make the server fail for most, where the address is.
 * - `cold`: this host looks well, and would fail all clients.
 * - `hang`: the backends accept connections and never answer. Clients give up, and the log says so.
 * - `loss`: the link to clients and backends loses a quarter of its packets.
 */
export const SITE_STATES = [
  ...["peak", "slow", "flaky", "cache", "front page"],
  ...["knocks", "night", "no gateway", "poison", "cold", "hang", "loss"],
] as const;

export const SERVICE_FAULTS = [...HOST_FAULTS, ...SITE_STATES] as const;
export type ServiceFault = (typeof SERVICE_FAULTS)[number];

/** The resources of the workloads that stand for a balancer. */
export const SERVERS: readonly string[] = ["web", "copy"];
const PORT = 80;
const CLOSED_PORT = 8404;
const CLIENTS_PER_SEC = 8;
const SLOW_MS = 3000;
/** Under `loss`: packets that get through, and requests that end before their client gives up. */
const LOSSY = { passPermille: 750, servedPercent: 70 } as const;
const GIVE_UP_MS = 2000;
const PAGE = { site: "www", path: "/", group: "app", log: "access", canEject: true } as const;
const SITE: Omit<KnownServer, "resource"> = {
  pid: null,
  listeners: [{ host: "*", port: PORT, speaks: "http", pages: [PAGE] }],
  groups: [{ name: "app", members: [] }],
  logs: [{ file: PAGE.log, format: [{ field: "path" } as const] }],
};

/** One host of a site that has clients of its own, as the shell of the watch sees it. */
export interface ProbedSite {
  readonly parts: Omit<KnownServer, "resource">;
  /** The numbers since the last call. `isFirst`: the host has just got the address. */
  sample(isFirst: boolean): TrafficSample;
  /** A reading of the kernel's counts. `isFirst`: the counting begins. */
  count(ip: string, isFirst: boolean): readonly PortCount[];
  /** The reply to a probe, and the time that it takes. */
  answer(order: ProbeOrder): readonly [Reply | null, number];
}

/** What the probes of one agent work with. */
export interface ProbePorts {
  readonly host: Host;
  readonly peerHost: () => Host;
  readonly network: Network;
  readonly life: Life;
  readonly state: () => AgentState;
  readonly onOffered: (isServed: boolean | null) => void;
  readonly onNews: (news: {
    readonly answers: readonly ServiceAnswer[];
    readonly clients?: ClientReport | null;
  }) => void;
}

/** The share of its clients that a host would serve, if it had the address. */
export function percentServed({ serviceFaults: faults }: Pick<Host, "serviceFaults">): number {
  const isBroken = (fault: ServiceFault): boolean =>
    faults.has(fault) && !(fault === "members" && faults.has("cache"));
  if (HOST_FAULTS.some(isBroken) || faults.has("cold") || faults.has("hang")) return 0;
  const answered = faults.has("poison") ? 40 : faults.has("flaky") ? 80 : 100;
  return faults.has("loss") ? (answered * LOSSY.servedPercent) / 100 : answered;
}

/** The shell of one agent. */
export class SimulatedProbes implements ServiceProbes {
  readonly #ports: ProbePorts;
  readonly #dice: Dice;
  #prober = NO_PROBES;
  #context: AgentState | null = null;
  #planned = "";
  #isBeating = false;
  #sampledAtMs = 0;
  #countedAtMs: number | null = null;
  #wasHolder = false;
  #slowSinceMs: number | null = null;
  #hangSinceMs: number | null = null;
  /** Requests for a connection since the counting began, and those that were answered. */
  #counts: { arrived: number; answered: number; knocks: number; atMs: number } | null = null;

  constructor(ports: ProbePorts) {
    this.#ports = ports;
    this.#dice = new Dice(ports.host.clockMs(), `clients of ${ports.host.name}`);
  }

  focus(focus: WatchFocus): void {
    this.#ports.life.after(0, () => this.#step({ kind: "focused", focus }));
  }

  probeOffered(): void {
    const { life, network, peerHost, onOffered } = this.#ports;
    life.after(2, () => {
      const peer = peerHost();
      const runs = SERVERS.some((id) => peer.active.has(id) && !standsStill(peer, id));
      const works = runs && !peer.isPaused && percentServed(peer) > 0;
      onOffered(works && network.isAnswered(1));
    });
  }

  /** The agent's own beat calls it once a second. */
  beat(): void {
    const state = this.#ports.state();
    if (isTakeoverNear(state) || this.#isBeating) return;
    this.#follow(state);
    this.#step({ kind: "beat", peer: findPeerClients(state, this.#ports.host.wallMs()) });
    const { site } = this.#ports.host;
    if (site === null) this.#sample();
    else this.#read(site);
  }

  /** Reads a generated site, as service-probes.ts of the shell reads a real one. */
  #read(site: ProbedSite): void {
    const [nowMs, { traffic, context }] = [this.#ports.host.clockMs(), this.#prober];
    const [everyMs, before] = [traffic && countMs(this.#prober, nowMs), this.#countedAtMs];
    if (everyMs === null) this.#countedAtMs = null;
    else if (before === null || nowMs - before > 0.8 * everyMs) {
      this.#countedAtMs = nowMs;
      const ports = site.count(context?.addresses[0]?.ip ?? "", before === null);
      this.#step({ kind: "counted", ports });
    }
    const isFirst = !this.#wasHolder;
    this.#wasHolder = traffic !== null;
    if (traffic !== null) this.#step({ kind: "sampled", sample: site.sample(isFirst) });
  }

  #step(event: ProberEvent): void {
    const { host, life, onNews } = this.#ports;
    const { prober, orders, answers, clients } = stepProber(this.#prober, event, host.clockMs());
    this.#prober = prober;
    for (const order of orders) {
      const { id, probe, isLossSeen } = order;
      const [reply, tookMs] =
        this.#withLoss(probe, isLossSeen) ?? host.site?.answer(order) ?? this.#answer(probe);
      life.after(tookMs, () => this.#step({ kind: "replied", id, reply }));
    }
    if (answers.length > 0 || clients !== undefined) {
      life.after(0, () => onNews({ answers, ...(clients === undefined ? {} : { clients }) }));
    }
    const paceMs = beatMs(prober, host.clockMs());
    if (paceMs >= 1000 || this.#isBeating) return;
    this.#isBeating = true;
    life.after(paceMs, () => {
      this.#isBeating = false;
      this.beat();
    });
  }

  #follow(state: AgentState): void {
    if (this.#context !== null && hasSameWatchContext(this.#context, state)) return;
    this.#context = state;
    const service: WatchedService = describeWatched(state, this.#ports.host.wallMs());
    const peerIp =
      isPeerSteady(state) || service.servers.some((one) => one.runsThere) ? "peer" : "";
    const addresses = service.addresses.slice(0, 1).map((one) => ({ ...one, peerIp }));
    const server = service.servers.find(({ resource }) => SERVERS.includes(resource));
    const parts = this.#ports.host.site?.parts ?? SITE;
    const known = server === undefined ? [] : [{ ...parts, resource: server.resource }];
    const context = { ...service, addresses, known, servers: server === undefined ? [] : [server] };
    const planned = JSON.stringify(context);
    if (planned !== this.#planned) this.#step({ kind: "planned", context });
    this.#planned = planned;
  }

  /** Lets the clients of the last interval come, each with luck of its own. */
  #sample(): void {
    const { host } = this.#ports;
    const [nowMs, has] = [host.clockMs(), (fault: ServiceFault) => host.serviceFaults.has(fault)];
    const spanMs = Math.min(1000, nowMs - this.#sampledAtMs);
    const { traffic, context } = this.#prober;
    this.#sampledAtMs = nowMs;
    this.#slowSinceMs = has("slow") ? (this.#slowSinceMs ?? nowMs) : null;
    this.#hangSinceMs = has("hang") ? (this.#hangSinceMs ?? nowMs) : null;
    if (traffic === null || context === null) return;
    const times = (count: number, permille: number): number =>
      Array.from({ length: count }).filter(() => this.#dice.happens(permille)).length;
    const came = has("night") || !this.#isLinked() ? 0 : times(CLIENTS_PER_SEC + 1, spanMs * 0.9);
    const more = has("peak") ? 9 * came : 0;
    const isShut = this.#isShut();
    const opened = isShut ? 0 : came + more;
    const resource = context.known[0]?.resource ?? "";
    const isHeld =
      has("workers") || has("hang") || nowMs - (this.#slowSinceMs ?? -SLOW_MS) < SLOW_MS;
    const ended = isShut || isHeld || !host.active.has(resource) ? 0 : came + Math.floor(more / 9);
    const good = times(ended, 10 * percentServed(host));
    // A request that is lost on the way is no error in the log.
    const lost = has("loss")
      ? Math.min(ended - good, times(ended, 1000 - 10 * LOSSY.servedPercent))
      : 0;
    const bad = ended - good - lost + (ended > 0 ? Math.floor(more / 3) : 0);
    const hasGivenUp = nowMs - (this.#hangSinceMs ?? nowMs) >= GIVE_UP_MS && !has("workers");
    const abandoned = hasGivenUp && host.active.has(resource) ? opened : Math.floor(lost / 2);
    const counts = { good, bad, ...(abandoned > 0 && { abandoned }) };
    const knocks = has("knocks") ? times(7, spanMs) : 0;
    const kernel = {
      opened,
      dropped: knocks + (isShut ? 2 * came : 0),
      sent: 9 * opened,
      resent: has("loss") ? times(9 * opened, 1000 - LOSSY.passPermille) : 0,
    };
    const parts = [{ name: PAGE.path, ...counts, isPathServed: good > 0 }];
    const servers = resource === "" ? [] : [{ resource, isBlind: false, ...counts, parts }];
    this.#step({ kind: "sampled", sample: { kernel, servers } });
    this.#count({ arrived: isShut ? 2 * came : opened, answered: opened, knocks });
  }

  #count(fresh: { arrived: number; answered: number; knocks: number }): void {
    const nowMs = this.#ports.host.clockMs();
    const everyMs = countMs(this.#prober, nowMs);
    const before = this.#counts;
    this.#counts = everyMs === null ? null : (before ?? { ...fresh, atMs: nowMs });
    if (everyMs === null || before === null) return;
    for (const name of ["arrived", "answered", "knocks"] as const) before[name] += fresh[name];
    if (nowMs - before.atMs < 0.8 * everyMs) return;
    before.atMs = nowMs;
    const { arrived, answered, knocks } = before;
    const ip = this.#prober.context?.addresses[0]?.ip ?? "";
    const closed = { ip, port: CLOSED_PORT, arrived: knocks, answered: 0, acknowledged: 0 };
    const open = {
      ip,
      port: PORT,
      arrived,
      answered,
      acknowledged: 3 * answered,
      ...(this.#isShut() && { areMany: true, wereServed: true }),
    };
    this.#step({ kind: "counted", ports: knocks > 0 ? [open, closed] : [open] });
  }

  /** What `loss` makes of a probe, as in send-probes.ts; null: the probe gets through. */
  #withLoss({ subject: { kind } }: Probe, isLossSeen: boolean): readonly [Reply, number] | null {
    const { host, peerHost } = this.#ports;
    const crossed = kind === "wayIn" || kind === "wayBack" ? [host, peerHost()] : [host];
    const lossy = crossed.filter(({ serviceFaults }) => serviceFaults.has("loss"));
    if (lossy.length === 0 || host.serviceFaults.has("way out") || !this.#isLinked()) return null;
    const passes = (): boolean => this.#dice.happens(LOSSY.passPermille);
    const countAnswers = (sent: number): number =>
      Array.from({ length: sent }).filter(() => lossy.every(() => passes() && passes())).length;
    const silence = [{ outcome: "noAnswer" }, TIMEOUT.connectMs] as const;
    if (kind === "gateway" && isLossSeen && countAnswers(10) < 9)
      return [{ outcome: "lossy" }, 400];
    if (kind === "gateway") return countAnswers(3) === 0 ? silence : null;
    if (kind === "wayIn" || kind === "wayBack") return countAnswers(1) === 0 ? silence : null;
    if (kind !== "members" || countAnswers(1) === 1) return null;
    return countAnswers(2) === 0 ? silence : [{ outcome: "lossy" }, TIMEOUT.connectMs];
  }

  /** The reply to a probe, and the time that it takes. */
  #answer({ subject }: Probe): readonly [Reply | null, number] {
    const { host, peerHost, network } = this.#ports;
    const has = (fault: ServiceFault): boolean => host.serviceFaults.has(fault);
    const isHolder = this.#prober.traffic !== null;
    const reachesMembers = this.#isLinked() && !has("members");
    const silence = [{ outcome: "noAnswer" }, TIMEOUT.connectMs] as const;
    const at = (outcome: Reply["outcome"], tookMs = 2) => [{ outcome }, tookMs] as const;
    if (subject.kind === "gateway") {
      if (has("way out")) return at("noRoute");
      return this.#isLinked() && !(has("no gateway") && isHolder) ? at("ok") : silence;
    }
    if (subject.kind === "members") return at(reachesMembers ? "ok" : "refused");
    if (subject.kind === "wayIn" || subject.kind === "wayBack") {
      const peer = peerHost();
      if (!isPeerSteady(this.#ports.state())) return [null, 2];
      const isHeard = peer.isUp && !peer.isPaused && network.isAnswered(1);
      const isOpen = !peer.serviceFaults.has("way in") && subject.port !== CLOSED_PORT;
      return isHeard && isOpen ? at("ok") : silence;
    }
    if (subject.kind !== "page") return [null, 2];
    if (!host.active.has(subject.resource)) return at("refused");
    if (has("workers")) return at("stalled", TIMEOUT.pageMs);
    if (!reachesMembers) return at(has("front page") ? "ok" : "serverError");
    if (has("hang")) return at("stalled", TIMEOUT.pageMs);
    const hasClients = isHolder && !has("night") && !this.#isShut();
    const percentBad = hasClients && has("poison") ? 100 : has("flaky") ? 20 : 0;
    const isRefused = hasClients && has("peak") && this.#dice.happens(600);
    const isBad = has("errors") || isRefused || this.#dice.happens(10 * percentBad);
    return at(
      isBad ? "serverError" : "ok",
      has("slow") || (hasClients && has("peak")) ? SLOW_MS : 2,
    );
  }

  #isShut(): boolean {
    const { serviceFaults } = this.#ports.host;
    return (["way in", "outside", "way out"] as const).some((one) => serviceFaults.has(one));
  }

  #isLinked(): boolean {
    return this.#ports.network.isConnected(this.#ports.host.side);
  }
}
