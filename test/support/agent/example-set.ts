import type { Condition, NameValues, ValueSet } from "../../../agent/core/model/index.ts";

/** The condition that holds on one node. */
export function onNode(node: string): Condition {
  const comparison = { operation: "eq", type: null, valueSource: "literal" } as const;
  return { kind: "attribute", attribute: "#uname", value: node, ...comparison };
}

/** Values that come before the plain ones while the condition holds; without one, always. */
export function setOf(values: NameValues, condition?: Condition): ValueSet {
  const conditions = condition === undefined ? [] : [condition];
  const rule = { kind: "rule", id: "r", combine: "and", conditions } as const;
  return { id: "set", score: 1, rule, values };
}
