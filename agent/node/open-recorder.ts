/** Records what the agent does, in short slices of spare time. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { type Instant, messageOf } from "../../base/index.ts";
import type { ResourceAgent } from "../../resource-agents/contract.ts";
import type { AgentState } from "../core/agent/index.ts";
import type { AgentEvent } from "../core/model/index.ts";
import type { StepRecorder } from "../driver/index.ts";
import { Recorder } from "../recording/index.ts";
import { withinMs } from "../shell/clock.ts";
import type { WriteLog } from "../shell/event-log.ts";
import { RecordingFiles } from "../shell/recording-files.ts";

/** Longest time for which the event loop may be held up at once. */
const TURN_MAX_MS = 1;
/** A folder that could not be written is tried again after this time. */
const REST_AFTER_FAILURE_MS = 30_000;
/** Longest time that the last writes may take at the end of the process. */
const END_MAX_MS = 1000;
/** The same after a failure: the next agent has to be running before the lease ends. */
const FAILED_END_MAX_MS = 100;

export interface RecorderPorts {
  readonly folder: string;
  readonly findResourceAgent: (name: string) => Promise<ResourceAgent | null>;
  readonly log: WriteLog;
}

/**
 * The recorder has no timer: it checks for pending work after each step, and an agent steps at
 * least once a second.
 */
export class ProcessRecorder implements StepRecorder {
  readonly #files: RecordingFiles;
  readonly #recorder: Recorder;
  readonly #findResourceAgent: RecorderPorts["findResourceAgent"];
  readonly #log: WriteLog;
  /** The time of the last step. */
  #now: Instant = 0;
  #restsUntil: Instant = Number.NEGATIVE_INFINITY;
  /** Null: nothing is being written. */
  #work: Promise<void> | null = null;

  constructor({ folder, findResourceAgent, log }: RecorderPorts) {
    this.#files = new RecordingFiles({ folder, log });
    this.#recorder = new Recorder(this.#files);
    this.#findResourceAgent = findResourceAgent;
    this.#log = log;
  }

  begin(state: AgentState, event: AgentEvent, now: Instant): void {
    this.#now = now;
    this.#recorder.begin(state, event, now);
  }

  end(step: Parameters<StepRecorder["end"]>[0]): void {
    this.#recorder.end(step);
    if (!this.#recorder.isDue(this.#now)) return;
    // The disk may hang or be full: steps that cannot be written must not fill the memory.
    if (this.#now < this.#restsUntil || this.#recorder.isFull) this.#recorder.drop();
    else this.#work ??= this.#write(() => this.#recorder.isDue(this.#now));
  }

  /**
   * Notes a fatal failure. If it happened in a step, that step's event is recorded with the reason.
   */
  fail(reason: string): void {
    this.#recorder.fail(reason);
  }

  /** Writes all steps so far, so that the files can be read. Never rejects. */
  async flush(): Promise<void> {
    await this.#work;
    this.#work = this.#write(() => true);
    await this.#work;
  }

  /** Writes the remaining steps, as far as time allows. Never rejects. */
  async close(hasFailed: boolean): Promise<void> {
    const maxMs = hasFailed ? FAILED_END_MAX_MS : END_MAX_MS;
    await withinMs(this.#end(maxMs), maxMs);
  }

  async #end(maxMs: number): Promise<void> {
    const endsAt = performance.now() + maxMs;
    await this.#work;
    await this.#write(() => performance.now() < endsAt, true);
    await this.#files.close();
  }

  /** Never rejects: a mistake of the recorder must not end an agent that serves. */
  async #write(mayGoOn: () => boolean, isLast = false): Promise<void> {
    try {
      await this.#writeWaiting(mayGoOn, isLast);
    } catch (error) {
      const problem = `recording: ${messageOf(error)}`;
      this.#log({ level: "warning", event: "recordingFailed", fields: { problem } });
      this.#rest();
    }
    this.#work = null;
  }

  async #writeWaiting(mayGoOn: () => boolean, isLast: boolean): Promise<void> {
    await nextTurn(); // The effects of the step come first.
    await this.#askResourceAgents();
    let hasMore = true;
    while (hasMore && mayGoOn()) {
      const endsAt = performance.now() + TURN_MAX_MS;
      while (hasMore && performance.now() < endsAt) {
        hasMore = this.#recorder.work(this.#now, isLast);
      }
      await nextTurn();
    }
    if (!(await this.#files.flush())) this.#rest();
  }

  /** Drops the pending steps. The next file begins with the state after them. */
  #rest(): void {
    this.#recorder.drop();
    this.#restsUntil = this.#now + REST_AFTER_FAILURE_MS;
  }

  /** Some agents call a password `login`: only their metadata mark it as a secret. */
  async #askResourceAgents(): Promise<void> {
    for (const name of this.#recorder.unknownResourceAgents()) {
      const agent = await this.#findResourceAgent(name);
      const secrets = agent?.metadata.parameters.filter(({ isSecret }) => isSecret === true) ?? [];
      this.#recorder.addResourceAgent(
        name,
        secrets.map((parameter) => parameter.name),
      );
    }
  }
}
