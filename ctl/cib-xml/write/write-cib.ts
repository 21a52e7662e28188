/** Writes a configuration as a CIB document of Pacemaker. */

import { attributesOf } from "../../../agent/core/configuration/index.ts";
import {
  type Alert,
  type AlertRecipient,
  type Cib,
  type CibNode,
  type FencingLevel,
  type NameValues,
  type OperationDefinition,
  type Primitive,
  type Resource,
  type ResourceTemplate,
  renderScore,
  type ValueSet,
} from "../../../agent/core/model/index.ts";
import { CHECK_LEVEL, OPERATION_ATTRIBUTES } from "../operation-attributes.ts";
import { renderXml, type XmlText, type XmlTree, xml, xmlUnlessEmpty } from "../xml-text.ts";
import { type IdPool, idPool } from "./id-pool.ts";
import { checkWritable, writeConstraint } from "./write-constraints.ts";
import { valueWriter, writeInterval } from "./write-values.ts";

/** The schema that documents are written for: that of Pacemaker 2.1.5. */
const SCHEMA = "pacemaker-3.9";

/** The oldest feature set that counts failures per operation; every later release accepts it. */
const FEATURE_SET = "3.0.13";

/** The set in which people expect their properties. */
const PROPERTY_SET = "cib-bootstrap-options";

/** The sections that every CIB has, even when they are empty. */
export const REQUIRED_SECTIONS = ["crm_config", "nodes", "resources", "constraints"];

/** The whole document; refused when XML or Pacemaker's schema cannot express a part of it. */
export function writeCib(cib: Cib): XmlText {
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
    "update-user": by === "" ? null : by,
  };
  const configuration = xml("configuration", {}, Object.values(writeSections(cib)));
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
