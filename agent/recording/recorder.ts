/**
 * Keeps the steps of the driver and writes them later, a little at a time, so that no decision
 * waits.
 *
 * A file is replayable by itself: it begins with the state before its first step. The states of the
 * core never change in place, so to keep one costs nothing, and it is written when there is time.
 *
 *     resting ──begin──▶ writing the state ──all parts──▶ writing steps ──file full──▶ resting
 */
import type { AgentState } from "../core/agent/index.ts";
import type { Instant, Step } from "../core/base/index.ts";
import {
  type AgentEffect,
  type AgentEvent,
  type Cib,
  listPrimitives,
  renderResourceAgentName,
} from "../core/model/index.ts";
import type { StepRecorder } from "../driver/index.ts";
import { GraphWriter } from "../wire/index.ts";
import { ArrivedTexts, showText } from "./arrived-texts.ts";
import { markEffect } from "./effect-marks.ts";
import type { RecordedStep } from "./recorded-step.ts";
import { ShownDigests } from "./shown-digests.ts";
import { StandIns } from "./stand-ins.ts";
import { EventShortener, RECORDING_FORMAT, type RecordingLine, sealLine } from "./step-lines.ts";

/** A file is ended after the first step that makes it larger. */
export const FILE_CHARACTERS_MAX = 8 * 1024 * 1024;
/** Time without writing after a decision: the node may be busy with a takeover. */
const CALM_AFTER_MS = 3000;
/** Steps without a decision are gathered: at most so many, and for no longer than this. */
const GATHERED_MAX = 200;
const WAIT_MAX_MS = 60_000;
/** More steps than this, or older ones, are written even while the node is busy. */
const WAITING_MAX = 2000;
const BUSY_MAX_MS = 120_000;
/** Parts of the state that are written at once: less than a millisecond. */
const PARTS_AT_ONCE = 200;

/** The target of the recorded lines. */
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
  /** Configurations whose agents are not among those yet. */
  readonly #unreadCibs: Cib[] = [];
  readonly #sentTexts = new WeakMap<ArrayBufferLike, Uint8Array>();
  #shortener = new EventShortener();
  #waiting: RecordedStep[] = [];
  /** Number of waiting steps, from the first, that have been looked at for digests. */
  #learned = 0;
  /** The state before the first of those that wait; null: nothing has happened yet. */
  #before: { readonly state: AgentState; readonly at: Instant } | null = null;
  #open: { readonly event: AgentEvent; readonly at: Instant } | null = null;
  #decidedAt: Instant = Number.NEGATIVE_INFINITY;
  #stateWriter: GraphWriter | null = null;
  /** Characters of the file that is open; null: none is. */
  #written: number | null = null;
  /** A state may be larger than a file should be: each has a step at least. */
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
    // A step that changes nothing need not be repeated: most of those of an idle node.
    if (isAnswer && before !== undefined && isSame(state, before)) return;
    this.#waiting.push({ ...step, state, effects });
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

  /** True when so much waits that it has to be given up. */
  get isFull(): boolean {
    return this.#waiting.length >= 2 * WAITING_MAX;
  }

  /** Agents whose metadata may name secrets, and that have not been asked for yet. */
  unknownResourceAgents(): readonly string[] {
    for (const cib of this.#unreadCibs.splice(0)) {
      for (const { agent } of listPrimitives(cib))
        this.#usedResourceAgents.add(renderResourceAgentName(agent));
    }
    return [...this.#usedResourceAgents].filter((name) => !this.#knownResourceAgents.has(name));
  }

  /** Notes the parameters of an agent that are secrets by its metadata. */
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
    // A digest may come in an earlier step than the configuration that it is of.
    if (this.#learned < this.#waiting.length) {
      const next = this.#waiting[this.#learned++];
      if (next !== undefined) this.#digests.learn(next.state);
      return true;
    }
    // Without a file the step is left out: the next one begins once no text is on its way.
    if (this.#written !== null && !this.#writeStep(step, isLast ? null : now)) return false;
    this.#waiting.shift();
    this.#learned -= 1;
    this.#before = { state: step.state, at: step.at };
    return true;
  }

  /** The next step begins a new file: this one is full, or could not be written. */
  endFile(): void {
    this.#written = null;
    this.#stateWriter = null;
  }

  /** Forgets the steps that wait: there is no place for them. */
  drop(): void {
    const last = this.#waiting.at(-1);
    if (last !== undefined) this.#before = { state: last.state, at: last.at };
    this.#waiting = [];
    this.#unreadCibs.splice(0, this.#unreadCibs.length - 1);
    this.#learned = 0;
    this.endFile();
  }

  /**
   * The agent is ending: writes everything, with the reason and the event whose step has begun, if
   * any.
   */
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
    // Digests in the state are known by their own text alone.
    this.#standIns.replace([state.meeting, state.unshared, state.unsharedOnDisk]);
    const { identity, wallAheadMs } = state;
    this.#write({
      kind: "recording",
      format: RECORDING_FORMAT,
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

  /** False: a text has arrived in parts, and the rest of it may still come. */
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

  /** The same part of the text without secrets. What is sent is a part of the whole text. */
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

/** Most parts of a step leave the state as it is, and some copy it. */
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
]);

function isDecision({ kind }: AgentEffect): boolean {
  return !IDLE.has(kind);
}

/** True when no text is on its way, of which a file would have the second half only. */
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
