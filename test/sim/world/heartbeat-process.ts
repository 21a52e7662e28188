// The heartbeat process of one node: the production driver and its two machines on simulated ports.

import { ADDRESSES_OF_SECOND, type Guard } from "../../../agent/core/guard/index.ts";
import type { Membership } from "../../../agent/core/membership/index.ts";
import type {
  AgentEffect,
  ClusterConfig,
  HeartbeatCommand,
  HeartbeatReport,
  HoldNotice,
  ProbeAnswer,
  Token,
  TokenFacts,
} from "../../../agent/core/model/index.ts";
import { HeartbeatDriver, type HeartbeatPorts } from "../../../agent/driver/index.ts";
import type { Dice } from "../dice.ts";
import { SimulatedNotices } from "./hold-notices.ts";
import type { Host } from "./host.ts";
import { WATCHDOG_TIMEOUT_MS } from "./host-watchdog.ts";
import { SimulatedIp } from "./kernel.ts";
import { Life } from "./life.ts";
import type { Appointment, Timeline } from "./timeline.ts";

/** The process ends after this time even if a farewell cannot be sent. */
const LEAVE_TIMEOUT_MS = 2000;
/** Seconds without a running server after which a guard without an agent reports it. */
const CLOSED_LOOKS_MAX = 5;

export type ProbeOrder = AgentEffect & { readonly kind: "probeAddresses" };
export type Probed = (answers: readonly ProbeAnswer[]) => void;

/** What the process needs of its surroundings. */
export interface HeartbeatSurroundings {
  readonly host: Host;
  readonly timeline: Timeline;
  readonly dice: Dice;
  readonly config: ClusterConfig;
  readonly isSupervised: boolean;
  readonly facts: TokenFacts;
  readonly ringSeqFloor: number;
  readonly sendToken: (token: Token) => void;
  readonly sendNotice: (notice: HoldNotice) => void;
  readonly probe: (order: ProbeOrder, life: Life, then: Probed) => void;
  readonly announce: (ip: string) => void;
  readonly report: (report: HeartbeatReport) => void;
}

/** The running process. */
export class HeartbeatProcess {
  readonly life: Life;
  readonly notices: SimulatedNotices;
  readonly #around: HeartbeatSurroundings;
  readonly #driver: HeartbeatDriver;
  /** The agent that started it has ended, or has said that it will. */
  isOrphan = false;
  #timer: Appointment | null = null;
  #feedsWatchdog = false;
  #serverWatch: { closedLooks: number } | null = null;
  #wakesAt: number | null = null;

  constructor(around: HeartbeatSurroundings) {
    const { timeline, dice, config, host, isSupervised, facts, ringSeqFloor } = around;
    this.#around = around;
    this.life = new Life(timeline, dice.split("life"));
    const send = around.sendNotice;
    this.notices = new SimulatedNotices({ host, life: this.life, dice: dice.split("nft"), send });
    const incarnation = dice.hex(16);
    around.report({ kind: "ready", scheduling: "realtime", links: ["link 0"], incarnation });
    const settings = {
      localId: host.id,
      peerId: config.nodes.find(({ id }) => id !== host.id)?.id ?? 0,
      nodes: config.nodes,
      linkCount: 1,
      tokenTimeoutMs: config.tokenTimeoutMs,
      isInstant: config.profile === "instant",
      incarnation,
      ringSeqFloor,
      facts,
      isSupervised,
      hasWitness: config.witness !== undefined,
      addressesOfSecond: host.hasLongLeases ? 1 : ADDRESSES_OF_SECOND,
    };
    this.#driver = new HeartbeatDriver(settings, this.#openPorts());
  }

  get membership(): Membership {
    return this.#driver.membership;
  }

  get guard(): Guard {
    return this.#driver.guard;
  }

  /** One command of the agent, through a pipe. */
  send(command: HeartbeatCommand): void {
    if (command.kind === "leaveHolding") this.isOrphan = true;
    if (command.kind !== "serverPorts") this.life.after(0, () => this.#driver.perform(command));
  }

  /** The signal of the next heartbeat process. */
  handOver(): void {
    this.life.run(() => this.#driver.end("replaced"));
  }

  receive(token: Token): void {
    this.life.receive(() => this.#driver.receive(token));
  }

  /**
   * The pipe closed: the agent has ended
   * (docs/develop/ownership.md#without-an-agent-the-guard-keeps-the-address).
   */
  noteAgentGone(): void {
    this.isOrphan = true;
    this.life.after(this.#around.dice.below(3), () => this.#driver.end("inputEnded"));
  }

  /** The process ends at once: the kernel lets its addresses go when their lifetimes are over. */
  end(): void {
    if (!this.life.isAlive) return;
    this.life.end();
    this.#around.timeline.cancel(this.#timer);
    this.#around.host.noteHeartbeatEnd(this);
  }

  #openPorts(): HeartbeatPorts {
    const { host, dice, sendToken, probe, announce, report } = this.#around;
    return {
      now: () => host.clockMs(),
      wakeAt: (at) => this.#wakeAt(at),
      instantOf: (atMs) => atMs,
      afterInput: (then) => {
        this.life.after(0, then);
      },
      sendToken,
      relay: () => {}, // The simulated network has the detour itself.
      noteRefused: () => {},
      report,
      placeOf: (ip, nic) => ({ name: `${ip} ${nic}`, address: ip, ip, nic }),
      kernel: new SimulatedIp(host, this.life, dice.split("ip")),
      notices: this.notices,
      noteAgent: (agent) => this.#watchServer(agent !== "working"),
      record: {
        found: host.readRecord?.() ?? null,
        store: (read) => {
          host.readRecord = read;
        },
        flush: () => {},
      },
      link: {
        probe: (order) =>
          probe(order, this.life, (answers) => this.#driver.noteProbed(order.probeId, answers)),
        announce: ({ ip }) => announce(ip),
      },
      watchdog: {
        feed: () => {
          host.watchdog.feed();
          this.#noteWatchdog(true);
        },
        starve: () => host.watchdog.feed(),
        stop: () => {
          host.watchdog.stop();
          this.#noteWatchdog(false);
        },
      },
      beginFarewell: () => {
        this.life.after(LEAVE_TIMEOUT_MS, () => this.end());
      },
      finish: () => {
        this.life.after(5, () => this.end());
      },
    };
  }

  /** As agent/shell/heartbeat/unattended-watch.ts. A host without a server knows of no ports. */
  #watchServer(isUnattended: boolean): void {
    const isOpen = () => ["web", "web2", "copy"].some((id) => this.#around.host.active.has(id));
    if (!isUnattended) this.#serverWatch = null;
    if (!isUnattended || this.#serverWatch !== null || !isOpen()) return;
    const watch = { closedLooks: 0 };
    const look = (): void => {
      if (this.#serverWatch !== watch) return;
      watch.closedLooks = isOpen() ? 0 : watch.closedLooks + 1;
      this.#driver.noteServer(watch.closedLooks >= CLOSED_LOOKS_MAX);
      this.life.after(1000, look);
    };
    this.#serverWatch = watch;
    this.life.after(1000, look);
  }

  /** The real one is opened and closed, and says so. */
  #noteWatchdog(isFed: boolean): void {
    if (isFed === this.#feedsWatchdog) return;
    this.#feedsWatchdog = isFed;
    const timeoutMs = isFed ? WATCHDOG_TIMEOUT_MS : 0;
    this.#around.report({ kind: "watchdog", facts: { timeoutMs, problem: "" } });
  }

  #wakeAt(at: number | null): void {
    if (at === this.#wakesAt) return;
    const { timeline, host } = this.#around;
    timeline.cancel(this.#timer);
    this.#wakesAt = at;
    this.#timer = null;
    if (at === null) return;
    this.#timer = timeline.after(host.waitMs(at), () => {
      this.life.run(() => {
        this.#wakesAt = null;
        this.#driver.wake();
      });
    });
  }
}
