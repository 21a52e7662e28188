import { INFINITY_SCORE } from "../../model/index.ts";
import {
  type Assigned,
  type Candidate,
  type Place,
  ROLE_REASON,
  type Scores,
  scoreOn,
} from "../assignment.ts";
import { countsFor, discoveryOn, topOf, withParents } from "../fact-queries.ts";
import type { Facts, Node, Resource } from "../facts.ts";
import { addScores, type Draft, memo, ROLE, type Role } from "../score.ts";

export interface Assigning extends Assigned {
  readonly assignment: {
    readonly of: (resource: Resource) => PlaceDraft;
    readonly roomOn: (node: Node) => { load: number; readonly capacity: Map<string, number> };
  };
}

/** A place while it is being chosen. */
export interface PlaceDraft extends Draft<Place> {
  /** Score that the resource had for its node when it got it. */
  score: number;
  /** Its order among the others: its priority, or its promotion score while roles are chosen. */
  rank: number;
  isUnderWay: boolean;
  /** Steps along colocations that have been followed on its behalf, see `colocation.ts`. */
  steps: number;
}

/** An assignment in which every resource has the scores that it has by itself, and no node. */
export function beginAssigning(facts: Facts): Assigning {
  const of = memo((resource: Resource): PlaceDraft => {
    const { wanted, children, settings } = resource;
    return {
      node: null,
      role: wanted.role,
      reason: wanted.reason,
      scores: ownScores(facts, resource),
      isDone: false,
      children,
      promotion: null,
      score: 0,
      rank: settings.priority,
      isUnderWay: false,
      steps: 0,
    };
  });
  const roomOn = memo((node: Node) => ({ load: 0, capacity: new Map(node.utilization) }));
  return { facts, assignment: { of, roomOn } };
}

export function rescore(place: PlaceDraft, change: (candidate: Candidate) => number): void {
  place.scores = place.scores.map((each) => ({ node: each.node, score: change(each) }));
}

export function forbid(place: PlaceDraft, isForbidden: (node: Node) => boolean = () => true): void {
  rescore(place, ({ node, score }) => (isForbidden(node) ? -INFINITY_SCORE : score));
}

/** Sets the role that a resource is to have. The first reason for a role stays. */
export function setRole(place: PlaceDraft, role: Role, reason: string): void {
  if (place.role === role) return;
  place.role = role;
  place.reason = reason;
}

/** Puts a primitive on a node, whether it can run there or not; null: nowhere, for the moment. */
export function put(run: Assigning, resource: Resource, node: Node | null): void {
  const place = run.assignment.of(resource);
  takeBack(run, resource);
  place.isDone = true;
  if (node === null) return;
  place.node = node;
  place.score = scoreOn(place.scores, node) ?? 0;
  const room = run.assignment.roomOn(node);
  room.load++;
  for (const [name, amount] of resource.utilization) {
    room.capacity.set(name, (room.capacity.get(name) ?? amount) - amount);
  }
}

/** Decides that a primitive runs nowhere. */
export function giveUp(run: Assigning, resource: Resource): void {
  put(run, resource, null);
  setRole(run.assignment.of(resource), ROLE.stopped, ROLE_REASON.noNode);
}

/** Takes back the place of a resource, and of everything inside it. */
export function takeBack(run: Assigning, resource: Resource): void {
  const place = run.assignment.of(resource);
  place.isDone = false;
  for (const child of resource.children) takeBack(run, child);
  if (place.node === null) return;
  const room = run.assignment.roomOn(place.node);
  room.load--;
  for (const [name, amount] of resource.utilization) {
    room.capacity.set(name, (room.capacity.get(name) ?? 0) + amount);
  }
  place.node = null;
  place.score = 0;
}

/**
 * The scores that a resource has before colocations count: those of the nodes, of failures and
 * locks, of location constraints, and its stickiness. With `symmetric-cluster` off, only the nodes
 * that one of these names are candidates.
 */
export function ownScores(facts: Facts, resource: Resource): Scores {
  const { parent, sticksTo, settings } = resource;
  const bearers = withParents(resource);
  // A group gets its scores through its first member: the others follow that one.
  const follows =
    parent?.kind === "group" && parent.settings.colocatesMembers && parent.children[0] !== resource;
  const isExclusive = topOf(resource).locations.some(({ discovery }) => discovery === "exclusive");
  const scores: Candidate[] = [];
  for (const node of facts.nodes) {
    const isOut = !node.wasNeverSeen && (!node.isOnline || node.isLeaving);
    const known = isOut ? -INFINITY_SCORE : node.score;
    let score = facts.options.isSymmetric ? (resource.isOrphan ? known : node.score) : null;
    if (resource.pinnedTo.includes(node)) score = addScores(score ?? known, INFINITY_SCORE);
    for (const bearer of bearers) {
      if (bearer.bans.some((ban) => ban.node === node)) score = -INFINITY_SCORE;
      for (const location of bearer.locations) {
        const own = countsFor(resource, location) ? location.scores.get(node) : undefined;
        if (own !== undefined) {
          score = addScores(score ?? 0, follows && bearer !== resource ? 0 : own);
        }
      }
    }
    if (score === null) continue;
    if (node === sticksTo) score = addScores(score, settings.stickiness);
    // A resource that is probed only on certain nodes can run only there.
    if (isExclusive && discoveryOn(resource, node) !== "exclusive") score = -INFINITY_SCORE;
    scores.push({ node, score });
  }
  return scores;
}
