/** Reads location constraints. */
import { attributeNames } from "../../../agent/core/configuration/index.ts";
import {
  CONSTRAINT_OPTIONS,
  type LocationConstraint,
  type LocationRule,
  type LocationRules,
} from "../../../agent/core/model/index.ts";
import { attributeOf, childOf, childrenOf, type XmlElement } from "../xml-document.ts";
import { readOptions, readRole, readScore, readSets } from "./constraint-attributes.ts";
import { readRule } from "./read-rules.ts";
import {
  idOf,
  noteBesideSets,
  noteChanged,
  noteDropped,
  noteUnread,
  type Reading,
  resolvedChildren,
  subjectOf,
} from "./reading.ts";

const READ = {
  attributes: ["id", "rsc-pattern", ...attributeNames("location")],
  children: ["rule", "resource_set"],
};

/** Reads one location constraint. An incomplete one is dropped with a note. */
export function readLocation(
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
