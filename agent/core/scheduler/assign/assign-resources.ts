import { INFINITY_SCORE } from "../../model/index.ts";
import { type Assignment, isUsable, ROLE_REASON, scoreOn, sortCandidates } from "../assignment.ts";
import { currentNode, isPromotable, quorumPolicy } from "../fact-questions.ts";
import type { Colocation, Facts, Node, Resource } from "../facts.ts";
import { memo } from "../memo.ts";
import { ROLE } from "../role.ts";
import { isInfinite } from "../score.ts";
import { applyColocation } from "./apply-colocation.ts";
import { assignInstances } from "./assign-instances.ts";
import { type Assigning, beginAssigning, forbid, giveUp, put, setRole } from "./assigning.ts";
import { addDependentScores, scoresWithPrimaries } from "./colocation-scores.ts";
import { addPromotionScores, chooseRoles } from "./promotion.ts";
import { forbidWithoutCapacity } from "./utilization.ts";

/** Chooses the node of every resource, and the role of every promotable instance. */
export function assignResources(facts: Facts): Assignment {
  const run = beginAssigning(facts);
  for (const resource of sortByTurn(run)) assignOne(run, resource, null);
  for (const resource of facts.primitives) completeRole(run, resource);
  return run.assignment;
}

/** The resources by priority; when capacities count, also by how much each prefers its node. */
function sortByTurn(run: Assigning): readonly Resource[] {
  const { resources, nodes, options } = run.facts;
  const byPriority = (a: Resource, b: Resource) => b.settings.priority - a.settings.priority;
  if (options.placementStrategy === "default") return resources.toSorted(byPriority);
  const plain = nodes.map((node) => ({ node, score: node.score }));
  const ranked = sortCandidates(run, plain, null).map(({ node }) => node);
  const likingsOf = memo((resource: Resource) => {
    const scores = scoresWithPrimaries(run, resource);
    return [currentNode(resource), ...ranked].map(
      (node) => scoreOn(scores, node) ?? -INFINITY_SCORE,
    );
  });
  const byLikings = (a: Resource, b: Resource): number =>
    likingsOf(b)
      .map((score, index) => score - (likingsOf(a)[index] ?? 0))
      .find((difference) => difference !== 0) ?? 0;
  return resources.toSorted((a, b) => byPriority(a, b) || byLikings(a, b));
}

/**
 * Assigns a resource of any kind. `trial` is the node that an instance tries to keep: it takes that
 * one when none is better, and is not stopped if it finds none.
 */
function assignOne(run: Assigning, resource: Resource, trial: Node | null): void {
  const { of } = run.assignment;
  const { kind, parent } = resource;
  // A member never goes before its group, nor an instance before its clone.
  if (kind === "primitive" && parent !== null) assignOne(run, parent, trial);
  const place = of(resource);
  if (place.isDone || place.isUnderWay) return;
  place.isUnderWay = true;
  if (kind === "primitive") assignPrimitive(run, resource, trial);
  else if (kind === "clone") assignClone(run, resource);
  else for (const member of resource.children) assignOne(run, member, trial);
  place.isUnderWay = false;
  place.isDone = true;
}

function assignClone(run: Assigning, clone: Resource): void {
  if (isPromotable(clone)) addPromotionScores(run, clone);
  for (const { primary } of clone.asDependent) assignOne(run, primary, null);
  for (const colocation of clone.asPrimary) addDependentScores(run, clone, colocation);
  assignInstances(run, clone, (instance, trial) => assignOne(run, instance, trial));
  if (isPromotable(clone)) chooseRoles(run, clone);
}

function assignPrimitive(run: Assigning, resource: Resource, trial: Node | null): void {
  const { facts } = run;
  const place = run.assignment.of(resource);
  // Mandatory colocations come before the others, so that as many as possible of those can be met.
  for (const isMandatory of [true, false]) {
    for (const colocation of resource.asDependent) {
      if (isInfinite(colocation.score) === isMandatory) followPrimary(run, resource, colocation);
    }
    for (const colocation of resource.asPrimary) {
      if (isInfinite(colocation.score) === isMandatory) {
        addDependentScores(run, resource, colocation);
      }
    }
  }
  if (place.role === ROLE.stopped) forbid(place);
  else if (quorumPolicy(facts) === "freeze" && place.role > resource.role) {
    setRole(place, resource.role, "without quorum nothing is started");
  }
  if (!resource.isManaged) setRole(place, resource.role, ROLE_REASON.unmanaged);
  const node = resource.isManaged ? chooseNode(run, resource, trial) : currentNode(resource);
  if (node === null && trial === null) giveUp(run, resource);
  else put(run, resource, node);
}

function followPrimary(run: Assigning, dependent: Resource, colocation: Colocation): void {
  const { primary, dependentRole, score } = colocation;
  const place = run.assignment.of(dependent);
  const before = place.scores;
  if (!run.assignment.of(primary).isDone) assignOne(run, primary, null);
  applyColocation(run, { dependent, primary, colocation });
  const mayRevert = dependentRole === ROLE.promoted || (score < 0 && !isInfinite(score));
  if (mayRevert && !place.scores.some(isUsable)) place.scores = before;
}

function chooseNode(run: Assigning, resource: Resource, trial: Node | null): Node | null {
  if (run.facts.options.stopsAllResources) return null;
  const roomiest = forbidWithoutCapacity(run, resource);
  const current = currentNode(resource);
  const sorted = sortCandidates(run, run.assignment.of(resource).scores, current);
  const [best] = sorted;
  if (best === undefined || !isUsable(best)) return null;
  const equal = sorted.filter((each) => each.score === best.score && isUsable(each));
  // With a real preference an equally good current node is kept, whatever the balance says.
  const isUniqueInstance = resource.parent?.kind === "clone" && resource.parent.isUnique;
  const favourites = [trial ?? roomiest, best.score > 0 && !isUniqueInstance ? current : null];
  return favourites.find((node) => scoreOn(equal, node) !== null) ?? best.node;
}

/** Gives a resource its role if it has none yet. Without quorum a promoted copy may be demoted. */
function completeRole({ facts, assignment }: Assigning, resource: Resource): void {
  const place = assignment.of(resource);
  if (place.role === ROLE.unknown) place.role = place.node === null ? ROLE.stopped : ROLE.started;
  if (quorumPolicy(facts) !== "demote" || resource.settings.requires === "nothing") return;
  if (resource.role < ROLE.started || place.role < ROLE.promoted) return;
  setRole(place, ROLE.unpromoted, "there is no quorum (no-quorum-policy=demote)");
}
