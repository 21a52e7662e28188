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
} from "../../../agent/core/model/index.ts";
import { CHECK_LEVEL, OPERATION_ATTRIBUTES } from "../operation-attributes.ts";
import { type XmlTree, xml } from "../xml-text.ts";
import type { IdPool } from "./id-pool.ts";
import { writeInterval, writeValues } from "./write-values.ts";

/** Templates first, then the resources in their configured order. */
export function writeResources(
  ids: IdPool,
  templates: readonly ResourceTemplate[],
  resources: readonly Resource[],
): readonly XmlTree[] {
  return [
    ...templates.map((template) =>
      xml(
        "template",
        {
          id: ids.keep(template.id),
          ...attributesOf("agent", template.agent),
          ...attributesOf("template", template),
        },
        writeBody(ids, template),
      ),
    ),
    ...resources.map((resource) => writeResource(ids, resource)),
  ];
}

/** One resource with all in it. */
export function writeResource(ids: IdPool, resource: Resource): XmlTree {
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
  const { id: owner, operations } = body;
  return [
    ...writeValues(ids, {
      name: "instance_attributes",
      owner,
      values: body.parameters,
      sets: body.parameterSets,
    }),
    ...writeValues(ids, {
      name: "meta_attributes",
      owner,
      values: body.meta,
      sets: body.metaSets,
    }),
    ...(operations.length === 0
      ? []
      : [
          xml(
            "operations",
            {},
            operations.map((operation) => writeOperation(ids, operation)),
          ),
        ]),
    ...writeValues(ids, {
      name: "utilization",
      owner,
      values: body.utilization,
      sets: body.utilizationSets,
    }),
  ];
}

function writeOperation(ids: IdPool, operation: OperationDefinition): XmlTree {
  const { name, intervalMs, timeoutMs, optionSets = [], parameters = {} } = operation;
  const id = ids.keep(operation.id);
  const { [CHECK_LEVEL]: checkLevel, ...options } = operation.options;
  const timeout = timeoutMs === null ? null : writeInterval(timeoutMs);
  const all: NameValues = { ...(timeout === null ? {} : { timeout }), ...options };
  // An attribute would take precedence over every set, even over those that have to come first.
  const isOverridden = (option: string): boolean =>
    optionSets.some(({ score, values }) => score > 0 && values[option] !== undefined);
  const isAttribute = ([option]: readonly [string, string]): boolean =>
    (option === "timeout" || OPERATION_ATTRIBUTES.includes(option)) && !isOverridden(option);
  const entries = Object.entries(all);
  const level = checkLevel === undefined ? {} : { [CHECK_LEVEL]: checkLevel };
  return xml(
    "op",
    {
      id,
      name,
      interval: writeInterval(intervalMs),
      ...Object.fromEntries(entries.filter(isAttribute)),
    },
    [
      ...writeValues(ids, {
        name: "meta_attributes",
        owner: id,
        values: Object.fromEntries(entries.filter((entry) => !isAttribute(entry))),
        sets: optionSets,
      }),
      ...writeValues(ids, {
        name: "instance_attributes",
        owner: id,
        values: { ...level, ...parameters },
      }),
    ],
  );
}
