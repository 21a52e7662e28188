import { ALERT_META } from "../../../agent/core/configuration/index.ts";
import {
  ALERT_SUBJECTS,
  type Alert,
  type AlertRecipient,
  type Cib,
  type CibNode,
  type FencingLevel,
  type NameValues,
  type Tag,
  type ValueSet,
} from "../../../agent/core/model/index.ts";
import { parseBoolean } from "../../../base/index.ts";
import { attributeOf, childOf, childrenOf, type XmlElement } from "../xml-document.ts";
import {
  META_NAMES,
  OLD_META_NAMES,
  OLD_PROPERTY_NAMES,
  PROPERTY_NAMES,
  type Renamings,
  renameValue,
} from "./old-names.ts";
import { readConstraints } from "./read-constraints.ts";
import { readResources } from "./read-resources.ts";
import { readWholeNumber } from "./read-scalars.ts";
import {
  byName,
  META_DEFINITIONS,
  normalText,
  OPERATION_DEFINITIONS,
  PROPERTY_DEFINITIONS,
  readPlainValues,
  readValues,
  type ValueReading,
  type Values,
} from "./read-values.ts";
import {
  idOf,
  note,
  noteDropped,
  noteOutOfScope,
  noteUnread,
  type Reading,
  scoreOf,
  withoutEmpty,
} from "./reading.ts";

export interface ConfiguredNode {
  readonly id: string;
  readonly node: CibNode;
}

/** Contents of the configuration section and of the root element's attributes. */
export interface Configuration {
  readonly cib: Cib;
  readonly nodes: readonly ConfiguredNode[];
}

/** The element that each section holds; null: several kinds, which its reader checks. */
const SECTIONS: ReadonlyMap<string, string | null> = new Map([
  ["crm_config", "cluster_property_set"],
  ["nodes", "node"],
  ["resources", null],
  ["constraints", null],
  ["rsc_defaults", "meta_attributes"],
  ["op_defaults", "meta_attributes"],
  ["fencing-topology", "fencing-level"],
  ["tags", "tag"],
  ["alerts", "alert"],
]);

const TAG = { attributes: ["id"], children: ["obj_ref"] };

const NODE = {
  attributes: ["id", "uname", "type", "score"],
  children: ["instance_attributes", "utilization"],
};

const LEVEL = [
  "id",
  "index",
  "devices",
  "target",
  "target-pattern",
  "target-attribute",
  "target-value",
];

/** The set of properties that takes precedence over all others. */
const FIRST_PROPERTIES = "cib-bootstrap-options";

/** Node attributes that are either `on` or absent in the model. */
const SWITCHES = ["standby", "maintenance"] as const;

const VALUE_SETS = ["instance_attributes", "meta_attributes"];
const ALERT = {
  attributes: ["id", "description", "path"],
  children: [...VALUE_SETS, "select", "recipient"],
};
const RECIPIENT = {
  attributes: ["id", "description", "value"],
  children: VALUE_SETS,
};
const SELECT = {
  attributes: [],
  children: ALERT_SUBJECTS.map((subject) => `select_${subject}`),
};
const META = byName(ALERT_META);

export function readConfiguration(reading: Reading, root: XmlElement): Configuration {
  const section = childOf(root, "configuration");
  noteSections(reading, section);
  const nodes = childrenOf(childOf(section, "nodes"), "node").flatMap((element) =>
    readNode(reading, element),
  );
  const options = readOptions(reading, section);
  const { templates, resources } = readResources(reading, childOf(section, "resources"));
  const tags = childrenOf(childOf(section, "tags"), "tag").map((element) =>
    readTag(reading, element),
  );
  const fencingLevels = readFencingLevels(reading, childOf(section, "fencing-topology"));
  const alerts = readAlerts(reading, childOf(section, "alerts"));
  return {
    nodes,
    cib: {
      version: {
        adminEpoch: readWholeNumber(attributeOf(root, "admin_epoch")),
        epoch: readWholeNumber(attributeOf(root, "epoch")),
        numUpdates: readWholeNumber(attributeOf(root, "num_updates")),
      },
      lineage: [],
      lastChange: {
        atWallMs: readChangeTime(attributeOf(root, "cib-last-written")),
        by: attributeOf(root, "update-user") ?? "",
      },
      ...options,
      nodes: nodes.map(({ node }) => node),
      ...withoutEmpty({ templates }),
      resources,
      constraints: readConstraints(reading, childOf(section, "constraints")),
      ...withoutEmpty({ tags, fencingLevels, alerts }),
    },
  };
}

function noteSections(reading: Reading, section: XmlElement | null): void {
  for (const child of section?.children ?? []) {
    const content = SECTIONS.get(child.name);
    if (content !== undefined) {
      noteContents(reading, child, { content, isFirst: childOf(section, child.name) === child });
    } else if (child.name === "acls") {
      for (const each of child.children)
        noteOutOfScope(reading, each, "access lists are not supported");
    } else noteDropped(reading, child, "is not a section of a CIB");
  }
}

function noteContents(
  reading: Reading,
  section: XmlElement,
  { content, isFirst }: { readonly content: string | null; readonly isFirst: boolean },
): void {
  for (const each of section.children) {
    const isRead = isFirst && (content === null || each.name === content);
    const place = isFirst ? section.name : `a second ${section.name}`;
    if (!isRead) noteDropped(reading, each, `does not belong in ${place}`);
  }
}

type Options = Pick<
  Cib,
  | "properties"
  | "propertySets"
  | "resourceDefaults"
  | "resourceDefaultSets"
  | "operationDefaults"
  | "operationDefaultSets"
>;

function readOptions(reading: Reading, section: XmlElement | null): Options {
  const names = reading.isOldSchema ? OLD_PROPERTY_NAMES : PROPERTY_NAMES;
  const read = (name: string, how: ValueReading): Values => {
    const element = childOf(section, name);
    return element === null ? { values: {}, sets: [] } : readValues(reading, element, how);
  };
  const properties = read("crm_config", {
    name: "cluster_property_set",
    renamings: new Map([...names].filter(([, { moveTo }]) => moveTo === undefined)),
    definitions: PROPERTY_DEFINITIONS,
    firstId: FIRST_PROPERTIES,
  });
  const resourceDefaults = read("rsc_defaults", {
    name: "meta_attributes",
    renamings: reading.isOldSchema ? OLD_META_NAMES : META_NAMES,
    definitions: META_DEFINITIONS,
  });
  const operationDefaults = read("op_defaults", {
    name: "meta_attributes",
    definitions: OPERATION_DEFINITIONS,
  });
  const moved = splitMoved(reading, childOf(section, "crm_config"), {
    properties: properties.values,
    names,
  });
  return {
    properties: moved.properties,
    ...withoutEmpty({ propertySets: properties.sets }),
    resourceDefaults: { ...moved.resourceDefaults, ...resourceDefaults.values },
    ...withoutEmpty({ resourceDefaultSets: resourceDefaults.sets }),
    operationDefaults: { ...moved.operationDefaults, ...operationDefaults.values },
    ...withoutEmpty({ operationDefaultSets: operationDefaults.sets }),
  };
}

/** Moves old properties to the resource or operation defaults that replaced them. */
function splitMoved(
  reading: Reading,
  section: XmlElement | null,
  given: { readonly properties: NameValues; readonly names: Renamings },
): Pick<Options, "properties" | "resourceDefaults" | "operationDefaults"> {
  const properties = new Map<string, string>();
  const resourceDefaults = new Map<string, string>();
  const operationDefaults = new Map<string, string>();
  for (const [name, value] of Object.entries(given.properties)) {
    const renaming = given.names.get(name);
    if (renaming?.moveTo === undefined || section === null) {
      properties.set(name, value);
      continue;
    }
    const isForResources = renaming.moveTo === "resourceDefaults";
    const definitions = isForResources ? META_DEFINITIONS : OPERATION_DEFINITIONS;
    const defaults = isForResources ? resourceDefaults : operationDefaults;
    const kind = isForResources ? "resource default" : "operation default";
    const { value: now, text } = renameValue(renaming, { value, kind });
    if (now !== null) {
      defaults.set(renaming.name, normalText(definitions.get(renaming.name), now));
    }
    const subject = `cluster property ${name}`;
    note(reading, section, { kind: now === null ? "dropped" : "changed", subject, text });
  }
  return {
    properties: Object.fromEntries(properties),
    resourceDefaults: Object.fromEntries(resourceDefaults),
    operationDefaults: Object.fromEntries(operationDefaults),
  };
}

function readNode(reading: Reading, element: XmlElement): readonly ConfiguredNode[] {
  noteUnread(reading, element, NODE);
  const id = idOf(element);
  const type = attributeOf(element, "type")?.toLowerCase() ?? "member";
  if (type === "remote" || type === "ping") {
    noteOutOfScope(reading, element, `is a ${type} node`);
    return [];
  }
  const attributes = readValues(reading, element, { name: "instance_attributes" });
  const utilization = readValues(reading, element, { name: "utilization" });
  const score = scoreOf(element);
  const node: CibNode = {
    name: attributeOf(element, "uname") ?? id,
    ...(id === "" ? {} : { id }),
    attributes: normalSwitches(attributes.values, attributes.sets),
    ...withoutEmpty({ attributeSets: attributes.sets }),
    ...withoutEmpty({ utilization: utilization.values, utilizationSets: utilization.sets }),
    ...(score === 0 ? {} : { score }),
  };
  return [{ id, node }];
}

// An attribute that is off is left out, unless a set with a rule could turn it on.
function normalSwitches(values: NameValues, sets: readonly ValueSet[]): NameValues {
  const normal: Record<string, string> = { ...values };
  for (const name of SWITCHES) {
    const isOn = parseBoolean(normal[name] ?? "");
    if (isOn === null) continue;
    if (isOn) normal[name] = "on";
    else if (sets.some((set) => set.values[name] !== undefined)) normal[name] = "off";
    else delete normal[name];
  }
  return normal;
}

function readTag(reading: Reading, element: XmlElement): Tag {
  noteUnread(reading, element, TAG);
  return { id: idOf(element), members: childrenOf(element, "obj_ref").map(idOf) };
}

function readFencingLevels(reading: Reading, section: XmlElement | null): readonly FencingLevel[] {
  return childrenOf(section, "fencing-level").flatMap((element) => {
    noteUnread(reading, element, { attributes: LEVEL });
    const target = readLevelTarget(element);
    if (target === null) {
      noteDropped(reading, element, "names no target");
      return [];
    }
    const index = readWholeNumber(attributeOf(element, "index"));
    const devices = attributeOf(element, "devices")?.match(/[^\s,]+/g) ?? [];
    return [{ id: idOf(element), target, index, devices }];
  });
}

function readLevelTarget(element: XmlElement): FencingLevel["target"] | null {
  const node = attributeOf(element, "target");
  if (node !== null) return { kind: "node", node };
  const pattern = attributeOf(element, "target-pattern");
  if (pattern !== null) return { kind: "pattern", pattern };
  const attribute = attributeOf(element, "target-attribute");
  if (attribute === null) return null;
  return { kind: "attribute", attribute, value: attributeOf(element, "target-value") ?? "" };
}

// Written as `Wed Jul  1 10:00:00 2026`, without a zone.
function readChangeTime(text: string | null): number {
  const time = text === null ? Number.NaN : Date.parse(`${text} UTC`);
  return Number.isNaN(time) ? 0 : time;
}

function readAlerts(reading: Reading, section: XmlElement | null): readonly Alert[] {
  return childrenOf(section, "alert").map((element) => {
    noteUnread(reading, element, ALERT);
    return {
      ...readSettings(reading, element),
      path: attributeOf(element, "path") ?? "",
      ...readSelect(reading, childOf(element, "select")),
      recipients: childrenOf(element, "recipient").map((each) => {
        noteUnread(reading, each, RECIPIENT);
        return { ...readSettings(reading, each), value: attributeOf(each, "value") ?? "" };
      }),
    };
  });
}

function readSettings(reading: Reading, element: XmlElement): Omit<AlertRecipient, "value"> {
  const description = attributeOf(element, "description");
  const given = readPlainValues(reading, element, { name: "meta_attributes", definitions: META });
  const meta = Object.entries(given).filter(([name]) => {
    const text = `${name} is not a meta attribute of alerts`;
    if (!META.has(name)) noteDropped(reading, element, text);
    return META.has(name);
  });
  return {
    id: idOf(element),
    ...(description === null ? {} : { description }),
    options: readPlainValues(reading, element, { name: "instance_attributes" }),
    meta: Object.fromEntries(meta),
  };
}

function readSelect(
  reading: Reading,
  element: XmlElement | null,
): Pick<Alert, "select" | "attributes"> {
  if (element === null || element.children.length === 0) return {};
  noteUnread(reading, element, SELECT);
  const select = ALERT_SUBJECTS.filter((subject) => childOf(element, `select_${subject}`) !== null);
  const attributes = childrenOf(childOf(element, "select_attributes"), "attribute").map(
    (each) => attributeOf(each, "name") ?? "",
  );
  return { select, ...withoutEmpty({ attributes }) };
}
