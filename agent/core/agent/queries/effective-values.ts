/** Resources and nodes as the scheduler sees them: their values, and the instances of clones. */

import { type Instant, rememberFor } from "../../../../base/index.ts";
import { findUnwrittenValues } from "../../../../migrations/index.ts";
import { readScore } from "../../configuration/index.ts";
import {
  type Cib,
  type Clone,
  INFINITY_SCORE,
  listPrimitives,
  type NameValues,
  type NodeName,
  type Primitive,
  primitivesOf,
  type ResourceId,
  readProperty,
  withContents,
  withoutNumber,
} from "../../model/index.ts";
import { metaAt, propertiesAt, settingsOfClone, type Viewpoint } from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";

// Values of the configuration as the scheduler reads them: with templates, parents, defaults and
// rules. The plain members of a resource are not enough: an address whose `ip` comes from one of
// those would not be asked for before a takeover.

/** The configuration as it applies to a node, by default this one. */
export function viewOf(
  state: AgentState,
  now: Instant,
  node: NodeName = state.identity.local.name,
): Viewpoint {
  const { cib, dc, identity, localHistory, peerHistory, wallAheadMs } = state;
  const { attributes: transient } = node === identity.local.name ? localHistory : peerHistory;
  return { cib, node, isDc: dc === node, transient, wallMs: now + wallAheadMs };
}

/** The same for this node, for a caller that has the wall clock only. */
export function viewAt(state: AgentState, wallMs: number): Viewpoint {
  return viewOf(state, wallMs - state.wallAheadMs);
}

/** The cluster properties that are in force now, after their rules. */
export function propertiesOf({ cib, wallAheadMs }: AgentState, now: Instant): NameValues {
  const [values, unwritten] = [propertiesAt(cib, now + wallAheadMs), unwrittenOf(cib)];
  // Each step asks many times, and nearly no configuration has such values.
  return Object.keys(unwritten).length === 0 ? values : { ...unwritten, ...values };
}

const unwrittenOf = rememberFor(findUnwrittenValues);

/** True when the property `auto-recovery` is on. */
export function isAutoRecovering(state: AgentState, now: Instant): boolean {
  return readProperty(propertiesOf(state, now), "auto-recovery");
}

/** The meta attributes that apply now to a primitive, or to an instance of it. */
export function metaOf({ cib, wallAheadMs }: AgentState, id: ResourceId, now: Instant): NameValues {
  return metaAt(cib, findPrimitive(cib, id)?.id ?? id, now + wallAheadMs);
}

/** Number of failures that ban a resource from a node; 0 and infinity: no number does. */
export function migrationThreshold(state: AgentState, id: ResourceId, now: Instant): number {
  return readScore(metaOf(state, id, now), "migration-threshold", INFINITY_SCORE);
}

/** The attributes of a node: transient ones take precedence over configured ones. */
export function nodeAttributes(state: AgentState, name: NodeName): NameValues {
  const { localHistory, peerHistory, identity, cib } = state;
  const history = name === identity.local.name ? localHistory : peerHistory;
  const configured = cib.nodes.find((node) => node.name === name)?.attributes ?? {};
  return { ...configured, ...history.attributes };
}

// Finds the ids by which a node knows resources. The instances of an anonymous clone are all the
// same, and a node has at most one: it is known by the id of the primitive. Those of a unique clone
// are `ID:N`.

/** The facts about a clone that the nodes need in order to run its instances. */
export interface CloneFacts {
  readonly clone: Clone;
  /** Instances differ, so each has an id of its own. */
  readonly isUnique: boolean;
  readonly isPromotable: boolean;
  /** Most instances that there may be in all. */
  readonly instancesMax: number;
  /** Most instances that may be promoted at a time. */
  readonly promotedMax: number;
}

/** The primitive that an id belongs to, with or without the number of an instance. */
export function findPrimitive(cib: Cib, id: ResourceId): Primitive | null {
  const byId = primitivesById(cib);
  return byId.get(id) ?? byId.get(withoutNumber(id)) ?? null;
}

const primitivesById = rememberFor(
  (cib: Cib) => new Map(listPrimitives(cib).map((one) => [one.id, one])),
);

/** The clone that holds a primitive; null: it is in none. */
export function cloneOf(cib: Cib, primitive: ResourceId): CloneFacts | null {
  const clone = clonesByPrimitive(cib).get(primitive);
  return clone === undefined ? null : describeClone(cib, clone);
}

const clonesByPrimitive = rememberFor(({ resources }: Cib) => {
  const clones = resources.filter((entry) => entry.kind === "clone");
  return new Map(
    clones.flatMap((clone) => primitivesOf(clone).map(({ id }) => [id, clone] as const)),
  );
});

/** The ids by which nodes know a primitive: its own, or those of the instances. */
export function instanceIds(cib: Cib, { id }: Primitive): readonly ResourceId[] {
  const facts = cloneOf(cib, id);
  if (facts === null || !facts.isUnique) return [id];
  return Array.from({ length: facts.instancesMax }, (_, number) => `${id}:${number}`);
}

/** True when the resource may be active on every node at the same time. */
export function isAnonymousInstance(cib: Cib, id: ResourceId): boolean {
  const facts = cloneOf(cib, id);
  return facts !== null && !facts.isUnique;
}

/** True when every node may have an instance: then only the promoted role can be in conflict. */
export function isForEveryNode(cib: Cib, id: ResourceId): boolean {
  const facts = cloneOf(cib, id);
  return facts !== null && !facts.isUnique && facts.instancesMax >= cib.nodes.length;
}

/** The ids of the primitives that an id stands for, as nodes know them; [] when it is unknown. */
export function expandResource(cib: Cib, id: ResourceId): readonly ResourceId[] {
  for (const resource of cib.resources) {
    const isInner = resource.kind === "clone" && resource.child.id === id;
    if (resource.id === id || isInner) {
      return primitivesOf(resource).flatMap((primitive) => instanceIds(cib, primitive));
    }
  }
  const primitive = findPrimitive(cib, id);
  if (primitive === null) return [];
  const ids = instanceIds(cib, primitive);
  // The number of an anonymous instance means nothing: all of them are meant.
  return ids.includes(id) ? [id] : ids;
}

function describeClone(cib: Cib, clone: Clone): CloneFacts {
  const { isUnique, isPromotable, promotedMax, max } = settingsOfClone(cib, clone);
  return { clone, isUnique, isPromotable, promotedMax, instancesMax: max };
}

/**
 * True for a resource with a copy on each node that is not colocated with another resource. Such a
 * copy has to start even where the address is absent.
 */
export function runsEverywhere(cib: Cib, id: ResourceId): boolean {
  const clone = cib.resources.find(
    (one) => one.kind === "clone" && withContents(one).some((part) => part.id === id),
  );
  if (clone?.kind !== "clone" || settingsOfClone(cib, clone).max === 1) return false;
  const ids = withContents(clone).map((part) => part.id);
  return !cib.constraints.some((one) => {
    if (one.kind === "colocationSets") {
      return one.sets.some(({ resources }) => resources.some((each) => ids.includes(each)));
    }
    return one.kind === "colocation" && one.score >= INFINITY_SCORE && ids.includes(one.resource);
  });
}
