/** The instances of clones: the node of each, and which of them are promoted. */

import { INFINITY_SCORE, readLeadingScore } from "../../model/index.ts";
import {
  type Assignment,
  isUsable,
  nextNode,
  nextRole,
  ROLE_REASON,
  scoreOn,
} from "../assignment.ts";
import {
  currentNode,
  instanceNumber,
  isAvailable,
  primitivesIn,
  quorumPolicy,
  topOf,
  twinsOf,
  withChildren,
  withParents,
} from "../fact-queries.ts";
import type { Location, Node, Resource } from "../facts.ts";
import { addScores, ROLE } from "../score.ts";
import { type Assigning, forbid, rescore, setRole, takeBack } from "./assigning.ts";
import {
  addDependentScores,
  addPrimaryScores,
  applyColocation,
  colocationScoreOn,
} from "./colocation.ts";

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
function compareInstances(run: Assigning, a: Resource, b: Resource): number {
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

function countOn(nodes: readonly Node[], node: Node): number {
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

/** Adds the promotion scores of resource agents to the node scores and ranks of the instances. */
export function addPromotionScores({ assignment }: Assigning, clone: Resource): void {
  for (const instance of clone.children) {
    const place = assignment.of(instance);
    rescore(place, ({ node, score }) => {
      if (!isAvailable(node)) return score;
      const said = promotionScore(assignment, instance, node) ?? 0;
      place.rank = Math.max(place.rank, said);
      return said > 0 ? addScores(score, said) : score;
    });
  }
}

/** The name of the node attribute that holds the promotion score of a primitive, if it is set. */
export function promotionAttribute(resource: Resource, { attributes }: Node): string | undefined {
  const known = resource.historyId ?? resource.id;
  const names = resource.isUnique ? [known] : [known, resource.baseId];
  return names.map((name) => `master-${name}`).find((name) => attributes.has(name));
}

export function promotedLocations(instance: Resource): readonly Location[] {
  const all = withParents(instance).flatMap(({ locations }) => locations);
  return all.filter(({ role }) => role === ROLE.promoted);
}

/** Decides which instances of a promotable clone become promoted. */
export function chooseRoles(run: Assigning, clone: Resource): void {
  const { of } = run.assignment;
  const whole = of(clone);
  for (const instance of whole.children) rankInstance(run, instance);
  addPreferences(run, clone);
  const scoreOf = (instance: Resource): number => of(instance).promotion?.score ?? 0;
  whole.children = whole.children.toSorted(
    (a, b) => scoreOf(b) - scoreOf(a) || b.role - a.role || compareInstances(run, a, b),
  );
  const taken: Node[] = [];
  for (const instance of whole.children) {
    const node = nextNode(run.assignment, instance);
    const isOpen = taken.length < (clone.clone?.promotedMax ?? 1) || !clone.isManaged;
    const isFrozen = quorumPolicy(run.facts) === "freeze" && instance.role < ROLE.promoted;
    const parts = withChildren(instance);
    const mayBe = node !== null && scoreOf(instance) >= 0 && isOpen && !isFrozen;
    if (mayBe && parts.every((part) => canBePromoted(run, part, taken))) {
      taken.push(node);
      const open = parts.map(of).filter(({ role }) => role === ROLE.unknown);
      for (const place of open) setRole(place, ROLE.promoted, ROLE_REASON.best);
      continue;
    }
    for (const part of parts) {
      const isPlaced = primitivesIn(part).some((each) => of(each).node !== null);
      if (isPlaced) setRole(of(part), ROLE.unpromoted, ROLE_REASON.notBest);
      else setRole(of(part), ROLE.stopped, "this instance is not needed");
    }
  }
}

/** The promotion score on a node, for a group the sum of its members'; null: none is set. */
function promotionScore(assignment: Assignment, instance: Resource, node: Node): number | null {
  const said = primitivesIn(instance).flatMap((part) => {
    const name = promotionAttribute(part, node);
    const isAllowed = (scoreOn(assignment.of(part).scores, node) ?? -1) >= 0;
    if (name === undefined || !isAllowed || !isAddressed(part, node)) return [];
    return [readLeadingScore(node.attributes.get(name), 0)];
  });
  return said.length === 0 ? null : said.reduce((sum, score) => sum + score);
}

/**
 * True when a node's promotion score counts for this instance. It counts for the instance that is
 * active there. If none is, it counts for all once the node was probed, and before any probe at
 * all.
 */
function isAddressed(instance: Resource, node: Node): boolean {
  const { runningOn, knownOn } = instance;
  if (runningOn.includes(node) || knownOn.includes(node)) return true;
  if (runningOn.length === 0 && knownOn.length === 0) return true;
  const twins = twinsOf(instance);
  const isActive = twins.some((twin) => twin.runningOn.includes(node));
  return !isActive && twins.some((twin) => twin.knownOn.includes(node));
}

/** Ranks an instance by the promotion scores and constraints of its assigned node. */
function rankInstance(run: Assigning, instance: Resource): void {
  const { assignment } = run;
  const place = assignment.of(instance);
  const [node, role] = [nextNode(assignment, instance), nextRole(assignment, instance)];
  place.promotion = { node, score: 0 };
  if (node === null) return;
  if (role === ROLE.started || role === ROLE.unknown) {
    // Without a score or a constraint no instance is promoted.
    place.rank = promotionScore(assignment, instance, node) ?? -1;
  } else if (role !== ROLE.promoted) {
    place.rank = -INFINITY_SCORE;
  }
  for (const { scores } of promotedLocations(instance)) {
    place.rank = addScores(place.rank, scores.get(node) ?? 0);
  }
  for (const colocation of instance.asDependent) {
    applyColocation(run, { dependent: instance, primary: colocation.primary, colocation });
  }
  const score = role === ROLE.promoted ? INFINITY_SCORE : place.rank;
  place.promotion = { node: nextNode(assignment, instance), score };
}

/** Adds the clone's own scores, and those of what is colocated with its promoted role. */
function addPreferences(run: Assigning, clone: Resource): void {
  const whole = run.assignment.of(clone);
  const places = clone.children.map(run.assignment.of);
  const hopeful = places.flatMap(({ promotion }) =>
    (promotion?.score ?? -1) < 0 ? [] : [promotion],
  );
  rescore(whole, ({ node, score }) =>
    hopeful.reduce((sum, each) => (each?.node === node ? addScores(sum, each.score) : sum), score),
  );
  for (const colocation of clone.asDependent) {
    if (colocation.dependentRole === ROLE.promoted) addPrimaryScores(run, clone, colocation);
  }
  for (const colocation of clone.asPrimary) {
    if (colocation.primaryRole === ROLE.promoted) addDependentScores(run, clone, colocation);
  }
  for (const instance of clone.children) {
    const place = run.assignment.of(instance);
    const { node = null, score = 0 } = place.promotion ?? {};
    if (!instance.isManaged && place.role === ROLE.promoted) continue;
    if (score >= 0) place.promotion = { node, score: scoreOn(whole.scores, node) ?? score };
  }
}

/** An instance that is not managed can only stay promoted. */
function canBePromoted({ assignment }: Assigning, part: Resource, taken: readonly Node[]): boolean {
  const clone = topOf(part);
  const node = nextNode(assignment, part);
  if (node === null || scoreOn(assignment.of(clone).scores, node) === null) return false;
  if (!part.isManaged) return part.role === ROLE.promoted;
  const isFull = countOn(taken, node) >= (clone.clone?.promotedNodeMax ?? 1);
  return assignment.of(part).rank >= 0 && isAvailable(node) && !isFull;
}
