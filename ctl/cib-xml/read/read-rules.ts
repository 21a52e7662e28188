import {
  COMPARISONS,
  type Condition,
  DATE_OPERATIONS,
  type DateSpec,
  type Rule,
  VALUE_SOURCES,
  VALUE_TYPES,
} from "../../../agent/core/model/index.ts";
import { readWord } from "./constraint-attributes.ts";
import { readIntervalText } from "./read-scalars.ts";
import type { CibElement } from "./reading.ts";

const COMBINATIONS = ["and", "or"] as const;

const CONDITIONS = ["rule", "expression", "date_expression", "rsc_expression", "op_expression"];
const RULE = {
  attributes: ["id", "boolean-op", "score", "score-attribute", "role"],
  children: CONDITIONS,
};
const EXPRESSION = {
  attributes: ["id", "attribute", "operation", "value", "type", "value-source"],
};
const DATE_EXPRESSION = {
  attributes: ["id", "operation", "start", "end"],
  children: ["duration", "date_spec"],
};
const RESOURCE_EXPRESSION = { attributes: ["id", "class", "provider", "type"] };
const OPERATION_EXPRESSION = { attributes: ["id", "name", "interval"] };

/**
 * Reads a rule and its conditions, following references. Returns null, with a note, for a broken or
 * circular reference. `outerIds` are the ids of the enclosing rules. The score and role of a rule
 * are read with its location constraint.
 */
export function readRule(
  given: CibElement,
  outerIds: readonly (string | null)[] = [],
): Rule | null {
  const reference = given.attribute("id-ref");
  if (reference !== null && outerIds.includes(reference)) {
    given.drop(`refers to "${reference}", which contains it`);
    return null;
  }
  const ids = [...outerIds, reference ?? given.attribute("id")];
  const element = given.resolve();
  if (element === null) return null;
  element.noteUnread(RULE);
  const combine = readWord(element, "boolean-op", COMBINATIONS);
  return {
    kind: "rule",
    id: element.id,
    combine: combine ?? "and",
    conditions: element.children.flatMap((child) =>
      child.name === "rule" ? (readRule(child, ids) ?? []) : readCondition(child),
    ),
  };
}

function readCondition(given: CibElement): readonly Condition[] {
  if (!CONDITIONS.includes(given.name)) return [];
  const element = given.resolve();
  if (element === null) return [];
  switch (element.name) {
    case "expression":
      return [readExpression(element)];
    case "date_expression":
      return [readDateExpression(element)];
    case "rsc_expression":
      element.noteUnread(RESOURCE_EXPRESSION);
      return [{ kind: "resource", ...readAgentName(element) }];
    default:
      return [readOperationExpression(element)];
  }
}

function readAgentName(element: CibElement) {
  const [standard, provider] = [element.attribute("class"), element.attribute("provider")];
  return { standard, provider, type: element.attribute("type") };
}

function readExpression(element: CibElement): Condition {
  element.noteUnread(EXPRESSION);
  const operation = element.attribute("operation")?.toLowerCase();
  const known = COMPARISONS.find((each) => each === operation);
  if (known === undefined) {
    element.change(`operation "${operation ?? ""}" is not valid: taken as eq`);
  }
  return {
    kind: "attribute",
    attribute: element.attribute("attribute") ?? "",
    operation: known ?? "eq",
    value: element.attribute("value"),
    type: readWord(element, "type", VALUE_TYPES),
    valueSource: readWord(element, "value-source", VALUE_SOURCES) ?? "literal",
  };
}

function readDateExpression(element: CibElement): Condition {
  element.noteUnread(DATE_EXPRESSION);
  const operation = element.attribute("operation")?.toLowerCase() ?? "in_range";
  const known = DATE_OPERATIONS.find((each) => each === operation);
  if (known === undefined) {
    element.change(`operation "${operation}" is not valid: taken as in_range`);
  }
  return {
    kind: "date",
    operation: known ?? "in_range",
    start: element.attribute("start"),
    end: element.attribute("end"),
    duration: readFields(element.child("duration")),
    spec: readFields(element.child("date_spec")),
  };
}

function readOperationExpression(element: CibElement): Condition {
  element.noteUnread(OPERATION_EXPRESSION);
  const interval = element.attribute("interval");
  const intervalMs = interval === null ? null : readIntervalText(interval);
  if (interval !== null && intervalMs === null) {
    element.change(`interval="${interval}" is not valid: taken as 0`);
  }
  return {
    kind: "operation",
    name: element.attribute("name") ?? "",
    intervalMs: interval === null ? null : (intervalMs ?? 0),
  };
}

function readFields(given: CibElement | null): DateSpec | null {
  const element = given?.resolve() ?? null;
  if (element === null) return null;
  const { id: _, ...fields } = element.attributes;
  return fields;
}
