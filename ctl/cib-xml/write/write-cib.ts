/** Writes a configuration as a CIB document of Pacemaker. */
import {
  attributesOf,
  listResources,
  renderDuration,
  rulesOf,
  setsOf,
} from "../../../agent/core/configuration/index.ts";
import {
  type Alert,
  type AlertRecipient,
  type Cib,
  type CibNode,
  type Condition,
  type Constraint,
  type FencingLevel,
  type LocationRules,
  listPrimitives,
  type NameValues,
  type OperationDefinition,
  type Primitive,
  type Problem,
  type Resource,
  type ResourceSet,
  type ResourceTemplate,
  type Rule,
  renderScore,
  type ValueSet,
} from "../../../agent/core/model/index.ts";
import { canonicalJson } from "../../../base/index.ts";
import { CHECK_LEVEL, OPERATION_ATTRIBUTES } from "../operation-attributes.ts";
import { renderXml, type XmlText, type XmlTree, xml, xmlUnlessEmpty } from "../xml-document.ts";

/** The schema that documents are written for: that of Pacemaker 2.1.5. */
const SCHEMA = "pacemaker-3.9";

/** The oldest feature set that counts failures per operation; every later release accepts it. */
const FEATURE_SET = "3.0.13";

/** The set in which people expect their properties. */
const PROPERTY_SET = "cib-bootstrap-options";

/** The sections that every CIB has, even when they are empty. */
export const REQUIRED_SECTIONS = ["crm_config", "nodes", "resources", "constraints"];

/**
 * The whole document or, with `isBare`, its element `configuration`. Refused when XML or
 * Pacemaker's schema cannot express a part of it.
 */
export function writeCib(cib: Cib, isBare = false): XmlText {
  const problems = checkWritable(cib.constraints);
  if (problems.length > 0) return { kind: "refused", problems };
  const { adminEpoch, epoch, numUpdates } = cib.version;
  const { atWallMs, by } = cib.lastChange;
  const attributes = {
    crm_feature_set: FEATURE_SET,
    "validate-with": SCHEMA,
    admin_epoch: adminEpoch,
    epoch,
    num_updates: numUpdates,
    "cib-last-written": atWallMs === 0 ? null : writeChangeTime(atWallMs),
    "update-client": "lbctl",
    "update-user": by === "" ? null : by,
  };
  const configuration = xml("configuration", {}, Object.values(writeSections(cib)));
  if (isBare) return renderXml(configuration);
  return renderXml(xml("cib", attributes, [configuration, xml("status", {})]));
}

/** The sections by name; empty optional ones are left out. */
export function writeSections(cib: Cib): Readonly<Record<string, XmlTree>> {
  const ids = idPool(cib);
  const { tags = [], fencingLevels = [], alerts = [] } = cib;
  const defaults = (owner: string, values: NameValues, sets?: readonly ValueSet[]) =>
    valueWriter(ids, owner)("meta_attributes", values, sets);
  const hasSets = (cib.propertySets ?? []).length > 0;
  // A set of that name would take precedence over the others.
  const properties = valueWriter(ids, "cluster", hasSets ? undefined : ids.take(PROPERTY_SET));
  const sections: readonly (readonly [name: string, children: readonly XmlTree[]])[] = [
    ["crm_config", properties("cluster_property_set", cib.properties, cib.propertySets)],
    ["nodes", cib.nodes.map((node, index) => writeNode(ids, node, index + 1))],
    ["resources", writeResources(ids, cib)],
    ["constraints", cib.constraints.map((constraint) => writeConstraint(ids, constraint))],
    ["tags", tags.map(({ id, members }) => writeTag(ids.keep(id), members))],
    ["fencing-topology", fencingLevels.map((level) => writeFencingLevel(ids, level))],
    ["rsc_defaults", defaults("rsc_defaults", cib.resourceDefaults, cib.resourceDefaultSets)],
    ["op_defaults", defaults("op_defaults", cib.operationDefaults, cib.operationDefaultSets)],
    ["alerts", alerts.map((alert) => writeAlert(ids, alert))],
  ];
  return Object.fromEntries(
    sections
      .filter(([name, children]) => REQUIRED_SECTIONS.includes(name) || children.length > 0)
      .map(([name, children]) => [name, xml(name, {}, children)]),
  );
}

function writeNode(ids: IdPool, node: CibNode, number: number): XmlTree {
  const { name, attributes, attributeSets, utilization, utilizationSets, score } = node;
  const write = valueWriter(ids, `nodes-${name}`);
  const shownScore = score === undefined ? null : renderScore(score);
  return xml("node", { id: node.id ?? number, uname: name, score: shownScore }, [
    ...write("instance_attributes", attributes, attributeSets),
    ...write("utilization", utilization, utilizationSets),
  ]);
}

function writeTag(id: string, members: readonly string[]): XmlTree {
  const references = members.map((member) => xml("obj_ref", { id: member }));
  return xml("tag", { id }, references);
}

function writeFencingLevel(ids: IdPool, { id, target, index, devices }: FencingLevel): XmlTree {
  const whom =
    target.kind === "node"
      ? { target: target.node }
      : target.kind === "pattern"
        ? { "target-pattern": target.pattern }
        : { "target-attribute": target.attribute, "target-value": target.value };
  return xml("fencing-level", { id: ids.keep(id), ...whom, index, devices: devices.join(",") });
}

// As Pacemaker writes it, such as `Wed Jul  1 10:00:00 2026`.
function writeChangeTime(atWallMs: number): string {
  const [day = "", date = "", month = "", year = "", time = ""] = new Date(atWallMs)
    .toUTCString()
    .replace(",", "")
    .split(" ");
  return `${day} ${month} ${String(Number(date)).padStart(2, " ")} ${time} ${year}`;
}

function writeAlert(ids: IdPool, alert: Alert): XmlTree {
  const { id, path, description = null, select, recipients } = alert;
  return xml("alert", { id: ids.keep(id), description, path }, [
    ...(select === undefined ? [] : [writeSelect(ids, alert)]),
    ...writeSettings(ids, alert),
    ...recipients.map((recipient) => {
      const { value, description: note = null } = recipient;
      const own = { id: ids.keep(recipient.id), description: note, value };
      return xml("recipient", own, writeSettings(ids, recipient));
    }),
  ]);
}

function writeSettings(ids: IdPool, { id, options, meta }: Alert | AlertRecipient): XmlTree[] {
  const write = valueWriter(ids, id);
  return [...write("meta_attributes", meta), ...write("instance_attributes", options)];
}

function writeSelect(ids: IdPool, { id, select = [], attributes = [] }: Alert): XmlTree {
  const children = select.map((subject) => {
    const names = subject === "attributes" ? attributes : [];
    const named = names.map((name) => xml("attribute", { id: ids.take(id, name), name }));
    return xml(`select_${subject}`, {}, named);
  });
  return xml("select", {}, children);
}

/** Templates first, then the resources in their configured order. */
function writeResources(ids: IdPool, { templates = [], resources }: Cib): readonly XmlTree[] {
  return [
    ...templates.map((template) => writeTemplate(ids, template)),
    ...resources.map((resource) => writeResource(ids, resource)),
  ];
}

function writeTemplate(ids: IdPool, template: ResourceTemplate): XmlTree {
  const own = { ...attributesOf("agent", template.agent), ...attributesOf("template", template) };
  return xml("template", { id: ids.keep(template.id), ...own }, writeBody(ids, template));
}

function writeResource(ids: IdPool, resource: Resource): XmlTree {
  const { kind, id, meta, metaSets, parameters } = resource;
  const isOwnAgent = kind === "primitive" && resource.template === undefined;
  const agent = isOwnAgent ? attributesOf("agent", resource.agent) : {};
  const attributes = { id: ids.keep(id), ...agent, ...attributesOf(kind, resource) };
  if (kind === "primitive") return xml(kind, attributes, writeBody(ids, resource));
  const write = valueWriter(ids, id);
  const children = kind === "group" ? resource.members : [resource.child];
  return xml(kind, attributes, [
    ...write("meta_attributes", meta, metaSets),
    ...write("instance_attributes", parameters),
    ...children.map((child) => writeResource(ids, child)),
  ]);
}

function writeBody(ids: IdPool, body: Primitive | ResourceTemplate): readonly XmlTree[] {
  const write = valueWriter(ids, body.id);
  return [
    ...write("instance_attributes", body.parameters, body.parameterSets),
    ...write("meta_attributes", body.meta, body.metaSets),
    ...xmlUnlessEmpty(
      "operations",
      body.operations.map((each) => writeOperation(ids, each)),
    ),
    ...write("utilization", body.utilization, body.utilizationSets),
  ];
}

function writeOperation(ids: IdPool, operation: OperationDefinition): XmlTree {
  const { name, intervalMs, timeoutMs, optionSets = [], parameters = {} } = operation;
  const id = ids.keep(operation.id);
  const { [CHECK_LEVEL]: checkLevel, ...options } = operation.options;
  const timeout = timeoutMs === null ? null : writeInterval(timeoutMs);
  const all: NameValues = { ...(timeout === null ? {} : { timeout }), ...options };
  // An XML attribute would override every set, even one whose score ranks it above this value.
  const isOverridden = (option: string): boolean =>
    optionSets.some(({ score, values }) => score > 0 && values[option] !== undefined);
  const isAttribute = ([option]: readonly [string, string]): boolean =>
    (option === "timeout" || OPERATION_ATTRIBUTES.includes(option)) && !isOverridden(option);
  const entries = Object.entries(all);
  const attributes = Object.fromEntries(entries.filter(isAttribute));
  const meta = Object.fromEntries(entries.filter((entry) => !isAttribute(entry)));
  const values = {
    ...(checkLevel === undefined ? {} : { [CHECK_LEVEL]: checkLevel }),
    ...parameters,
  };
  const write = valueWriter(ids, id);
  return xml("op", { id, name, interval: writeInterval(intervalMs), ...attributes }, [
    ...write("meta_attributes", meta, optionSets),
    ...write("instance_attributes", values),
  ]);
}

/** A problem for each part of the constraints that Pacemaker's schema cannot express. */
export function checkWritable(constraints: readonly Constraint[]): readonly Problem[] {
  return constraints.flatMap((constraint) => {
    if (constraint.kind !== "colocationSets" || constraint.nodeAttribute === undefined) return [];
    const path = `constraint ${constraint.id}`;
    const expected = "Pacemaker has no node attribute for colocations of sets";
    return [{ code: "not-in-xml", path, found: constraint.nodeAttribute, expected }];
  });
}

const TAGS = {
  location: "rsc_location",
  colocation: "rsc_colocation",
  colocationSets: "rsc_colocation",
  order: "rsc_order",
  orderSets: "rsc_order",
} as const;

function writeConstraint(ids: IdPool, constraint: Constraint): XmlTree {
  const id = ids.keep(constraint.id);
  if (constraint.kind === "locationRules") return writeLocationRules(ids, id, constraint);
  const isPlain = "isSymmetrical" in constraint && constraint.isSymmetrical;
  const attributes = {
    id,
    ...attributesOf(constraint.kind, constraint),
    ...(isPlain ? { symmetrical: null } : {}),
  };
  const sets = setsOf(constraint)?.map((set) => writeResourceSet(ids, set));
  return xml(TAGS[constraint.kind], attributes, sets);
}

function writeLocationRules(ids: IdPool, id: string, constraint: LocationRules): XmlTree {
  const { target, nodes, role } = constraint;
  const which =
    target.kind === "resource"
      ? { rsc: target.resource }
      : target.kind === "pattern"
        ? { "rsc-pattern": `${target.isInverted ? "!" : ""}${target.pattern}` }
        : {};
  const where = nodes.kind === "node" ? { node: nodes.node, score: renderScore(nodes.score) } : {};
  // With resource sets, the role is written on each set instead of on the constraint.
  const noRole = target.kind === "sets" ? { role: null } : {};
  const own = { id, ...which, ...attributesOf(constraint.kind, constraint), ...noRole, ...where };
  const sets = (setsOf(constraint) ?? []).map((set) =>
    writeResourceSet(ids, { ...set, role: set.role ?? role ?? null }),
  );
  const rules = rulesOf(constraint).map(({ rule, score, role }) => {
    const scored =
      typeof score === "number"
        ? { score: renderScore(score) }
        : { "score-attribute": score.attribute };
    return writeRule(ids, rule, { ...scored, role });
  });
  return xml("rsc_location", own, [...sets, ...rules]);
}

function writeResourceSet(ids: IdPool, set: ResourceSet): XmlTree {
  const sequential = set.isSequential && set.saysSequential === false ? null : set.isSequential;
  const own = {
    ...attributesOf("set", set),
    sequential,
    "require-all": set.needsAll ? null : false,
  };
  const references = set.resources.map((id) => xml("resource_ref", { id }));
  return xml("resource_set", { id: ids.keep(set.id), ...own }, references);
}

// Writes sets of names and values, and the rules in them.

/** One kind of values of one owner: the plain ones, and the sets with a score or a rule. */
type Written = readonly [values: NameValues | undefined, sets?: readonly ValueSet[] | undefined];

/**
 * A writer for the values of one owner, with whom the ids of plain sets begin. It puts the sets of
 * an element name in their order of precedence, with the plain values at their rank among them.
 */
function valueWriter(ids: IdPool, owner: string, plainId?: string) {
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
function writeRule(ids: IdPool, rule: Rule, more: XmlTree["attributes"] = {}): XmlTree {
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

// Generates ids for elements that have none in the model: unique, and stable between exports.

/** Hands out the ids of one document. */
interface IdPool {
  /** An id made from the parts, joined by hyphens; a number is appended if it is taken. */
  take(...parts: readonly string[]): string;
  /** The id itself on its first use, a new one after that. */
  keep(id: string): string;
  /** True when an element with this id and content was written before and can be referred to. */
  isThere(id: string, content: unknown): boolean;
}

/** A pool that knows the ids that the configuration already uses. */
export function idPool(cib: Cib): IdPool {
  const reserved = new Set(idsOf(cib));
  const taken = new Set<string>();
  const contents = new Map<string, string>();
  const free = (id: string): string => {
    let candidate = id;
    for (let suffix = 1; taken.has(candidate) || reserved.has(candidate); suffix++) {
      candidate = `${id}-${suffix}`;
    }
    taken.add(candidate);
    return candidate;
  };
  return {
    take: (...parts) => free(validId(parts.join("-"))),
    keep: (id) => {
      if (id === "" || taken.has(id)) return free(validId(id === "" ? "id" : id));
      taken.add(id);
      return id;
    },
    isThere: (id, content) => {
      const text = canonicalJson(content);
      const known = contents.get(id);
      if (known === undefined) contents.set(id, text);
      return known === text;
    },
  };
}

// XML ids begin with a letter or underscore and hold no colon, space or the like.
function validId(text: string): string {
  const id = text.replace(/[^A-Za-z0-9._-]/g, "-");
  return /^[A-Za-z_]/.test(id) ? id : `_${id}`;
}

/** All ids that the configuration itself uses. */
function idsOf(cib: Cib): readonly string[] {
  const bodies = [...listPrimitives(cib), ...(cib.templates ?? [])];
  const operations = bodies.flatMap((body) => body.operations);
  const valueSets = [
    cib.propertySets,
    cib.resourceDefaultSets,
    cib.operationDefaultSets,
    ...cib.nodes.flatMap((node) => [node.attributeSets, node.utilizationSets]),
    ...listResources(cib).map((resource) => resource.metaSets),
    ...bodies.flatMap((body) => [body.metaSets, body.parameterSets, body.utilizationSets]),
    ...operations.map((operation) => operation.optionSets),
  ].flatMap((sets) => sets ?? []);
  return [
    ...listResources(cib),
    ...(cib.templates ?? []),
    ...operations,
    ...cib.constraints.flatMap((each) => [each, ...(setsOf(each) ?? [])]),
    ...cib.constraints.flatMap(rulesOf).flatMap(({ rule }) => rulesIn(rule)),
    ...(cib.tags ?? []),
    ...(cib.fencingLevels ?? []),
    ...(cib.alerts ?? []).flatMap((alert) => [alert, ...alert.recipients]),
    ...valueSets.flatMap((set) => [set, ...rulesIn(set.rule)]),
  ].map(({ id }) => id);
}

function rulesIn(condition: Condition | null): readonly Rule[] {
  return condition?.kind === "rule" ? [condition, ...condition.conditions.flatMap(rulesIn)] : [];
}
