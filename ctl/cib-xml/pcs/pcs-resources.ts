import { attributesOf } from "../../../agent/core/configuration/index.ts";
import {
  type Clone,
  type Group,
  type OperationDefinition,
  type Primitive,
  primitivesOf,
  type Resource,
  renderResourceAgentName,
} from "../../../agent/core/model/index.ts";
import { CHECK_LEVEL, OPERATION_ATTRIBUTES } from "../operation-attributes.ts";
import { writeInterval } from "../write/write-values.ts";
import { allOrNull, assignments } from "./pcs-words.ts";

/** Commands, each a list of words after `pcs -f FILE`. */
export type Commands = readonly (readonly string[])[];

const STANDARDS: readonly string[] = ["ocf", "systemd", "lsb", "service", "stonith"];

/** Options that can follow an operation on pcs's command line. */
const OPERATION_OPTIONS: readonly string[] = [...OPERATION_ATTRIBUTES, CHECK_LEVEL];

/** The commands for a resource and its contents; null when pcs cannot express a part of it. */
export function resourceCommands(resource: Resource): Commands | null {
  switch (resource.kind) {
    case "primitive":
      return primitiveCommands(resource);
    case "group":
      return groupCommands(resource);
    case "clone":
      return cloneCommands(resource);
  }
}

// pcs clones a group only where its agents are installed, so that is left to XML.
function cloneCommands(clone: Clone): Commands | null {
  const { id, child, meta, metaSets, parameters } = clone;
  const options = assignments(meta);
  if (child.kind === "group" || options === null) return null;
  if (hasAny(metaSets, parameters) || hasAttribute(clone) || hasDevice(clone)) return null;
  return primitiveCommands(child, ["clone", id, ...options]);
}

function groupCommands(group: Group): Commands | null {
  const { id, meta, metaSets, parameters, members } = group;
  const inner = allOrNull(members.map((member) => primitiveCommands(member)));
  const options = assignments(meta);
  if (inner === null || options === null || hasAny(metaSets, parameters)) return null;
  if (hasAttribute(group) || hasDevice(group)) return null;
  return [
    ...inner.flat(),
    ["resource", "group", "add", id, ...members.map((member) => member.id)],
    ...(options.length === 0 ? [] : [["resource", "meta", id, ...options]]),
  ];
}

/** Commands for a primitive; `more` are the words that make a clone of it. */
function primitiveCommands(primitive: Primitive, more: readonly string[] = []): Commands | null {
  const { id, agent, operations, parameterSets, metaSets } = primitive;
  const parameters = assignments(primitive.parameters);
  const meta = assignments(primitive.meta);
  const capacities = assignments(primitive.utilization ?? {});
  const words = allOrNull(operations.map(operationWords));
  if (hasAttribute(primitive) || !STANDARDS.includes(agent.standard)) return null;
  if (parameters === null || meta === null || capacities === null || words === null) return null;
  if (hasAny(parameterSets, metaSets, primitive.utilizationSets)) return null;
  if (hasRepeatedInterval(operations)) return null;
  const hasMonitor = operations.some(({ name }) => name === "monitor");
  // pcs adds its own monitor if none is given, so a spare one is given here and deleted afterwards.
  const spare = hasMonitor ? [] : [`${id}-spare-monitor`];
  const isDevice = agent.standard === "stonith";
  const name = isDevice ? agent.type : renderResourceAgentName(agent);
  return [
    [
      isDevice ? "stonith" : "resource",
      "create",
      id,
      name,
      ...parameters,
      ...words.flatMap((each) => ["op", ...each]),
      ...spare.flatMap((each) => ["op", "monitor", "interval=60s", `id=${each}`]),
      ...(meta.length === 0 ? [] : ["meta", ...meta]),
      ...more,
      "--force",
      ...(isDevice ? [] : ["--no-default-ops"]),
    ],
    ...spare.map((each) => ["resource", "op", "delete", each]),
    ...(capacities.length === 0 ? [] : [["resource", "utilization", id, ...capacities]]),
  ];
}

function operationWords(operation: OperationDefinition): readonly string[] | null {
  const { id, name, intervalMs, timeoutMs, options, optionSets, parameters } = operation;
  if (hasAny(optionSets, parameters)) return null;
  if (Object.keys(options).some((option) => !OPERATION_OPTIONS.includes(option))) return null;
  const words = assignments(options);
  if (words === null) return null;
  const timeout = timeoutMs === null ? [] : [`timeout=${writeInterval(timeoutMs)}`];
  return [name, `interval=${writeInterval(intervalMs)}`, ...timeout, ...words, `id=${id}`];
}

// pcs can show XML attributes such as `template`, but cannot set them.
function hasAttribute(resource: Resource): boolean {
  return Object.keys(attributesOf(resource.kind, resource)).length > 0;
}

// pcs refuses fence devices in groups and clones.
function hasDevice(resource: Resource): boolean {
  return primitivesOf(resource).some(({ agent }) => agent.standard === "stonith");
}

// pcs refuses two operations with the same name and interval, even if their roles differ.
function hasRepeatedInterval(operations: readonly OperationDefinition[]): boolean {
  const keys = operations.map(({ name, intervalMs }) => `${name} ${intervalMs}`);
  return new Set(keys).size < keys.length;
}

/** True when one of these lists or records has an entry. */
function hasAny(...collections: readonly (object | undefined)[]): boolean {
  return collections.some((each = {}) => Object.keys(each).length > 0);
}
