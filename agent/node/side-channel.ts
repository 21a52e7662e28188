/**
 * A channel beside that of the core. It has the port, the seal and the ring of the messages, but
 * its texts never pass through the core or its recordings, and never wait in front of its messages.
 */
import type { Step } from "../../base/index.ts";
import {
  type Channel,
  type ChannelEffect,
  isUnheard,
  nextDeadline,
  openChannel,
  receivePacket,
  sendText,
  stepTime,
} from "../core/messaging/index.ts";
import { CHANNEL_REPRESENTATIVES, type MessagePacket } from "../core/model/index.ts";
import type { LogEvent } from "../shell/event-log.ts";

type Subject = keyof typeof CHANNEL_REPRESENTATIVES;

interface SidePorts {
  readonly send: (packet: MessagePacket) => void;
  readonly deliver: (text: string) => void;
  readonly log: (event: LogEvent) => void;
  /** Called when a text had wrong fragments. That is reported already. */
  readonly onTextLost?: () => void;
  /** Called after each step, with true while the peer acknowledges nothing. */
  readonly onStepped?: (isUnheard: boolean) => void;
}

export class SideChannel {
  readonly #subject: Subject;
  readonly #mark: number;
  readonly #ports: SidePorts;
  #ends: Channel["ends"] | undefined;
  #channel: Channel | null = null;
  #timer: NodeJS.Timeout | undefined;

  constructor(subject: Subject, ports: SidePorts) {
    this.#subject = subject;
    this.#mark = CHANNEL_REPRESENTATIVES[subject];
    this.#ports = ports;
  }

  get isOpen(): boolean {
    return this.#channel !== null;
  }

  /** Follows the channel of the core. True when that is another one, or none any more. */
  follow(ends: Channel["ends"] | undefined): boolean {
    if (ends === this.#ends) return false;
    const ring = { representative: this.#mark, seq: ends?.ring.seq ?? 0 };
    this.#channel = ends === undefined ? null : openChannel({ ...ends, ring });
    this.#ends = ends;
    return true;
  }

  /** Takes a packet of this channel; false: it belongs to another one. */
  take(packet: MessagePacket): boolean {
    if (packet.ring.representative !== this.#mark) return false;
    if (this.#channel !== null) this.#step(receivePacket(this.#channel, packet, now()));
    return true;
  }

  /** Queues a text; false: the channel is closed, broken or full. */
  send(text: string): boolean {
    const sent = this.#channel === null ? null : sendText(this.#channel, text, now());
    if (sent?.kind === "queued") this.#step(sent);
    return sent?.kind === "queued";
  }

  /** Tells the log, and so the status, of a malformed text of the peer. */
  reportDropped(problem: string): void {
    const fields = { problem: `${this.#subject}: ${problem}` };
    this.#ports.log({ level: "error", event: "peerTextDropped", fields });
  }

  #step({ state, effects }: Step<Channel, ChannelEffect>): void {
    this.#channel = state;
    for (const effect of effects) {
      if (effect.kind === "sendPacket") this.#ports.send(effect.packet);
      if (effect.kind === "deliverText") this.#ports.deliver(effect.text);
      if (effect.kind !== "dropText") continue;
      this.reportDropped(effect.reason);
      this.#ports.onTextLost?.();
    }
    // A deadline only moves forward, and a timer that is early finds nothing to do.
    const dueAt = this.#timer === undefined ? nextDeadline(state) : null;
    if (dueAt !== null) this.#timer = setTimeout(() => this.#wake(), dueAt - now()).unref();
    this.#ports.onStepped?.(isUnheard(state));
  }

  #wake(): void {
    this.#timer = undefined;
    if (this.#channel !== null) this.#step(stepTime(this.#channel, now()));
  }
}

function now(): number {
  return Math.floor(performance.now());
}
