import { optionWords } from "../../../agent/core/configuration/index.ts";
import {
  type ColocationConstraint,
  type ColocationSets,
  type Constraint,
  type LocationConstraint,
  type LocationRules,
  type OrderConstraint,
  type OrderSets,
  type ResourceSet,
  renderScore,
} from "../../../agent/core/model/index.ts";
import type { Commands } from "./pcs-resources.ts";
import { allOrNull, ruleWords } from "./pcs-words.ts";

/** The commands for a constraint; null when pcs cannot express something in it. */
export function constraintCommands(constraint: Constraint): Commands | null {
  switch (constraint.kind) {
    case "location":
      return locationCommands(constraint);
    case "locationRules":
      return locationRulesCommands(constraint);
    case "colocation":
      return [colocationWords(constraint)];
    case "order":
      return [orderWords(constraint)];
    case "colocationSets":
      return colocationSetsCommands(constraint);
    case "orderSets":
      return orderSetsCommands(constraint);
  }
}

function locationCommands(constraint: LocationConstraint): Commands | null {
  const { id, resource, node, score, role } = constraint;
  // In pcs, only rules can have a role.
  if (role !== undefined) return null;
  const words = ["constraint", "location", "add", id, resource, node, renderScore(score)];
  return [[...words, ...optionWords(constraint), "--force"]];
}

function locationRulesCommands(constraint: LocationRules): Commands | null {
  const { id, target, nodes, role } = constraint;
  if (target.kind === "sets" || role !== undefined) return null;
  const whom = target.kind === "resource" ? target.resource : `regexp%${target.pattern}`;
  if (target.kind === "pattern" && target.isInverted) return null;
  const options = optionWords(constraint);
  if (nodes.kind === "node") {
    const words = ["constraint", "location", "add", id, whom, nodes.node];
    return [[...words, renderScore(nodes.score), ...options, "--force"]];
  }
  const [first, ...others] = nodes.rules;
  if (first === undefined || others.length > 0) return null;
  const expression = ruleWords(first.rule);
  const isRoleKnown = [null, "Promoted", "Unpromoted"].includes(first.role);
  if (expression === null || !isRoleKnown) return null;
  return [
    [
      ...["constraint", "location", whom, "rule", `id=${first.rule.id}`, `constraint-id=${id}`],
      ...options,
      ...(first.role === null ? [] : [`role=${first.role}`]),
      typeof first.score === "number"
        ? `score=${renderScore(first.score)}`
        : `score-attribute=${first.score.attribute}`,
      ...expression,
      "--force",
    ],
  ];
}

function colocationWords(constraint: ColocationConstraint): readonly string[] {
  const { id, resource, withResource, score, role, withRole } = constraint;
  return [
    ...["constraint", "colocation", "add"],
    ...(role === undefined ? [] : [role]),
    resource,
    "with",
    ...(withRole === undefined ? [] : [withRole]),
    withResource,
    renderScore(score),
    `id=${id}`,
    ...optionWords(constraint),
    "--force",
  ];
}

function orderWords(constraint: OrderConstraint): readonly string[] {
  const { id, first, firstAction, thenAction, strength, isSymmetrical } = constraint;
  return [
    ...["constraint", "order", firstAction, first, "then", thenAction, constraint.then],
    `id=${id}`,
    `kind=${strength}`,
    ...(isSymmetrical ? [] : ["symmetrical=false"]),
    ...optionWords(constraint),
    "--force",
  ];
}

function colocationSetsCommands(constraint: ColocationSets): Commands | null {
  const { id, score, sets } = constraint;
  if (optionWords(constraint).length > 0) return null;
  if (sets.some((set) => !set.needsAll || set.action !== null)) return null;
  const words = allOrNull(sets.map(setWords));
  if (words === null) return null;
  const options = [`id=${id}`, `score=${renderScore(score)}`];
  return [["constraint", "colocation", ...words.flat(), "setoptions", ...options, "--force"]];
}

function orderSetsCommands(constraint: OrderSets): Commands | null {
  const { id, strength, isSymmetrical, sets } = constraint;
  if (sets.some((set) => set.role !== null)) return null;
  const words = allOrNull(sets.map(setWords));
  if (words === null) return null;
  const options = [`id=${id}`, `kind=${strength}`, ...(isSymmetrical ? [] : ["symmetrical=false"])];
  return [["constraint", "order", ...words.flat(), "setoptions", ...options, "--force"]];
}

function setWords(set: ResourceSet): readonly string[] | null {
  if (set.score !== null || set.ordering !== null || set.strength !== null) return null;
  return [
    "set",
    ...set.resources,
    ...(set.isSequential && set.saysSequential === false ? [] : [`sequential=${set.isSequential}`]),
    ...(set.needsAll ? [] : ["require-all=false"]),
    ...(set.action === null ? [] : [`action=${set.action}`]),
    ...(set.role === null ? [] : [`role=${set.role}`]),
  ];
}
