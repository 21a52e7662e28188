import { INFINITY_SCORE } from "../../model/index.ts";
import { addScores, multiplyFactors, scaleScore } from "../score.ts";
import type { ScoreTable, WorkingColocation, WorkingNode, WorkingResource } from "../working.ts";
import { copyTable, isAvailable, isUsable } from "./candidates.ts";
import { colocationsAsDependent, colocationsAsPrimary, hasInfluence } from "./colocation-lists.ts";

// A resource is placed once, so what others prefer has to count before that. Each colocation brings
// the scores of the resource at its other end, and these bring those of what depends on it. They
// grow weaker with every colocation on the way.

/** True for two nodes that count as one place; two without the attribute do too. */
export function isSamePlace(a: WorkingNode, b: WorkingNode, attribute: string): boolean {
  return a === b || a.attributes.get(attribute) === b.attributes.get(attribute);
}

/**
 * Adds the scores of the dependent of a colocation to those of its primary. They take no node away
 * from a clone as a whole, which can have other instances elsewhere.
 */
export function addDependentScores(primary: WorkingResource, colocation: WorkingColocation): void {
  if (!hasInfluence(colocation, primary)) return;
  const walk = beginWalk(primary, "dependents", primary.variant === "clone");
  const share = shareOf(colocation, "dependents");
  const { allowed } = primary;
  primary.allowed = withScores(allowed, addWithFollowers(scoresOf(allowed), share, walk));
}

/**
 * Adds the scores of the primary of a colocation to those of its dependent. A mandatory primary
 * that can be nowhere leaves no node.
 */
export function addPrimaryScores(dependent: WorkingResource, colocation: WorkingColocation): void {
  const walk = beginWalk(dependent, "dependents", false);
  const share = shareOf(colocation, "primaries");
  const own = scoresOf(dependent.allowed);
  const sum =
    colocation.score >= INFINITY_SCORE
      ? addFollowers(addShare(own, share, null), share, walk)
      : addWithFollowers(own, share, walk);
  dependent.allowed = withScores(dependent.allowed, sum);
}

/** The scores of a resource together with those of everything that it depends on. */
export function scoresWithPrimaries(resource: WorkingResource): ScoreTable {
  const source = sourceFor(resource, "primaries");
  const walk = beginWalk(resource, "primaries", false);
  const share = { source, strength: INFINITY_SCORE };
  return withScores(source.allowed, addFollowers(scoresOf(source.allowed), share, walk));
}

/** The score that an instance has for a node by its colocations alone. */
export function colocationScoreOn(node: WorkingNode, instance: WorkingResource): number {
  let sum: Scores = [{ node, score: 0 }];
  for (const colocation of colocationsAsDependent(instance)) {
    const walk = beginWalk(instance, "dependents", false);
    sum = addWithFollowers(sum, shareOf(colocation, "primaries"), walk);
  }
  for (const colocation of colocationsAsPrimary(instance)) {
    if (!hasInfluence(colocation, instance)) continue;
    const sparing = beginWalk(instance, "dependents", true);
    sum = addWithFollowers(sum, shareOf(colocation, "dependents"), sparing);
  }
  return sum[0]?.score ?? 0;
}

/** Sums on the way. Each member of a group walks along all later ones, so they are kept light. */
type Scores = readonly { readonly node: WorkingNode; readonly score: number }[];

type Direction = "dependents" | "primaries";

/** The part of a resource's scores that counts for another one. */
interface Share {
  readonly source: WorkingResource;
  /** Product of the scores of the colocations on the way, in millionths. */
  readonly strength: number;
  /** Attribute by which the last of these colocations compares nodes. */
  readonly attribute: string;
}

/** A way along colocations, from the resource that the scores are for. */
interface Walk {
  readonly target: WorkingResource;
  readonly direction: Direction;
  /** The sources between the target and the next one, while the walk is there. */
  readonly path: Set<WorkingResource>;
  /**
   * When no share may take a node away: the nodes that one of them would have taken. Whatever
   * depends on its source cannot be there either, so it has no say about them.
   */
  readonly spared: Set<WorkingNode> | null;
}

function beginWalk(target: WorkingResource, direction: Direction, sparesNodes: boolean): Walk {
  return { target, direction, path: new Set(), spared: sparesNodes ? new Set() : null };
}

function scoresOf(table: ScoreTable): Scores {
  return [...table.values()].map(({ node, score }) => ({ node, score }));
}

function withScores(table: ScoreTable, scores: Scores): ScoreTable {
  const copy = copyTable(table);
  for (const { node, score } of scores) {
    const candidate = copy.get(node);
    if (candidate !== undefined) candidate.score = score;
  }
  return copy;
}

function shareOf(
  { dependent, primary, score, attribute, isInternal }: WorkingColocation,
  direction: Direction,
  strength: number = INFINITY_SCORE,
): Share {
  const end = direction === "dependents" ? dependent : primary;
  const source = isInternal ? end : sourceFor(end, direction);
  return { source, strength: multiplyFactors(strength, score), attribute };
}

/**
 * The resource at which to begin for one that is colocated. The members of a group go together, so
 * all of them count: the first one has the others as dependents, the last one has them as
 * primaries.
 */
function sourceFor(resource: WorkingResource, direction: Direction): WorkingResource {
  const group = resource.variant === "group" ? resource : resource.parent;
  if (group === null || group.variant !== "group") return resource;
  if (group !== resource && group.group?.isColocated === false) return resource;
  return group.children.at(direction === "dependents" ? 0 : -1) ?? resource;
}

/**
 * Adds a share and those that follow from it. One that would leave no node is ignored: its source
 * cannot run beside the target in any case.
 */
function addWithFollowers(scores: Scores, share: Share, walk: Walk): Scores {
  const sum = addShare(scores, share, walk.spared);
  return sum.some(isUsable) ? addFollowers(sum, share, walk) : scores;
}

/** Limit of the steps for one target; its own colocations always count. See decision 0009. */
const STEPS_MAX = 10_000;

function addFollowers(
  scores: Scores,
  { source, strength }: Pick<Share, "source" | "strength">,
  walk: Walk,
): Scores {
  const { target, direction, path } = walk;
  path.add(source);
  const isForward = direction === "dependents";
  let sum = scores;
  for (const colocation of (isForward ? colocationsAsPrimary : colocationsAsDependent)(source)) {
    if (isForward && !hasInfluence(colocation, source)) continue;
    const share = shareOf(colocation, direction, strength);
    if (path.has(share.source) || isPartOf(target, share.source)) continue;
    if (target.colocationSteps >= STEPS_MAX) break;
    target.colocationSteps++;
    sum = addWithFollowers(sum, share, walk);
  }
  path.delete(source);
  return sum;
}

/** True also for the resource itself. */
function isPartOf(resource: WorkingResource, whole: WorkingResource): boolean {
  return resource === whole || (resource.parent !== null && isPartOf(resource.parent, whole));
}

function addShare(scores: Scores, share: Share, spared: Walk["spared"]): Scores {
  const { source, strength, attribute } = share;
  // Nodes that a resource avoids are no better for what keeps apart from it, unless it has a single
  // node left: then the other one makes way.
  const ignoresAvoided = strength < 0 && hasChoice(source);
  return scores.map((entry) => {
    const { node, score: before } = entry;
    const score = scoreForPlace(source, node, attribute);
    if (spared?.has(node) === true || (ignoresAvoided && score < 0)) return entry;
    const sum = addScores(before, scaleScore(score, strength));
    if (spared === null || sum >= 0) return { node, score: sum };
    if (before > 0) spared.add(node);
    return { node, score: Math.max(sum, Math.min(before, 1)) };
  });
}

function hasChoice({ allowed }: WorkingResource): boolean {
  return [...allowed.values()].filter(({ score }) => score >= 0).length !== 1;
}

/** The best score of a resource among the nodes of a place that can run resources. */
function scoreForPlace(
  { allowed }: WorkingResource,
  place: WorkingNode,
  attribute: string,
): number {
  let best = -INFINITY_SCORE;
  for (const { node, score } of allowed.values()) {
    if (score > best && isAvailable(node) && isSamePlace(node, place, attribute)) best = score;
  }
  return best;
}
