import { sortedText } from "../../../../base/index.ts";
import {
  INFINITY_SCORE,
  isOwnConstraint,
  type PlaceCause,
  renderScore,
} from "../../model/index.ts";
import { companyOf, listLacking } from "../assign/utilization.ts";
import { type Assigned, isUsable, placesOf, scoreOn } from "../assignment.ts";
import { failureOn, instanceOf, namesOf, primitivesIn, withParents } from "../fact-questions.ts";
import type { Colocation, Copy, Node, Resource } from "../facts.ts";
import { ROLE } from "../role.ts";
import { shownId } from "./activity.ts";

/** One thing that speaks for or against a node. */
export function cause(kind: PlaceCause["kind"], text: string, id = ""): PlaceCause {
  return { kind, id, text };
}

export function isPossible({ assignment }: Assigned, { resource, node }: Copy): boolean {
  return isUsable({ node, score: scoreOn(assignment.of(resource).scores, node) ?? -1 });
}

export function causesFor({ assignment }: Assigned, copy: Copy): readonly PlaceCause[] {
  const { resource, node } = copy;
  const causes = listLocations(copy, 1);
  for (const { id, primary, primaryRole, score, isInternal } of placeColocations(resource)) {
    if (score <= 0 || isInternal || !placesOf(assignment, primary, primaryRole).includes(node)) {
      continue;
    }
    causes.push(cause("company", `it runs beside ${shownId(primary)}`, id));
  }
  const { stickiness } = resource.settings;
  if (stickiness > 0 && resource.runningOn.includes(node)) {
    const text = `resource-stickiness ${renderScore(stickiness)} keeps it there`;
    causes.push(cause("stickiness", text, "resource-stickiness"));
  }
  return distinct(causes);
}

/** Causes that rule a node out or speak against it: its state first, then everything else. */
export function causesAgainst(state: Assigned, copy: Copy): readonly PlaceCause[] {
  const { resource, node } = copy;
  const { name } = node;
  const standing = describeStanding(node);
  if (standing !== "") return [cause("node", `${name} ${standing}`, name)];
  const score = scoreOn(state.assignment.of(resource).scores, node);
  if (score === null) {
    const text = `symmetric-cluster is off and no location constraint names ${name}`;
    return [cause("property", text, "symmetric-cluster")];
  }
  const causes = listLocations(copy, -1);
  if (node.score < 0) {
    causes.push(cause("node", `the score of ${name} is ${renderScore(node.score)}`, name));
  }
  if (resource.lock !== null && resource.lock.node !== node) {
    causes.push(cause("property", resource.lock.reason, "shutdown-lock"));
  }
  for (const { bans } of withParents(resource)) {
    for (const ban of bans) {
      if (ban.node === node && ban.reason) causes.push(cause("failure", ban.reason));
    }
  }
  if (score >= 0) return distinct(causes);
  const failure = failureOn(resource, node);
  if (failure !== undefined && causes.length === 0) causes.push(cause("failure", failure.words));
  causes.push(...companyAgainst(state, copy));
  const sibling = siblingOn(state, copy);
  if (sibling !== undefined) {
    causes.push(
      cause("company", `another instance of ${resource.baseId} is on ${name}`, sibling.id),
    );
  }
  return causes.length === 0 ? capacityAgainst(state, copy) : distinct(causes);
}

/** True for a cause against a node whose words name a node. */
export function namesNode({ assignment }: Assigned, copy: Copy, { kind, id }: PlaceCause): boolean {
  if (kind === "constraint") return isOwnConstraint(id);
  const bond = copy.resource.asDependent.find((each) => kind === "company" && each.id === id);
  if (bond === undefined) return true;
  return bond.score > 0 && placesOf(assignment, bond.primary, bond.primaryRole).length > 0;
}

/** Another instance of the same clone, which takes the place on a node. */
export function siblingOn(
  { assignment }: Assigned,
  { resource, node }: Copy,
): Resource | undefined {
  const instance = instanceOf(resource);
  if (!instance?.parent || assignment.of(resource).node === node) return undefined;
  const siblings = assignment.of(instance.parent).children;
  return siblings.find((each) => each !== instance && placesOf(assignment, each).includes(node));
}

function describeStanding(node: Node): string {
  if (node.isUnclean) return `has to be fenced (${node.uncleanReason})`;
  if (node.isHeld && !node.hasLeftActive) return "cannot be reached and may still run resources";
  if (node.isPending) return "has joined but is not ready yet";
  if (!node.isOnline) return "is offline";
  if (node.isInMaintenance) return "is in maintenance";
  if (node.isLeaving) return "is leaving";
  return node.isStandby ? `is ${node.standbyReason}` : "";
}

/** Constraints of the promoted role affect the promotion alone, here and in `placeColocations`. */
function listLocations({ resource, node }: Copy, sign: 1 | -1): PlaceCause[] {
  const causes: PlaceCause[] = [];
  for (const { locations } of withParents(resource)) {
    for (const { id, role, scores, description } of locations) {
      const counts = role !== ROLE.promoted && (scores.get(node) ?? 0) * sign > 0;
      if (counts) causes.push(cause("constraint", description, id));
    }
  }
  return causes;
}

function placeColocations({ asDependent }: Resource): readonly Colocation[] {
  return asDependent.filter(({ dependentRole }) => dependentRole !== ROLE.promoted);
}

function companyAgainst({ assignment }: Assigned, { resource, node }: Copy): readonly PlaceCause[] {
  return placeColocations(resource).flatMap(({ id, primary, primaryRole, score, isInternal }) => {
    const places = placesOf(assignment, primary, primaryRole);
    const [name, runs] = [shownId(primary), primaryRole === ROLE.promoted ? "is promoted" : "runs"];
    if (score <= -INFINITY_SCORE && places.includes(node)) {
      return [cause("company", `it must stay apart from ${name}, which ${runs} there`, id)];
    }
    // Nothing can run beside a group that lacks its last member.
    const isChain = primary.kind === "group" && primary.settings.colocatesMembers;
    const last = isChain ? primary.children.at(-1) : undefined;
    const isWhole = last === undefined || placesOf(assignment, last).length > 0;
    if (score < INFINITY_SCORE || (places.includes(node) && isWhole)) return [];
    const isMember = isInternal && primary !== resource.container;
    const bond = isMember ? "it belongs to the same group as" : "it must run beside";
    const there = isWhole
      ? `${runs} on ${sortedText(namesOf(places)).join(" and ")}`
      : "does not run as a whole";
    const where = places.length === 0 ? `${runs} nowhere` : there;
    return [cause("company", `${bond} ${name}, which ${where}`, id)];
  });
}

/**
 * Capacities of which a node has too little for a resource and all that must run beside it, with
 * the numbers. Capacity that they already have there counts as free.
 */
function capacityAgainst(
  { assignment }: Assigned,
  { resource, node }: Copy,
): readonly PlaceCause[] {
  const company = [...new Set([...companyOf(assignment, resource)].flatMap(primitivesIn))];
  const lackingFor = (all: readonly Resource[]) =>
    listLacking(
      assignment.roomOn(node),
      all.filter((each) => assignment.of(each).node !== node),
    );
  const [together, alone] = [lackingFor(company), lackingFor([resource])];
  if (together.length === 0) return [];
  const others = company.filter((each) => each !== resource && each.utilization.size > 0);
  const names = [...new Set(others.map(shownId))].join(", ");
  // The resource alone is enough of a reason where it does not fit by itself.
  const beside = alone.length > 0 ? "" : ` and the resources that must run beside it (${names})`;
  const amounts = (alone.length > 0 ? alone : together)
    .map(({ name, needed, left }) => `${name}: ${needed} needed, ${left} left`)
    .join(", ");
  const text = `${node.name} does not have enough capacity for ${shownId(resource)}${beside}`;
  return [cause("capacity", `${text}: ${amounts}`, node.name)];
}

function distinct(causes: readonly PlaceCause[]): readonly PlaceCause[] {
  return causes.filter(({ text }, index) => causes.findIndex((x) => x.text === text) === index);
}
