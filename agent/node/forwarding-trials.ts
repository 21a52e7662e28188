/**
 * Tries whether the packets that the peer would forward to this host arrive, which an early
 * takeover relies on (docs/develop/ownership.md#an-early-takeover). The owner of an address counts,
 * and asks the peer to send. The result becomes part of the owner's inspection.
 */
import { EventEmitter, once } from "node:events";
import { isDeepStrictEqual } from "node:util";
import { messageOf } from "../../base/index.ts";
import { runCommand } from "../../linux/child-process.ts";
import { type AgentState, listTrialPaths } from "../core/agent/index.ts";
import type { ForwardingTrial, MessagePacket } from "../core/model/index.ts";
import { listArrived, sendTrialPackets } from "../shell/drains/index.ts";
import type { WriteLog } from "../shell/event-log.ts";
import { SideChannel } from "./side-channel.ts";

const NFT = { run: runCommand, callMaxMs: 3000 };
/** The two texts of the channel. */
const [ASKED, SENT] = ["send", "sent"];
const ANSWER_MAX_MS = 5000;
/** Somebody may add a filter, or move a virtual machine behind one. */
const REPEAT_MS = 600_000;
/** A filter may log each packet that it drops, so a failed trial is repeated ever more rarely. */
const RETRY_MS = { first: 2000, factor: 4, most: 3_600_000 } as const;

/** The parts of the state from which the paths follow. */
const INPUTS = ["cib", "meeting", "ownership", "inspections"] as const;

type Paths = ReturnType<typeof listTrialPaths>;

interface TrialPorts {
  readonly state: () => AgentState;
  readonly send: (packet: MessagePacket) => void;
  readonly log: WriteLog;
}

export class ForwardingTrials {
  /** The last result for each address that this host has held. */
  results: readonly ForwardingTrial[] = [];
  readonly #ports: TrialPorts;
  readonly #channel: SideChannel;
  readonly #answers = new EventEmitter();
  #running: Promise<void> | null = null;
  #sending: Promise<void> = Promise.resolve();
  #tried: Paths = [];
  /** The state from which the paths were last listed. */
  #seen: AgentState | null = null;
  #dueAtMs = 0;
  #retryMs: number = RETRY_MS.first;

  constructor(ports: TrialPorts) {
    this.#ports = ports;
    this.#channel = new SideChannel("trials", { ...ports, deliver: (text) => this.#hear(text) });
  }

  /** Takes a packet of the trials' channel; false: it belongs to another one. */
  take(packet: MessagePacket): boolean {
    this.#followRing();
    return this.#channel.take(packet);
  }

  /** Call it regularly while the node is not busy. `isAsked`: somebody waits for fresh results. */
  refresh(isAsked: boolean): Promise<void> {
    this.#followRing();
    if (this.#running !== null) return this.#running;
    const [state, before] = [this.#ports.state(), this.#seen];
    const isDue = isAsked || performance.now() >= this.#dueAtMs;
    // Listing the paths at every call would be a noticeable part of an idle host's work.
    if (!isDue && INPUTS.every((part) => state[part] === before?.[part])) return Promise.resolve();
    this.#seen = state;
    const paths = this.#listPaths("local");
    const isNew = !isDeepStrictEqual(paths, this.#tried);
    if (isDue || isNew) {
      if (isNew) this.#retryMs = RETRY_MS.first;
      this.#tried = paths;
      this.#running = this.#try(paths).finally(() => {
        this.#running = null;
      });
    }
    return this.#running ?? Promise.resolve();
  }

  /** A peer that has been away may be behind another filter now. */
  #followRing(): void {
    if (!this.#channel.follow(this.#ports.state().channel?.ends)) return;
    this.#tried = [];
    this.#seen = null;
  }

  #listPaths(owner: "local" | "peer"): Paths {
    return listTrialPaths(this.#ports.state(), owner, Date.now());
  }

  async #try(paths: Paths): Promise<void> {
    const arrived = paths.length === 0 ? [] : await this.#count(paths);
    // The peer sends for the addresses that it sees here, so a move spoils the trial.
    const isValid = arrived !== null && isDeepStrictEqual(paths, this.#listPaths("local"));
    if (isValid) {
      const fresh = paths.map(({ resource, ip }) => ({ resource, arrives: arrived.includes(ip) }));
      const isOld = (one: ForwardingTrial) => paths.every((p) => p.resource !== one.resource);
      this.results = [...this.results.filter(isOld), ...fresh];
    }
    const hasPassed = isValid && paths.every(({ ip }) => arrived.includes(ip));
    this.#dueAtMs = performance.now() + (hasPassed ? REPEAT_MS : this.#retryMs);
    this.#retryMs = hasPassed
      ? RETRY_MS.first
      : Math.min(RETRY_MS.most, RETRY_MS.factor * this.#retryMs);
  }

  /** The addresses whose packets have arrived; null: the trial could not be made. */
  #count(paths: Paths): Promise<readonly string[] | null> {
    const letPeerSend = async (): Promise<void> => {
      this.#channel.send(ASKED);
      await once(this.#answers, SENT, { signal: AbortSignal.timeout(ANSWER_MAX_MS) }).catch(() => {
        throw new Error("the other host has sent no trial packets");
      });
    };
    return listArrived(NFT, paths, letPeerSend).catch((error: unknown) => this.#warn(error));
  }

  #hear(text: string): void {
    if (text === SENT) this.#answers.emit(SENT);
    else if (text === ASKED) this.#sending = this.#sending.then(() => this.#sendPackets());
    else this.#channel.reportDropped("a text that is no step of a trial");
  }

  /** Without an answer the owner keeps its last result, and asks again. */
  async #sendPackets(): Promise<void> {
    try {
      const paths = this.#listPaths("peer");
      if (paths.length === 0) return;
      await sendTrialPackets(NFT, paths);
      this.#channel.send(SENT);
    } catch (error) {
      this.#warn(error);
    }
  }

  #warn(error: unknown): null {
    const fields = { problem: messageOf(error) };
    this.#ports.log({ level: "info", event: "forwardingUntried", fields });
    return null;
  }
}
