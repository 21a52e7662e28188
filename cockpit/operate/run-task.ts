/** The tasks that the page offers, and how each is run. */

import {
  type Cib,
  type ClusterStatus,
  INFINITY_SCORE,
  type ResourceStatus,
  withoutNumber,
} from "../../agent/core/model/index.ts";
import { identifyServer } from "../../base/index.ts";
import { JSON_FORMAT, type Lbctl, type RunningCommand } from "../bridge/lbctl.ts";

// Runs a task through its phases: planning, asking, running, and then done or failed.

export interface OpenTask {
  readonly task: Task;
  /** `refused`: there is no plan, so nothing was run. `ended`: the user has ended it. */
  readonly phase: "planning" | "refused" | "asking" | "running" | "done" | "failed" | "ended";
  /** The plan, or what the command says. */
  readonly text: string;
  /** Why the plan would leave clients without service. */
  readonly dangers: readonly string[];
  /** The plan differs from the one that the user agreed to. */
  readonly hasChanged: boolean;
}

type Plan = Pick<OpenTask, "text" | "dangers">;

const NO_PLAN: Plan = { text: "", dangers: [] };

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
    this.#set({ task, phase: "planning", ...NO_PLAN, hasChanged: false });
    await this.#plan(task, null);
  }

  /** Runs the command, if its plan is still the one that was shown. */
  async agree(): Promise<void> {
    const open = this.#open;
    if (open?.phase !== "asking") return;
    const { task } = open;
    this.#set({ ...open, phase: "planning" });
    if (!(await this.#plan(task, open))) return;
    this.#set({ task, phase: "running", ...NO_PLAN, hasChanged: false });
    const add = (text: string): void => this.#change(task, (now) => ({ text: now.text + text }));
    this.#running = this.#lbctl.start(task.words, add, { withErrors: true });
    await this.#running.ended.then(
      () => this.#change(task, () => ({ phase: "done" })),
      (error: Error) => {
        // The output includes standard error, so it usually has the reason already.
        this.#change(task, ({ phase, text }) =>
          phase === "ended" ? {} : { phase: "failed", text: text || error.message },
        );
      },
    );
    this.#running = null;
  }

  /** Ends a drill early: the command undoes it. */
  stop(): void {
    if (this.#open !== null) this.#set({ ...this.#open, phase: "ended" });
    this.#running?.stop();
  }

  /** Closes the open task; a running command continues. */
  close(): void {
    this.#set(null);
  }

  /** Reads the plan; true: it is the one that was agreed to. */
  async #plan(task: Task, agreed: Plan | null): Promise<boolean> {
    try {
      const { text, dangers } = await this.#readPlan(task);
      const isAgreed = text === agreed?.text && dangers.join() === agreed.dangers.join();
      if (isAgreed) return this.#open?.task === task;
      this.#change(task, () => ({ phase: "asking", text, dangers, hasChanged: agreed !== null }));
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      this.#change(task, () => ({ ...NO_PLAN, phase: "refused", text: error.message }));
    }
    return false;
  }

  async #readPlan({ planWords, effect = "", hasDangers }: Task): Promise<Plan> {
    if (planWords === undefined) return { ...NO_PLAN, text: effect };
    if (hasDangers !== true) return { ...NO_PLAN, text: await this.#lbctl.read(planWords) };
    return JSON.parse(await this.#lbctl.read([...planWords, ...JSON_FORMAT]));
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

// Tasks that the page offers: each is an `lbctl` command whose plan is shown first.

export interface Task {
  /** The label of the button that opens the task, and of the button that runs it. */
  readonly name: string;
  /** What it would do, where `lbctl` has no plan of it. */
  readonly effect?: string;
  /** Words after `lbctl` that show what it would do. */
  readonly planWords?: readonly string[];
  /** True if the JSON of the plan has its `text` and its `dangers`. */
  readonly hasDangers?: true;
  /** Words after `lbctl` that do it. */
  readonly words: readonly string[];
  /** True if the status shows already that clients would be left without service. */
  readonly isGrave?: boolean;
}

/** Scenarios that leave every host running; `host-crash` is offered only on the command line. */
const SCENARIOS = [
  ["switchover", "Try a planned move"],
  ["server-killed", "Try killing the server"],
  ["agent-killed", "Try killing lb-agent"],
  ["heartbeat-cut", "Try cutting the heartbeat"],
] as const;

/** For each node, the task that puts it into standby or takes it out. */
export function listNodeTasks({ nodes, resources }: ClusterStatus): readonly Task[] {
  return nodes.map(({ name, isStandby, isOnline }) => {
    if (isStandby) return taskOf(`Take ${name} out of standby`, ["node", "unstandby", name]);
    const task = taskOf(`Put ${name} into standby`, ["node", "standby", name]);
    const isLast = nodes.every((one) => one.name === name || !one.isOnline || one.isStandby);
    const isGrave = isOnline && isLast && resources.some((one) => one.nodes.includes(name));
    return isGrave
      ? { ...task, name: `Stop the service: put ${name} into standby`, isGrave }
      : task;
  });
}

/** One move to the other node for each set of resources that stay together. */
export function listMoveTasks(
  { nodes, resources }: ClusterStatus,
  cib: Cib | null,
): readonly Task[] {
  const movable = resources.filter(isMovable);
  const places = new Map(movable.map((one) => [one.group === "" ? one.id : one.group, one]));
  const wholeOf = (id: string): string => movable.find((one) => one.id === id)?.group || id;
  const bonds = (cib?.constraints ?? []).flatMap((one) =>
    one.kind === "colocation" &&
    one.score >= INFINITY_SCORE &&
    places.has(wholeOf(one.withResource))
      ? [[wholeOf(one.resource), wholeOf(one.withResource)] as const]
      : [],
  );
  const leaders = new Map(bonds.filter(([id, leader]) => id !== leader));
  const led = new Set(leaders.values());
  return [...places].flatMap(([id, one]) => {
    const to = nodes.find(
      ({ name, isOnline, isStandby }) => isOnline && !isStandby && !one.nodes.includes(name),
    );
    if (to === undefined || leaders.has(id)) return [];
    const what = led.has(id) ? `${id} and what goes with it` : id;
    return [taskOf(`Move ${what} to ${to.name}`, ["resource", "move", id, to.name])];
  });
}

/** True if constraints decide which buttons `listMoveTasks` makes. */
export function needsConstraints({ resources }: ClusterStatus): boolean {
  return resources.filter(isMovable).length > 1;
}

/** Reload, restart and rollback of each server that runs. */
export function listServerTasks({ resources, nodes }: ClusterStatus): readonly Task[] {
  const away = nodes.find(({ isOnline }) => !isOnline)?.name;
  const servers = resources.filter((one) => identifyServer(one) !== null && one.nodes.length > 0);
  return [...new Set(servers.map(({ id }) => withoutNumber(id)))].flatMap((id) => [
    {
      name: `Reload ${id}`,
      effect: `${id} reads its files again, on the active host last. Connections stay open.`,
      words: ["resource", "reload", id],
    },
    taskOf(`Restart ${id}`, ["resource", "restart", id]),
    rollbackOf(`Roll ${id}'s configuration back`, [id], away),
    rollbackOf(`Roll ${id} back with its pages`, [id, "--with-content"], away),
  ]);
}

/** `away`: the host that is offline, which the rollback has to leave out. */
function rollbackOf(what: string, given: readonly string[], away: string | undefined): Task {
  const name = away === undefined ? what : `${what}, without ${away}`;
  const alone = away === undefined ? [] : ["--alone"];
  // The command prints its plan again, and the page cannot ask for the rest of either.
  const words = ["resource", "rollback", ...given, ...alone, "--full"];
  return { name, planWords: [...words, "--plan"], words: [...words, "--yes"] };
}

export function listCleanupTasks({ failures, failcounts }: ClusterStatus): readonly Task[] {
  const failed = [...failures, ...failcounts].map(({ resource }) => withoutNumber(resource));
  return [...new Set(failed)].map((id) => taskOf(`Clean up ${id}`, ["resource", "cleanup", id]));
}

/** Drills, offered only on the passive node, which measures them. */
export function listDrillTasks({ localNode, resources }: ClusterStatus): readonly Task[] {
  const active = resources.filter(({ nodes, clone }) => clone === "" && nodes.length > 0);
  if (active.length === 0 || active.some(({ nodes }) => nodes.includes(localNode))) return [];
  return SCENARIOS.map(([scenario, name]) => {
    const words = ["drill", "run", scenario];
    return { name, planWords: [...words, "--plan"], words: [...words, "--yes"] };
  });
}

function taskOf(name: string, words: readonly string[]): Task {
  return { name, planWords: [...words, "--plan"], hasDangers: true, words: [...words, "--wait"] };
}

function isMovable({ agent, clone, nodes }: ResourceStatus): boolean {
  return clone === "" && nodes.length === 1 && !agent.startsWith("stonith:");
}
