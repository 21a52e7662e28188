import type { Assignment } from "../assignment.ts";
import { ORDER } from "../binding.ts";
import { isClean, isPartOf } from "../fact-questions.ts";
import type { Facts } from "../facts.ts";
import { memo } from "../memo.ts";
import type { Action, Edge, Operations } from "../operations.ts";

/** The actions that will happen, and the actions that each of them waits for. */
export interface Graph {
  /** In an order in which they could be carried out. */
  readonly inputs: ReadonlyMap<Readonly<Action>, readonly Readonly<Action>[]>;
  /** Edges given up because they would have closed a loop: the orders contradict each other. */
  readonly broken: readonly (readonly [first: Readonly<Action>, next: Readonly<Action>])[];
}

/** Selects the actions that are needed and possible, with the edges that matter between them. */
export function selectGraph(operations: Operations): Graph {
  const { assignment, actions } = operations;
  for (const action of actions) {
    if (action.task === "migrate_to") voidLoopsByRoom(assignment, action);
  }
  const wanted = new Map<Action, Action[]>();
  for (const action of actions.filter(isWanted)) {
    const edges = action.before.filter((edge) => isWanted(edge.first) && matters(assignment, edge));
    wanted.set(
      action,
      [...new Set(edges.map(({ first }) => first))].sort((a, b) => a.id - b.id),
    );
  }
  let sorted = sortByInputs(wanted);
  const broken = hasLoop(sorted) ? breakLoops(wanted) : [];
  if (broken.length > 0) sorted = sortByInputs(wanted);
  // An operation under way is not requested again, and its result leads to the next plan.
  const isBegun = indexUnderWay(operations.facts);
  for (const [action, before] of sorted) {
    if (isBegun(action) || before.some((other) => !sorted.has(other))) sorted.delete(action);
  }
  return { inputs: sorted, broken };
}

/** Everything that some starting points lead to, themselves included. */
export function reachedFrom<Item>(
  starts: Iterable<Item>,
  next: (item: Item) => Iterable<Item>,
): ReadonlySet<Item> {
  const reached = new Set(starts);
  for (const item of reached) for (const other of next(item)) reached.add(other);
  return reached;
}

function isWanted(action: Action): boolean {
  const { resource, node, task } = action;
  if (!action.isRunnable || (action.isOptional && !action.isShown)) return false;
  if (resource?.isManaged === false && task !== "monitor" && action.intervalMs === 0) return false;
  if (action.isPoint || resource === null || task === "lrm_delete") return true;
  return node !== null && isClean(node);
}

/** True when an edge still matters in the finished plan. */
function matters({ of }: Assignment, { first, next, binding, isVoid }: Edge): boolean {
  if (isVoid || !first.isRunnable) return false;
  if (binding.only === "capacity") {
    // A migration cares about the node that it goes to, not about the one that carries it out.
    if (next.resource && next.task === "migrate_to") return first.node === of(next.resource).node;
    return first.node === next.node && !first.isOptional;
  }
  if (binding.only === "leaving") {
    return (
      !first.isOptional && (first.node === null || next.node === null || first.node === next.node)
    );
  }
  const isReplaced = binding.only === "restarting" || (binding === ORDER && first.task === "stop");
  return !(isReplaced && first.isMigratable) && (!first.isOptional || first.isShown);
}

/** Gives up waiting for capacity where that would make a migration wait for itself. */
function voidLoopsByRoom(assignment: Assignment, migration: Action): void {
  const follow = (edges: readonly Edge[]): readonly Action[] =>
    edges.filter((edge) => matters(assignment, edge)).map(({ first }) => first);
  for (const edge of migration.before.filter(({ binding }) => binding.only === "capacity")) {
    edge.isVoid ||= reachedFrom(follow([edge]), ({ before }) => follow(before)).has(migration);
  }
}

/** The same actions, each after those that it waits for, and by id where that leaves a choice. */
function sortByInputs(inputs: ReadonlyMap<Action, Action[]>): Map<Action, Action[]> {
  const sorted = new Map<Action, Action[]>();
  const entered = new Set<Action>();
  const open = [...inputs.keys()].reverse();
  for (let action = open.pop(); action !== undefined; action = open.pop()) {
    const before = inputs.get(action) ?? [];
    if (entered.has(action)) sorted.set(action, before);
    else {
      entered.add(action);
      open.push(action, ...before.filter((other) => !entered.has(other)).reverse());
    }
  }
  return sorted;
}

function hasLoop(sorted: ReadonlyMap<Action, readonly Action[]>): boolean {
  const done = new Set<Action>();
  for (const [action, before] of sorted) {
    if (!before.every((other) => done.has(other))) return true;
    done.add(action);
  }
  return false;
}

/**
 * Removes loops: a plan that waits for itself would never end. The edges are put back one by one,
 * the ones that safety needs first, and one that would close a loop is given up.
 */
function breakLoops(inputs: ReadonlyMap<Action, Action[]>): Graph["broken"] {
  const edges = [...inputs].flatMap(([next, all]) => all.splice(0).map((x) => [x, next] as const));
  return edges
    .sort((a, b) => necessity(b) - necessity(a))
    .filter(([first, next]) => {
      const closes = reachedFrom([first], (action) => inputs.get(action) ?? []).has(next);
      if (!closes) inputs.get(next)?.push(first);
      return closes;
    });
}

/**
 * Weight of an edge. Edges within one resource (stop before start) count most, then those of
 * actions without a resource, then those within a group or clone.
 */
function necessity([{ resource: a }, { resource: b }]: readonly [Action, Action]): number {
  if (a === null || b === null) return 3;
  if (a === b) return 4;
  return isPartOf(a, b) || isPartOf(b, a) || (a.parent !== null && a.parent === b.parent) ? 2 : 1;
}

/**
 * A test for operations under way. Those in a Pacemaker CIB are planned again, as Pacemaker does.
 */
function indexUnderWay({ histories }: Facts): (action: Action) => boolean {
  const open = histories
    .flatMap(({ entries }) => entries)
    .filter((entry) => entry.isUnderWay && entry.node.isOnline && !entry.record.pacemaker);
  const openFor = memo((id: string) => open.filter(({ source }) => source.resource === id));
  return ({ resource, node, task, intervalMs }) =>
    open.length > 0 &&
    (resource === null ? [] : [resource.id, resource.historyId ?? resource.baseId])
      .flatMap(openFor)
      .some(
        (entry) => entry.node === node && entry.task === task && entry.intervalMs === intervalMs,
      );
}
