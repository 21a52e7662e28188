/** Writes sets of names and values, and the rules in them. */

import { renderDuration } from "../../../agent/core/configuration/index.ts";
import {
  type Condition,
  type NameValues,
  type Rule,
  renderScore,
  type ValueSet,
} from "../../../agent/core/model/index.ts";
import { type XmlTree, xml } from "../xml-text.ts";
import type { IdPool } from "./id-pool.ts";

/** One kind of values of one owner: the plain ones, and the sets with a score or a rule. */
type Written = readonly [values: NameValues | undefined, sets?: readonly ValueSet[] | undefined];

/**
 * A writer for the values of one owner, with whom the ids of plain sets begin. It puts the sets of
 * an element name in their order of precedence, with the plain values at their rank among them.
 */
export function valueWriter(ids: IdPool, owner: string, plainId?: string) {
  return (name: string, ...[values = {}, sets = []]: Written): readonly XmlTree[] => {
    const before = sets.filter(({ score }) => score > 0);
    const after = sets.filter(({ score }) => score <= 0);
    const plain: XmlTree[] = [];
    if (Object.keys(values).length > 0) {
      const id = plainId ?? ids.take(owner, name);
      plain.push(xml(name, { id }, writePairs(ids, id, values)));
    }
    return [
      ...before.map((set) => writeSet(ids, name, set)),
      ...plain,
      ...after.map((set) => writeSet(ids, name, set)),
    ];
  };
}

/**
 * A rule with its conditions, or a reference if the same rule was written before. `more` are the
 * attributes that only location rules have.
 */
export function writeRule(ids: IdPool, rule: Rule, more: XmlTree["attributes"] = {}): XmlTree {
  const { id, combine, conditions } = rule;
  if (ids.isThere(id, { rule, more })) return xml("rule", { "id-ref": id });
  const own = ids.keep(id);
  const children = conditions.map((condition) => writeCondition(ids, own, condition));
  return xml("rule", { id: own, "boolean-op": combine, ...more }, children);
}

/** An interval as Pacemaker writes it: whole seconds if possible, else milliseconds. */
export function writeInterval(milliseconds: number): string {
  return milliseconds === 0 ? "0" : renderDuration(milliseconds);
}

function writeSet(ids: IdPool, name: string, set: ValueSet): XmlTree {
  if (ids.isThere(set.id, { name, set })) return xml(name, { "id-ref": set.id });
  const id = ids.keep(set.id);
  return xml(name, { id, score: set.score === 0 ? null : renderScore(set.score) }, [
    ...(set.rule === null ? [] : [writeRule(ids, set.rule)]),
    ...writePairs(ids, id, set.values),
  ]);
}

function writePairs(ids: IdPool, setId: string, values: NameValues): readonly XmlTree[] {
  return Object.entries(values).map(([name, value]) =>
    xml("nvpair", { id: ids.take(setId, name), name, value }),
  );
}

function writeCondition(ids: IdPool, owner: string, condition: Condition): XmlTree {
  switch (condition.kind) {
    case "rule":
      return writeRule(ids, condition);
    case "attribute":
      return xml("expression", {
        id: ids.take(owner, "expression"),
        attribute: condition.attribute,
        operation: condition.operation,
        value: condition.value,
        type: condition.type,
        "value-source": condition.valueSource === "literal" ? null : condition.valueSource,
      });
    case "date": {
      const id = ids.take(owner, "date_expression");
      const { operation, start, end, duration, spec } = condition;
      const fields = Object.entries({ duration, date_spec: spec }).flatMap(([name, values]) =>
        values === null ? [] : [xml(name, { id: ids.take(id, name), ...values })],
      );
      return xml("date_expression", { id, operation, start, end }, fields);
    }
    case "resource":
      return xml("rsc_expression", {
        id: ids.take(owner, "rsc_expression"),
        class: condition.standard,
        provider: condition.provider,
        type: condition.type,
      });
    case "operation":
      return xml("op_expression", {
        id: ids.take(owner, "op_expression"),
        name: condition.name,
        interval: condition.intervalMs === null ? null : writeInterval(condition.intervalMs),
      });
  }
}
