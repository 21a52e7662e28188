// The agent process of one node: the production core and driver on simulated ports.

import {
  type AgentState,
  initialAgent,
  isUncontested,
  isWorkUnderWay,
  mayRepairHere,
} from "../../../agent/core/agent/index.ts";
import { firstCib } from "../../../agent/core/configuration/index.ts";
import {
  type AgentEffect,
  type AgentEvent,
  type ApiReply,
  type ApiRequest,
  type ClusterConfig,
  type HeartbeatReport,
  listPrimitives,
  type MessagePacket,
  type OperationOutcome,
  type OperationRequest,
  type ProbeTarget,
  type ResourceId,
  requestsOfStart,
  type Token,
  type TokenFacts,
  type WitnessAnswer,
} from "../../../agent/core/model/index.ts";
import { type Driver, openDriver } from "../../../agent/driver/index.ts";
import type { Clock } from "../../../agent/ports/index.ts";
import type { Dice } from "../dice.ts";
import { Violation } from "../judge/violation.ts";
import { AgentRecordings, NO_RECORDER } from "./agent-recordings.ts";
import type { FenceDevice } from "./fence-device.ts";
import { HeartbeatProcess, type Probed, type ProbeOrder } from "./heartbeat-process.ts";
import type { Host } from "./host.ts";
import { RESTART_HOLD_SEC } from "./kernel.ts";
import { LeaseClient, requestOf } from "./lease-client.ts";
import { Life } from "./life.ts";
import type { Network } from "./network.ts";
import { SimulatedPathKeeper } from "./provider.ts";
import { findDeepTrouble, SimulatedRunner, standsStill } from "./runner.ts";
import { SimulatedProbes } from "./service-probes.ts";
import type { Appointment, Timeline } from "./timeline.ts";
import type { SimulatedWitness } from "./witness.ts";

const INSPECTION_MS = 100;
const PINGS_OF_INSPECTION = 5;

/** Times that the driver's timer may fire in a second: probes and messages sent again need some. */
const WAKES_A_SECOND_MAX = 250;
const READING_COUNTS_MS = 2000;
/** How long a host looks whether deep checks of the other one would pass there. */
const LOOK_MS = 20;
/** How often the queues of servers are looked at. */
const QUEUE_LOOK_MS = 1000;
const HEARTBEAT_START_LEAST_MS = 20;
const HEARTBEAT_START_MOST_MS = 80;
/** So long a restart waits for operations under way. */
const RESTART_WAIT_MAX_MS = 5000;
/** A new agent knows no neighbour before this time, nor before it has met its peer. */
const FIRST_SURVEY_MS = 5000;
/** A start repeats its announcement for this long. */
const ANNOUNCED_FOR_MS = 800;

/** What agent processes tell the simulation. */
export interface AgentEvents {
  readonly onLog: (host: Host, line: AgentEffect & { readonly kind: "log" }) => void;
  readonly onToken: (host: Host, token: Token) => void;
  readonly onAnnounced: (host: Host) => void;
  readonly onRun: (host: Host, order: OperationRequest) => void;
  readonly onEnd: (host: Host, order: OperationRequest, outcome: OperationOutcome) => void;
  /** The process has ended: in order, or because its heartbeat process has gone. */
  readonly onExit: (host: Host, how: "inOrder" | "failed") => void;
}

/** What an agent process is made of. */
export interface AgentPorts {
  readonly host: Host;
  readonly peerHost: () => Host;
  readonly timeline: Timeline;
  readonly dice: Dice;
  readonly network: Network;
  readonly config: ClusterConfig;
  readonly isSupervised: boolean;
  readonly isRecorded: boolean;
  /** The marks that a restarted agent leaves. */
  readonly wasPeerFenced: boolean;
  readonly wasUnblocked: boolean;
  readonly fenceDevice: FenceDevice;
  readonly witness: SimulatedWitness | null;
  readonly events: AgentEvents;
}

/** The running process. */
export class AgentProcess {
  readonly life: Life;
  readonly startedAtMs: number;
  /** Since when the main loop stands still; null: it goes on. */
  hungAtMs: number | null = null;
  /** When its last hang ended. */
  resumedAtMs = Number.NEGATIVE_INFINITY;
  #isEnding = false;
  #knowsNeighbours = false;
  /** Its own; that of the host may still be the previous agent's. */
  #heartbeat: HeartbeatProcess | null = null;
  #isGuardStaying = false;
  #isReplacingGuard = false;
  readonly #ports: AgentPorts;
  readonly #driver: Driver;
  readonly #runner: SimulatedRunner;
  readonly #probes: SimulatedProbes;
  readonly #paths: SimulatedPathKeeper;
  readonly #leases: LeaseClient;
  readonly #recordings: AgentRecordings | null;
  readonly #replies = new Map<number, (reply: ApiReply) => void>();
  #wake: Appointment | null = null;
  #wakeAtMs: number | null = null;
  #clientsReadAtMs = Number.NEGATIVE_INFINITY;
  #wakesOfSecond = 0;
  #wakes = 0;
  #nextRequestId = 1;

  constructor(ports: AgentPorts) {
    const { host, timeline, dice, config } = ports;
    this.#ports = ports;
    this.startedAtMs = timeline.nowMs;
    this.life = new Life(timeline, dice.split("life"));
    this.#leases = new LeaseClient({
      send: (command) => this.#heartbeat?.send(command),
      clockMs: () => host.clockMs(),
    });
    this.#runner = this.#openRunner();
    this.#probes = new SimulatedProbes({
      ...ports,
      life: this.life,
      state: () => this.state(),
      onOffered: (isServed) => this.#post({ kind: "offeredProbed", isServed }),
      onNews: (news) => this.#take({ kind: "serviceAnswered", ...news }),
    });
    this.#paths = new SimulatedPathKeeper({
      ...ports,
      life: this.life,
      state: () => this.state(),
      setAttributes: (values) => {
        const command = { kind: "setTransientAttributes", node: host.name, values } as const;
        this.ask({ kind: "command", command, by: "agent", atWallMs: 0 }, () => {});
      },
    });
    this.#recordings = ports.isRecorded ? new AgentRecordings() : null;
    const initial = initialAgent(
      {
        config,
        localNode: host.name,
        release: host.release,
        configHash: "0",
        cib: host.disk.content.cib ?? firstCib(config.nodes.map(({ name }) => name)),
        cibNotes: host.disk.content.notes,
        setAside: [],
        ...(host.disk.content.peerMark && { peerMark: host.disk.content.peerMark }),
        unshared: host.disk.content.unshared,
        diskProblem: null,
        isPeerFenced: ports.wasPeerFenced,
        wasUnblocked: ports.wasUnblocked,
        unmanagedOnBoth: host.unmanagedOnBoth,
        promises: host.disk.content.promises,
        leftRing: host.disk.content.leftRing ?? null,
      },
      host.clockMs(),
      host.wallMs(),
    );
    this.#driver = this.#openDriver(initial);
    const waitMs = dice.between(HEARTBEAT_START_LEAST_MS, HEARTBEAT_START_MOST_MS);
    this.life.after(waitMs, () => this.#startHeartbeat());
    this.noteServiceLink();
  }

  get isHung(): boolean {
    return this.hungAtMs !== null;
  }

  state(): AgentState {
    return this.#driver.state();
  }

  /** A client asks; the answer may never come, when the process ends before. */
  ask(request: ApiRequest, onReply: (reply: ApiReply) => void): void {
    const requestId = this.#nextRequestId++;
    this.#replies.set(requestId, onReply);
    this.#post({ kind: "requested", requestId, request });
  }

  receive(packet: MessagePacket): void {
    this.life.receive(() => this.#take({ kind: "packetReceived", packet }));
  }

  hint(resource: ResourceId): void {
    this.#runner.hint(resource);
  }

  /** A server stands still, and its clients wait: the kernel's queue tells it once a second. */
  noteStandingStill(resource: ResourceId): void {
    const { host, dice } = this.#ports;
    const look = (forMs: number): void => {
      const isStill = standsStill(host, resource);
      this.#take({ kind: "connectionsWait", resource, forMs: isStill ? forMs : 0 });
      if (isStill) this.life.after(QUEUE_LOOK_MS, () => look(forMs + QUEUE_LOOK_MS));
    };
    this.life.after(dice.below(QUEUE_LOOK_MS), () => look(QUEUE_LOOK_MS));
  }

  /** The kernel says whether the link to the service network has a carrier. */
  noteServiceLink(): void {
    const isUp = this.#ports.network.cuts.serviceLink[this.#ports.host.side] === 0;
    this.#post({ kind: "nicChanged", nic: "eth0", isUp });
  }

  /** Requests whose clients still wait, for the checks. */
  get openRequests(): number {
    return this.#replies.size;
  }

  /** The longest queue of operations, for the checks. */
  longestQueue(): number {
    return this.#runner.longestQueue();
  }

  get failedMonitors(): number {
    return this.#runner.failedMonitors;
  }

  /**
   * The agent is restarted on purpose: what runs stays for the next one, once operations under way
   * have ended (docs/develop/processes.md#a-restart-of-the-agent-moves-nothing). `onEnded` is
   * called when the agent may exit.
   */
  restart(onEnded: () => void, waitedMs = 0): void {
    const isBusy = isWorkUnderWay(this.#driver.state());
    if (isBusy && waitedMs < RESTART_WAIT_MAX_MS) {
      this.life.after(100, () => this.restart(onEnded, waitedMs + 100));
      return;
    }
    this.#isEnding = true;
    this.#heartbeat?.send({ kind: "leaveHolding", holdForSec: RESTART_HOLD_SEC });
    const awaitEnd = (): void => {
      if (this.#heartbeat?.life.isAlive !== true || this.#isGuardStaying) onEnded();
      else this.life.after(5, awaitEnd);
    };
    awaitEnd();
  }

  /** The main loop stands still; the heartbeat process notices after its bound. */
  hang(): void {
    if (this.isHung) return;
    this.hungAtMs = this.#ports.timeline.nowMs;
    this.life.stop();
  }

  /** The main loop goes on. */
  unhang(): void {
    if (!this.isHung || !this.life.isAlive) return;
    this.hungAtMs = null;
    this.resumedAtMs = this.#ports.timeline.nowMs;
    this.life.resume(5);
  }

  /** The process ends at once. */
  end(): void {
    if (!this.life.isAlive) return;
    this.life.end();
    this.#recordings?.close();
    this.#ports.host.noteAgentEnd(this);
    if (this.#isReplacingGuard && this.#heartbeat === null) this.#startOrphan();
  }

  /** It is the new heartbeat process that ends the old one, so it starts even without its agent. */
  #startOrphan(): void {
    const { host } = this.#ports;
    host.programs.after(10, () => {
      if (host.agent !== null) return;
      if (host.heartbeat !== null) return this.#startOrphan();
      this.#startHeartbeat();
      this.#heartbeat?.noteAgentGone();
    });
  }

  #post(event: AgentEvent): void {
    this.life.run(() => this.#take(event));
  }

  #take(event: AgentEvent): void {
    if (!this.#isEnding) this.#driver.post(event);
  }

  #startHeartbeat(): void {
    const { host, timeline, dice, config, network, isSupervised } = this.#ports;
    // The port is taken until the old one has ended.
    if (host.heartbeat !== null) {
      host.heartbeat.handOver();
      this.#isReplacingGuard = true;
      // It is the new heartbeat process that waits, so a hang of the agent does not hold it up.
      host.programs.after(10, () => {
        if (this.life.isAlive) this.#startHeartbeat();
      });
      return;
    }
    const state = this.#driver.state();
    const facts: TokenFacts = state.advertised ?? {
      state: "member",
      configHash: state.identity.configHash,
      cibVersion: state.cib.version,
      holds: [],
      release: state.identity.release,
      stance: "idle",
    };
    this.#heartbeat = new HeartbeatProcess({
      host,
      timeline,
      dice: dice.split("heartbeat"),
      config,
      isSupervised,
      facts,
      ringSeqFloor: host.disk.content.ringSeq,
      sendToken: (token) => {
        this.#ports.events.onToken(host, token);
        network.sendToken(host.side, token);
      },
      sendNotice: (notice) => network.sendNotice(host.side, notice),
      probe: (order, life, then) => this.#probe(order, life, then),
      announce: (ip) => {
        const held = [...host.active.values()].find((active) => active.ip === ip);
        if (held !== undefined) network.announce(held.resource, host.side);
      },
      report: (report) => this.#takeReport(report),
    });
    host.heartbeat = this.#heartbeat;
    // The real process reads all that the agent has sent while the old one was ending.
    if (state.claims) this.#heartbeat.send({ kind: "advertise", facts, claims: true });
  }

  #takeReport(report: HeartbeatReport): void {
    // A pipe: what is told arrives a moment later, in order.
    this.life.after(0, () => {
      if (!this.#leases.take(report)) this.#take({ kind: "heartbeat", report });
      if (report.kind === "staying") this.#isGuardStaying = true;
      if (report.kind === "ping") this.#takePing(report.ping);
    });
  }

  /** As in a real agent, each ping causes a step. */
  #takePing(ping: number): void {
    this.#take({ kind: "timePassed", wallMs: this.#ports.host.wallMs() });
    this.#probes.beat();
    const state = this.#driver.state();
    const isSurveyDue = this.#ports.timeline.nowMs - this.startedAtMs >= FIRST_SURVEY_MS;
    this.#knowsNeighbours ||= isSurveyDue && state.ring?.hasPeer === true;
    if (ping % PINGS_OF_INSPECTION === 0) this.#inspect(0);
  }

  #openRunner(): SimulatedRunner {
    const { host, dice, events, network, peerHost } = this.#ports;
    return new SimulatedRunner({
      host,
      life: this.life,
      dice: dice.split("runner"),
      report: (report) => {
        this.#take({ kind: "operationReported", report, wallMs: host.wallMs() });
      },
      holdLease: (ip, then) => this.#leases.hold(ip, then),
      releaseLease: (ip, then) => this.#leases.release(ip, then),
      isLeased: (ip) => this.#leases.isLeased(ip),
      countRings: () => this.#leases.ringCount,
      isOwnedElsewhere: (ip, waitMs) =>
        network.path.hasArp &&
        peerHost().answersFor(ip) &&
        network.isAnswered(requestsOfStart(waitMs, 1)),
      path: () => network.path,
      provider: network.provider,
      mayRepair: () => mayRepairHere(this.#driver.state()),
      isUncontested: (resource) => isUncontested(this.#driver.state(), resource),
      onAnnounced: (resource) => {
        if (network.path.name !== "api") network.announce(resource, host.side);
        events.onAnnounced(host);
        if (network.isServiceOpen) peerHost().handovers.hearAnnouncement(resource);
        // The repeats matter only here, where the owner announces the address at the same time.
        if (network.cuts.deaf[host.side] === 0) return;
        this.life.after(ANNOUNCED_FOR_MS, () => {
          if (host.active.has(resource)) network.announce(resource, host.side);
        });
      },
      onRun: (order) => events.onRun(host, order),
      onEnd: (order, outcome) => events.onEnd(host, order, outcome),
    });
  }

  /** A readiness check of this host. It finds only the troubles that are marked as shown. */
  #inspect(askId: number): void {
    const { host } = this.#ports;
    this.life.after(INSPECTION_MS, () => {
      const finding = { severity: "blocks", problem: "made to fail", remedy: "" } as const;
      const resources = listPrimitives(this.#driver.state().cib).map(({ id }) => {
        const findings = [
          ...(host.troubles.has(`${id} check`) ? [finding] : []),
          ...(host.troubles.has(`${id} sessions`)
            ? [{ ...finding, severity: "warns", isCostOfMove: true } as const]
            : []),
          ...(host.troubles.has(`${id} share`)
            ? [{ ...finding, code: "share-hangs" } as const]
            : []),
        ];
        const link = { nic: "eth0", mac: `02:00:00:00:00:0${host.id}` };
        return { resource: id, findings, facts: [], ...(id.startsWith("ip") && { link }) };
      });
      const trials = resources.flatMap(({ resource, link }) =>
        link === undefined ? [] : { resource, arrives: !host.drains.isFiltered },
      );
      const inspection = { resources, trials };
      this.#post({ kind: "inspected", inspection, askId, wallMs: host.wallMs() });
    });
  }

  #openDriver(initial: AgentState): Driver {
    const { host, network, events } = this.#ports;
    return openDriver(initial, {
      clock: this.#clock(),
      heartbeat: {
        send: (command) => {
          const isDated = command.kind === "grantRight";
          this.#heartbeat?.send(isDated ? { ...command, writtenAtMs: host.clockMs() } : command);
        },
      },
      takeovers: {
        prepare: ({ ring, starts }) => {
          const requests = starts.map(({ parameters }) => requestOf(parameters["ip"] ?? ""));
          this.#heartbeat?.send({ kind: "takeoverPrepared", ring, requests });
        },
      },
      transport: { send: (packet) => network.sendPacket(host.side, packet) },
      runner: this.#runner,
      disk: host.disk.open(this.life, host.kernel),
      serviceProbes: this.#probes,
      deepLooks: { look: (lookId, order) => this.#lookDeep(lookId, order) },
      // Hosts of the simulation have no files that could be shown.
      files: { read: () => {} },
      queries: { answer: () => {} },
      inspector: { inspectNow: (askId) => this.#inspect(askId) },
      monitorTrials: {
        tryOnce: (askId) => {
          this.life.after(1, () => this.#post({ kind: "monitorTried", askId, problem: "" }));
        },
      },
      fenceDevices: {
        fence: (callId, order) => {
          this.#ports.fenceDevice.carryOut(host, order, (outcome) => {
            this.#post({ kind: "fenceEnded", callId, outcome, wallMs: host.wallMs() });
          });
        },
      },
      drillFaults: { strike: () => {} },
      drains: host.drains.open(
        this.life,
        (facts) => this.#post({ kind: "drainsMeasured", facts }),
        (packets) => this.#post({ kind: "drainPacketsCounted", packets }),
      ),
      strays: { removeStray: () => {} },
      witness: { ask: (order) => this.#askWitness(order) },
      prober: {
        probe: (order) => this.#probeWithNeighbours(order),
      },
      replies: {
        reply: (requestId, reply) => {
          this.#replies.get(requestId)?.(reply);
          this.#replies.delete(requestId);
        },
      },
      log: { write: (line) => events.onLog(host, line) },
      lifecycle: { useClusterFile: () => {}, exit: () => this.#exit() },
      recorder: this.#recordings ?? NO_RECORDER,
    });
  }

  /** One answer to each query: that of the store, or that there was none in time. */
  #askWitness({ askId, query, limitMs }: AgentEffect & { readonly kind: "askWitness" }): void {
    const { host, witness } = this.#ports;
    let isOpen = true;
    const end = (answer: WitnessAnswer): void => {
      // Unlike a datagram, neither the answer nor the timeout is lost while the agent hangs.
      if (isOpen)
        this.life.run(() => this.#driver.post({ kind: "witnessAnswered", askId, answer }));
      isOpen = false;
    };
    witness?.ask(host.side, query, end);
    this.life.after(limitMs, () => end({ kind: "failed", problem: "no answer" }));
  }

  /** A server that runs makes its checks, otherwise its members are connected to. */
  #lookDeep(lookId: number, { resource, timeoutMs }: OperationRequest): void {
    const { host } = this.#ports;
    const lookMs = host.troubles.get(`${resource} look`) === "hangs" ? timeoutMs : LOOK_MS;
    this.life.after(lookMs, () => {
      const { checks, groups } = findDeepTrouble(host, resource) ?? { checks: [], groups: [] };
      const found = host.active.has(resource) ? { checks, groups: null } : { checks: null, groups };
      const finding = lookMs === timeoutMs ? null : found;
      this.#take({ kind: "deepLooked", lookId, finding });
    });
  }

  #clock(): Clock {
    const { host, timeline } = this.#ports;
    return {
      now: () => host.clockMs(),
      wallMs: () => host.wallMs(),
      wakeAt: (at) => {
        this.#paths.step(null);
        // A timer of the past fires after a millisecond, as the real one does.
        const atMs = at === null ? null : timeline.nowMs + host.waitMs(at);
        if (atMs === this.#wakeAtMs) return;
        timeline.cancel(this.#wake);
        this.#wakeAtMs = atMs;
        this.#wake = null;
        if (atMs === null) return;
        this.#wake = timeline.at(atMs, () => {
          this.#wakeAtMs = null;
          this.#countWake(timeline.nowMs);
          this.#post({ kind: "timePassed", wallMs: host.wallMs() });
        });
      },
    };
  }

  /** Rule 7 for time: a core whose deadline stays in the past would wake each millisecond. */
  #countWake(nowMs: number): void {
    const second = Math.floor(nowMs / 1000);
    this.#wakes = second === this.#wakesOfSecond ? this.#wakes + 1 : 1;
    this.#wakesOfSecond = second;
    if (this.#wakes > WAKES_A_SECOND_MAX) {
      const rule = `agent of ${this.#ports.host.name} wakes ${this.#wakes} times in a second`;
      throw new Violation(rule, nowMs);
    }
  }

  /** The neighbours get one request, at the beginning of the probe. */
  #probeWithNeighbours(order: ProbeOrder): void {
    const { network, host } = this.#ports;
    const { side, active } = host;
    const hasClients = [...network.announced].some(([id, to]) => to === side && active.has(id));
    const prober = { side, knowsNeighbours: this.#knowsNeighbours, hasClients };
    const found = order.clientsOf
      ? { hasNewClients: this.#comparesReadings() && network.isVisited(prober) }
      : order.neighboursOf && network.probeNeighbours(prober);
    const probed = { kind: "addressesProbed", probeId: order.probeId } as const;
    const take: Probed = (answers) => this.#take({ ...probed, answers, ...found });
    // Without an address that could answer at once, the neighbours get the whole wait.
    if (order.targets.length === 0) this.life.after(order.waitMs, () => take([]));
    else this.#probe(order, this.life, take);
  }

  /** A new client shows only against a recent reading of the kernel's connections. */
  #comparesReadings(): boolean {
    const { nowMs } = this.#ports.timeline;
    const isRecent = nowMs - this.#clientsReadAtMs < READING_COUNTS_MS;
    this.#clientsReadAtMs = nowMs;
    return isRecent;
  }

  /** Somebody answers at once, or nobody does until the wait is over. */
  #probe({ targets, waitMs, requests }: ProbeOrder, life: Life, then: Probed): void {
    const { network, peerHost, host } = this.#ports;
    const peer = peerHost();
    const isLinkUp = (): boolean => network.cuts.serviceLink[host.side] === 0;
    const wasLinkUp = isLinkUp();
    const isAnswered = ({ ip, isHost }: ProbeTarget): boolean =>
      (!network.path.hasArp && isHost !== true) ||
      // Half of them at the beginning, half of them until the end.
      (peer.answersFor(ip) && network.isAnswered(Math.ceil(requests / 2)));
    const atOnce = targets.map(isAnswered);
    const areAll = atOnce.every((isSeen) => isSeen);
    life.after(areAll ? 1 : waitMs, () => {
      const answers = targets.map((target, index) => {
        const isSeen = atOnce[index] === true || isAnswered(target);
        const answeredBy = isSeen ? `02:00:00:00:00:0${peer.id}` : null;
        return { ip: target.ip, answeredBy, couldAsk: wasLinkUp && isLinkUp() };
      });
      then(answers);
    });
  }

  #exit(): void {
    const { host, events } = this.#ports;
    this.life.after(1, () => {
      this.end();
      host.heartbeat?.noteAgentGone();
      events.onExit(host, "inOrder");
    });
  }
}
