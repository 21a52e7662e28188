/** The things that the cluster runs: primitives, groups, clones and templates. */
import { VALUE_SETS } from "./rule.ts";
import {
  attribute,
  COUNT,
  kind,
  list,
  nullable,
  object,
  oneOf,
  optional,
  type Shape,
  TEXT,
  VALUES,
  type ValueOf,
} from "./shape.ts";

/** The shape of names of agents. */
export const RESOURCE_AGENT_NAME = object({
  standard: attribute("class", TEXT),
  provider: attribute("provider", nullable(TEXT)),
  type: attribute("type", TEXT),
});

/** Names a kind of resource: `ocf:heartbeat:IPaddr2`, `systemd:haproxy` (provider null). */
export interface ResourceAgentName extends ValueOf<typeof RESOURCE_AGENT_NAME> {}

export const OPERATION = object({
  id: TEXT,
  name: TEXT,
  intervalMs: COUNT,
  timeoutMs: nullable(COUNT),
  /** `on-fail`, `role`, `enabled`, `record-pending`, `OCF_CHECK_LEVEL` and the like. */
  options: VALUES,
  optionSets: optional(VALUE_SETS),
  /** Parameters of the agent for this operation alone. */
  parameters: optional(VALUES),
});

/** One configured operation of a primitive. Times are in milliseconds; null means the default. */
export interface OperationDefinition extends ValueOf<typeof OPERATION> {}

/** A note for people. */
export const DESCRIPTION = { description: attribute("description", optional(TEXT)) };

const SETTINGS = {
  id: TEXT,
  ...DESCRIPTION,
  agent: RESOURCE_AGENT_NAME,
  parameters: VALUES,
  parameterSets: optional(VALUE_SETS),
  meta: VALUES,
  metaSets: optional(VALUE_SETS),
  operations: list<OperationDefinition>(OPERATION),
  /** Amounts that it needs of each capacity that nodes declare; whole numbers. */
  utilization: optional(VALUES),
  utilizationSets: optional(VALUE_SETS),
};

/** The shape of templates. */
export const TEMPLATE = object(SETTINGS);

/** Settings that primitives of one kind share. A template runs nothing itself. */
export interface ResourceTemplate extends ValueOf<typeof TEMPLATE> {}

const PRIMITIVE = kind("primitive", {
  ...SETTINGS,
  /** Id of the template that supplies the settings that this primitive leaves out. */
  template: attribute("template", optional(TEXT)),
});

/** A resource that one agent runs, on one node at a time. */
export interface Primitive extends ValueOf<typeof PRIMITIVE> {}

const COLLECTIVE = {
  id: TEXT,
  ...DESCRIPTION,
  meta: VALUES,
  metaSets: optional(VALUE_SETS),
  /** Parameters that every member gets, unless it names its own. */
  parameters: optional(VALUES),
};

const GROUP = kind("group", { ...COLLECTIVE, members: list<Primitive>(PRIMITIVE) });

/** Primitives that run together on one node and start in list order. */
export interface Group extends ValueOf<typeof GROUP> {}

const CHILD: Shape<Primitive | Group> = oneOf(PRIMITIVE, GROUP);
const CLONE = kind("clone", { ...COLLECTIVE, child: CHILD });

/**
 * A primitive or group that runs as several instances, one a node unless `clone-node-max` says
 * otherwise; with the meta attribute `promotable` some of them take the role Promoted.
 */
export interface Clone extends ValueOf<typeof CLONE> {}

/** Anything that the configuration can run. */
export type Resource = Primitive | Group | Clone;

/** The shape of resources. */
export const RESOURCE: Shape<Resource> = oneOf(PRIMITIVE, GROUP, CLONE);

/** The primitives of one resource in definition order: itself, or what it contains. */
export function primitivesOf(resource: Resource): readonly Primitive[] {
  switch (resource.kind) {
    case "primitive":
      return [resource];
    case "group":
      return resource.members;
    case "clone":
      return primitivesOf(resource.child);
  }
}

/** The resource and everything in it, from the outside in. */
export function withContents(resource: Resource): readonly Resource[] {
  switch (resource.kind) {
    case "primitive":
      return [resource];
    case "group":
      return [resource, ...resource.members];
    case "clone":
      return [resource, ...withContents(resource.child)];
  }
}

/** Full text name of an agent: `ocf:heartbeat:apache` or `systemd:haproxy`. */
export function renderResourceAgentName(agent: ResourceAgentName): string {
  return [agent.standard, agent.provider, agent.type].filter((part) => part !== null).join(":");
}
