/** Keeps secrets out of a recording, and gives the replay something in their place. */
import { HIDDEN, hideSecrets, type Instant, parseJson, replaceSecret } from "../../base/index.ts";
import type { AgentState } from "../core/agent/index.ts";
import { describeUnstamped, stampOf } from "../core/configuration/index.ts";
import { WINDOW_PACKETS } from "../core/messaging/index.ts";
import {
  type AgentEffect,
  type AgentEvent,
  type ApiReply,
  type Cib,
  type CibStamp,
  type MessagePacket,
  type NodeHistory,
  type OperationRequest,
  primitivesOf,
  type ResourceHistory,
  type SchedulerInput,
  type ShownFile,
} from "../core/model/index.ts";
import {
  digestCall,
  digestOperation,
  digestOrder,
  digestRestart,
  planOperation,
} from "../core/scheduler/index.ts";

/** One step of the driver. It is immutable, so it can be written later. */
export interface RecordedStep {
  readonly at: Instant;
  readonly event: AgentEvent;
  readonly effects: readonly AgentEffect[];
  readonly state: AgentState;
  /** Set when this event ended the agent: the reason. The step then has no effects. */
  readonly failed?: string;
}

/** A digest in the form of `digestText`. */
const DIGEST_CHARACTERS = 14;

/** Stands for each byte of a file that a person asked to see. */
export const FILLER = "~";

/**
 * Replaces each secret by a stand-in. The same secret always gets the same stand-in, of the same
 * length in JSON, so that a replay compares, counts and cuts as the agent did. A digest over a
 * secret would let others try passwords, so it is replaced by the digest over the stand-in.
 */
export class StandIns {
  readonly #bySecret = new Map<string, string>();
  readonly #digests = new Map<string, string>();
  /** Names of parameters that the metadata of agents marks as secret. */
  readonly #names = new Set<string>();
  #hasFiles = false;
  #revision = 0;
  /** Digests of configurations that this core has held; a replay computes them again. */
  readonly #ownStamps = new Set<string>();
  readonly #makeStandIn: (secret: string, count: number) => string;

  /** `makeStandIn` returns the stand-in for a new secret; `count` is the number of earlier ones. */
  constructor(makeStandIn = sameLength) {
    this.#makeStandIn = makeStandIn;
  }

  /** True once there is anything to replace. */
  get areNeeded(): boolean {
    return this.#bySecret.size > 0 || this.#digests.size > 0 || this.#hasFiles;
  }

  /** Rises when a digest gets another stand-in, because its configuration has arrived after it. */
  get revision(): number {
    return this.#revision;
  }

  /** Parameters of these names are secrets from now on. */
  addNames(names: readonly string[]): void {
    for (const name of names) this.#names.add(name);
  }

  /** Two digests of the same thing: with its secrets, and with their replacements. */
  addDigest(real: string, shown: string): void {
    if (real !== shown) this.#digests.set(real, shown);
  }

  /** As `addDigest`, for a digest by which the nodes compare their configurations. */
  addStamp(real: string, shown: string): void {
    const wasForeign = this.#digests.has(real) && !this.#ownStamps.has(real);
    this.#ownStamps.add(real);
    if (wasForeign) this.#revision += 1;
    if (wasForeign || real !== shown) this.#digests.set(real, shown);
  }

  /** The text to write for the value of a member with this name. */
  readonly write = (name: string, value: string): string => {
    const digest = value.length === DIGEST_CHARACTERS ? this.#digests.get(value) : undefined;
    if (digest !== undefined) return digest;
    const isSecret = this.#names.has(name);
    return replaceSecret({ name, value, isSecret }, (secret) => this.#standIn(secret));
  };

  /** As `write`, for all strings in a JSON value. Returns the same object if nothing changes. */
  replace<Value>(value: Value, name?: string): Value;
  replace(value: unknown, name = ""): unknown {
    if (typeof value === "string") return this.write(name, value);
    if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
    if (Array.isArray(value)) {
      const items = value.map((each: unknown) => this.replace(each));
      return items.some((each, at) => each !== value[at]) ? items : value;
    }
    if (isShownFile(value)) return { ...value, text: this.#fill(value.text) };
    if ("packedJson" in value) return { ...value, packedJson: this.#fill(`${value.packedJson}`) };
    if (isStamp(value)) this.#hideForeignStamp(value.digest);
    if (isHello(value)) this.#hideForeignStamp(value.newer);
    let isSame = true;
    const members = Object.entries(value).map(([key, inner]: [string, unknown]) => {
      const shown = this.replace(inner, key);
      isSame &&= shown === inner;
      return [key, shown];
    });
    return isSame ? value : Object.fromEntries(members);
  }

  /** A text for people without the secrets that are known. */
  inWords(text: string): string {
    const known = [...this.#bySecret.keys()].filter((secret) => secret.length > 3);
    return known.reduce((left, secret) => left.replaceAll(secret, HIDDEN), text);
  }

  /**
   * Hides the digest of a configuration that this process has never held, because others may know
   * all of that configuration except a password. It is only compared with other such digests, so
   * any distinct text will do.
   */
  #hideForeignStamp(digest: string): void {
    if (this.#ownStamps.has(digest) || this.#digests.has(digest)) return;
    this.#digests.set(digest, String(this.#digests.size).padStart(DIGEST_CHARACTERS, "-"));
  }

  /** No decision depends on the content of a file or of an answer, so only its length is kept. */
  #fill(text: string): string {
    if (text !== "") this.#hasFiles = true;
    return FILLER.repeat(jsonBytes(text));
  }

  #standIn(secret: string): string {
    const known = this.#bySecret.get(secret);
    if (known !== undefined) return known;
    const standIn = this.#makeStandIn(secret, this.#bySecret.size);
    this.#bySecret.set(secret, standIn);
    return standIn;
  }
}

/** A stand-in of the same length in JSON, different for each secret. */
function sameLength(secret: string, count: number): string {
  const length = jsonBytes(secret);
  return count.toString(36).padStart(length, "*").slice(-length);
}

/** Bytes of a text within JSON, without its quotes. */
export function jsonBytes(text: string): number {
  return new TextEncoder().encode(JSON.stringify(text)).length - 2;
}

function isStamp(value: object): value is CibStamp {
  return "version" in value && "digest" in value && Object.keys(value).length === 2;
}

/** `newer` is the digest of what the stamp leaves out, which includes the alerts. */
function isHello(value: object): value is { readonly newer: string } {
  return "stamp" in value && "newer" in value && typeof value.newer === "string";
}

function isShownFile(value: object): value is ShownFile {
  return "name" in value && "text" in value && "problem" in value;
}

// Replies for read-only clients: the same as for others, but without secrets.

/**
 * Replaces a secret. It differs from the `(hidden)` that `lbctl` shows, which is no valid value.
 */
const STAND_IN = "(secret)";

/**
 * The reply with each secret replaced. Digests over secrets are replaced too, so the scheduler's
 * input still leads to the same decisions. `secretNames`: parameters that the metadata of their
 * agents marks as secret.
 */
export function hideReply(reply: ApiReply, secretNames: readonly string[]): ApiReply {
  switch (reply.kind) {
    case "status":
      return { ...reply, status: hideSecrets(reply.status) };
    case "cib":
      return { ...reply, cib: hideIn(reply.cib, { cib: reply.cib, histories: [] }, secretNames) };
    case "applied": {
      const { input } = reply;
      return input === undefined ? reply : { ...reply, input: hideIn(input, input, secretNames) };
    }
    default:
      return reply;
  }
}

function hideIn<Facts extends Cib | SchedulerInput>(
  facts: Facts,
  { cib, histories }: Pick<SchedulerInput, "cib" | "histories">,
  secretNames: readonly string[],
): Facts {
  const standIns = new StandIns(() => STAND_IN);
  standIns.addNames(secretNames);
  const digests = new ShownDigests(standIns);
  digests.learnCib(cib);
  digests.learnHistories(histories);
  return standIns.replace(facts);
}

// Finds the digests that cover secrets, and computes their counterparts without the secrets. With
// such a digest and everything else that it covers, a password could be guessed.

const ONCE = ["start", "stop", "probe", "promote", "demote"] as const;

/** Visits each part of a state only once, because the next state shares most parts. */
export class ShownDigests {
  readonly #standIns: StandIns;
  readonly #seen = new WeakSet<object>();

  constructor(standIns: StandIns) {
    this.#standIns = standIns;
  }

  /** Learns the digests that have come with this state. */
  learn(state: AgentState): void {
    const { cib, adopting, openCommit, localHistory, peerHistory } = state;
    const without = state.cibNotes.unconfirmed?.without;
    for (const each of [cib, adopting?.cib, openCommit?.next, without]) {
      if (each !== undefined) this.learnCib(each);
    }
    this.learnHistories([localHistory, peerHistory]);
    if (!this.#isNew(state.orders)) return;
    for (const { order } of state.orders.values()) if (this.#isNew(order)) this.#learnOrder(order);
  }

  /** Learns the digests of a configuration, and of the operations in it. */
  learnCib(cib: Cib): void {
    if (!this.#isNew(cib)) return;
    const shown = this.#standIns.replace(cib);
    this.#standIns.addStamp(stampOf(cib).digest, stampOf(shown).digest);
    this.#standIns.addStamp(describeUnstamped(cib).newer, describeUnstamped(shown).newer);
    if (shown.resources === cib.resources && shown.templates === cib.templates) return;
    for (const [at, resource] of cib.resources.entries()) {
      // The parameters of a group, a clone or a template apply to the resources in it.
      const isOwn = shown.resources[at] === resource && (cib.templates ?? []).length === 0;
      if (!isOwn) this.#learnPrimitives(cib, shown, at);
    }
  }

  learnHistories(histories: readonly NodeHistory[]): void {
    for (const history of histories.filter((each) => this.#isNew(each))) {
      for (const each of history.resources) if (this.#isNew(each)) this.#learnHistory(each);
    }
  }

  #isNew(part: object): boolean {
    if (this.#seen.has(part)) return false;
    this.#seen.add(part);
    return true;
  }

  #learnPrimitives(cib: Cib, shown: Cib, at: number): void {
    const [real, standing] = [cib, shown].map(({ resources }) => {
      return resources.slice(at, at + 1).flatMap(primitivesOf);
    });
    for (const [index, primitive] of (real ?? []).entries()) {
      const other = standing?.[index];
      if (other === undefined) continue;
      for (const what of ONCE) {
        const order = planOperation(cib, primitive.id, what);
        if (order !== null) this.#learnOrder(order);
      }
      for (const key of primitive.operations) {
        const digest = digestOperation(cib, primitive, key);
        this.#standIns.addDigest(digest, digestOperation(shown, other, key));
      }
    }
  }

  #learnOrder(order: OperationRequest): void {
    const shown = this.#standIns.replace(order);
    if (shown.parameters === order.parameters) return;
    this.#standIns.addDigest(digestCall(order), digestCall(shown));
    this.#standIns.addDigest(digestOrder(order), digestOrder(shown));
  }

  #learnHistory({ lastCall, probedWith, records }: ResourceHistory): void {
    const call = lastCall ?? probedWith;
    if (call === undefined) return;
    const shown = this.#standIns.replace(call);
    if (shown === call) return;
    this.#standIns.addDigest(digestCall(call), digestCall(shown));
    for (const { restart } of records) {
      if (restart === undefined) continue;
      const digest = digestRestart(call.parameters, restart.parameters);
      this.#standIns.addDigest(digest, digestRestart(shown.parameters, restart.parameters));
    }
  }
}

// Messages from the peer, which arrive in packets. A password may begin in one packet and end in
// the next, so a message's text is recorded as a whole, before its first packet.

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
  if (message === undefined) return text; // The agent drops it, and so does a replay.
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
