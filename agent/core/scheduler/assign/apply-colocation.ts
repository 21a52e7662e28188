import { INFINITY_SCORE } from "../../model/index.ts";
import {
  type Assignment,
  findPartner,
  isAnyBlocked,
  isUsable,
  nextNode,
  nextRole,
  scoreOn,
} from "../assignment.ts";
import { isPromotable } from "../fact-questions.ts";
import type { Colocation, Resource } from "../facts.ts";
import { ROLE, type Role } from "../role.ts";
import { addScores, isInfinite } from "../score.ts";
import { type Assigning, forbid, giveUp, rescore } from "./assigning.ts";
import { isSamePlace } from "./colocation-scores.ts";

/** A colocation, and the parts of its two ends to which it is applied. */
export interface Pairing {
  readonly dependent: Resource;
  readonly primary: Resource;
  readonly colocation: Colocation;
}

/**
 * Applies a colocation to its dependent: to its scores while it looks for a node, to its rank
 * while roles are chosen, and not at all once both are settled.
 */
export function applyColocation(run: Assigning, pairing: Pairing): void {
  const { dependent, primary, colocation } = pairing;
  const { of } = run.assignment;
  const isMandatory = colocation.score >= INFINITY_SCORE;
  if (!of(primary).isDone) return;
  if (dependent.kind === "group") {
    const members = standIns(dependent, 0, isMandatory);
    for (const member of members) applyColocation(run, { ...pairing, dependent: member });
  } else if (primary.kind === "group") {
    // A mandatory dependent needs the whole group; an advisory one needs only its first member.
    const members = standIns(primary, isMandatory ? -1 : 0, isMandatory);
    for (const member of members) applyColocation(run, { ...pairing, primary: member });
  } else if (primary.kind === "clone") {
    applyClone(run, pairing);
  } else if (bearsOnRole(run.assignment, pairing)) {
    applyToRank(run, pairing);
  } else if (!of(dependent).isDone && fitsRoles(run.assignment, pairing)) {
    applyToScores(run, pairing);
  }
}

/** True for a colocation of a role, when its dependent is an instance that has its node. */
export function bearsOnRole({ of }: Assignment, { dependent, colocation }: Pairing): boolean {
  const isInstance = dependent.parent?.clone?.isPromotable === true;
  return colocation.dependentRole >= ROLE.unpromoted && isInstance && of(dependent).isDone;
}

/** True when both ends are to have the roles that a colocation asks for. */
export function fitsRoles(
  { of }: Assignment,
  { dependent, primary, colocation }: Pairing,
): boolean {
  const fits = (role: Role, end: Resource) => role === ROLE.unknown || role === of(end).role;
  return fits(colocation.dependentRole, dependent) && fits(colocation.primaryRole, primary);
}

/**
 * The members that represent a group. A group whose members may separate has none in a mandatory
 * colocation.
 */
function standIns(group: Resource, index: number, isMandatory: boolean): readonly Resource[] {
  if (!group.settings.colocatesMembers) return isMandatory ? [] : group.children;
  const member = group.children.at(index);
  return member === undefined ? [] : [member];
}

function applyClone(run: Assigning, pairing: Pairing): void {
  const { assignment } = run;
  const { dependent, primary: clone, colocation } = pairing;
  const { score, primaryRole: role, dependentRole } = colocation;
  const place = assignment.of(dependent);
  const isMandatory = score >= INFINITY_SCORE;
  const asksForRole = isPromotable(clone) && role !== ROLE.unknown;
  if (asksForRole && !place.isDone) {
    applyRoleToScores(run, pairing);
  } else if (asksForRole && dependentRole === ROLE.promoted) {
    if (findPartner(run, dependent, { clone, role })) place.rank = addScores(place.rank, score);
    else if (isMandatory) place.rank = -INFINITY_SCORE;
  } else if (isInterleaved(colocation)) {
    const partner = findPartner(run, dependent, { clone });
    if (partner !== null) applyColocation(run, { ...pairing, primary: partner });
    else if (isMandatory) giveUp(run, dependent);
  } else if (isMandatory) {
    const free = clone.children.filter((instance) => !isAnyBlocked(instance));
    forbid(place, (node) => !free.some((instance) => nextNode(assignment, instance) === node));
  } else {
    for (const primary of assignment.of(clone).children) {
      applyColocation(run, { ...pairing, primary });
    }
  }
}

function isInterleaved({ dependent: { clone }, primary }: Colocation): boolean {
  return clone?.isInterleaved === true && clone.nodeMax === primary.clone?.nodeMax;
}

/** Attracts a dependent to the instances that are to have the role of a colocation. */
function applyRoleToScores(
  { assignment }: Assigning,
  { dependent, primary, colocation }: Pairing,
): void {
  const { score, attribute, primaryRole, dependentRole } = colocation;
  const place = assignment.of(dependent);
  const hosts = assignment.of(primary).children.flatMap((instance) => {
    const node = nextNode(assignment, instance);
    if (node === null || nextRole(assignment, instance) !== primaryRole) return [];
    return [{ node, score: assignment.of(instance.children[0] ?? instance).score }];
  });
  if (score < INFINITY_SCORE) {
    rescore(place, (own) => {
      const near = hosts.filter(({ node }) => isSamePlace(own.node, node, attribute));
      return near.reduce((sum) => addScores(sum, score), own.score);
    });
    return;
  }
  // An instance that cannot be promoted there may still run there unpromoted.
  if (dependentRole === ROLE.promoted && primaryRole === ROLE.promoted) return;
  hosts.reverse();
  rescore(place, (own) => addScores(own.score, scoreOn(hosts, own.node) ?? -INFINITY_SCORE));
}

function applyToScores(
  { assignment }: Assigning,
  { dependent, primary, colocation }: Pairing,
): void {
  const { score, attribute } = colocation;
  const [place, home] = [assignment.of(dependent), assignment.of(primary).node];
  const before = place.scores;
  if (home === null && score < 0) return;
  rescore(place, (own) => {
    if (home === null) return addScores(own.score, -score);
    const isThere = isSamePlace(own.node, home, attribute);
    // A mandatory colocation is no preference: it only rules the other nodes out.
    if (score >= INFINITY_SCORE) return isThere ? own.score : -INFINITY_SCORE;
    return isThere ? addScores(own.score, score) : own.score;
  });
  if (!isInfinite(score) && !place.scores.some(isUsable)) place.scores = before;
}

function applyToRank({ assignment }: Assigning, { dependent, primary, colocation }: Pairing): void {
  const { score, attribute, dependentRole, primaryRole } = colocation;
  const [own, other] = [assignment.of(dependent), assignment.of(primary)];
  if (own.node === null || other.node === null) return;
  if (!isSamePlace(own.node, other.node, attribute)) {
    if (score >= INFINITY_SCORE && dependentRole === ROLE.promoted) own.rank = -INFINITY_SCORE;
  } else if (primaryRole === ROLE.unknown || primaryRole === other.role) {
    own.rank = addScores(own.rank, dependentRole === ROLE.unpromoted ? -score : score);
  }
}
