import type { Instant } from "../../../base/index.ts";
import {
  type ActiveRole,
  type ConstraintRole,
  type NodeName,
  primitivesOf,
  type ResourceDiscovery,
  type ResourceId,
  withContents,
  withoutNumber,
} from "../model/index.ts";
import type { Copy, Facts, Failure, Location, Node, Resource } from "./facts.ts";
import { addScores, ROLE, type Role, readRole } from "./score.ts";
import type { Options } from "./values/resource-settings.ts";

// Queries that several phases ask of the facts.

/** The outermost resource that contains this one: its clone, its group or itself. */
export function topOf(resource: Resource): Resource {
  return resource.parent === null ? resource : topOf(resource.parent);
}

/** The resource and those that contain it, from the inside out. */
export function withParents(resource: Resource): readonly Resource[] {
  const { parent } = resource;
  if (parent === null) return [resource];
  return parent.parent === null ? [resource, parent] : [resource, parent, parent.parent];
}

/** The resource and everything inside it, from the outside in. */
export function withChildren(resource: Resource): readonly Resource[] {
  return [resource, ...resource.children.flatMap(withChildren)];
}

/** True when `inner` is `outer`, or inside it at any depth. */
export function isPartOf(inner: Resource, outer: Resource): boolean {
  return inner === outer || (inner.parent !== null && isPartOf(inner.parent, outer));
}

export function primitivesIn(resource: Resource): readonly Resource[] {
  if (resource.kind === "primitive") return [resource];
  return resource.kind === "group" ? resource.children : resource.children.flatMap(primitivesIn);
}

/** A primitive in all instances of its anonymous clone; any other one by itself. */
export function twinsOf(resource: Resource): readonly Resource[] {
  if (resource.isUnique) return [resource];
  return primitivesIn(topOf(resource)).filter(({ baseId }) => baseId === resource.baseId);
}

/** The instance of a clone that a resource is, or belongs to; null: it is in no clone. */
export function instanceOf(resource: Resource): Resource | null {
  if (resource.parent === null) return null;
  return resource.parent.kind === "clone" ? resource : instanceOf(resource.parent);
}

/** The number of an instance: `web:2` is number 2. */
export function instanceNumber({ id }: Resource): number {
  return Number(id.slice(id.lastIndexOf(":") + 1)) || 0;
}

/** True for a promotable clone and for everything inside it. */
export function isPromotable(resource: Resource): boolean {
  return topOf(resource).clone?.isPromotable === true;
}

/** True when lost nodes have to be fenced before it may start elsewhere. */
export function needsFencing({ settings: { requires } }: Resource): boolean {
  return requires === "fencing" || requires === "unfencing";
}

/**
 * The node on which a resource counts as running: the source of a migration under way, otherwise a
 * clean node (unless the resource needs fencing), otherwise the first one.
 */
export function currentNode(resource: Resource): Node | null {
  const { runningOn, migration } = resource;
  if (migration !== null && runningOn.includes(migration.source)) return migration.source;
  return (needsFencing(resource) ? null : runningOn.find(isClean)) ?? runningOn[0] ?? null;
}

/** True for several copies; those on unclean nodes count only if it waits for fencing. */
export function isMultiplyActive(resource: Resource): boolean {
  const { runningOn } = resource;
  return (needsFencing(resource) ? runningOn : runningOn.filter(isClean)).length > 1;
}

/** The only item of a list; null for none and for several. */
export function onlyOf<Item>(items: readonly Item[]): Item | null {
  return items.length === 1 ? (items[0] ?? null) : null;
}

/** The newest failure of a resource on a node. */
export function failureOn(resource: Resource, node: Node | null): Failure | undefined {
  return resource.failures.find((failure) => failure.node === node);
}

/** True when the node answers and need not be fenced. */
export function isClean(node: Node): boolean {
  return node.isOnline && !node.isUnclean;
}

/** True when a node may run resources at all; scores do not matter here. */
export function isAvailable(node: Node): boolean {
  return isClean(node) && !node.isLeaving && !node.isStandby && !node.isInMaintenance;
}

/** True when fencing is on, there is a device, and this partition may decide to use it. */
export function canFence({ options, hasFenceDevice, isQuorate }: Facts, node: Node): boolean {
  if (!options.isFencingEnabled || !hasFenceDevice) return false;
  return isQuorate || options.noQuorumPolicy === "ignore" || node.isOnline;
}

/** The value of `no-quorum-policy` while there is no quorum; `ignore` while there is. */
export function quorumPolicy({ isQuorate, options }: Facts): Options["noQuorumPolicy"] {
  return isQuorate ? "ignore" : options.noQuorumPolicy;
}

export function namesOf(nodes: Iterable<Node>): readonly NodeName[] {
  return [...nodes].map(({ name }) => name);
}

/** The strictest `resource-discovery` among the location constraints of a resource for a node. */
export function discoveryOn(resource: Resource, node: Node): ResourceDiscovery {
  const said = withParents(resource)
    .flatMap(({ locations }) => locations)
    .filter((location) => countsFor(resource, location) && location.scores.has(node))
    .map(({ discovery }) => discovery);
  return (
    (["exclusive", "never"] as const).find((discovery) => said.includes(discovery)) ?? "always"
  );
}

/** A constraint for a role counts only for a resource that is to have that role anyway. */
export function countsFor({ wanted }: Resource, { role }: Location): boolean {
  return role === ROLE.unknown || role === wanted.role;
}

/** True when a resource is probed only on certain nodes, and this is none of them. */
export function isExcluded(resource: Resource, node: Node): boolean {
  const isExclusive = withParents(resource).some(({ locations }) =>
    locations.some(({ discovery }) => discovery === "exclusive"),
  );
  return isExclusive && discoveryOn(resource, node) !== "exclusive";
}

/** A running copy of something promotable is promoted or unpromoted, never just started. */
export function renderRole(resource: Resource, role: Role): ActiveRole {
  if (role === ROLE.promoted) return "Promoted";
  return role === ROLE.unpromoted || isPromotable(resource) ? "Unpromoted" : "Started";
}

/** Values of a node's health attributes, in lower case. */
export function healthValues(attributes: Node["attributes"]): readonly string[] {
  const told = [...attributes].filter(([name]) => name.startsWith("#health"));
  return told.map(([, text]) => text.toLowerCase());
}

/** True when `target-role` asks for less than a resource can have. */
export function isDisabled(resource: Resource): boolean {
  const { targetRole } = resource.settings;
  return targetRole === ROLE.stopped || (targetRole === ROLE.unpromoted && isPromotable(resource));
}

/** Finds what constraints name: resources, tags and templates. */
export interface Targets {
  /** The resource of that id; for something inside a clone the clone. Null: there is none. */
  find(id: ResourceId): Resource | null;
  /** The resources that some ids stand for, with tags and templates replaced by their members. */
  expand(ids: readonly ResourceId[]): readonly Resource[];
}

export function indexTargets({ cib, resources, byId }: Facts): Targets {
  const cloned = new Map<string, Resource>();
  for (const clone of resources.filter(({ kind }) => kind === "clone")) {
    for (const { id } of withContents(clone.definition)) cloned.set(id, clone);
  }
  const find = (id: ResourceId): Resource | null => byId.get(id) ?? cloned.get(id) ?? null;
  const membersOf = (name: string): readonly ResourceId[] => {
    const primitives = resources.flatMap(({ definition }) => primitivesOf(definition));
    const users = primitives.filter(({ template }) => template === name).map(({ id }) => id);
    return users.length > 0 ? users : (cib.tags?.find(({ id }) => id === name)?.members ?? []);
  };
  const expand = (ids: readonly ResourceId[]): readonly Resource[] =>
    ids.flatMap((id) => find(id) ?? membersOf(id).flatMap((member) => find(member) ?? []));
  return { find, expand };
}

/** The rank of a role that a constraint asks for; `Started` asks for nothing. */
export function constraintRole(role: ConstraintRole | null | undefined): Role {
  return role === "Started" ? ROLE.unknown : readRole(role);
}

/** Failures of a resource on a node that have not expired, all operations together. */
export function countFailures(facts: Facts, copy: Copy): number {
  const { count, expiresAt } = sumFailures(copy);
  return expiresAt !== null && facts.now >= expiresAt ? 0 : count;
}

/** True when a history or a failcount under that id is of this resource, or of a twin of it. */
export function isOfResource({ isUnique, id, baseId }: Resource, known: ResourceId): boolean {
  return isUnique ? known === id : withoutNumber(known) === baseId;
}

/** All failures of a resource on a node, and the time at which they expire; null: never. */
export function sumFailures({ resource, node }: Copy): {
  count: number;
  expiresAt: Instant | null;
} {
  const own = node.failcounts.filter((each) => isOfResource(resource, each.resource));
  const count = own.reduce((sum, each) => addScores(sum, each.count), 0);
  // Two times of 0 mean that the time of the failure was not recorded.
  const dated = own.filter(
    (x) => x.count > 0 && (x.lastFailureAt > 0 || x.lastFailureAtWallMs > 0),
  );
  const { failureTimeoutMs } = resource.settings;
  if (dated.length === 0 || failureTimeoutMs === 0) return { count, expiresAt: null };
  return { count, expiresAt: Math.max(...dated.map((x) => x.lastFailureAt)) + failureTimeoutMs };
}
