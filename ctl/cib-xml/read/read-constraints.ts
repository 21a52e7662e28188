import { attributeNames } from "../../../agent/core/configuration/index.ts";
import {
  CONSTRAINT_OPTIONS,
  type ColocationConstraint,
  type ColocationSets,
  type Constraint,
  type LocationConstraint,
  type LocationRule,
  type LocationRules,
  type OrderConstraint,
  type OrderSets,
} from "../../../agent/core/model/index.ts";
import {
  readAction,
  readOptions,
  readRole,
  readRule,
  readScore,
  readSets,
  readStrength,
  readTruth,
} from "./read-values.ts";
import { type CibElement, readScoreText } from "./reading.ts";

const COLOCATION = { attributes: ["id", ...attributeNames("colocation")] };
const COLOCATION_OF_SETS = {
  // Pacemaker has no node attribute for colocations of sets.
  attributes: ["id", ...attributeNames("colocationSets")].filter(
    (name) => name !== "node-attribute",
  ),
  children: ["resource_set"],
};
const ORDER = { attributes: ["id", "score", ...attributeNames("order")] };
const ORDER_OF_SETS = { ...ORDER, children: ["resource_set"] };

const READ = {
  attributes: ["id", "rsc-pattern", ...attributeNames("location")],
  children: ["rule", "resource_set"],
};

/** Reads one element of the constraints section; none, with a note, if it has no equivalent. */
export function readConstraint(element: CibElement): readonly Constraint[] {
  if (element.child("lifetime") !== null) {
    return element.drop("has a lifetime element; write its rule into a location rule instead");
  }
  switch (element.name) {
    case "rsc_location":
      return readLocation(element);
    case "rsc_colocation":
      return [readColocation(element)];
    case "rsc_order":
      return [readOrder(element)];
    case "rsc_ticket":
      return element.outOfScope("tickets of multi-site clusters");
    default:
      return element.drop("is not a known kind of constraint");
  }
}

function readColocation(element: CibElement): ColocationConstraint | ColocationSets {
  const hasSets = element.child("resource_set") !== null;
  element.noteUnread(hasSets ? COLOCATION_OF_SETS : COLOCATION);
  const id = element.id;
  const score = readScore(element, "score") ?? 0;
  if (hasSets) {
    const sets = readSets(element);
    const given = readOptions(element, CONSTRAINT_OPTIONS.colocationSets);
    const { nodeAttribute: _, ...options } = given;
    return { kind: "colocationSets", id, ...options, score, sets };
  }
  const role = readRole(element, "rsc-role");
  const withRole = readRole(element, "with-rsc-role");
  return {
    kind: "colocation",
    id,
    ...readOptions(element, CONSTRAINT_OPTIONS.colocation),
    resource: element.attribute("rsc") ?? "",
    withResource: element.attribute("with-rsc") ?? "",
    score,
    ...(role === null ? {} : { role }),
    ...(withRole === null ? {} : { withRole }),
  };
}

function readOrder(element: CibElement): OrderConstraint | OrderSets {
  const hasSets = element.child("resource_set") !== null;
  element.noteUnread(hasSets ? ORDER_OF_SETS : ORDER);
  const id = element.id;
  const strength = readOrderStrength(element);
  // A serializing order does not say which resource comes first, so it has no reverse either.
  const isSymmetrical = strength !== "Serialize" && (readTruth(element, "symmetrical") ?? true);
  if (hasSets) {
    noteBesideSets(element, ["first", "then", "first-action", "then-action"]);
    return { kind: "orderSets", id, strength, isSymmetrical, sets: readSets(element) };
  }
  const firstAction = readAction(element, "first-action") ?? "start";
  return {
    kind: "order",
    id,
    first: element.attribute("first") ?? "",
    firstAction,
    // biome-ignore lint/suspicious/noThenProperty: the model names it as Pacemaker does.
    then: element.attribute("then") ?? "",
    thenAction: readAction(element, "then-action") ?? firstAction,
    strength,
    isSymmetrical,
    ...readOptions(element, CONSTRAINT_OPTIONS.order),
  };
}

/** Notes attributes that name single resources in a constraint with sets: only the sets count. */
function noteBesideSets(element: CibElement, names: readonly string[]): void {
  for (const name of names) {
    const value = element.attribute(name);
    if (value !== null) element.drop(`${name}="${value}" is overridden by the resource sets`);
  }
}

// Before orders had a kind, the score gave it: 0 is optional, anything else mandatory.
function readOrderStrength(element: CibElement): OrderConstraint["strength"] {
  const kind = element.attribute("kind");
  const score = element.attribute("score");
  if (kind !== null) return readStrength(element, kind);
  const strength = score !== null && readScoreText(score) === 0 ? "Optional" : "Mandatory";
  if (score !== null) element.change(`score="${score}" is kind ${strength}`);
  return strength;
}

/** Reads one location constraint. An incomplete one is dropped with a note. */
function readLocation(element: CibElement): readonly (LocationConstraint | LocationRules)[] {
  element.noteUnread(READ);
  const id = element.id;
  const target = readTarget(element);
  const nodes = readNodes(element);
  if (target === null || nodes === null) {
    return element.drop("names no resource, or neither a node with a score nor a rule");
  }
  const role = readRole(element, "role");
  const options = readOptions(element, CONSTRAINT_OPTIONS.location);
  const shared = { id, ...options, ...(role === null ? {} : { role }) };
  if (target.kind !== "resource") return [{ kind: "locationRules", ...shared, target, nodes }];
  const { resource } = target;
  if (nodes.kind === "node") {
    return [{ kind: "location", ...shared, resource, node: nodes.node, score: nodes.score }];
  }
  const simple = readSimpleRule(nodes.rules);
  if (simple === null) return [{ kind: "locationRules", ...shared, target, nodes }];
  const { node, score, rule } = simple;
  element.change(`rule ${rule.id} stands for node ${node}`);
  const ruleRole = simple.role === null ? {} : { role: simple.role };
  return [{ kind: "location", ...shared, ...ruleRole, resource, node, score }];
}

function readTarget(element: CibElement): LocationRules["target"] | null {
  if (element.child("resource_set") !== null) {
    noteBesideSets(element, ["rsc", "rsc-pattern"]);
    return { kind: "sets", sets: readSets(element) };
  }
  const resource = element.attribute("rsc");
  if (resource !== null) return { kind: "resource", resource };
  const pattern = element.attribute("rsc-pattern");
  if (pattern === null) return null;
  const isInverted = pattern.startsWith("!");
  return { kind: "pattern", pattern: isInverted ? pattern.slice(1) : pattern, isInverted };
}

function readNodes(element: CibElement): LocationRules["nodes"] | null {
  const node = element.attribute("node");
  const score = readScore(element, "score");
  if (node !== null && score !== null) {
    for (const rule of element.all("rule")) {
      rule.drop(`is overridden by node="${node}" in ${element.subject}`);
    }
    return { kind: "node", node, score };
  }
  const rules = element.resolved("rule").flatMap(readLocationRule);
  return rules.length === 0 ? null : { kind: "rules", rules };
}

function readLocationRule(element: CibElement): readonly LocationRule[] {
  const attribute = element.attribute("score-attribute");
  const score = readScore(element, "score");
  const rule = readRule(element);
  if (rule === null) return [];
  const role = readRole(element, "role");
  return [
    { rule, score: score === null && attribute !== null ? { attribute } : (score ?? 0), role },
  ];
}

/** The node and score of a single rule that only tests the node's name; else null. */
function readSimpleRule(
  rules: readonly LocationRule[],
): (LocationRule & { readonly node: string; readonly score: number }) | null {
  const [first, ...others] = rules;
  if (first === undefined || others.length > 0 || typeof first.score !== "number") return null;
  const [condition, ...more] = first.rule.conditions;
  if (condition?.kind !== "attribute" || more.length > 0) return null;
  const { attribute, operation, value, type, valueSource } = condition;
  if (attribute !== "#uname" || operation !== "eq" || value === null) return null;
  if ((type !== null && type !== "string") || valueSource !== "literal") return null;
  return { ...first, node: value, score: first.score };
}
