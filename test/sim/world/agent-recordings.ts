// What a simulated agent does is recorded as that of a real one; each file is replayed at its end.

import type { AgentState } from "../../../agent/core/agent/index.ts";
import type { AgentEffect, AgentEvent, Change } from "../../../agent/core/model/index.ts";
import type { StepRecorder } from "../../../agent/driver/index.ts";
import { Recorder, replayRecording } from "../../../agent/recording/index.ts";
import type { Instant, Step } from "../../../base/index.ts";
import { Violation } from "../judge/violation.ts";

/** Small, so that a run has many files. */
const FILE_MAX = 200_000;
/** The seeds that are recorded: it costs time. Those that found defects once are others. */
const EACH = 10;
const SEED_OF_EACH = 2;
/** What no recording may have. */
const SECRET = "hunter";

/** Records nothing. */
export const NO_RECORDER: StepRecorder = { begin: () => {}, end: () => {} };

/** True for the seeds whose agents are recorded; their resources have passwords. */
export function isRecorded(seed: number): boolean {
  return seed % EACH === SEED_OF_EACH;
}

/** The same change, which gives a resource a password, or another one. */
export function withPassword(change: Change, number: number): Change {
  if (change.kind !== "createResource" && change.kind !== "updateResource") return change;
  const password = `${SECRET} "${number}" é`;
  return { ...change, parameters: { ...change.parameters, password } };
}

/** The recordings of one agent process. */
export class AgentRecordings implements StepRecorder {
  readonly #recorder: Recorder;
  #lines: string[] = [];
  #now: Instant = 0;

  constructor() {
    this.#recorder = new Recorder(
      {
        beginFile: () => this.#check(),
        write: (lines) => this.#lines.push(lines),
      },
      FILE_MAX,
    );
  }

  begin(state: AgentState, event: AgentEvent, now: Instant): void {
    this.#now = now;
    this.#recorder.begin(state, event, now);
  }

  end(step: Step<AgentState, AgentEffect>): void {
    this.#recorder.end(step);
    while (this.#recorder.isDue(this.#now) && this.#recorder.work(this.#now)) {}
  }

  /** The process has ended. */
  close(): void {
    while (this.#recorder.work(this.#now, true)) {}
    this.#check();
  }

  #check(): void {
    const text = this.#lines.join("");
    this.#lines = [];
    if (text === "") return;
    if (text.includes(SECRET)) throw new Violation("a recording has a password", this.#now);
    const result = replayRecording(text);
    if (result.kind === "same") return;
    throw new Violation(`a replay: ${JSON.stringify(result)}`, this.#now);
  }
}
