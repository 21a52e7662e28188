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
import { attributeOf, childOf, childrenOf, type XmlElement } from "../xml-document.ts";
import {
  readAction,
  readOptions,
  readRole,
  readScore,
  readSets,
  readStrength,
  readTruth,
} from "./constraint-attributes.ts";
import { readRule } from "./read-rules.ts";
import { readScoreText } from "./read-scalars.ts";
import {
  idOf,
  noteBesideSets,
  noteChanged,
  noteDropped,
  noteOutOfScope,
  noteUnread,
  type Reading,
  resolvedChildren,
  subjectOf,
} from "./reading.ts";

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

/** Reads the constraints section in document order. */
export function readConstraints(
  reading: Reading,
  section: XmlElement | null,
): readonly Constraint[] {
  return section?.children.flatMap((element) => readConstraint(reading, element)) ?? [];
}

function readConstraint(reading: Reading, element: XmlElement): readonly Constraint[] {
  if (childOf(element, "lifetime") !== null) {
    const text = "has a lifetime element; write its rule into a location rule instead";
    noteDropped(reading, element, text);
    return [];
  }
  switch (element.name) {
    case "rsc_location":
      return readLocation(reading, element);
    case "rsc_colocation":
      return [readColocation(reading, element)];
    case "rsc_order":
      return [readOrder(reading, element)];
    case "rsc_ticket":
      noteOutOfScope(reading, element, "tickets of multi-site clusters");
      return [];
    default:
      noteDropped(reading, element, "is not a known kind of constraint");
      return [];
  }
}

function readColocation(
  reading: Reading,
  element: XmlElement,
): ColocationConstraint | ColocationSets {
  const hasSets = childOf(element, "resource_set") !== null;
  noteUnread(reading, element, hasSets ? COLOCATION_OF_SETS : COLOCATION);
  const id = idOf(element);
  const score = readScore(reading, element, "score") ?? 0;
  if (hasSets) {
    const sets = readSets(reading, element);
    const given = readOptions(reading, element, CONSTRAINT_OPTIONS.colocationSets);
    const { nodeAttribute: _, ...options } = given;
    return { kind: "colocationSets", id, ...options, score, sets };
  }
  const role = readRole(reading, element, "rsc-role");
  const withRole = readRole(reading, element, "with-rsc-role");
  return {
    kind: "colocation",
    id,
    ...readOptions(reading, element, CONSTRAINT_OPTIONS.colocation),
    resource: attributeOf(element, "rsc") ?? "",
    withResource: attributeOf(element, "with-rsc") ?? "",
    score,
    ...(role === null ? {} : { role }),
    ...(withRole === null ? {} : { withRole }),
  };
}

function readOrder(reading: Reading, element: XmlElement): OrderConstraint | OrderSets {
  const hasSets = childOf(element, "resource_set") !== null;
  noteUnread(reading, element, hasSets ? ORDER_OF_SETS : ORDER);
  const id = idOf(element);
  const strength = readOrderStrength(reading, element);
  // A serializing order does not say which resource comes first, so it has no reverse either.
  const isSymmetrical =
    strength !== "Serialize" && (readTruth(reading, element, "symmetrical") ?? true);
  if (hasSets) {
    noteBesideSets(reading, element, ["first", "then", "first-action", "then-action"]);
    return { kind: "orderSets", id, strength, isSymmetrical, sets: readSets(reading, element) };
  }
  const firstAction = readAction(reading, element, "first-action") ?? "start";
  return {
    kind: "order",
    id,
    first: attributeOf(element, "first") ?? "",
    firstAction,
    // biome-ignore lint/suspicious/noThenProperty: the model names it as Pacemaker does.
    then: attributeOf(element, "then") ?? "",
    thenAction: readAction(reading, element, "then-action") ?? firstAction,
    strength,
    isSymmetrical,
    ...readOptions(reading, element, CONSTRAINT_OPTIONS.order),
  };
}

// Before orders had a kind, the score gave it: 0 is optional, anything else mandatory.
function readOrderStrength(reading: Reading, element: XmlElement): OrderConstraint["strength"] {
  const kind = attributeOf(element, "kind");
  const score = attributeOf(element, "score");
  if (kind !== null) return readStrength(reading, element, kind);
  const strength = score !== null && readScoreText(score) === 0 ? "Optional" : "Mandatory";
  if (score !== null) {
    noteChanged(reading, element, `score="${score}" is kind ${strength}`);
  }
  return strength;
}

/** Reads one location constraint. An incomplete one is dropped with a note. */
function readLocation(
  reading: Reading,
  element: XmlElement,
): readonly (LocationConstraint | LocationRules)[] {
  noteUnread(reading, element, READ);
  const id = idOf(element);
  const target = readTarget(reading, element);
  const nodes = readNodes(reading, element);
  if (target === null || nodes === null) {
    noteDropped(reading, element, "names no resource, or neither a node with a score nor a rule");
    return [];
  }
  const role = readRole(reading, element, "role");
  const options = readOptions(reading, element, CONSTRAINT_OPTIONS.location);
  const shared = { id, ...options, ...(role === null ? {} : { role }) };
  if (target.kind !== "resource") return [{ kind: "locationRules", ...shared, target, nodes }];
  const { resource } = target;
  if (nodes.kind === "node") {
    return [{ kind: "location", ...shared, resource, node: nodes.node, score: nodes.score }];
  }
  const simple = readSimpleRule(nodes.rules);
  if (simple === null) return [{ kind: "locationRules", ...shared, target, nodes }];
  const { node, score, rule } = simple;
  noteChanged(reading, element, `rule ${rule.id} stands for node ${node}`);
  const ruleRole = simple.role === null ? {} : { role: simple.role };
  return [{ kind: "location", ...shared, ...ruleRole, resource, node, score }];
}

function readTarget(reading: Reading, element: XmlElement): LocationRules["target"] | null {
  if (childOf(element, "resource_set") !== null) {
    noteBesideSets(reading, element, ["rsc", "rsc-pattern"]);
    return { kind: "sets", sets: readSets(reading, element) };
  }
  const resource = attributeOf(element, "rsc");
  if (resource !== null) return { kind: "resource", resource };
  const pattern = attributeOf(element, "rsc-pattern");
  if (pattern === null) return null;
  const isInverted = pattern.startsWith("!");
  return { kind: "pattern", pattern: isInverted ? pattern.slice(1) : pattern, isInverted };
}

function readNodes(reading: Reading, element: XmlElement): LocationRules["nodes"] | null {
  const node = attributeOf(element, "node");
  const score = readScore(reading, element, "score");
  if (node !== null && score !== null) {
    for (const rule of childrenOf(element, "rule")) {
      noteDropped(reading, rule, `is overridden by node="${node}" in ${subjectOf(element)}`);
    }
    return { kind: "node", node, score };
  }
  const rules = resolvedChildren(reading, element, "rule").flatMap((rule) =>
    readLocationRule(reading, rule),
  );
  return rules.length === 0 ? null : { kind: "rules", rules };
}

function readLocationRule(reading: Reading, element: XmlElement): readonly LocationRule[] {
  const attribute = attributeOf(element, "score-attribute");
  const score = readScore(reading, element, "score");
  const rule = readRule(reading, element);
  if (rule === null) return [];
  const role = readRole(reading, element, "role");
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
