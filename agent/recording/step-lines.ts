/**
 * The lines of a recording. Each begins with a digest of the rest, so that damage is noticed; `cut
 * -c 16-` leaves the JSON. The first line names the node and its release. Then come the parts of
 * the state, then the steps, each with its event and the marks of its effects.
 */
import { canonicalJson, digestText, isSameContent } from "../../base/index.ts";
import type { AgentEffect, AgentEvent, MessagePacket } from "../core/model/index.ts";
import { FILLER, type WrittenBytes } from "./stand-ins.ts";

/** The version of the format; a file with another version is not read. */
export const RECORDING_FORMAT = 1;

const DIGEST_CHARACTERS = 14;

/** A recorded packet. Ring and incarnations are left out if the previous packet had the same. */
type WrittenPacket = Omit<MessagePacket, "bytes" | keyof PacketEnds> &
  Partial<PacketEnds> & { readonly bytes: WrittenBytes };
type PacketEnds = Pick<MessagePacket, "ring" | "fromIncarnation" | "toIncarnation">;

type PacketReceived = AgentEvent & { readonly kind: "packetReceived" };
type Inspected = AgentEvent & { readonly kind: "inspected" };

export type WrittenEvent =
  | Exclude<AgentEvent, { readonly kind: "packetReceived" | "inspected" }>
  | (Omit<PacketReceived, "packet"> & { readonly packet: WrittenPacket })
  /** Without the findings of the node, if they are the same as the last time. */
  | (Omit<Inspected, "inspection"> & Partial<Pick<Inspected, "inspection">>);

export type RecordingLine =
  | {
      readonly kind: "recording";
      readonly format: number;
      readonly release: string;
      /** Absent in older files, which may hold IPMI keys and the addresses of webhooks. */
      readonly hidesWebhooks?: true;
      /** Absent in older files, which may hold the arguments of scripts. */
      readonly hidesArguments?: true;
      /** True in the copy for a report. Its marks have no digests. */
      readonly isForReport?: true;
      readonly node: string;
      /** The wall clock at the first step, and how far it is ahead of the steps' times. */
      readonly began: string;
      readonly wallAheadMs: number;
    }
  /** Parts of the state before the first step, see `GraphWriter`; an empty list ends them. */
  | { readonly kind: "state"; readonly parts: readonly unknown[] }
  /** A text of the peer that comes in several packets. */
  | { readonly kind: "text"; readonly number: number; readonly text: string }
  | {
      readonly kind: "step";
      readonly at: number;
      readonly event: WrittenEvent;
      readonly effects: readonly string[];
      /** Reason why the agent ended at this event. */
      readonly failed?: string;
    };

const LONG_FILLER = new RegExp(`${FILLER}{64,}`, "g");
/** A shortened filler: a zero character, which no text of the cluster has, and the length. */
const SHORT_FILLER = new RegExp(`(?<!\\\\)\\\\u0000(\\d+)${FILLER}`, "g");

/** The text of a line, with its digest and its line feed. */
export function sealLine(line: RecordingLine): string {
  const text = JSON.stringify(line).replace(
    LONG_FILLER,
    ({ length }) => `\\u0000${length}${FILLER}`,
  );
  return `${digestText(text)} ${text}\n`;
}

/** Parses a line without its line feed; null when the digest does not match. */
export function openLine(text: string): RecordingLine | null {
  const json = text.slice(DIGEST_CHARACTERS + 1);
  if (digestText(json) !== text.slice(0, DIGEST_CHARACTERS)) return null;
  const whole = json.replace(SHORT_FILLER, (_, length) => FILLER.repeat(Number(length)));
  const line: RecordingLine = JSON.parse(whole);
  return line;
}

/** Leaves out what the previous event of the same kind had too: findings stay the same for days. */
export class EventShortener {
  #ends: PacketEnds | null = null;
  #inspection = "";

  /** The event as it is written. `bytes` is used only for a packet. */
  shorten(event: AgentEvent, bytes: WrittenBytes): WrittenEvent {
    if (event.kind === "packetReceived") {
      return { ...event, packet: this.#shortenPacket(event.packet, bytes) };
    }
    if (event.kind !== "inspected") return event;
    const { inspection, ...rest } = event;
    const text = JSON.stringify(inspection);
    const isSame = text === this.#inspection;
    this.#inspection = text;
    return isSame ? rest : event;
  }

  #shortenPacket(packet: MessagePacket, bytes: WrittenBytes): WrittenPacket {
    const { ring, fromIncarnation, toIncarnation, ...rest } = packet;
    const last = this.#ends;
    this.#ends = { ring, fromIncarnation, toIncarnation };
    const isSame = isSameContent(last, this.#ends);
    return isSame ? { ...rest, bytes } : { ...this.#ends, ...rest, bytes };
  }
}

/** Restores the events that `EventShortener` has shortened. */
export class EventRestorer {
  #ends: PacketEnds | null = null;
  #inspection = "";
  readonly #texts = new Map<number, Uint8Array>();

  /** Adds a text that later packets refer to. */
  addText(number: number, text: string): void {
    this.#texts.set(number, new TextEncoder().encode(text));
  }

  /** The whole event. Throws a `TypeError` when the file lacks a line that it refers to. */
  restore(event: WrittenEvent): AgentEvent {
    if (event.kind === "packetReceived") {
      return { ...event, packet: this.#restorePacket(event.packet) };
    }
    if (event.kind !== "inspected") return event;
    if (event.inspection !== undefined) this.#inspection = JSON.stringify(event.inspection);
    if (this.#inspection === "") throw new TypeError("an inspection without its findings");
    return { ...event, inspection: JSON.parse(this.#inspection) };
  }

  #restorePacket({ bytes, ...header }: WrittenPacket): MessagePacket {
    const packet = { ...this.#ends, ...header };
    const { ring, fromIncarnation, toIncarnation } = packet;
    if (ring === undefined || fromIncarnation === undefined || toIncarnation === undefined) {
      throw new TypeError("a packet without its ring");
    }
    this.#ends = { ring, fromIncarnation, toIncarnation };
    return { ...packet, ...this.#ends, bytes: this.#readBytes(bytes) };
  }

  #readBytes(bytes: WrittenBytes): Uint8Array {
    if (typeof bytes === "string") return new TextEncoder().encode(bytes);
    if (typeof bytes === "number") return new Uint8Array(bytes);
    const [number, from, to] = bytes;
    const text = this.#texts.get(number);
    if (text === undefined) throw new TypeError(`text ${number} is not there`);
    return text.subarray(from, to);
  }
}

// The effects of a step as marks: a few words for people, and a digest of the whole effect.

/** Long enough to detect a difference, because collisions can only be accidental. */
const MARK_CHARACTERS = 8;

/** The bytes of a packet as they may be written, without secrets. */
export type ShowBytes = (bytes: Uint8Array) => Uint8Array;

/** One effect without its secrets: `run web start 1a2b3c4d`. */
export function markEffect(effect: AgentEffect, showBytes: ShowBytes): string {
  return `${nameEffect(effect)} ${digestText(textOf(effect, showBytes)).slice(-MARK_CHARACTERS)}`;
}

/** Replies about more resources than this are compared without their details. */
const RESOURCES_COMPARED_MAX = 24;

/**
 * The effect without the bulk of a large status or dry run. Its digest would take longer than the
 * reply itself, and no decision depends on it.
 */
export function withoutBulk(effect: AgentEffect): AgentEffect {
  if (effect.kind !== "reply") return effect;
  const { reply } = effect;
  if (reply.kind === "status" && reply.status.resources.length > RESOURCES_COMPARED_MAX) {
    const status = { ...reply.status, resources: [], operations: [], pending: [] };
    return { ...effect, reply: { ...reply, status } };
  }
  if (reply.kind !== "applied" || reply.decisions.length <= RESOURCES_COMPARED_MAX) return effect;
  const { input, forecast, ...summary } = reply;
  return { ...effect, reply: { ...summary, decisions: [] } };
}

/** The mark without its digest, for people. */
export function wordsOf(mark: string): string {
  return mark.slice(0, -MARK_CHARACTERS - 1);
}

/** The mark with dashes in the place of its digest, from which a text could be guessed. */
export function withoutDigest(mark: string): string {
  return `${wordsOf(mark)} ${"-".repeat(MARK_CHARACTERS)}`;
}

function textOf(effect: AgentEffect, showBytes: ShowBytes): string {
  if (effect.kind !== "sendPacket") return canonicalJson(effect);
  const { bytes, ...header } = effect.packet;
  return `${canonicalJson(header)}${Reflect.apply(String.fromCharCode, null, showBytes(bytes))}`;
}

function nameEffect(effect: AgentEffect): string {
  switch (effect.kind) {
    case "runOperation":
      return `run ${effect.order.resource} ${effect.order.operation}`;
    case "cancelOperation":
      return `cancel ${effect.resource} ${effect.operation}`;
    case "fence":
      return `fence ${effect.order.target} by ${effect.order.device}`;
    case "log":
      return `log ${effect.event}`;
    case "reply":
      return `reply ${effect.reply.kind}`;
    case "sendPacket":
      return effect.packet.sequence === 0 ? "acknowledge" : `send packet ${effect.packet.sequence}`;
    default:
      return effect.kind;
  }
}
