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
import { META_NAMES, OLD_DEVICE_NAMES, OLD_META_NAMES } from "./old-names.ts";
import { moveRequires, readOperations } from "./read-operations.ts";
import { META_DEFINITIONS, readPlainValues, readValues, type Values } from "./read-values.ts";
import { type CibElement, withoutEmpty } from "./reading.ts";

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

type Templates = ReadonlyMap<string, ResourceTemplate>;

/** Reads the resources section: templates first, because primitives take their agent from them. */
export function readResources(section: CibElement) {
  const templates = section.all("template").map((element): ResourceTemplate => {
    return { ...readBody(element), agent: readResourceAgent(element) };
  });
  const byId = new Map(templates.map((template) => [template.id, template]));
  return { templates, resources: section.children.flatMap((each) => readResource(byId, each)) };
}

function readResource(templates: Templates, element: CibElement): readonly Resource[] {
  switch (element.name) {
    case "primitive":
      return readPrimitive(templates, element);
    case "group":
      return readGroup(templates, element);
    case "clone":
    case "master":
      return readClone(templates, element);
    case "template":
      return [];
    case "bundle":
      return element.outOfScope("container bundles are not supported");
    default:
      return element.drop("is not a known kind of resource");
  }
}

function readPrimitive(templates: Templates, element: CibElement): readonly Primitive[] {
  const template = element.attribute("template");
  const base = template === null ? undefined : templates.get(template);
  if (template !== null && base === undefined) {
    return element.drop(`has the template ${template}, which does not exist`);
  }
  const agent = base?.agent ?? readResourceAgent(element);
  if (agent.standard === "ocf" && agent.provider === "pacemaker" && agent.type === "remote") {
    return element.outOfScope("is a remote node, which is not managed");
  }
  const inherited = base === undefined ? {} : { template: base.id };
  return [{ kind: "primitive", ...readBody(element), agent, ...inherited }];
}

function readGroup(templates: Templates, element: CibElement): readonly Group[] {
  element.noteUnread(GROUP);
  const members = element.all("primitive").flatMap((each) => readPrimitive(templates, each));
  if (members.length === 0) return element.drop("is a group without members");
  return [{ kind: "group", ...readCollective(element), members }];
}

function readClone(templates: Templates, element: CibElement): readonly Clone[] {
  element.noteUnread(CLONE);
  const isChild = ({ name }: CibElement): boolean => name === "primitive" || name === "group";
  const [first, ...others] = element.children.filter(isChild);
  for (const other of others) {
    other.drop(`is the second one in ${element.subject}, which holds one resource`);
  }
  const readChild = first?.name === "group" ? readGroup : readPrimitive;
  const [child] = first === undefined ? [] : readChild(templates, first);
  if (child === undefined) return element.drop("is an empty clone");
  const clone: Clone = { kind: "clone", ...readCollective(element), child };
  if (element.name !== "master") return [clone];
  element.change("is a clone with the meta attribute promotable=true");
  return [{ ...clone, meta: { ...clone.meta, promotable: "true" } }];
}

/** Reads the parts that groups and clones have in common. */
function readCollective(element: CibElement): Omit<Group, "kind" | "members"> {
  const meta = readMeta(element);
  const parameters = readPlainValues(element, { name: "instance_attributes" });
  return {
    id: element.id,
    ...readDescription(element),
    meta: meta.values,
    ...withoutEmpty({ metaSets: meta.sets, parameters }),
  };
}

function readResourceAgent(element: CibElement): ResourceAgentName {
  const standard = element.attribute("class") ?? "";
  const provider = element.attribute("provider");
  if (standard === "ocf" && provider === null) element.change("has the provider heartbeat");
  return resourceAgentOf({ standard, provider, type: element.attribute("type") ?? "" });
}

/** The agent that Pacemaker runs for a name: the default OCF provider is heartbeat. */
export function resourceAgentOf(name: ResourceAgentName): ResourceAgentName {
  if (name.standard !== "ocf" || name.provider !== null) return name;
  return { ...name, provider: "heartbeat" };
}

function readBody(element: CibElement): Body {
  element.noteUnread(PRIMITIVE);
  const isDevice = element.attribute("class") === "stonith";
  const parameters = readValues(element, {
    name: "instance_attributes",
    ...(element.reading.isOldSchema && isDevice ? { renamings: OLD_DEVICE_NAMES } : {}),
  });
  const utilization = readValues(element, { name: "utilization" });
  const meta = readMeta(element);
  const operations = readOperations(element);
  const body = moveRequires(element, { meta: meta.values, operations });
  return {
    id: element.id,
    ...readDescription(element),
    parameters: parameters.values,
    ...withoutEmpty({ parameterSets: parameters.sets }),
    meta: body.meta,
    ...withoutEmpty({ metaSets: meta.sets }),
    operations: uniqueIds(element, body.operations),
    ...withoutEmpty({ utilization: utilization.values, utilizationSets: utilization.sets }),
  };
}

function readDescription(element: CibElement): { readonly description?: string } {
  const description = element.attribute("description");
  return description === null ? {} : { description };
}

function readMeta(element: CibElement): Values {
  const meta = readValues(element, {
    name: "meta_attributes",
    renamings: element.reading.isOldSchema ? OLD_META_NAMES : META_NAMES,
    definitions: META_DEFINITIONS,
  });
  if (meta.values["remote-node"] !== undefined) {
    const text = `defines the guest node ${meta.values["remote-node"]}, which is not managed`;
    element.outOfScope(text);
  }
  return meta;
}

// Operations that are included by reference need new ids, because the originals keep theirs.
function uniqueIds(
  element: CibElement,
  operations: readonly OperationDefinition[],
): readonly OperationDefinition[] {
  const isReference = element.all("operations").some((each) => each.attribute("id-ref") !== null);
  if (!isReference) return operations;
  element.change("has a copy of the operations it refers to");
  const owner = element.id;
  return operations.map((operation) => ({
    ...operation,
    id: `${owner}-${operation.name}-interval-${operation.intervalMs}ms`,
  }));
}
