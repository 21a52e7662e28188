/** Reads primitives, groups, clones and templates. */
import { attributeNames } from "../../../agent/core/configuration/index.ts";
import type {
  Clone,
  Group,
  OperationDefinition,
  Primitive,
  Resource,
  ResourceAgentName,
  ResourceTemplate,
} from "../../../agent/core/model/index.ts";
import { attributeOf, childrenOf, type XmlElement } from "../xml-document.ts";
import { META_NAMES, OLD_DEVICE_NAMES, OLD_META_NAMES } from "./old-names.ts";
import { moveRequires, readOperations } from "./read-operations.ts";
import { META_DEFINITIONS, readPlainValues, readValues, type Values } from "./read-values.ts";
import {
  idOf,
  noteChanged,
  noteDropped,
  noteOutOfScope,
  noteUnread,
  type Reading,
  subjectOf,
  withoutEmpty,
} from "./reading.ts";

const VALUE_SETS = ["instance_attributes", "meta_attributes"];
const PRIMITIVE = {
  attributes: ["id", ...attributeNames("agent"), ...attributeNames("primitive")],
  children: [...VALUE_SETS, "operations", "utilization"],
};
const GROUP = {
  attributes: ["id", ...attributeNames("group")],
  children: [...VALUE_SETS, "primitive"],
};
const CLONE = { ...GROUP, children: [...GROUP.children, "group"] };

/** Parts that a primitive and a template have in common. */
type Body = Omit<ResourceTemplate, "agent">;

/** Reads the resources section: templates first, because primitives take their agent from them. */
export function readResources(
  reading: Reading,
  section: XmlElement | null,
): { readonly templates: readonly ResourceTemplate[]; readonly resources: readonly Resource[] } {
  const templates = childrenOf(section, "template").map((element) => ({
    ...readBody(reading, element),
    agent: readResourceAgent(reading, element),
  }));
  const byId = new Map(templates.map((template) => [template.id, template]));
  const context: Context = { reading, templates: byId };
  const resources = section?.children.flatMap((element) => readResource(context, element)) ?? [];
  return { templates, resources };
}

interface Context {
  readonly reading: Reading;
  readonly templates: ReadonlyMap<string, ResourceTemplate>;
}

function readResource(context: Context, element: XmlElement): readonly Resource[] {
  const { reading } = context;
  switch (element.name) {
    case "primitive":
      return readPrimitive(context, element);
    case "group":
      return readGroup(context, element);
    case "clone":
    case "master":
      return readClone(context, element);
    case "template":
      return [];
    case "bundle":
      noteOutOfScope(reading, element, "container bundles are not supported");
      return [];
    default:
      noteDropped(reading, element, "is not a known kind of resource");
      return [];
  }
}

function readPrimitive(context: Context, element: XmlElement): readonly Primitive[] {
  const { reading } = context;
  const template = attributeOf(element, "template");
  const base = template === null ? undefined : context.templates.get(template);
  if (template !== null && base === undefined) {
    noteDropped(reading, element, `has the template ${template}, which does not exist`);
    return [];
  }
  const agent = base?.agent ?? readResourceAgent(reading, element);
  if (agent.standard === "ocf" && agent.provider === "pacemaker" && agent.type === "remote") {
    noteOutOfScope(reading, element, "is a remote node, which is not managed");
    return [];
  }
  const inherited = base === undefined ? {} : { template: base.id };
  return [{ kind: "primitive", ...readBody(reading, element), agent, ...inherited }];
}

function readGroup(context: Context, element: XmlElement): readonly Group[] {
  const { reading } = context;
  noteUnread(reading, element, GROUP);
  const members = childrenOf(element, "primitive").flatMap((each) => readPrimitive(context, each));
  if (members.length === 0) {
    noteDropped(reading, element, "is a group without members");
    return [];
  }
  return [{ kind: "group", ...readCollective(reading, element), members }];
}

function readClone(context: Context, element: XmlElement): readonly Clone[] {
  const { reading } = context;
  noteUnread(reading, element, CLONE);
  const isChild = ({ name }: XmlElement): boolean => name === "primitive" || name === "group";
  const [first, ...others] = element.children.filter(isChild);
  for (const other of others) {
    const text = `is the second one in ${subjectOf(element)}, which holds one resource`;
    noteDropped(reading, other, text);
  }
  const [child] = first === undefined ? [] : readChild(context, first);
  if (child === undefined) {
    noteDropped(reading, element, "is an empty clone");
    return [];
  }
  const clone: Clone = { kind: "clone", ...readCollective(reading, element), child };
  if (element.name !== "master") return [clone];
  noteChanged(reading, element, "is a clone with the meta attribute promotable=true");
  return [{ ...clone, meta: { ...clone.meta, promotable: "true" } }];
}

/** Reads the parts that groups and clones have in common. */
function readCollective(reading: Reading, element: XmlElement): Omit<Group, "kind" | "members"> {
  const meta = readMeta(reading, element);
  const parameters = readPlainValues(reading, element, { name: "instance_attributes" });
  return {
    id: idOf(element),
    ...readDescription(element),
    meta: meta.values,
    ...withoutEmpty({ metaSets: meta.sets, parameters }),
  };
}

function readChild(context: Context, element: XmlElement): readonly (Primitive | Group)[] {
  return element.name === "group" ? readGroup(context, element) : readPrimitive(context, element);
}

function readResourceAgent(reading: Reading, element: XmlElement): ResourceAgentName {
  const standard = attributeOf(element, "class") ?? "";
  const provider = attributeOf(element, "provider");
  if (standard === "ocf" && provider === null) {
    noteChanged(reading, element, "has the provider heartbeat");
  }
  return resourceAgentOf({ standard, provider, type: attributeOf(element, "type") ?? "" });
}

/** The agent that Pacemaker runs for a name: the default OCF provider is heartbeat. */
export function resourceAgentOf(name: ResourceAgentName): ResourceAgentName {
  if (name.standard !== "ocf" || name.provider !== null) return name;
  return { ...name, provider: "heartbeat" };
}

function readBody(reading: Reading, element: XmlElement): Body {
  noteUnread(reading, element, PRIMITIVE);
  const isDevice = attributeOf(element, "class") === "stonith";
  const parameters = readValues(reading, element, {
    name: "instance_attributes",
    ...(reading.isOldSchema && isDevice ? { renamings: OLD_DEVICE_NAMES } : {}),
  });
  const utilization = readValues(reading, element, { name: "utilization" });
  const meta = readMeta(reading, element);
  const operations = readOperations(reading, element);
  const body = moveRequires(reading, element, { meta: meta.values, operations });
  return {
    id: idOf(element),
    ...readDescription(element),
    parameters: parameters.values,
    ...withoutEmpty({ parameterSets: parameters.sets }),
    meta: body.meta,
    ...withoutEmpty({ metaSets: meta.sets }),
    operations: uniqueIds(reading, element, body.operations),
    ...withoutEmpty({ utilization: utilization.values, utilizationSets: utilization.sets }),
  };
}

function readDescription(element: XmlElement): { readonly description?: string } {
  const description = attributeOf(element, "description");
  return description === null ? {} : { description };
}

function readMeta(reading: Reading, element: XmlElement): Values {
  const meta = readValues(reading, element, {
    name: "meta_attributes",
    renamings: reading.isOldSchema ? OLD_META_NAMES : META_NAMES,
    definitions: META_DEFINITIONS,
  });
  if (meta.values["remote-node"] !== undefined) {
    const text = `defines the guest node ${meta.values["remote-node"]}, which is not managed`;
    noteOutOfScope(reading, element, text);
  }
  return meta;
}

// Operations that are included by reference need new ids, because the originals keep theirs.
function uniqueIds(
  reading: Reading,
  element: XmlElement,
  operations: readonly OperationDefinition[],
): readonly OperationDefinition[] {
  const isReference = childrenOf(element, "operations").some(
    (each) => attributeOf(each, "id-ref") !== null,
  );
  if (!isReference) return operations;
  noteChanged(reading, element, "has a copy of the operations it refers to");
  const owner = idOf(element);
  return operations.map((operation) => ({
    ...operation,
    id: `${owner}-${operation.name}-interval-${operation.intervalMs}ms`,
  }));
}
