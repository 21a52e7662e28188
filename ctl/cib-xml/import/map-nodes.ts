/** Maps the nodes of an imported document to the nodes of this cluster. */
import { nodeOf } from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  type CibNode,
  type Condition,
  type Constraint,
  type FencingLevel,
  type Group,
  type LocationRules,
  listPrimitives,
  type NodeName,
  type Primitive,
  type Problem,
  type ResourceTemplate,
  type Rule,
} from "../../../agent/core/model/index.ts";
import type { ImportLine } from "./import-line.ts";

/** New node names, keyed by the names in the document. */
export type NodeMap = ReadonlyMap<NodeName, NodeName>;

/** Parameters of fence devices that list node names; these are reported, not rewritten. */
const NODE_PARAMETERS: readonly string[] = ["pcmk_host_list", "pcmk_host_map"];

/** Adds a line to the report. */
export type Tell = (line: ImportLine) => void;

const NODES_MAX = 2;

/** The configuration with the names of the cluster's nodes, and the problems with the mapping. */
export function mapNodes(cib: Cib, nodes: readonly NodeName[] | null, map: NodeMap, tell: Tell) {
  const given = cib.nodes.map(({ name }) => name);
  const problems = [...checkMap(nodes, given, map), ...checkNodes(nodes, given, map)];
  const rename = (name: NodeName): NodeName => map.get(name) ?? name;
  for (const name of given) {
    const text = `is node ${rename(name)} here`;
    if (map.has(name)) tell({ kind: "changed", subject: `node ${name}`, text });
  }
  warnOfParameters(cib, map, tell);
  const mapped = cib.nodes.map((node) => ({ ...node, name: rename(node.name) }));
  const absent = (nodes ?? [])
    .filter((name) => !mapped.some((node) => node.name === name))
    .map((name): CibNode => ({ name, attributes: {} }));
  const known = new Set([...mapped, ...absent].map(({ name }) => name));
  const isThere = (subject: string, node: NodeName | null): boolean => {
    if (node === null || known.has(node)) return true;
    tell({ kind: "dropped", subject, text: `names node ${node}, which does not exist` });
    return false;
  };
  const constraints = cib.constraints
    .map((constraint) => mapConstraint(constraint, rename))
    .filter((constraint) => isThere(`constraint ${constraint.id}`, nodeOf(constraint)));
  const fencingLevels = cib.fencingLevels
    ?.map((level) => mapLevel(level, rename))
    .filter(({ id, target }) =>
      isThere(`fencing level ${id}`, target.kind === "node" ? target.node : null),
    );
  return {
    problems,
    cib: {
      ...mapParameterRules(cib, rename),
      nodes: [...mapped, ...absent],
      constraints,
      ...(fencingLevels === undefined ? {} : { fencingLevels }),
    },
  };
}

function checkMap(nodes: readonly NodeName[] | null, given: readonly NodeName[], map: NodeMap) {
  return [...map].flatMap(([from, to]): readonly Problem[] => {
    const path = `--map ${from}=${to}`;
    if (!given.includes(from)) {
      const expected = `the document has no node ${from}; its nodes are ${given.join(", ")}`;
      return [{ code: "bad-node-map", path, found: "", expected }];
    }
    if (nodes === null || nodes.includes(to)) return [];
    const expected = `${to} is not in this cluster; its nodes are ${nodes.join(", ")}`;
    return [{ code: "bad-node-map", path, found: "", expected }];
  });
}

function checkNodes(
  nodes: readonly NodeName[] | null,
  given: readonly NodeName[],
  map: NodeMap,
): readonly Problem[] {
  const path = "nodes of the document";
  const found = given.join(", ");
  if (nodes === null) {
    if (given.length <= NODES_MAX) return [];
    const expected = `a cluster here has ${NODES_MAX} nodes, not ${given.length}`;
    return [{ code: "unmapped-node", path, found, expected }];
  }
  const taken = new Set(given.map((name) => map.get(name) ?? name));
  const free = nodes.filter((name) => !taken.has(name));
  return given
    .filter((name) => !map.has(name) && !nodes.includes(name))
    .map((name, index) => {
      const hint = free[index];
      const expected =
        hint === undefined
          ? `this cluster has no node left for it; its nodes are ${nodes.join(", ")}`
          : `is not in this cluster; say which one it is, such as --map ${name}=${hint}`;
      return { code: "unmapped-node", path: `node ${name}`, found: "", expected };
    });
}

function warnOfParameters(cib: Cib, map: NodeMap, tell: Tell): void {
  for (const { id, parameters } of listPrimitives(cib)) {
    for (const name of NODE_PARAMETERS) {
      const text = parameters[name] ?? "";
      const old = [...map.keys()].find((node) => text.split(/[\s,;:]+/).includes(node));
      if (old === undefined) continue;
      const subject = `parameter ${name} of resource ${id}`;
      tell({ kind: "carried", subject, text: `still names node ${old}: check it` });
    }
  }
}

type Rename = (name: NodeName) => NodeName;

function mapConstraint(constraint: Constraint, rename: Rename): Constraint {
  if (constraint.kind === "location") return { ...constraint, node: rename(constraint.node) };
  if (constraint.kind !== "locationRules") return constraint;
  return { ...constraint, nodes: mapLocationNodes(constraint.nodes, rename) };
}

function mapLocationNodes(nodes: LocationRules["nodes"], rename: Rename): LocationRules["nodes"] {
  if (nodes.kind === "node") return { ...nodes, node: rename(nodes.node) };
  const rules = nodes.rules.map((each) => ({ ...each, rule: mapRule(each.rule, rename) }));
  return { kind: "rules", rules };
}

function mapLevel(level: FencingLevel, rename: Rename): FencingLevel {
  const { target } = level;
  if (target.kind !== "node") return level;
  return { ...level, target: { kind: "node", node: rename(target.node) } };
}

function mapRule(rule: Rule, rename: Rename): Rule {
  return {
    ...rule,
    conditions: rule.conditions.map((condition) => mapCondition(condition, rename)),
  };
}

function mapCondition(condition: Condition, rename: Rename): Condition {
  if (condition.kind === "rule") return mapRule(condition, rename);
  if (condition.kind !== "attribute" || condition.attribute !== "#uname") return condition;
  const isName = condition.value !== null && condition.valueSource === "literal";
  return isName ? { ...condition, value: rename(condition.value) } : condition;
}

/** Renames nodes in the rules of parameters, the only values that can differ between nodes. */
function mapParameterRules(cib: Cib, rename: Rename): Cib {
  const inBody = <Body extends Primitive | ResourceTemplate>(body: Body): Body => {
    const parameterSets = body.parameterSets?.map((set) =>
      set.rule === null ? set : { ...set, rule: mapRule(set.rule, rename) },
    );
    return parameterSets === undefined ? body : { ...body, parameterSets };
  };
  const inChild = (child: Primitive | Group): Primitive | Group =>
    child.kind === "group" ? { ...child, members: child.members.map(inBody) } : inBody(child);
  return {
    ...cib,
    ...(cib.templates === undefined ? {} : { templates: cib.templates.map(inBody) }),
    resources: cib.resources.map((each) =>
      each.kind === "clone" ? { ...each, child: inChild(each.child) } : inChild(each),
    ),
  };
}
