/** Repeats the steps of a recording and compares what is decided. */

import { messageOf, refuseNewerFormat } from "../../base/index.ts";
import { type AgentState, stepAgent } from "../core/agent/index.ts";
import { type AgentEvent, RELEASE } from "../core/model/index.ts";
import { GraphReader } from "../wire/index.ts";
import {
  EventRestorer,
  markEffect,
  openLine,
  RECORDING_FORMAT,
  type RecordingLine,
  type WrittenEvent,
  withoutBulk,
  withoutDigest,
  wordsOf,
} from "./step-lines.ts";

/** The origin of a recording. */
export type RecordingHead = Omit<HeadLine, "kind" | "format" | "wallAheadMs">;

/** The first step that is decided differently. */
export interface Difference {
  /** Counts the steps from 1. */
  readonly step: number;
  readonly line: number;
  /** Time of the step, ISO 8601. */
  readonly time: string;
  readonly event: string;
  readonly recorded: string;
  readonly decided: string;
}

/** The result of a replay. */
export type ReplayResult =
  | { readonly kind: "same"; readonly head: RecordingHead; readonly steps: number }
  | { readonly kind: "differs"; readonly head: RecordingHead; readonly difference: Difference }
  /** Another release wrote it. Its state and events fit only the core of that release. */
  | { readonly kind: "foreign"; readonly head: RecordingHead }
  /** All steps before the damaged line are decided as they were recorded. */
  | {
      readonly kind: "damaged";
      readonly line: number;
      readonly steps: number;
      readonly problem: string;
    };

type HeadLine = RecordingLine & { readonly kind: "recording" };
type Step = RecordingLine & { readonly kind: "step" };

/** Most effects of one step that are named in a difference. */
const EFFECTS_SHOWN = 5;

/** Repeats all steps of a file, given as its text, up to the first that differs. */
export function replayRecording(text: string): ReplayResult {
  const lines = text.split("\n");
  const replay = new Replay();
  for (const [index, line] of lines.entries()) {
    const isLast = index === lines.length - 1;
    if (isLast && line === "" && replay.hasState) break;
    const damage = (problem: string): ReplayResult => {
      return { kind: "damaged", line: index + 1, steps: replay.steps, problem };
    };
    const opened = isLast ? null : openLine(line);
    if (opened === null) {
      if (index === 0) return damage("not a recording of lb-agent");
      return damage(isLast ? "the file is cut off here" : "the line is damaged");
    }
    try {
      const found = replay.take(opened, index + 1);
      if (found !== null) return found;
    } catch (error) {
      if (!(error instanceof TypeError)) throw error;
      return damage(error.message);
    }
  }
  return replay.end();
}

class Replay {
  steps = 0;
  readonly #reader = new GraphReader();
  readonly #events = new EventRestorer();
  #head: HeadLine | null = null;
  #state: AgentState | null = null;

  get hasState(): boolean {
    return this.#state !== null;
  }

  /** Returns null to continue. Throws a `TypeError` for a line that is not valid here. */
  take(line: RecordingLine, number: number): ReplayResult | null {
    switch (line.kind) {
      case "recording":
        return this.#begin(line);
      case "state":
        this.#reader.add(line.parts);
        if (line.parts.length === 0) this.#state = this.#reader.value();
        return null;
      case "text":
        this.#events.addText(line.number, line.text);
        return null;
      case "step":
        return this.#repeat(line, number);
    }
  }

  end(): ReplayResult {
    return { kind: "same", head: this.#known(), steps: this.steps };
  }

  #begin(line: HeadLine): ReplayResult | null {
    if (line.format !== RECORDING_FORMAT) {
      const cure = "replay it with the release that wrote it";
      const newer = refuseNewerFormat("the recording", line.format, RECORDING_FORMAT, cure);
      throw new TypeError(newer ?? "not a recording of lb-agent");
    }
    this.#head = line;
    return line.release === RELEASE ? null : { kind: "foreign", head: line };
  }

  #repeat(step: Step, line: number): ReplayResult | null {
    if (this.#state === null) throw new TypeError("a step before the state");
    this.steps += 1;
    const decided = decide(this.#state, this.#events.restore(step.event), step.at);
    this.#state = decided.state;
    const [was, is] = [this.#compared(step), this.#compared(decided)];
    const isSame =
      was.failed === undefined && is.failed === undefined
        ? was.effects.join("\n") === is.effects.join("\n")
        : was.failed !== undefined && is.failed !== undefined;
    if (isSame) return null;
    const difference = {
      step: this.steps,
      line,
      time: new Date(step.at + this.#known().wallAheadMs).toISOString(),
      event: nameEvent(step.event),
      ...describeBoth(was, is),
    };
    return { kind: "differs", head: this.#known(), difference };
  }

  /**
   * What is compared of a step. The stand-ins of a report change the texts that the core makes of
   * them, and so also whether it has logged such a text before.
   */
  #compared(decided: Decided): Decided {
    if (this.#head?.isForReport !== true) return decided;
    const effects = decided.effects.filter((mark) => !mark.startsWith("log "));
    return { ...decided, effects: effects.map(withoutDigest) };
  }

  #known(): HeadLine {
    if (this.#head === null) throw new TypeError("not a recording of lb-agent");
    return this.#head;
  }
}

/** The decisions of a step, or the reason why the agent ended at it. */
interface Decided {
  readonly effects: readonly string[];
  readonly failed?: string;
}

function decide(
  state: AgentState,
  event: AgentEvent,
  at: number,
): Decided & { readonly state: AgentState } {
  try {
    const step = stepAgent(state, event, at);
    const effects = step.effects.map((effect) => markEffect(withoutBulk(effect), (bytes) => bytes));
    return { state: step.state, effects };
  } catch (error) {
    // A broken invariant.
    return { state, effects: [], failed: messageOf(error) };
  }
}

/** Describes both lists of effects, from the first one that differs. */
function describeBoth(
  recorded: Decided,
  decided: Decided,
): Pick<Difference, "recorded" | "decided"> {
  const at = recorded.effects.findIndex((mark, index) => mark !== decided.effects[index]);
  const first = at === -1 ? recorded.effects.length : at;
  const [was, is] = [inWords(recorded, first), inWords(decided, first)];
  return { recorded: was, decided: was === is ? `${is}, with other contents` : is };
}

function inWords({ effects, failed }: Decided, first: number): string {
  if (failed !== undefined) return `the agent ends: ${failed}`;
  const words = effects.slice(first).map(wordsOf);
  if (words.length === 0) return "nothing";
  const more = words.length - EFFECTS_SHOWN;
  return `${words.slice(0, EFFECTS_SHOWN).join(", ")}${more > 0 ? `, and ${more} more` : ""}`;
}

function nameEvent(event: WrittenEvent): string {
  switch (event.kind) {
    case "heartbeat":
      return `heartbeat ${event.report.kind}`;
    case "requested":
      return `requested ${event.request.kind}`;
    default:
      return event.kind;
  }
}
