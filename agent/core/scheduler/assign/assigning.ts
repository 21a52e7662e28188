import { INFINITY_SCORE } from "../../model/index.ts";
import { type Assigned, type Candidate, type Place, ROLE_REASON, scoreOn } from "../assignment.ts";
import type { Facts, Node, Resource } from "../facts.ts";
import { type Draft, memo } from "../memo.ts";
import { ROLE, type Role } from "../role.ts";
import { ownScores } from "./own-scores.ts";

/** The assignment while it is being made. */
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
  /** Steps along colocations that have been followed on its behalf, see `colocation-scores.ts`. */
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

/** Changes the scores of a resource, node by node. */
export function rescore(place: PlaceDraft, change: (candidate: Candidate) => number): void {
  place.scores = place.scores.map((each) => ({ node: each.node, score: change(each) }));
}

/** Forbids the nodes that pass a test. */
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
