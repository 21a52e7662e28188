/** Runs a task through its phases: planning, asking, running, and then done or refused. */
import type { Lbctl, RunningCommand } from "../bridge/lbctl.ts";
import type { Task } from "./list-tasks.ts";

export interface OpenTask {
  readonly task: Task;
  /** `refused`: it cannot be done, or its plan cannot be made. */
  readonly phase: "planning" | "asking" | "running" | "done" | "refused";
  /** The plan, or what the command says. */
  readonly text: string;
  /** The plan differs from the one that the user agreed to. */
  readonly hasChanged: boolean;
}

/** Carries out one task at a time and passes its progress to `show`; null when none is open. */
export class TaskRunner {
  readonly #lbctl: Lbctl;
  readonly #show: (open: OpenTask | null) => void;
  #open: OpenTask | null = null;
  #running: RunningCommand | null = null;

  constructor(lbctl: Lbctl, show: (open: OpenTask | null) => void) {
    this.#lbctl = lbctl;
    this.#show = show;
  }

  /** Shows the plan, and asks. */
  async open(task: Task): Promise<void> {
    this.#set({ task, phase: "planning", text: "", hasChanged: false });
    await this.#plan(task, null);
  }

  /** Runs the command, if its plan is still the one that was shown. */
  async agree(): Promise<void> {
    const open = this.#open;
    if (open?.phase !== "asking") return;
    const { task, text: agreed } = open;
    this.#set({ ...open, phase: "planning" });
    if (!(await this.#plan(task, agreed))) return;
    this.#set({ task, phase: "running", text: "", hasChanged: false });
    const add = (text: string): void => this.#change(task, (now) => ({ text: now.text + text }));
    this.#running = this.#lbctl.start(task.words, add, { withErrors: true });
    await this.#running.ended.then(
      () => this.#change(task, () => ({ phase: "done" })),
      (error: Error) => {
        // The output includes standard error, so it usually has the reason already.
        this.#change(task, ({ text }) => ({ phase: "refused", text: text || error.message }));
      },
    );
    this.#running = null;
  }

  /** Ends a drill early: the command undoes it. */
  stop(): void {
    this.#running?.stop();
  }

  /** Closes the open task; a running command continues. */
  close(): void {
    this.#set(null);
  }

  /** Reads the plan; true: it is the one that was agreed to. */
  async #plan(task: Task, agreed: string | null): Promise<boolean> {
    try {
      const { planWords, effect = "" } = task;
      const text = planWords === undefined ? effect : await this.#lbctl.read(planWords);
      if (text === agreed) return this.#open?.task === task;
      this.#change(task, () => ({ phase: "asking", text, hasChanged: agreed !== null }));
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      this.#change(task, () => ({ phase: "refused", text: error.message }));
    }
    return false;
  }

  /** Updates the open task, unless the user has closed it meanwhile. */
  #change(task: Task, change: (now: OpenTask) => Partial<OpenTask>): void {
    if (this.#open?.task === task) this.#set({ ...this.#open, ...change(this.#open) });
  }

  #set(open: OpenTask | null): void {
    this.#open = open;
    this.#show(open);
  }
}
