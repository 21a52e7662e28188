/** The replicated configuration. */
import { rememberFor } from "../../../../base/index.ts";
import type { NodeName } from "../names.ts";
import { ALERT, type Alert } from "./alert.ts";
import { CONSTRAINT } from "./constraint.ts";
import { type Primitive, primitivesOf, RESOURCE, TEMPLATE } from "./resource.ts";
import { VALUE_SETS } from "./rule.ts";
import {
  COUNT,
  INTEGER,
  kind,
  list,
  nullable,
  object,
  oneOf,
  optional,
  TEXT,
  VALUES,
  type ValueOf,
} from "./shape.ts";

/** Most ancestors that a CIB remembers. */
export const LINEAGE_MAX = 64;

const VERSION = object({ adminEpoch: COUNT, epoch: COUNT, numUpdates: COUNT });

/** Version of the configuration; compared in the order of its members. */
export interface CibVersion extends ValueOf<typeof VERSION> {}

/** The shape of a stamp. */
export const STAMP = object({ version: VERSION, digest: TEXT });

/** Names one content of the CIB: equal versions with different digests have diverged. */
export interface CibStamp extends ValueOf<typeof STAMP> {}

const NODE = object({
  name: TEXT,
  /** The value that rules know as `#id`; absent: the name. */
  id: optional(TEXT),
  attributes: VALUES,
  attributeSets: optional(VALUE_SETS),
  /** Capacities that resources use up; whole numbers. */
  utilization: optional(VALUES),
  utilizationSets: optional(VALUE_SETS),
  /** Score that the node has for every resource; absent: 0. */
  score: optional(INTEGER),
});

/** A node's permanent attributes; `standby` and `maintenance` are attributes, `on` or absent. */
export interface CibNode extends ValueOf<typeof NODE> {}

const TAG = object({ id: TEXT, members: list(TEXT) });

/** A name for several ids; constraints may use it. */
export interface Tag extends ValueOf<typeof TAG> {}

export const FENCING_TARGET = oneOf(
  kind("node", { node: TEXT }),
  kind("pattern", { pattern: TEXT }),
  kind("attribute", { attribute: TEXT, value: TEXT }),
);

const FENCING_LEVEL = object({
  id: TEXT,
  target: FENCING_TARGET,
  index: COUNT,
  devices: list(TEXT),
});

/** Devices that together fence a target; the levels of a target are tried by rising index. */
export interface FencingLevel extends ValueOf<typeof FENCING_LEVEL> {}

const LAST_CHANGE = object({
  /** Wall-clock milliseconds since 1970; never used to decide. */
  atWallMs: COUNT,
  by: TEXT,
});

/** Time and author of the last change of the configuration, for people. */
export interface LastChange extends ValueOf<typeof LAST_CHANGE> {}

/** The shape of the whole configuration. */
export const CIB = object({
  version: VERSION,
  /** Stamps of the contents that this one descends from, newest first. */
  lineage: list<CibStamp>(STAMP, LINEAGE_MAX),
  lastChange: LAST_CHANGE,
  properties: VALUES,
  propertySets: optional(VALUE_SETS),
  resourceDefaults: VALUES,
  resourceDefaultSets: optional(VALUE_SETS),
  operationDefaults: VALUES,
  operationDefaultSets: optional(VALUE_SETS),
  nodes: list<CibNode>(NODE),
  templates: optional(list(TEMPLATE)),
  resources: list(RESOURCE),
  constraints: list(CONSTRAINT),
  tags: optional(list<Tag>(TAG)),
  fencingLevels: optional(list<FencingLevel>(FENCING_LEVEL)),
  alerts: optional(list<Alert>(ALERT)),
});

/** The replicated configuration. */
export interface Cib extends ValueOf<typeof CIB> {}

/**
 * Maximum number of instances of one clone (`clone-max`). Each instance is compared with every
 * other, so planning more would take minutes. Changes that ask for more are refused; for a
 * configuration that was made elsewhere, the scheduler uses only this many.
 */
export const CLONE_INSTANCES_MAX = 1000;

/** A CIB that holds only its nodes, older than any that was ever changed. */
export function emptyCib(nodes: readonly NodeName[]): Cib {
  return {
    version: { adminEpoch: 0, epoch: 0, numUpdates: 0 },
    lineage: [],
    lastChange: { atWallMs: 0, by: "" },
    properties: {},
    resourceDefaults: {},
    operationDefaults: {},
    nodes: nodes.map((name) => ({ name, attributes: {} })),
    resources: [],
    constraints: [],
  };
}

/** The CIB with the named properties unset. */
export function withoutProperties(cib: Cib, names: readonly string[]): Cib {
  const left = Object.entries(cib.properties).filter(([name]) => !names.includes(name));
  return { ...cib, properties: Object.fromEntries(left) };
}

/**
 * Orders two CIB versions: negative if `a` is older, positive if newer, 0 if they are the same.
 * The same version may hide different content after a split: callers compare the digests too.
 */
export function compareCibVersion(a: CibVersion, b: CibVersion): number {
  return a.adminEpoch - b.adminEpoch || a.epoch - b.epoch || a.numUpdates - b.numUpdates;
}

/** Text form of a CIB version, `0.12.3`, as Pacemaker prints it. */
export function renderCibVersion(version: CibVersion): string {
  return `${version.adminEpoch}.${version.epoch}.${version.numUpdates}`;
}

/** All primitives of the CIB in definition order, members of groups included. */
export function listPrimitives(cib: Cib): readonly Primitive[] {
  return primitivesIn(cib.resources);
}

const primitivesIn = rememberFor((resources: Cib["resources"]) => resources.flatMap(primitivesOf));

// Notes that are kept beside a configuration, on the disks and in messages.

const UNCONFIRMED = object({
  /** The configuration without them, but with what others changed meanwhile. */
  without: CIB,
  /** The commands that were typed, oldest first. */
  commands: list(TEXT),
  /** The time allowed for the confirmation, and its deadline by the clock of the DC. */
  withinMs: COUNT,
  untilWallMs: COUNT,
  /** The deadline as shown to the user, by the clock of their host. */
  until: TEXT,
});

/** Changes that the cluster rolls back unless somebody confirms them in time. */
export interface Unconfirmed extends ValueOf<typeof UNCONFIRMED> {}

/** The shape of the notes. */
export const CIB_NOTES = object({
  /** The command that made this configuration, without secrets; "": it is not known. */
  command: TEXT,
  unconfirmed: nullable<Unconfirmed>(UNCONFIRMED),
});

/** Notes beside a configuration. */
export interface CibNotes extends ValueOf<typeof CIB_NOTES> {}

/** Empty notes: no known command, and no change that waits for a confirmation. */
export const NO_NOTES: CibNotes = { command: "", unconfirmed: null };
