/**
 * Messages from the peer, which arrive in packets. A password may begin in one packet and end in
 * the next, so a message's text is recorded as a whole, before its first packet.
 */
import { type Instant, parseJson } from "../../base/index.ts";
import { WINDOW_PACKETS } from "../core/messaging/index.ts";
import type { MessagePacket } from "../core/model/index.ts";
import type { RecordedStep } from "./recorded-step.ts";
import type { StandIns } from "./stand-ins.ts";

/** A text that is incomplete after this time stays incomplete, because its ring has ended. */
const ARRIVES_WITHIN_MS = 30_000;
/** Multi-packet texts that are remembered: a whole window of them may overtake a lost packet. */
const KEPT_MAX = WINDOW_PACKETS;

/**
 * The recorded content of a packet: a whole text, a slice of a text that was written earlier (its
 * number, from, to), or only the number of bytes, when they are never read.
 */
export type WrittenBytes = string | readonly [number, number, number] | number;

/** The written form of a packet's bytes, and the text that has to be written before it. */
export interface PacketText {
  readonly bytes: WrittenBytes;
  readonly text?: { readonly number: number; readonly text: string };
}

interface Kept {
  readonly key: string;
  readonly number: number;
  /** The offset at which the part of each packet begins, then the end of the last part. */
  readonly starts: readonly number[];
}

/** Reassembles texts from the steps that are waiting to be written. */
export class ArrivedTexts {
  readonly #standIns: StandIns;
  #kept: readonly Kept[] = [];
  #nextNumber = 1;

  constructor(standIns: StandIns) {
    this.#standIns = standIns;
  }

  /**
   * The recorded form of `packet`, which belongs to the first of `steps`. Null while the rest of
   * its text may still arrive. `now` is the current time, or null when no more steps will come.
   */
  find(
    packet: MessagePacket,
    steps: readonly RecordedStep[],
    now: Instant | null,
  ): PacketText | null {
    const { sequence, fragmentIndex: index, fragmentCount: count, bytes } = packet;
    if (bytes.length === 0) return { bytes: "" };
    const key = `${senderOf(packet)} ${sequence - index}`;
    const kept = this.#kept.find((each) => each.key === key);
    if (kept !== undefined) return { bytes: partOf(kept, index) };
    const parts = count === 1 ? [bytes] : collectParts(packet, steps);
    if (parts === null) {
      const isLost = now === null || now - (steps[0]?.at ?? now) > ARRIVES_WITHIN_MS;
      return isLost ? { bytes: bytes.length } : null;
    }
    const text = this.#show(parts);
    if (count === 1) return { bytes: text };
    const entry = { key, number: this.#nextNumber++, starts: startsOf(parts) };
    this.#kept = [...this.#kept, entry].slice(-KEPT_MAX);
    return { bytes: partOf(entry, index), text: { number: entry.number, text } };
  }

  /** Called when a new file begins, which cannot refer to texts in the previous one. */
  forget(): void {
    this.#kept = [];
  }

  #show(parts: readonly Uint8Array[]): string {
    return showText(this.#standIns, new TextDecoder().decode(Buffer.concat(parts)));
  }
}

/** The text of a message with its secrets replaced; the length in bytes stays the same. */
export function showText(standIns: StandIns, text: string): string {
  const message = parseJson(text);
  if (message === undefined) return text; // It makes the agent end, and a replay too.
  const shown = standIns.replace(message);
  return shown === message ? text : JSON.stringify(shown);
}

function startsOf(parts: readonly Uint8Array[]): readonly number[] {
  const starts = [0];
  for (const part of parts) starts.push((starts.at(-1) ?? 0) + part.length);
  return starts;
}

function partOf({ number, starts }: Kept, index: number): WrittenBytes {
  return [number, starts[index] ?? 0, starts[index + 1] ?? 0];
}

function senderOf({ ring, fromIncarnation }: MessagePacket): string {
  return `${ring.representative}.${ring.seq} ${fromIncarnation}`;
}

function collectParts(
  first: MessagePacket,
  steps: readonly RecordedStep[],
): readonly Uint8Array[] | null {
  const sender = senderOf(first);
  const begin = first.sequence - first.fragmentIndex;
  const parts = new Map<number, Uint8Array>();
  for (const { event } of steps) {
    if (event.kind !== "packetReceived" || event.packet.fragmentCount === 1) continue;
    const { sequence, fragmentIndex, bytes } = event.packet;
    if (sequence - fragmentIndex !== begin || senderOf(event.packet) !== sender) continue;
    parts.set(fragmentIndex, bytes);
    if (parts.size === first.fragmentCount) break;
  }
  if (parts.size < first.fragmentCount) return null;
  return [...parts].sort(([a], [b]) => a - b).map(([, bytes]) => bytes);
}
