import {
  type PlaceCause,
  type PromotionExplanation,
  type PromotionScore,
  type ResourceId,
  renderScore,
} from "../../model/index.ts";
import { promotedLocations, promotionAttribute } from "../assign/promotion.ts";
import { type Assignment, nextRole, placesOf, ROLE_REASON } from "../assignment.ts";
import { instanceOf, primitivesIn, topOf } from "../fact-questions.ts";
import type { Copy, Resource } from "../facts.ts";
import type { Plan } from "../order/order-actions.ts";
import { ROLE } from "../role.ts";
import { addScores, isInfinite, readLeadingScore } from "../score.ts";
import { shownId } from "./activity.ts";
import { cause } from "./place-causes.ts";

/** A cause, and its share of a promotion score; below 1 it speaks against the promotion. */
interface Weighed extends PlaceCause {
  readonly score: number;
}

/** Reasons that are given where scores alone have decided. */
const BY_SCORE: readonly string[] = ["", ROLE_REASON.best, ROLE_REASON.notBest];

/** Explains why an instance of a promotable clone is promoted, or is not; null: it is none. */
export function explainPromotion(plan: Plan, resource: Resource): PromotionExplanation | null {
  const { assignment } = plan;
  const { node, role, reason } = assignment.of(resource);
  const instance = instanceOf(resource);
  const score = instance && assignment.of(instance).promotion?.score;
  if (instance === null || typeof score !== "number" || !node || role === ROLE.stopped) return null;
  const isPromoted = role === ROLE.promoted;
  const copy = { resource: instance, node };
  const said = [...wordsOfAgents(copy), ...wordsOfLocations(copy)];
  const decided = { ...cause("configuration", reason), score: Number(isPromoted) };
  const all = [
    ...(BY_SCORE.includes(reason) ? [] : [decided]),
    ...said,
    ...surplusOf(copy, said, score),
    ...wordsOfColocations(assignment, copy),
    ...(isPromoted || score < 0 ? [] : listRivals(assignment, instance, score)),
  ];
  const causes = (isFor: boolean): readonly PlaceCause[] =>
    all
      .filter((each) => each.score > 0 === isFor)
      .map(({ kind, text, id }) => cause(kind, text, id));
  return {
    node: node.name,
    score,
    isPromoted,
    speaksFor: causes(true),
    speaksAgainst: causes(false),
  };
}

/** Of each instance of a promotable clone: where it is, and the score that decided its role. */
export function describePromotions({
  facts,
  assignment,
}: Plan): Record<ResourceId, PromotionScore> {
  const ranked = facts.resources
    .flatMap(({ children }) => children)
    .flatMap((instance) => {
      const { promotion } = assignment.of(instance);
      return promotion ? [[instance.id, { ...promotion, node: promotion.node?.name ?? null }]] : [];
    });
  return Object.fromEntries(ranked);
}

/** Promotion scores that the agents have set on the node; without one no instance is promoted. */
function wordsOfAgents({ resource: instance, node }: Copy): readonly Weighed[] {
  return primitivesIn(instance).flatMap((part) => {
    const name = promotionAttribute(part, node);
    const score = readLeadingScore(node.attributes.get(name ?? ""), 0);
    const text =
      name === undefined
        ? `the agent has set no promotion score on ${node.name}`
        : `the agent's promotion score on ${node.name} is ${renderScore(score)}`;
    return name || part === instance ? [{ ...cause("configuration", text, name), score }] : [];
  });
}

function wordsOfLocations({ resource, node }: Copy): readonly Weighed[] {
  return promotedLocations(resource).flatMap(({ id, description, scores }) => {
    const score = scores.get(node) ?? 0;
    return score === 0 ? [] : [{ ...cause("constraint", description, id), score }];
  });
}

/** The score that the clone's own scores, and colocations with its promoted role, have added. */
function surplusOf({ resource, node }: Copy, said: readonly Weighed[], total: number): Weighed[] {
  // If no agent has set a score, an instance begins below zero.
  const start = said.some(({ id }) => id.startsWith("master-")) ? 0 : -1;
  const rank = said.reduce((sum, { score }) => addScores(sum, score), start);
  const score = addScores(total, -rank);
  if (isInfinite(total) || isInfinite(rank) || rank < 0 || score === 0) return [];
  const scores = `the other scores of ${shownId(topOf(resource))} on ${node.name}`;
  const text = `${scores} ${score > 0 ? "add" : "subtract"} ${renderScore(Math.abs(score))}`;
  return [{ ...cause("company", text), score }];
}

/** Resources that it must, or must not, run beside once it is promoted. */
function wordsOfColocations(assignment: Assignment, { resource, node }: Copy): readonly Weighed[] {
  return resource.asDependent.flatMap(({ id, primary, primaryRole, dependentRole, score }) => {
    const isThere = placesOf(assignment, primary, primaryRole).includes(node);
    if (dependentRole !== ROLE.promoted || !isInfinite(score) || (score < 0 && !isThere)) return [];
    const bond = score > 0 ? "must run beside" : "must stay apart from";
    const where = isThere ? "is there" : "is not there";
    const text = `the promoted instance ${bond} ${shownId(primary)}, which ${where}`;
    return [{ ...cause("company", text, id), score: isThere ? score : 0 }];
  });
}

/** Instances that were promoted in its place. */
function listRivals(assignment: Assignment, instance: Resource, own: number): readonly Weighed[] {
  return assignment.of(topOf(instance)).children.flatMap((rival) => {
    if (rival === instance || nextRole(assignment, rival) !== ROLE.promoted) return [];
    const { node, score = 0 } = assignment.of(rival).promotion ?? {};
    const comparison = score > own ? `more than ${renderScore(own)} here` : "as much";
    const text = `${rival.id} on ${node?.name} has ${renderScore(score)}, ${comparison}`;
    return [{ ...cause("company", text, rival.id), score: 0 }];
  });
}
