import {
  COMPARISONS,
  type Condition,
  DATE_OPERATIONS,
  type DateSpec,
  type Rule,
  VALUE_SOURCES,
  VALUE_TYPES,
} from "../../../agent/core/model/index.ts";
import { attributeOf, childOf, type XmlElement } from "../xml-document.ts";
import { readWord } from "./constraint-attributes.ts";
import { readIntervalText } from "./read-scalars.ts";
import { idOf, noteChanged, noteDropped, noteUnread, type Reading, resolve } from "./reading.ts";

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
  reading: Reading,
  given: XmlElement,
  outerIds: readonly (string | null)[] = [],
): Rule | null {
  const reference = attributeOf(given, "id-ref");
  if (reference !== null && outerIds.includes(reference)) {
    noteDropped(reading, given, `refers to "${reference}", which contains it`);
    return null;
  }
  const ids = [...outerIds, reference ?? attributeOf(given, "id")];
  const element = resolve(reading, given);
  if (element === null) return null;
  noteUnread(reading, element, RULE);
  const combine = readWord(reading, element, "boolean-op", COMBINATIONS);
  return {
    kind: "rule",
    id: idOf(element),
    combine: combine ?? "and",
    conditions: element.children.flatMap((child) =>
      child.name === "rule" ? (readRule(reading, child, ids) ?? []) : readCondition(reading, child),
    ),
  };
}

function readCondition(reading: Reading, given: XmlElement): readonly Condition[] {
  if (!CONDITIONS.includes(given.name)) return [];
  const element = resolve(reading, given);
  if (element === null) return [];
  switch (element.name) {
    case "expression":
      return [readExpression(reading, element)];
    case "date_expression":
      return [readDateExpression(reading, element)];
    case "rsc_expression":
      noteUnread(reading, element, RESOURCE_EXPRESSION);
      return [
        {
          kind: "resource",
          standard: attributeOf(element, "class"),
          provider: attributeOf(element, "provider"),
          type: attributeOf(element, "type"),
        },
      ];
    default:
      return [readOperationExpression(reading, element)];
  }
}

function readExpression(reading: Reading, element: XmlElement): Condition {
  noteUnread(reading, element, EXPRESSION);
  const operation = attributeOf(element, "operation")?.toLowerCase();
  const known = COMPARISONS.find((each) => each === operation);
  if (known === undefined) {
    noteChanged(reading, element, `operation "${operation ?? ""}" is not valid: taken as eq`);
  }
  return {
    kind: "attribute",
    attribute: attributeOf(element, "attribute") ?? "",
    operation: known ?? "eq",
    value: attributeOf(element, "value"),
    type: readWord(reading, element, "type", VALUE_TYPES),
    valueSource: readWord(reading, element, "value-source", VALUE_SOURCES) ?? "literal",
  };
}

function readDateExpression(reading: Reading, element: XmlElement): Condition {
  noteUnread(reading, element, DATE_EXPRESSION);
  const operation = attributeOf(element, "operation")?.toLowerCase() ?? "in_range";
  const known = DATE_OPERATIONS.find((each) => each === operation);
  if (known === undefined) {
    noteChanged(reading, element, `operation "${operation}" is not valid: taken as in_range`);
  }
  return {
    kind: "date",
    operation: known ?? "in_range",
    start: attributeOf(element, "start"),
    end: attributeOf(element, "end"),
    duration: readFields(reading, childOf(element, "duration")),
    spec: readFields(reading, childOf(element, "date_spec")),
  };
}

function readOperationExpression(reading: Reading, element: XmlElement): Condition {
  noteUnread(reading, element, OPERATION_EXPRESSION);
  const interval = attributeOf(element, "interval");
  const intervalMs = interval === null ? null : readIntervalText(interval);
  if (interval !== null && intervalMs === null) {
    noteChanged(reading, element, `interval="${interval}" is not valid: taken as 0`);
  }
  return {
    kind: "operation",
    name: attributeOf(element, "name") ?? "",
    intervalMs: interval === null ? null : (intervalMs ?? 0),
  };
}

function readFields(reading: Reading, given: XmlElement | null): DateSpec | null {
  const element = given === null ? null : resolve(reading, given);
  if (element === null) return null;
  const { id: _, ...fields } = element.attributes;
  return fields;
}
