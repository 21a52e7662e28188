import { INFINITY_SCORE } from "../../model/index.ts";
import { type Assignment, nextNode, nextRole, ROLE_REASON, scoreOn } from "../assignment.ts";
import {
  isAvailable,
  primitivesIn,
  quorumPolicy,
  topOf,
  twinsOf,
  withChildren,
  withParents,
} from "../fact-questions.ts";
import type { Location, Node, Resource } from "../facts.ts";
import { addScores, ROLE, readLeadingScore } from "../score.ts";
import { compareInstances, countOn } from "./assign-instances.ts";
import { type Assigning, rescore, setRole } from "./assigning.ts";
import { addDependentScores, addPrimaryScores, applyColocation } from "./colocation.ts";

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
