/** Tasks that the page offers: each is an `lbctl` command whose plan is shown first. */
import type { ClusterStatus, ResourceStatus } from "../../agent/core/model/index.ts";

export interface Task {
  /** The label of the button that opens the task, and of the button that runs it. */
  readonly name: string;
  /** Words after `lbctl` that show what it would do. */
  readonly planWords: readonly string[];
  /** Words after `lbctl` that do it. */
  readonly words: readonly string[];
}

/** Scenarios that leave every host running; `host-crash` is offered only on the command line. */
const SCENARIOS = [
  ["switchover", "Try a planned move"],
  ["server-killed", "Try killing the server"],
  ["agent-killed", "Try killing lb-agent"],
  ["heartbeat-cut", "Try cutting the heartbeat"],
] as const;

/** For each node, the task that puts it into standby or takes it out. */
export function listNodeTasks({ nodes }: ClusterStatus): readonly Task[] {
  return nodes.map(({ name, isStandby }) =>
    isStandby
      ? taskOf(`Take ${name} out of standby`, ["node", "unstandby", name])
      : taskOf(`Put ${name} into standby`, ["node", "standby", name]),
  );
}

/** A move to the other node for each resource that runs on one node; a group moves as a whole. */
export function listMoveTasks({ nodes, resources }: ClusterStatus): readonly Task[] {
  const movable = resources.filter(isMovable);
  const places = new Map(movable.map((one) => [one.group === "" ? one.id : one.group, one]));
  return [...places].flatMap(([id, one]) => {
    const to = nodes.find(({ name, isOnline }) => isOnline && !one.nodes.includes(name));
    if (to === undefined) return [];
    return [taskOf(`Move ${id} to ${to.name}`, ["resource", "move", id, to.name])];
  });
}

export function listCleanupTasks({ failures, failcounts }: ClusterStatus): readonly Task[] {
  const failed = [...failures, ...failcounts].map(({ resource }) => resource.replace(/:\d+$/, ""));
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
  return { name, planWords: [...words, "--plan"], words: [...words, "--wait"] };
}

function isMovable({ agent, clone, nodes }: ResourceStatus): boolean {
  return clone === "" && nodes.length === 1 && !agent.startsWith("stonith:");
}
