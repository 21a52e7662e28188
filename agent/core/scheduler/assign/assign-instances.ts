import { isUsable, scoreOn } from "../assignment.ts";
import {
  currentNode,
  instanceNumber,
  isAvailable,
  primitivesIn,
  topOf,
  withChildren,
} from "../fact-questions.ts";
import type { Node, Resource } from "../facts.ts";
import { type Assigning, forbid, takeBack } from "./assigning.ts";
import { colocationScoreOn } from "./colocation.ts";

/** Assigns one instance; with a node, as a trial to keep it there. */
type Assigner = (instance: Resource, trial: Node | null) => void;

/** The instances of a clone while they get their nodes. */
interface Dealing {
  readonly run: Assigning;
  readonly clone: Resource;
  readonly assignOne: Assigner;
  /** The node of each instance that has one, and of each place that a trial has reserved. */
  readonly taken: readonly Node[];
}

/**
 * Assigns up to `clone-max` instances: first those that can stay where they are, then the others.
 */
export function assignInstances(run: Assigning, clone: Resource, assignOne: Assigner): void {
  const { of } = run.assignment;
  const whole = of(clone);
  const max = clone.clone?.max ?? 0;
  const available = whole.scores.filter(({ node }) => isAvailable(node)).length;
  const fairShare = Math.max(1, Math.trunc(max / available));
  const taken: Node[] = [];
  const dealing = { run, clone, assignOne, taken };
  whole.children = clone.children.toSorted((a, b) => compareInstances(run, a, b));
  for (const instance of whole.children) {
    const home = currentNode(instance);
    if (home === null || instance.isFailed || of(instance).isDone || taken.length >= max) continue;
    const mayStay = isUsable({ node: home, score: scoreOn(of(instance).scores, home) ?? -1 });
    const hasShare = countOn(taken, home) >= fairShare;
    if (mayStay && !hasShare && tryToKeep(dealing, instance, home)) taken.push(home);
  }
  for (const instance of whole.children) {
    if (of(instance).isDone) continue;
    if (taken.length >= max) {
      for (const part of withChildren(instance)) forbid(of(part));
      continue;
    }
    const node = assignInstance(dealing, instance, null);
    if (node !== null) taken.push(node);
  }
}

/**
 * Orders the instances of a clone for assignment: healthy ones on an allowed node come before those
 * that are stopped, failed or on a banned node.
 */
export function compareInstances(run: Assigning, a: Resource, b: Resource): number {
  const { of } = run.assignment;
  const [copiesA, copiesB] = [a.runningOn.length, b.runningOn.length];
  if (copiesA > 0 && copiesB > 0 && copiesA !== copiesB) return copiesA - copiesB;
  const first = (holds: (each: Resource) => boolean) => Number(holds(b)) - Number(holds(a));
  const homeOf = (each: Resource): Node | null =>
    (scoreOn(of(each).scores, currentNode(each)) ?? -1) < 0 ? null : currentNode(each);
  const [homeA, homeB] = [homeOf(a), homeOf(b)];
  const order =
    first((each) => each.runningOn.length === 0 || homeOf(each) !== null) ||
    of(b).rank - of(a).rank ||
    first((each) => homeOf(each) !== null);
  if (order !== 0 || homeA === null || homeB === null) return order;
  return (
    Number(isAvailable(homeB)) - Number(isAvailable(homeA)) ||
    first((each) => scoreOn(of(topOf(each)).scores, homeOf(each)) !== null) ||
    first((each) => !primitivesIn(each).some(({ isFailed }) => isFailed)) ||
    colocationScoreOn(run, b, homeB) - colocationScoreOn(run, a, homeA) ||
    instanceNumber(a) - instanceNumber(b)
  );
}

export function countOn(nodes: readonly Node[], node: Node): number {
  return nodes.filter((each) => each === node).length;
}

/**
 * Tries to keep an instance on its node. If it prefers another node, one place there is reserved
 * and the trial is repeated: so nodes get their share, and the instances that stay are those that
 * are already there.
 */
function tryToKeep(dealing: Dealing, instance: Resource, home: Node): boolean {
  const { run, clone, taken } = dealing;
  if (taken.length >= (clone.clone?.max ?? 0)) return false;
  const places = withChildren(instance).map(run.assignment.of);
  const before = places.map((place) => ({ place, scores: place.scores }));
  const chosen = assignInstance(dealing, instance, home);
  if (chosen === home) return true;
  for (const { place, scores } of before) place.scores = scores;
  takeBack(run, instance);
  return chosen !== null && tryToKeep({ ...dealing, taken: [...taken, chosen] }, instance, home);
}

/**
 * Assigns an instance to a node that is not full. Returns the node, unless its members may
 * separate.
 */
function assignInstance(dealing: Dealing, instance: Resource, trial: Node | null): Node | null {
  const { run, clone, taken } = dealing;
  const { of } = run.assignment;
  if (of(instance).isUnderWay) return null;
  const isFull = (node: Node): boolean =>
    instance.isOrphan ||
    !isUsable({ node, score: scoreOn(of(clone).scores, node) ?? -1 }) ||
    countOn(taken, node) >= (clone.clone?.nodeMax ?? 1);
  for (const part of withChildren(instance)) forbid(of(part), isFull);
  dealing.assignOne(instance, trial);
  if (instance.kind === "group" && !instance.settings.colocatesMembers) return null;
  return primitivesIn(instance).flatMap((part) => of(part).node ?? [])[0] ?? null;
}
