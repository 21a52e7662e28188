/** Every id of the configuration, and ids that are still free. */
import type {
  Cib,
  Constraint,
  Primitive,
  ResourceTemplate,
  Rule,
  ValueSet,
} from "../model/index.ts";
import { rulesOf, setsOf } from "./change/named-in-constraint.ts";
import { listResources } from "./resource-tree.ts";

/** One id of the configuration and its owner. */
export interface UsedId {
  readonly id: string;
  readonly bearer: string;
  /** The same id may be used twice when this is equal: a set that is used in two places. */
  readonly content?: unknown;
}

/** Every id of the configuration, in definition order, repeated where repeated. */
export function listIds(cib: Cib): readonly UsedId[] {
  return [
    ...idsOfSets(cib.propertySets, "a set of properties"),
    ...idsOfSets(cib.resourceDefaultSets, "a set of resource defaults"),
    ...idsOfSets(cib.operationDefaultSets, "a set of operation defaults"),
    ...cib.nodes.flatMap(({ name, attributeSets, utilizationSets }) => [
      ...idsOfSets(attributeSets, `attributes of ${name}`),
      ...idsOfSets(utilizationSets, `utilization of ${name}`),
    ]),
    ...(cib.templates ?? []).flatMap((template) => idsOfRunnable(template, "a template")),
    ...listResources(cib).flatMap((resource) =>
      resource.kind === "primitive"
        ? idsOfRunnable(resource, "a resource")
        : [
            { id: resource.id, bearer: `a ${resource.kind}` },
            ...idsOfSets(resource.metaSets, `meta attributes of ${resource.id}`),
          ],
    ),
    ...cib.constraints.flatMap(idsOfConstraint),
    ...(cib.tags ?? []).map(({ id }) => ({ id, bearer: "a tag" })),
    ...(cib.fencingLevels ?? []).map(({ id }) => ({ id, bearer: "a fencing level" })),
    ...(cib.alerts ?? []).flatMap(({ id, recipients }) => [
      { id, bearer: "an alert" },
      ...recipients.map((recipient) => ({ id: recipient.id, bearer: `a recipient of ${id}` })),
    ]),
  ];
}

function idsOfRunnable(runnable: Primitive | ResourceTemplate, bearer: string): readonly UsedId[] {
  const { id, parameterSets, metaSets, utilizationSets, operations } = runnable;
  return [
    { id, bearer },
    ...idsOfSets(parameterSets, `parameters of ${id}`),
    ...idsOfSets(metaSets, `meta attributes of ${id}`),
    ...idsOfSets(utilizationSets, `utilization of ${id}`),
    ...operations.flatMap((operation) => [
      { id: operation.id, bearer: `operation ${operation.name} of ${id}` },
      ...idsOfSets(operation.optionSets, `options of operation ${operation.name} of ${id}`),
    ]),
  ];
}

function idsOfSets(sets: readonly ValueSet[] | undefined, bearer: string): readonly UsedId[] {
  return (sets ?? []).flatMap((set) => [
    { id: set.id, bearer, content: set },
    ...(set.rule === null ? [] : idsOfRule(set.rule, `a rule of ${set.id}`)),
  ]);
}

function idsOfRule(rule: Rule, bearer: string): readonly UsedId[] {
  const inner = rule.conditions.filter((condition) => condition.kind === "rule");
  return [
    { id: rule.id, bearer, content: rule },
    ...inner.flatMap((condition) => idsOfRule(condition, bearer)),
  ];
}

function idsOfConstraint(constraint: Constraint): readonly UsedId[] {
  const { id } = constraint;
  return [
    { id, bearer: `a constraint (${constraint.kind.replace(/Rules|Sets/, "")})` },
    ...rulesOf(constraint).flatMap(({ rule }) => idsOfRule(rule, `a rule of constraint ${id}`)),
    ...(setsOf(constraint) ?? []).map((set) => ({
      id: set.id,
      bearer: `a set of constraint ${id}`,
    })),
  ];
}

/**
 * An id made from `wanted` that is not in use yet: invalid characters become `-`, and `-1`, `-2`
 * and so on is appended if needed.
 */
export function freeId(cib: Cib, wanted: string): string {
  return idMaker(cib)(wanted);
}

/** Makes a free id from the wanted one and reserves it, so the next call gives another. */
export type IdMaker = (wanted: string) => string;

export function idMaker(cib: Cib): IdMaker {
  const taken = new Set(listIds(cib).map(({ id }) => id));
  return (wanted) => {
    const base = idText(wanted);
    let id = base;
    for (let suffix = 1; taken.has(id); suffix++) id = `${base}-${suffix}`;
    taken.add(id);
    return id;
  };
}

/** The text with every character that is invalid in an id turned into `-`. */
export function idText(wanted: string): string {
  return wanted.replace(/[^A-Za-z0-9._-]/g, "-");
}
