import { compareText } from "../../../../../base/index.ts";
import {
  type ColocationConstraint,
  type ColocationSets,
  INFINITY_SCORE,
  type ResourceSet,
} from "../../../model/index.ts";
import { constraintRole, type Targets } from "../../constraint-targets.ts";
import type { Colocation, Facts, Resource } from "../../facts.ts";
import { type Draft, memo } from "../../memo.ts";
import { ROLE } from "../../role.ts";
import type { Reading } from "../reading.ts";

/** The end of a colocation that a resource is. */
type Side = "dependent" | "primary";

/** A set of a constraint, with the resources that it names. */
interface FoundSet extends ResourceSet {
  readonly members: readonly Resource[];
}

const PLAIN = { attribute: "#uname", isInternal: false } as const;

/**
 * Gives each resource its colocations: the configured ones, the chains of groups, and the ties to
 * containers. One with a score of 0, or of a resource with itself, is ignored.
 */
export function readColocations(reading: Reading, targets: Targets): void {
  const configured = reading.cib.constraints.flatMap((constraint) => {
    if (constraint.kind === "colocation") return ofPair(targets, constraint);
    return constraint.kind === "colocationSets" ? ofSets(targets, constraint) : [];
  });
  reading.colocations = [...configured, ...listInternal(reading)].filter(
    ({ score, dependent, primary }) => score !== 0 && dependent !== primary,
  );
  for (const side of ["dependent", "primary"] as const) {
    const ownOf = memo((_resource: Resource): Colocation[] => []);
    for (const colocation of reading.colocations) ownOf(colocation[side]).unshift(colocation);
    for (const resource of reading.resources) handDown(resource, { side, ownOf }, []);
  }
}

/** The colocations of one side as they were made, the last one first. */
interface Lists {
  readonly side: Side;
  readonly ownOf: (resource: Resource) => readonly Colocation[];
}

/** Gives a resource its own colocations and `inherited`, and its children their share of them. */
function handDown(resource: Draft<Resource>, lists: Lists, inherited: readonly Colocation[]): void {
  const { side, ownOf } = lists;
  const { children } = resource;
  const own = ownOf(resource);
  // The configured colocations of single members concern the whole group.
  const ofMembers: Colocation[] = [];
  for (const member of resource.kind === "group" ? children : []) {
    for (const each of ownOf(member)) if (!each.isInternal) ofMembers.push(each);
  }
  const other = side === "dependent" ? "primary" : "dependent";
  const sorted = inherited.concat(ofMembers).reverse().concat(own);
  if (sorted.length > 1) sorted.sort((a, b) => compareEnds(a[other], b[other]));
  resource[side === "dependent" ? "asDependent" : "asPrimary"] = sorted;
  // A group is placed by its first member; a resource that depends on it follows the last one.
  const speaker = children.at(side === "dependent" ? 0 : -1);
  let isBroken = false;
  for (const child of children) {
    let share = own;
    if (resource.kind === "group" && child === speaker) {
      share = [...own, ...inherited, ...ofMembers.filter((each) => each[side] !== child)];
    } else if (resource.kind === "group") {
      share = own.filter(({ score }) => isBroken && score === INFINITY_SCORE);
    }
    handDown(child, lists, share);
    // An unmanaged member breaks the chain, so the later ones need the group's ties themselves.
    isBroken ||= side === "dependent" && !child.isManaged;
  }
}

const KIND_RANK = { primitive: 0, group: 1, clone: 2 } as const;

/** Higher priority first, then clones before groups before primitives, then by id. */
function compareEnds(a: Resource, b: Resource): number {
  return (
    b.settings.priority - a.settings.priority ||
    KIND_RANK[b.kind] - KIND_RANK[a.kind] ||
    Number(b.clone?.isPromotable === true) - Number(a.clone?.isPromotable === true) ||
    compareText(a.id, b.id)
  );
}

/** The ties of resources to their containers, and of members to the ones before them. */
function listInternal({ primitives }: Facts): readonly Colocation[] {
  const ties: Colocation[] = [];
  for (const [index, dependent] of primitives.entries()) {
    const { container, parent, settings } = dependent;
    const tie = (id: string, primary: Resource, isInfluential: boolean): void => {
      const [dependentRole, primaryRole, score] = [ROLE.unknown, ROLE.unknown, INFINITY_SCORE];
      const { attribute } = PLAIN;
      ties.push({
        id,
        dependent,
        primary,
        dependentRole,
        primaryRole,
        score,
        isInfluential,
        attribute,
        isInternal: true,
      });
    };
    if (container !== null && dependent.isManaged) {
      tie(`container:${container.id}`, container, true);
    }
    const previous = primitives[index - 1];
    const isChained = parent?.kind === "group" && parent.settings.colocatesMembers;
    if (isChained && previous?.parent === parent) {
      tie(`group:${parent.id}`, previous, settings.isCritical);
    }
  }
  return ties;
}

function ofPair({ find, expand }: Targets, constraint: ColocationConstraint): Colocation[] {
  const { id, score, resource, withResource, influence } = constraint;
  // Between two tags it would be unclear which resource follows which.
  if (find(resource) === null && find(withResource) === null) return [];
  return expand([resource]).flatMap((dependent) =>
    expand([withResource]).map((primary) => ({
      id,
      dependent,
      primary,
      dependentRole: constraintRole(constraint.role),
      primaryRole: constraintRole(constraint.withRole),
      score,
      isInfluential: influence ?? dependent.settings.isCritical,
      attribute: constraint.nodeAttribute ?? PLAIN.attribute,
      isInternal: false,
    })),
  );
}

/** The colocations inside each set, and those of each set with the one after it. */
function ofSets({ expand }: Targets, constraint: ColocationSets): Colocation[] {
  const sets = constraint.sets.map((set) => ({ ...set, members: expand(set.resources) }));
  return sets.flatMap((set, index) => {
    const previous = sets[index - 1];
    const between = previous === undefined ? [] : betweenSets(constraint, previous, set);
    return [...withinSet(constraint, set), ...between];
  });
}

function withinSet(constraint: ColocationSets, set: FoundSet): Colocation[] {
  if (!set.isSequential) return [];
  const [role, score] = [constraintRole(set.role), set.score ?? constraint.score];
  const base = { ...PLAIN, id: set.id, score, dependentRole: role, primaryRole: role };
  return set.members.flatMap((member, index) => {
    // Members that go together make a chain; of those that keep apart, every two do.
    const others = set.members.slice(score > 0 ? Math.max(0, index - 1) : 0, index);
    const isInfluential = constraint.influence ?? member.settings.isCritical;
    return others.map((other) => {
      const isTurned = score > 0 && set.ordering === "listed";
      const [dependent, primary] = isTurned ? [other, member] : [member, other];
      return { ...base, dependent, primary, isInfluential };
    });
  });
}

/** A sequential set depends on the next set by its first member, and is depended on at its last. */
function betweenSets(constraint: ColocationSets, first: FoundSet, next: FoundSet): Colocation[] {
  const { id, score, influence } = constraint;
  const [dependentRole, primaryRole] = [constraintRole(first.role), constraintRole(next.role)];
  const base = { ...PLAIN, id, score, dependentRole, primaryRole };
  const dependents = first.isSequential ? first.members.slice(0, 1) : first.members;
  const primaries = next.isSequential ? next.members.slice(-1) : next.members;
  return dependents.flatMap((dependent) => {
    const isInfluential = influence ?? dependent.settings.isCritical;
    return primaries.map((primary) => ({ ...base, dependent, primary, isInfluential }));
  });
}
