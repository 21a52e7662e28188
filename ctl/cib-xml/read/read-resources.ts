/** Reads primitives, groups, clones and templates. */
import { attributeNames, OPERATION_NAMES } from "../../../agent/core/configuration/index.ts";
import type {
  Clone,
  Group,
  NameValues,
  OperationDefinition,
  Primitive,
  Resource,
  ResourceAgentName,
  ResourceTemplate,
  ValueSet,
} from "../../../agent/core/model/index.ts";
import { CHECK_LEVEL, OPERATION_ATTRIBUTES } from "../operation-attributes.ts";
import { META_NAMES, OLD_DEVICE_NAMES, OLD_META_NAMES } from "./old-names.ts";
import {
  META_DEFINITIONS,
  normalText,
  OPERATION_DEFINITIONS,
  readPlainValues,
  readValues,
  type Values,
} from "./read-values.ts";
import { type CibElement, readIntervalText, withoutEmpty } from "./reading.ts";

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

const READ = {
  attributes: ["id", "name", "interval", "timeout", ...OPERATION_ATTRIBUTES],
  children: ["meta_attributes", "instance_attributes"],
};

// Before pacemaker-3.0 this was an option of operations; later schemas have it on the resource.
const REQUIRES = "requires";
const READ_OF_OLD = { ...READ, attributes: [...READ.attributes, REQUIRES] };

const OPERATIONS = { attributes: ["id", "id-ref"], children: ["op"] };

// Before pacemaker-3.0 these options could be written among the parameters of an operation.
const OPTIONS_AMONG_PARAMETERS: readonly string[] = [...OPERATION_ATTRIBUTES, "timeout", REQUIRES];

/** Reads all operations below an element, references followed. */
function readOperations(element: CibElement): readonly OperationDefinition[] {
  return element.resolved("operations").flatMap((holder) => {
    holder.noteUnread(OPERATIONS);
    return holder.all("op").flatMap((child) => {
      const operation = child.resolve();
      if (operation === null || !isKnown(operation)) return [];
      return [readOperation(operation)];
    });
  });
}

function isKnown(element: CibElement): boolean {
  const name = element.attribute("name") ?? "";
  if (OPERATION_NAMES.includes(name)) return true;
  element.drop(`name="${name}" is not an operation that lb-cluster runs`);
  return false;
}

function readOperation(element: CibElement): OperationDefinition {
  element.noteUnread(element.reading.isOldSchema ? READ_OF_OLD : READ);
  const meta = readValues(element, {
    name: "meta_attributes",
    definitions: OPERATION_DEFINITIONS,
  });
  const given = readPlainValues(element, { name: "instance_attributes" });
  const { options: fromParameters, parameters } = splitParameters(element, given);
  const { timeout: metaTimeout, interval: _, ...metaOptions } = meta.values;
  const timeout = element.attribute("timeout") ?? metaTimeout ?? fromParameters["timeout"];
  const { timeout: _timeout, ...moved } = fromParameters;
  noteOverridden(element, meta.values);
  const optionSets = withoutOverridden(element, meta.sets);
  return {
    id: element.id,
    name: element.attribute("name") ?? "",
    intervalMs: readTime(element, "interval", element.attribute("interval")) ?? 0,
    timeoutMs: readTime(element, "timeout", timeout ?? null),
    options: { ...moved, ...metaOptions, ...readOptions(element) },
    ...withoutEmpty({ optionSets, parameters }),
  };
}

/**
 * Removes `requires` from the operations of an old document. The value of the first start or
 * promote operation becomes a meta attribute of the resource, unless it already has one.
 */
function moveRequires(
  owner: CibElement,
  given: Pick<ResourceTemplate, "meta" | "operations">,
): Pick<ResourceTemplate, "meta" | "operations"> {
  if (!owner.reading.isOldSchema) return given;
  let { meta } = given;
  const operations = given.operations.map((operation) => {
    const { [REQUIRES]: required, ...options } = operation.options;
    if (required === undefined) return operation;
    const isStarting = operation.name === "start" || operation.name === "promote";
    const counts = isStarting && meta[REQUIRES] === undefined;
    if (counts) meta = { ...meta, [REQUIRES]: required };
    const why = isStarting
      ? `${owner.subject} already requires ${meta[REQUIRES]}`
      : "only a start or a promotion requires anything";
    const subject = `op ${operation.id}: ${REQUIRES}`;
    if (counts) owner.note("changed", subject, `is a meta attribute of ${owner.subject}`);
    else owner.note("dropped", subject, `is ignored: ${why}`);
    return { ...operation, options };
  });
  return { meta, operations };
}

// An attribute of the element takes precedence over every set, whatever the score.
function noteOverridden(element: CibElement, values: NameValues): void {
  for (const [name, value] of Object.entries(values)) {
    const own = element.attribute(name);
    if (own === null || normalText(OPERATION_DEFINITIONS.get(name), own) === value) continue;
    const reason = `is ignored: ${name}="${own}" comes first`;
    element.drop(`its meta attribute ${name}="${value}" ${reason}`);
  }
}

function withoutOverridden(element: CibElement, sets: readonly ValueSet[]): readonly ValueSet[] {
  return sets.map((set) => {
    const entries = Object.entries(set.values);
    const kept = entries.filter(([name]) => element.attribute(name) === null);
    if (kept.length < entries.length) {
      const text = `gives values that ${set.id} gives too: the set's values are never used`;
      element.change(text);
    }
    return { ...set, values: Object.fromEntries(kept) };
  });
}

function readOptions(element: CibElement): NameValues {
  const options: Record<string, string> = {};
  const names = element.reading.isOldSchema
    ? [...OPERATION_ATTRIBUTES, REQUIRES]
    : OPERATION_ATTRIBUTES;
  for (const name of names) {
    const text = element.attribute(name);
    if (text !== null) options[name] = normalText(OPERATION_DEFINITIONS.get(name), text);
  }
  return options;
}

function splitParameters(element: CibElement, given: NameValues) {
  const isOption = ([name]: readonly [string, string]): boolean =>
    name === CHECK_LEVEL ||
    (element.reading.isOldSchema && OPTIONS_AMONG_PARAMETERS.includes(name));
  const entries = Object.entries(given);
  return {
    options: Object.fromEntries(entries.filter(isOption)),
    parameters: Object.fromEntries(entries.filter((entry) => !isOption(entry))),
  };
}

/** Milliseconds; null when there is no such option, or, with a note, when it is not a duration. */
function readTime(
  element: CibElement,
  name: "interval" | "timeout",
  text: string | null,
): number | null {
  if (text === null) return null;
  const milliseconds = readIntervalText(text);
  if (milliseconds === null) {
    const isMonitor = element.attribute("name") === "monitor";
    const repeated = isMonitor ? "the resource is not monitored by it" : "it is not repeated";
    const outcome = name === "interval" ? repeated : "the default timeout applies";
    element.drop(`${name}="${text}" is not a duration: ${outcome}`);
  }
  return milliseconds;
}
