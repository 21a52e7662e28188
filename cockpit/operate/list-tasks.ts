/** Tasks that the page offers: each is an `lbctl` command whose plan is shown first. */

import {
  type Cib,
  type ClusterStatus,
  INFINITY_SCORE,
  type ResourceStatus,
  withoutNumber,
} from "../../agent/core/model/index.ts";
import { findServer } from "../../base/index.ts";

export interface Task {
  /** The label of the button that opens the task, and of the button that runs it. */
  readonly name: string;
  /** What it would do, where `lbctl` has no plan of it. */
  readonly effect?: string;
  /** Words after `lbctl` that show what it would do. */
  readonly planWords?: readonly string[];
  /** Words after `lbctl` that do it. */
  readonly words: readonly string[];
  /** True when clients are left without service. */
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
    const to = nodes.find(({ name, isOnline }) => isOnline && !one.nodes.includes(name));
    if (to === undefined || leaders.has(id)) return [];
    const what = led.has(id) ? `${id} and what goes with it` : id;
    return [taskOf(`Move ${what} to ${to.name}`, ["resource", "move", id, to.name])];
  });
}

/** Reload, restart and rollback of each server that runs. */
export function listServerTasks({ resources }: ClusterStatus): readonly Task[] {
  const servers = resources.filter(({ agent, nodes }) => findServer(agent) && nodes.length > 0);
  return [...new Set(servers.map(({ id }) => withoutNumber(id)))].flatMap((id) => [
    {
      name: `Reload ${id}`,
      effect: `${id} reads its files again, on the active host last. Connections stay open.`,
      words: ["resource", "reload", id],
    },
    taskOf(`Restart ${id}`, ["resource", "restart", id]),
    {
      ...taskOf(`Roll ${id} back`, ["resource", "rollback", id]),
      words: ["resource", "rollback", id, "--yes"],
    },
  ]);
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
  return { name, planWords: [...words, "--plan"], words: [...words, "--wait"] };
}

function isMovable({ agent, clone, nodes }: ResourceStatus): boolean {
  return clone === "" && nodes.length === 1 && !agent.startsWith("stonith:");
}
