import { attributesOf, rulesOf, setsOf } from "../../../agent/core/configuration/index.ts";
import {
  type Constraint,
  type LocationRules,
  type Problem,
  type ResourceSet,
  renderScore,
} from "../../../agent/core/model/index.ts";
import { type XmlTree, xml } from "../xml-text.ts";
import type { IdPool } from "./id-pool.ts";
import { writeRule } from "./write-values.ts";

/** A problem for each part of the constraints that Pacemaker's schema cannot express. */
export function checkWritable(constraints: readonly Constraint[]): readonly Problem[] {
  return constraints.flatMap((constraint) => {
    if (constraint.kind !== "colocationSets" || constraint.nodeAttribute === undefined) return [];
    const path = `constraint ${constraint.id}`;
    const expected = "Pacemaker has no node attribute for colocations of sets";
    return [{ code: "not-in-xml", path, found: constraint.nodeAttribute, expected }];
  });
}

const TAGS = {
  location: "rsc_location",
  colocation: "rsc_colocation",
  colocationSets: "rsc_colocation",
  order: "rsc_order",
  orderSets: "rsc_order",
} as const;

export function writeConstraint(ids: IdPool, constraint: Constraint): XmlTree {
  const id = ids.keep(constraint.id);
  if (constraint.kind === "locationRules") return writeLocationRules(ids, id, constraint);
  const isPlain = "isSymmetrical" in constraint && constraint.isSymmetrical;
  const attributes = {
    id,
    ...attributesOf(constraint.kind, constraint),
    ...(isPlain ? { symmetrical: null } : {}),
  };
  const sets = setsOf(constraint)?.map((set) => writeSet(ids, set));
  return xml(TAGS[constraint.kind], attributes, sets);
}

function writeLocationRules(ids: IdPool, id: string, constraint: LocationRules): XmlTree {
  const { target, nodes, role } = constraint;
  const which =
    target.kind === "resource"
      ? { rsc: target.resource }
      : target.kind === "pattern"
        ? { "rsc-pattern": `${target.isInverted ? "!" : ""}${target.pattern}` }
        : {};
  const where = nodes.kind === "node" ? { node: nodes.node, score: renderScore(nodes.score) } : {};
  // With resource sets, the role is written on each set instead of on the constraint.
  const noRole = target.kind === "sets" ? { role: null } : {};
  const own = { id, ...which, ...attributesOf(constraint.kind, constraint), ...noRole, ...where };
  const sets = (setsOf(constraint) ?? []).map((set) =>
    writeSet(ids, { ...set, role: set.role ?? role ?? null }),
  );
  const rules = rulesOf(constraint).map(({ rule, score, role }) => {
    const scored =
      typeof score === "number"
        ? { score: renderScore(score) }
        : { "score-attribute": score.attribute };
    return writeRule(ids, rule, { ...scored, role });
  });
  return xml("rsc_location", own, [...sets, ...rules]);
}

function writeSet(ids: IdPool, set: ResourceSet): XmlTree {
  const sequential = set.isSequential && set.saysSequential === false ? null : set.isSequential;
  const own = {
    ...attributesOf("set", set),
    sequential,
    "require-all": set.needsAll ? null : false,
  };
  const references = set.resources.map((id) => xml("resource_ref", { id }));
  return xml("resource_set", { id: ids.keep(set.id), ...own }, references);
}
