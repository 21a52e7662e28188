/** Plans the import of a CIB document as the configuration of this cluster. */
import {
  checkCib,
  checkSize,
  listResources,
  META_ATTRIBUTES,
  mapValues,
  nodeOf,
  OPERATION_DEFAULTS,
  resourcesNamedIn,
  type ValueMapper,
} from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  type CibNode,
  type Condition,
  type Constraint,
  type FencingLevel,
  type Group,
  type LocationRules,
  listPrimitives,
  type NameValues,
  type NodeName,
  PROPERTIES,
  type Primitive,
  type Problem,
  primitivesOf,
  type Resource,
  type ResourceTemplate,
  type Rule,
  renderResourceAgentName,
  type ValueDefinition,
  type ValueSet,
} from "../../../agent/core/model/index.ts";
import { OWN_PROPERTIES } from "../read/old-names.ts";
import type { CibDocument } from "../read/read-cib-document.ts";

/** Known names by the kind of value. Other kinds, such as parameters, may have any name. */
const KNOWN_NAMES: Readonly<Record<string, ReadonlySet<string>>> = {
  property: namesOf(PROPERTIES),
  "meta attribute": namesOf(META_ATTRIBUTES),
  "operation option": namesOf(OPERATION_DEFAULTS, ["description"]),
};

/** The new configuration, the lines of the report, and the problems to fix first. */
export interface ImportPlan {
  readonly cib: Cib;
  readonly lines: readonly ImportLine[];
  /** Empty if `cib` can become the configuration. */
  readonly problems: readonly Problem[];
}

/** The parts of a document that an import uses. */
export type ReadDocument = Pick<
  Extract<CibDocument, { readonly kind: "cib" }>,
  "input" | "notes" | "comments"
>;

/**
 * Plans the import for a cluster with these `nodes`. If they are unknown (null), the document's own
 * nodes are used. `map` renames nodes of the document.
 */
export function planImport(
  document: ReadDocument,
  target: { readonly nodes: readonly NodeName[] | null; readonly map: NodeMap },
): ImportPlan {
  const lines: ImportLine[] = document.notes.map(({ kind, subject, text, line }) => ({
    kind,
    subject,
    text: `${text} (line ${line})`,
  }));
  if (document.comments > 0) {
    const text = `${document.comments} XML comments are not kept`;
    lines.push({ kind: "dropped", subject: "comments", text });
  }
  const tell: Tell = (line) => lines.push(line);
  const mapped = mapNodes(document.input.cib, target.nodes, target.map, tell);
  const known = mapValues(mapped.cib, knownValues(tell));
  const cib = dropDangling(known, tell);
  const nodes = target.nodes ?? cib.nodes.map(({ name }) => name);
  // An unmapped node is reported only once.
  const unmapped = new Set(mapped.problems.map(({ path }) => path.replaceAll('"', "")));
  const others = checkCib(cib, nodes).filter(({ path }) => !unmapped.has(path.replaceAll('"', "")));
  const problems = [...mapped.problems, ...others, ...checkSize(cib)];
  return { cib, lines: [...listCarried(cib), ...lines], problems };
}

/** Drops unknown names, empty values, and properties that the cluster sets itself. */
function knownValues(tell: Tell): ValueMapper {
  return (values, { noun, owner }) => {
    const kept = Object.entries(values).filter(([name, value]) => {
      const subject = `${noun} ${name}${owner === "" ? "" : ` of ${owner}`}`;
      const reason = reasonToDrop(noun, name, value);
      if (reason !== null) tell({ kind: "dropped", subject, text: reason });
      return reason === null;
    });
    return Object.fromEntries(kept);
  };
}

function reasonToDrop(noun: string, name: string, value: string): string | null {
  if (noun === "property" && OWN_PROPERTIES.includes(name)) return "is set by the cluster itself";
  if (KNOWN_NAMES[noun]?.has(name) === false) return `is not known (its value: "${value}")`;
  return value === "" ? "has no value" : null;
}

function namesOf(definitions: readonly ValueDefinition[], more: string[] = []): Set<string> {
  return new Set([...definitions.map(({ name }) => name), ...more]);
}

/** Drops dangling constraints, tag members and fencing levels, which Pacemaker ignores too. */
function dropDangling(cib: Cib, tell: Tell): Cib {
  const resources = new Set([...listResources(cib), ...(cib.templates ?? [])].map(({ id }) => id));
  const names = new Set([...resources, ...(cib.tags ?? []).map(({ id }) => id)]);
  // A tag may name a constraint too.
  const taggable = new Set([...names, ...cib.constraints.map(({ id }) => id)]);
  const drop = (subject: string, absent: string): void => {
    tell({ kind: "dropped", subject, text: `names ${absent}, which does not exist` });
  };
  const constraints = cib.constraints.filter((constraint) => {
    const absent = resourcesNamedIn(constraint).find((id) => !names.has(id));
    if (absent !== undefined) drop(`constraint ${constraint.id}`, absent);
    return absent === undefined;
  });
  const tags = cib.tags?.map((tag) => ({
    ...tag,
    members: tag.members.filter((member) => {
      if (taggable.has(member)) return true;
      drop(`tag ${tag.id}`, member);
      return false;
    }),
  }));
  const fencingLevels = cib.fencingLevels?.filter(({ id, devices }) => {
    const absent = devices.find((device) => !resources.has(device));
    if (absent !== undefined) drop(`fencing level ${id}`, absent);
    return absent === undefined;
  });
  return {
    ...cib,
    constraints,
    ...(tags === undefined ? {} : { tags: tags.filter(({ members }) => members.length > 0) }),
    ...(fencingLevels === undefined ? {} : { fencingLevels }),
  };
}

/** One line for each item, section by section. */
function listCarried(cib: Cib): readonly ImportLine[] {
  return [
    ...values("property", cib.properties),
    ...sets("properties", cib.propertySets),
    ...values("resource default", cib.resourceDefaults),
    ...sets("resource defaults", cib.resourceDefaultSets),
    ...values("operation default", cib.operationDefaults),
    ...sets("operation defaults", cib.operationDefaultSets),
    ...cib.nodes.flatMap((node) => [
      carried(`node ${node.name}`),
      ...values(`attribute of node ${node.name}`, node.attributes),
      ...sets(`attributes of node ${node.name}`, node.attributeSets),
      ...values(`capacity of node ${node.name}`, node.utilization ?? {}),
    ]),
    ...(cib.templates ?? []).map((each) =>
      carried(`template ${each.id}`, renderResourceAgentName(each.agent)),
    ),
    ...cib.resources.flatMap(resourceLines),
    ...cib.constraints.map(constraintLine),
    ...(cib.tags ?? []).map(({ id, members }) => carried(`tag ${id}`, members.join(", "))),
    ...(cib.fencingLevels ?? []).map(({ id, index, devices }) =>
      carried(`fencing level ${id}`, `level ${index}: ${devices.join(", ")}`),
    ),
    ...(cib.alerts ?? []).map(({ id, path }) => carried(`alert ${id}`, path)),
  ];
}

function resourceLines(resource: Resource): readonly ImportLine[] {
  const own =
    resource.kind === "primitive"
      ? []
      : [
          carried(`${resource.kind} ${resource.id}`),
          ...sets(`meta attributes of ${resource.id}`, resource.metaSets),
        ];
  const inner =
    resource.kind === "clone" && resource.child.kind === "group"
      ? [carried(`group ${resource.child.id}`)]
      : [];
  const primitives = primitivesOf(resource).flatMap((primitive) => [
    carried(`primitive ${primitive.id}`, renderResourceAgentName(primitive.agent)),
    ...sets(`parameters of ${primitive.id}`, primitive.parameterSets),
    ...sets(`meta attributes of ${primitive.id}`, primitive.metaSets),
    ...primitive.operations.map(({ id }) => carried(`operation ${id}`)),
  ]);
  return [...own, ...inner, ...primitives];
}

function constraintLine(constraint: Constraint): ImportLine {
  const subject = `constraint ${constraint.id}`;
  switch (constraint.kind) {
    case "location":
      return carried(subject, `${constraint.resource} on ${constraint.node}`);
    case "colocation":
      return carried(subject, `${constraint.resource} with ${constraint.withResource}`);
    case "order":
      return carried(subject, `${constraint.first} then ${constraint.then}`);
    case "locationRules":
      return carried(subject, "location by rules, pattern or sets");
    case "colocationSets":
      return carried(subject, "colocation of sets");
    case "orderSets":
      return carried(subject, "order of sets");
  }
}

function values(noun: string, given: NameValues): readonly ImportLine[] {
  return Object.entries(given).map(([name, value]) => carried(`${noun} ${name}`, value));
}

function sets(noun: string, given: readonly ValueSet[] | undefined): readonly ImportLine[] {
  return (given ?? []).map(({ id, values: inside }) =>
    carried(`set ${id}`, `${noun}: ${Object.keys(inside).join(", ")}`),
  );
}

function carried(subject: string, text = ""): ImportLine {
  return { kind: "carried", subject, text };
}

// Maps the nodes of an imported document to the nodes of this cluster.

/** New node names, keyed by the names in the document. */
type NodeMap = ReadonlyMap<NodeName, NodeName>;

/** Parameters of fence devices that list node names; these are reported, not rewritten. */
const NODE_PARAMETERS: readonly string[] = ["pcmk_host_list", "pcmk_host_map"];

/** Adds a line to the report. */
type Tell = (line: ImportLine) => void;

const NODES_MAX = 2;

/** The configuration with the names of the cluster's nodes, and the problems with the mapping. */
function mapNodes(cib: Cib, nodes: readonly NodeName[] | null, map: NodeMap, tell: Tell) {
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

/** One line of an import's report: an item of the document and what became of it. */
export interface ImportLine {
  readonly kind: "carried" | "changed" | "dropped" | "outOfScope";
  readonly subject: string;
  /** An explanation for people; may be empty for an item that is carried over. */
  readonly text: string;
}
