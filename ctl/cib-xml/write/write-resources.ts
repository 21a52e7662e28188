/** Writes primitives, groups, clones and templates. */
import { attributesOf } from "../../../agent/core/configuration/index.ts";
import type {
  Clone,
  Group,
  NameValues,
  OperationDefinition,
  Primitive,
  Resource,
  ResourceTemplate,
  ValueSet,
} from "../../../agent/core/model/index.ts";
import { CHECK_LEVEL, OPERATION_ATTRIBUTES } from "../operation-attributes.ts";
import { type XmlTree, xml, xmlUnlessEmpty } from "../xml-text.ts";
import type { IdPool } from "./id-pool.ts";
import { writeInterval, writeValues } from "./write-values.ts";

/** Templates first, then the resources in their configured order. */
export function writeResources(
  ids: IdPool,
  templates: readonly ResourceTemplate[],
  resources: readonly Resource[],
): readonly XmlTree[] {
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
  switch (resource.kind) {
    case "primitive":
      return writePrimitive(ids, resource);
    case "group":
      return writeCollective(ids, resource, resource.members);
    case "clone":
      return writeCollective(ids, resource, [resource.child]);
  }
}

function writePrimitive(ids: IdPool, primitive: Primitive): XmlTree {
  const { id, agent, template } = primitive;
  const source = template === undefined ? attributesOf("agent", agent) : {};
  const attributes = { id: ids.keep(id), ...source, ...attributesOf("primitive", primitive) };
  return xml("primitive", attributes, writeBody(ids, primitive));
}

function writeCollective(
  ids: IdPool,
  resource: Group | Clone,
  children: readonly Resource[],
): XmlTree {
  const { kind, id, meta, metaSets, parameters } = resource;
  return xml(kind, { id: ids.keep(id), ...attributesOf(kind, resource) }, [
    ...writeValues(ids, { name: "meta_attributes", owner: id, values: meta, sets: metaSets }),
    ...writeValues(ids, { name: "instance_attributes", owner: id, values: parameters }),
    ...children.map((child) => writeResource(ids, child)),
  ]);
}

function writeBody(ids: IdPool, body: Primitive | ResourceTemplate): readonly XmlTree[] {
  const write = (name: string, values?: NameValues, sets?: readonly ValueSet[]) =>
    writeValues(ids, { name, owner: body.id, values, sets });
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
  return xml("op", { id, name, interval: writeInterval(intervalMs), ...attributes }, [
    ...writeValues(ids, { name: "meta_attributes", owner: id, values: meta, sets: optionSets }),
    ...writeValues(ids, { name: "instance_attributes", owner: id, values }),
  ]);
}
