/** Adapts a configuration to what every release from pcs 0.11 and Pacemaker 2.1 on accepts. */
import type { Cib, Constraint, LocationRules, Problem } from "../../../agent/core/model/index.ts";
import { idPool } from "../write/id-pool.ts";

/**
 * Splits location constraints so that each has one rule, the most that Pacemaker 3 accepts. The
 * meaning stays, because each rule has always counted by itself.
 */
export function withSingleRules(cib: Cib): Cib {
  const pool = idPool(cib);
  const split = (constraint: LocationRules): readonly Constraint[] => {
    const { nodes } = constraint;
    if (nodes.kind !== "rules" || nodes.rules.length < 2) return [constraint];
    return nodes.rules.map((rule, index) => {
      const id = index === 0 ? constraint.id : pool.take(constraint.id, "rule", String(index + 1));
      return { ...constraint, id, nodes: { ...nodes, rules: [rule] } };
    });
  };
  const constraints = cib.constraints.flatMap((each) =>
    each.kind === "locationRules" ? split(each) : [each],
  );
  return { ...cib, constraints };
}

/**
 * Characters that the tools of Pacemaker 2.1 corrupt: control characters and, after a non-ASCII
 * letter, those that XML writes as an entity. The tools of Pacemaker 3 keep all of them.
 */
// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are the point.
const LOST = /[\u0000-\u001f\u007f\ufffe\uffff]|\p{Surrogate}|[^\u0000-\u007f][\s\S]*[<&"]/u;

/** A problem for each text that would reach the other cluster changed, or not at all. */
export function findLostValues(cib: Cib): readonly Problem[] {
  const { version: _version, lineage: _lineage, lastChange: _change, ...content } = cib;
  return listLost(content, "configuration");
}

/** `owner` is the id or name of the nearest enclosing object that has one. */
function listLost(value: unknown, owner: string): readonly Problem[] {
  if (typeof value !== "object" || value === null) return [];
  const entries = Object.entries(value);
  const own = entries.find(([name, inner]) => /^(?:id|name)$/.test(name) && isText(inner));
  const path = own === undefined ? owner : String(own[1]);
  return entries.flatMap(([name, inner]) => {
    if (LOST.test(name)) return [lost(`name of a value of ${path}`, name)];
    if (!isText(inner)) return listLost(inner, path);
    return LOST.test(inner) ? [lost(`${path} ${name}`, inner)] : [];
  });
}

function isText(value: unknown): value is string {
  return typeof value === "string";
}

function lost(path: string, text: string): Problem {
  const found = JSON.stringify(text.slice(0, 80));
  const expected =
    "holds a character that Pacemaker 2.1 does not keep; for Pacemaker 3 export it as XML";
  return { code: "lost-in-script", path, found, expected };
}
