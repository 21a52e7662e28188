import { compareText } from "../../../base/index.ts";
import { INFINITY_SCORE } from "../model/index.ts";
import { isAvailable, onlyOf, primitivesIn } from "./fact-queries.ts";
import type { Facts, Node, Resource } from "./facts.ts";
import { highestRole, ROLE, type Role } from "./score.ts";

// The value of the second phase, and queries about it. Only `assign/` makes it.

export interface Assignment {
  readonly of: (resource: Resource) => Place;
  readonly roomOn: (node: Node) => Room;
}

/** The place of one resource. A group or clone has no node of its own; only its primitives do. */
export interface Place {
  /** Null: nowhere. */
  readonly node: Node | null;
  /** Role that it is to have: `unknown` until something decides it. */
  readonly role: Role;
  readonly reason: string;
  readonly scores: Scores;
  /** False until it is assigned; the surplus instances of a clone never are. */
  readonly isDone: boolean;
  /** Its children; the instances of a clone in the order in which they are assigned. */
  readonly children: readonly Resource[];
  /** Of an instance of a promotable clone: its node and score when the roles were chosen. */
  readonly promotion: { readonly node: Node | null; readonly score: number } | null;
}

/** The number of primitives assigned to a node, and the capacity that is left. */
export interface Room {
  readonly load: number;
  readonly capacity: ReadonlyMap<string, number>;
}

/** The nodes that are candidates for a resource, in the order of the nodes. */
export type Scores = readonly Candidate[];

export interface Candidate {
  readonly node: Node;
  readonly score: number;
}

/** The facts, and the assignment as far as it is made. */
export interface Assigned {
  readonly facts: Facts;
  readonly assignment: Assignment;
}

/** Reasons for a role that need no explanation of their own. */
export const ROLE_REASON = {
  noNode: "no node can run it",
  unmanaged: "it is not managed",
  best: "it has the best promotion score",
  notBest: "another instance is promoted, or none can be",
} as const;

/** The score of a node; null: it is no candidate. */
export function scoreOn(scores: Scores, node: Node | null): number | null {
  return scores.find((candidate) => candidate.node === node)?.score ?? null;
}

/** True when the node may run resources, and this one is not banned from it. */
export function isUsable({ node, score }: Candidate): boolean {
  return score >= 0 && isAvailable(node);
}

/** The only node that the primitives of a resource are to be on; null for none and several. */
export function nextNode({ of }: Assignment, resource: Resource): Node | null {
  if (resource.kind === "primitive") return of(resource).node;
  return onlyOf([...new Set(primitivesIn(resource).flatMap((each) => of(each).node ?? []))]);
}

/** The role that a resource is to have; for a group or clone the highest of its parts. */
export function nextRole({ of }: Assignment, resource: Resource): Role {
  return highestRole(primitivesIn(resource).map((each) => of(each).role));
}

/** Nodes where something of a resource is to run; with a role above `started`, in that role. */
export function placesOf(
  { of }: Assignment,
  resource: Resource,
  wanted: Role = ROLE.unknown,
): readonly Node[] {
  const nodes: Node[] = [];
  for (const each of primitivesIn(resource)) {
    const { node, role } = of(each);
    const fits = role !== ROLE.stopped && (wanted <= ROLE.started || wanted === role);
    if (node !== null && fits && !nodes.includes(node)) nodes.push(node);
  }
  return nodes;
}

/** Negative when the first node has more capacity left, over all that either declares. */
export function compareCapacities({ capacity: a }: Room, { capacity: b }: Room): number {
  const names = [...new Set([...a.keys(), ...b.keys()])];
  return names.reduce((sum, name) => sum + Math.sign((b.get(name) ?? 0) - (a.get(name) ?? 0)), 0);
}

/**
 * Best candidate first: by score, by free capacity where the strategy asks for balance, by how
 * little has been assigned to the node, then the current node, then by name.
 */
export function sortCandidates(state: Assigned, scores: Scores, current: Node | null): Scores {
  const strategy = state.facts.options.placementStrategy;
  const { roomOn } = state.assignment;
  const scoreOf = ({ node, score }: Candidate) => (isAvailable(node) ? score : -INFINITY_SCORE);
  const compareRooms = (a: Node, b: Node): number =>
    (strategy === "balanced" ? compareCapacities(roomOn(a), roomOn(b)) : 0) ||
    roomOn(a).load - roomOn(b).load ||
    Number(b === current) - Number(a === current);
  return scores.toSorted(
    (a, b) =>
      scoreOf(b) - scoreOf(a) ||
      (strategy === "minimal" ? 0 : compareRooms(a.node, b.node)) ||
      compareText(a.node.name, b.node.name),
  );
}

/** A search for the instance of a clone that goes with another resource. */
interface PartnerSearch {
  readonly clone: Resource;
  /** Role that the instance is to have. Absent: any. */
  readonly role?: Role;
  /** Compares the present nodes of both instead of the assigned ones. */
  readonly isPresent?: boolean;
}

/**
 * The instance of a clone on the node of a resource; if the resource has no node, on its best one.
 */
export function findPartner(
  state: Assigned,
  resource: Resource,
  search: PartnerSearch,
): Resource | null {
  const { assignment } = state;
  const { clone, role, isPresent } = search;
  const nodeOf = (each: Resource) =>
    isPresent ? onlyOf(each.runningOn) : nextNode(assignment, each);
  const fitting = assignment.of(clone).children.filter((instance) => {
    return (
      (role === undefined || nextRole(assignment, instance) === role) && !isAnyBlocked(instance)
    );
  });
  const own = nodeOf(resource);
  const best = own ? [{ node: own }] : sortCandidates(state, assignment.of(resource).scores, null);
  return best.flatMap(({ node }) => fitting.filter((each) => nodeOf(each) === node))[0] ?? null;
}

/** True when any primitive of a resource is blocked. */
export function isAnyBlocked(resource: Resource): boolean {
  return primitivesIn(resource).some(({ isBlocked }) => isBlocked);
}
