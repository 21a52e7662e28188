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
import {
  META_NAMES,
  OLD_META_NAMES,
  OLD_PROPERTY_NAMES,
  PROPERTY_NAMES,
  type Renamings,
  renameValue,
} from "./old-names.ts";
import { readConstraint } from "./read-constraints.ts";
import { readResources } from "./read-resources.ts";
import {
  byName,
  META_DEFINITIONS,
  normalText,
  OPERATION_DEFINITIONS,
  PROPERTY_DEFINITIONS,
  readPlainValues,
  readValues,
  type ValueReading,
} from "./read-values.ts";
import { type CibElement, readWholeNumber, withoutEmpty } from "./reading.ts";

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

export function readConfiguration(root: CibElement): Configuration {
  const section = root.section("configuration");
  noteSections(section);
  const nodes = section.section("nodes").all("node").flatMap(readNode);
  const options = readOptions(section);
  const { templates, resources } = readResources(section.section("resources"));
  const tags = section.section("tags").all("tag").map(readTag);
  const fencingLevels = section.section("fencing-topology").all("fencing-level").flatMap(readLevel);
  const alerts = section.section("alerts").all("alert").map(readAlert);
  return {
    nodes,
    cib: {
      version: {
        adminEpoch: readWholeNumber(root.attribute("admin_epoch")),
        epoch: readWholeNumber(root.attribute("epoch")),
        numUpdates: readWholeNumber(root.attribute("num_updates")),
      },
      lineage: [],
      lastChange: {
        atWallMs: readChangeTime(root.attribute("cib-last-written")),
        by: root.attribute("update-user") ?? "",
      },
      ...options,
      nodes: nodes.map(({ node }) => node),
      ...withoutEmpty({ templates }),
      resources,
      constraints: section.section("constraints").children.flatMap(readConstraint),
      ...withoutEmpty({ tags, fencingLevels, alerts }),
    },
  };
}

function noteSections(section: CibElement): void {
  for (const child of section.children) {
    const content = SECTIONS.get(child.name);
    if (content !== undefined) {
      noteContents(child, content, section.child(child.name) === child);
    } else if (child.name === "acls") {
      for (const each of child.children) each.outOfScope("access lists are not supported");
    } else child.drop("is not a section of a CIB");
  }
}

function noteContents(section: CibElement, content: string | null, isFirst: boolean): void {
  for (const each of section.children) {
    const isRead = isFirst && (content === null || each.name === content);
    const place = isFirst ? section.name : `a second ${section.name}`;
    if (!isRead) each.drop(`does not belong in ${place}`);
  }
}

function readOptions(section: CibElement) {
  const names = section.reading.isOldSchema ? OLD_PROPERTY_NAMES : PROPERTY_NAMES;
  const read = (name: string, how: ValueReading) => readValues(section.section(name), how);
  const properties = read("crm_config", {
    name: "cluster_property_set",
    renamings: new Map([...names].filter(([, { moveTo }]) => moveTo === undefined)),
    definitions: PROPERTY_DEFINITIONS,
    firstId: FIRST_PROPERTIES,
  });
  const resourceDefaults = read("rsc_defaults", {
    name: "meta_attributes",
    renamings: section.reading.isOldSchema ? OLD_META_NAMES : META_NAMES,
    definitions: META_DEFINITIONS,
  });
  const operationDefaults = read("op_defaults", {
    name: "meta_attributes",
    definitions: OPERATION_DEFINITIONS,
  });
  const moved = splitMoved(section.section("crm_config"), properties.values, names);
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
function splitMoved(section: CibElement, given: NameValues, names: Renamings) {
  const properties = new Map<string, string>();
  const resourceDefaults = new Map<string, string>();
  const operationDefaults = new Map<string, string>();
  for (const [name, value] of Object.entries(given)) {
    const renaming = names.get(name);
    if (renaming?.moveTo === undefined) {
      properties.set(name, value);
      continue;
    }
    const isForResources = renaming.moveTo === "resourceDefaults";
    const definitions = isForResources ? META_DEFINITIONS : OPERATION_DEFINITIONS;
    const defaults = isForResources ? resourceDefaults : operationDefaults;
    const kind = isForResources ? "resource default" : "operation default";
    const { value: now, text } = renameValue(renaming, value, kind);
    if (now !== null) {
      defaults.set(renaming.name, normalText(definitions.get(renaming.name), now));
    }
    section.note(now === null ? "dropped" : "changed", `cluster property ${name}`, text);
  }
  return {
    properties: Object.fromEntries(properties),
    resourceDefaults: Object.fromEntries(resourceDefaults),
    operationDefaults: Object.fromEntries(operationDefaults),
  };
}

function readNode(element: CibElement): readonly ConfiguredNode[] {
  element.noteUnread(NODE);
  const id = element.id;
  const type = element.attribute("type")?.toLowerCase() ?? "member";
  if (type === "remote" || type === "ping") return element.outOfScope(`is a ${type} node`);
  const attributes = readValues(element, { name: "instance_attributes" });
  const utilization = readValues(element, { name: "utilization" });
  const score = element.score;
  const node: CibNode = {
    name: element.attribute("uname") ?? id,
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

function readTag(element: CibElement): Tag {
  element.noteUnread(TAG);
  return { id: element.id, members: element.all("obj_ref").map(({ id }) => id) };
}

function readLevel(element: CibElement): readonly FencingLevel[] {
  element.noteUnread({ attributes: LEVEL });
  const target = readLevelTarget(element);
  if (target === null) return element.drop("names no target");
  const index = readWholeNumber(element.attribute("index"));
  const devices = element.attribute("devices")?.match(/[^\s,]+/g) ?? [];
  return [{ id: element.id, target, index, devices }];
}

function readLevelTarget(element: CibElement): FencingLevel["target"] | null {
  const node = element.attribute("target");
  if (node !== null) return { kind: "node", node };
  const pattern = element.attribute("target-pattern");
  if (pattern !== null) return { kind: "pattern", pattern };
  const attribute = element.attribute("target-attribute");
  if (attribute === null) return null;
  return { kind: "attribute", attribute, value: element.attribute("target-value") ?? "" };
}

// Written as `Wed Jul  1 10:00:00 2026`, without a zone.
function readChangeTime(text: string | null): number {
  const time = text === null ? Number.NaN : Date.parse(`${text} UTC`);
  return Number.isNaN(time) ? 0 : time;
}

function readAlert(element: CibElement): Alert {
  element.noteUnread(ALERT);
  return {
    ...readSettings(element),
    path: element.attribute("path") ?? "",
    ...readSelect(element.section("select")),
    recipients: element.all("recipient").map((each) => {
      each.noteUnread(RECIPIENT);
      return { ...readSettings(each), value: each.attribute("value") ?? "" };
    }),
  };
}

function readSettings(element: CibElement): Omit<AlertRecipient, "value"> {
  const description = element.attribute("description");
  const given = readPlainValues(element, { name: "meta_attributes", definitions: META });
  const meta = Object.entries(given).filter(([name]) => {
    const text = `${name} is not a meta attribute of alerts`;
    if (!META.has(name)) element.drop(text);
    return META.has(name);
  });
  return {
    id: element.id,
    ...(description === null ? {} : { description }),
    options: readPlainValues(element, { name: "instance_attributes" }),
    meta: Object.fromEntries(meta),
  };
}

function readSelect(element: CibElement): Pick<Alert, "select" | "attributes"> {
  if (element.children.length === 0) return {};
  element.noteUnread(SELECT);
  const select = ALERT_SUBJECTS.filter((subject) => element.child(`select_${subject}`) !== null);
  const named = element.section("select_attributes").all("attribute");
  const attributes = named.map((each) => each.attribute("name") ?? "");
  return { select, ...withoutEmpty({ attributes }) };
}
