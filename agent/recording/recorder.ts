/**
 * Keeps the steps of the driver and writes them later, a little at a time, so that no decision
 * waits.
 *
 * Each file can be replayed by itself: it begins with the state before its first step. States of
 * the core are immutable, so keeping one costs nothing, and it is written when there is time.
 *
 *     resting ──begin──▶ writing the state ──all parts──▶ writing steps ──file full──▶ resting
 */

import type { Instant, Step } from "../../base/index.ts";
import type { AgentState } from "../core/agent/index.ts";
import {
  type AgentEffect,
  type AgentEvent,
  type Cib,
  listPrimitives,
  renderResourceAgentName,
} from "../core/model/index.ts";
import type { StepRecorder } from "../driver/index.ts";
import { GraphWriter } from "../wire/index.ts";
import { ArrivedTexts, type RecordedStep, ShownDigests, StandIns, showText } from "./stand-ins.ts";
import {
  EventShortener,
  markEffect,
  RECORDING_FORMAT,
  type RecordingLine,
  sealLine,
  withoutBulk,
} from "./step-lines.ts";

/** A file is ended after the first step that makes it larger. */
const FILE_CHARACTERS_MAX = 8 * 1024 * 1024;
/** Time without writing after a decision: the node may be busy with a takeover. */
const CALM_AFTER_MS = 3000;
/** Steps without a decision are gathered up to this number, and for at most `WAIT_MAX_MS`. */
const GATHERED_MAX = 200;
const WAIT_MAX_MS = 60_000;
/** Steps are written even while the node is busy once this many wait, or after `BUSY_MAX_MS`. */
const WAITING_MAX = 2000;
const BUSY_MAX_MS = 120_000;
/** Number of parts of the state that are written at once; takes less than a millisecond. */
const PARTS_AT_ONCE = 200;

export interface RecordingSink {
  /** Begins a new file: all lines after this belong to it. */
  beginFile(): void;
  write(lines: string): void;
}

/** The recorder of one agent. */
export class Recorder implements StepRecorder {
  readonly #sink: RecordingSink;
  readonly #fileMax: number;
  readonly #standIns = new StandIns();
  readonly #digests = new ShownDigests(this.#standIns);
  readonly #texts = new ArrivedTexts(this.#standIns);
  readonly #knownResourceAgents = new Set<string>();
  readonly #usedResourceAgents = new Set<string>();
  /** Configurations whose resource agents have not been added to the used ones yet. */
  readonly #unreadCibs: Cib[] = [];
  readonly #sentTexts = new WeakMap<ArrayBufferLike, Uint8Array>();
  #shortener = new EventShortener();
  #waiting: RecordedStep[] = [];
  /** Number of waiting steps, from the first, whose digests have been learned. */
  #learned = 0;
  /** The state before the first waiting step; null until the first step begins. */
  #before: { readonly state: AgentState; readonly at: Instant } | null = null;
  #open: { readonly event: AgentEvent; readonly at: Instant } | null = null;
  #decidedAt: Instant = Number.NEGATIVE_INFINITY;
  #stateWriter: GraphWriter | null = null;
  /** Characters written to the open file; null when no file is open. */
  #written: number | null = null;
  /** Every file gets at least one step, even if its state alone exceeds the size limit. */
  #hasStep = false;

  constructor(sink: RecordingSink, fileMax = FILE_CHARACTERS_MAX) {
    this.#sink = sink;
    this.#fileMax = fileMax;
  }

  begin(state: AgentState, event: AgentEvent, at: Instant): void {
    if (this.#before === null) this.#unreadCibs.push(state.cib);
    this.#before ??= { state, at };
    for (const agent of resourceAgentsAskedFor(event))
      this.#usedResourceAgents.add(renderResourceAgentName(agent));
    this.#open = { event, at };
  }

  end({ state, effects }: Step<AgentState, AgentEffect>): void {
    const step = this.#open;
    this.#open = null;
    if (step === null) return;
    const before = this.#waiting.at(-1)?.state ?? this.#before?.state;
    const isAnswer = effects.every(({ kind }) => kind === "reply");
    // A step that changes nothing is not recorded. Most steps of an idle node are of this kind.
    if (isAnswer && before !== undefined && isSame(state, before)) return;
    this.#waiting.push({ ...step, state, effects: effects.map(withoutBulk) });
    if (state.cib !== before?.cib) this.#unreadCibs.push(state.cib);
    if (effects.some(isDecision)) this.#decidedAt = step.at;
  }

  /** True when there is something to write and time for it. */
  isDue(now: Instant): boolean {
    const [first] = this.#waiting;
    if (first === undefined) return this.#stateWriter !== null;
    const waitsMs = now - first.at;
    if (this.#waiting.length >= WAITING_MAX || waitsMs >= BUSY_MAX_MS) return true;
    if (now - this.#decidedAt < CALM_AFTER_MS) return false;
    const isEnough = this.#waiting.length >= GATHERED_MAX || waitsMs >= WAIT_MAX_MS;
    return isEnough || this.#decidedAt >= first.at;
  }

  /** True when so many steps wait that they have to be dropped. */
  get isFull(): boolean {
    return this.#waiting.length >= 2 * WAITING_MAX;
  }

  /** Resource agents in use whose metadata, which may name secrets, has not been added yet. */
  unknownResourceAgents(): readonly string[] {
    for (const cib of this.#unreadCibs.splice(0)) {
      for (const { agent } of listPrimitives(cib))
        this.#usedResourceAgents.add(renderResourceAgentName(agent));
    }
    return [...this.#usedResourceAgents].filter((name) => !this.#knownResourceAgents.has(name));
  }

  /** Notes the parameters that an agent's metadata marks as secret. */
  addResourceAgent(name: string, secretNames: readonly string[]): void {
    this.#knownResourceAgents.add(name);
    this.#standIns.addNames(secretNames);
  }

  /** Writes a little. False: there is nothing left to write. `isLast`: no more steps will come. */
  work(now: Instant, isLast = false): boolean {
    if (this.#stateWriter !== null) return this.#writeState(this.#stateWriter);
    const [step] = this.#waiting;
    if (step === undefined || this.#before === null) return false;
    const isEmpty = isChannelEmpty(this.#before.state);
    if (this.#written === null && isEmpty) return this.#beginFile(this.#before);
    const isFull = this.#hasStep && (this.#written ?? 0) >= this.#fileMax;
    if (isFull && (isEmpty || (this.#written ?? 0) >= 2 * this.#fileMax)) {
      this.endFile();
      return true;
    }
    // A digest may appear in an earlier step than the configuration that it belongs to.
    if (this.#learned < this.#waiting.length) {
      const next = this.#waiting[this.#learned++];
      const { revision } = this.#standIns;
      if (next !== undefined) this.#digests.learn(next.state);
      // One file must not have two stand-ins for one digest: a replay would take them for two.
      if (this.#standIns.revision !== revision) this.endFile();
      return true;
    }
    // Without an open file the step is left out. The next file begins once no text is in transit.
    if (this.#written !== null && !this.#writeStep(step, isLast ? null : now)) return false;
    this.#waiting.shift();
    this.#learned -= 1;
    this.#before = { state: step.state, at: step.at };
    return true;
  }

  /** Ends the file. The next step begins a new one. */
  endFile(): void {
    this.#written = null;
    this.#stateWriter = null;
  }

  /** Drops the waiting steps, because there is no room for them. */
  drop(): void {
    const last = this.#waiting.at(-1);
    if (last !== undefined) this.#before = { state: last.state, at: last.at };
    this.#waiting = [];
    this.#unreadCibs.splice(0, this.#unreadCibs.length - 1);
    this.#learned = 0;
    this.endFile();
  }

  /** Called when the agent ends in the middle of a step: queues that step with the reason. */
  fail(reason: string): void {
    const open = this.#open;
    if (open === null) return;
    const { event, at } = open;
    const state = this.#waiting.at(-1)?.state ?? this.#before?.state;
    if (state === undefined) return;
    this.#waiting.push({ at, event, effects: [], state, failed: reason });
    this.#open = null;
  }

  #beginFile({ state, at }: { readonly state: AgentState; readonly at: Instant }): boolean {
    this.#sink.beginFile();
    this.#written = 0;
    this.#hasStep = false;
    this.#shortener = new EventShortener();
    this.#texts.forget();
    this.#digests.learn(state);
    // The state writer sees a digest only as a string, so the stamps in it are registered first.
    this.#standIns.replace([state.meeting, state.unshared, state.unsharedOnDisk]);
    const { identity, wallAheadMs } = state;
    this.#write({
      kind: "recording",
      format: RECORDING_FORMAT,
      hidesWebhooks: true,
      hidesArguments: true,
      release: identity.release,
      node: identity.local.name,
      began: new Date(at + wallAheadMs).toISOString(),
      wallAheadMs,
    });
    this.#stateWriter = new GraphWriter(state, this.#standIns.write);
    return true;
  }

  #writeState(writer: GraphWriter): boolean {
    const parts = writer.next(PARTS_AT_ONCE);
    this.#write({ kind: "state", parts });
    if (parts.length === 0) this.#stateWriter = null;
    return true;
  }

  /** Returns false, and writes nothing, while the rest of the step's text may still arrive. */
  #writeStep({ at, event, effects, failed }: RecordedStep, now: Instant | null): boolean {
    const isPacket = event.kind === "packetReceived";
    const found = isPacket ? this.#texts.find(event.packet, this.#waiting, now) : { bytes: "" };
    if (found === null) return false;
    if (found.text !== undefined) this.#write({ kind: "text", ...found.text });
    const shown = isPacket ? event : this.#standIns.replace(event);
    this.#hasStep = true;
    const marks = effects.map((effect) => {
      const isSent = effect.kind === "sendPacket";
      return markEffect(isSent ? effect : this.#standIns.replace(effect), this.#showBytes);
    });
    this.#write({
      kind: "step",
      at,
      event: this.#shortener.shorten(shown, found.bytes),
      effects: marks,
      ...(failed === undefined ? {} : { failed: this.#standIns.inWords(failed) }),
    });
    return true;
  }

  /** The bytes of a sent packet without secrets. They are a view into the message's whole text. */
  readonly #showBytes = (bytes: Uint8Array): Uint8Array => {
    if (!this.#standIns.areNeeded || bytes.length === 0) return bytes;
    const { buffer, byteOffset, length } = bytes;
    const known = this.#sentTexts.get(buffer);
    const text = known ?? this.#showSent(new Uint8Array(buffer));
    this.#sentTexts.set(buffer, text);
    return text.subarray(byteOffset, byteOffset + length);
  };

  #showSent(whole: Uint8Array): Uint8Array {
    return new TextEncoder().encode(showText(this.#standIns, new TextDecoder().decode(whole)));
  }

  #write(line: RecordingLine): void {
    const text = sealLine(line);
    this.#written = (this.#written ?? 0) + text.length;
    this.#sink.write(text);
  }
}

/** Compares member by member, because some parts of a step copy the state without changing it. */
function isSame(a: AgentState, b: AgentState): boolean {
  if (a === b) return true;
  const members: readonly unknown[] = Object.values(b); // A copy has them in the same order.
  return Object.values(a).every((value, index) => value === members[index]);
}

/** Effects that an idle node has, too. */
const IDLE: ReadonlySet<AgentEffect["kind"]> = new Set([
  "sendPacket",
  "log",
  "reply",
  "askWitness",
  "readFiles",
  "answerQuery",
]);

function isDecision({ kind }: AgentEffect): boolean {
  return !IDLE.has(kind);
}

/**
 * True when no text is in transit. A file that began now would have only the end of such a text.
 */
function isChannelEmpty({ channel }: AgentState): boolean {
  if (channel === null) return true;
  const lists = [channel.waiting, channel.inFlight, channel.early, channel.partial];
  return lists.every((list) => list.length === 0);
}

function resourceAgentsAskedFor(event: AgentEvent) {
  if (event.kind !== "requested" || event.request.kind !== "apply") return [];
  return event.request.changes.flatMap((change) => {
    return change.kind === "createResource" ? [change.agent] : [];
  });
}
