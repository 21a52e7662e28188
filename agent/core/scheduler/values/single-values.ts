/**
 * Single values of the configuration, for callers that make no plan. Templates, parents, defaults
 * and rules count exactly as they do in a plan, so that the agent and the scheduler agree.
 */
import {
  type Cib,
  type Clone,
  type ClusterStatus,
  listPrimitives,
  type NameValues,
  type NodeName,
  type Primitive,
  primitivesOf,
  type Resource,
  type ResourceId,
  withContents,
} from "../../model/index.ts";
import type { Definition } from "../facts.ts";
import { readCloneSettings, wantsUnique } from "./resource-settings.ts";
import {
  canBeUnique,
  type NodeFacts,
  resolveAttributes,
  resolveMeta,
  resolveParameters,
  resolveValues,
  type Source,
} from "./resource-values.ts";

/** A configuration, with the node and the time for which its rules are evaluated. */
export interface Viewpoint extends NodeFacts {
  readonly cib: Cib;
  readonly wallMs: number;
}

/** The viewpoint of a node at the time of a status. */
export function viewFromStatus(cib: Cib, status: ClusterStatus, node: NodeName): Viewpoint {
  const transient = status.nodes.find(({ name }) => name === node)?.attributes ?? {};
  return { cib, node, isDc: status.dc === node, transient, wallMs: status.nowWallMs };
}

/** The cluster properties at a wall-clock time. */
export function propertiesAt(cib: Cib, wallMs: number): NameValues {
  return resolveValues([[cib.properties, cib.propertySets]], sourceAt(cib, wallMs).context);
}

/** The meta attributes of a primitive at a wall-clock time; of an unknown one, the defaults. */
export function metaAt(cib: Cib, id: ResourceId, wallMs: number): NameValues {
  const source = sourceAt(cib, wallMs);
  const line = findWithParents(cib, id);
  if (line !== null) return resolveMeta(source, line);
  return resolveValues([[cib.resourceDefaults, cib.resourceDefaultSets]], source.context);
}

export function parametersIn(source: Source, primitive: Primitive): NameValues {
  const [, ...parents] = findWithParents(source.cib, primitive.id) ?? [];
  return resolveParameters(source, [primitive, ...parents]);
}

/** All primitives in definition order, each with the parameters that its agent gets. */
export function listPrimitivesFor(view: Viewpoint): readonly Primitive[] {
  // The usual case costs nothing: the agent asks at every event while its peer is lost.
  if (view.cib.resources.every(hasPlainParameters)) return listPrimitives(view.cib);
  const source = sourceFor(view);
  return view.cib.resources.flatMap((whole) => {
    if (hasPlainParameters(whole)) return primitivesOf(whole);
    const parents = parentsIn(whole);
    return primitivesOf(whole).map((one) => {
      return { ...one, parameters: resolveParameters(source, [one, ...parents]) };
    });
  });
}

function hasPlainParameters(whole: Resource): boolean {
  return (
    parentsIn(whole).every(({ parameters }) => parameters === undefined) &&
    primitivesOf(whole).every((one) => one.template === undefined && !one.parameterSets)
  );
}

/** Settings of a clone. They decide the ids of its instances, so rules on dates do not count. */
export function settingsOfClone(cib: Cib, clone: Clone) {
  const meta = resolveMeta(sourceAt(cib, null), [clone]);
  const mayDiffer = canBeUnique(cib, clone);
  const isUnique = mayDiffer && wantsUnique(meta);
  return { ...readCloneSettings(meta, cib.nodes.length, mayDiffer), isUnique };
}

/** The configuration for no node, at a wall-clock time; null: rules on dates do not hold. */
export function sourceAt(cib: Cib, wallMs: number | null): Source {
  return { cib, context: { nowS: wallMs === null ? null : Math.floor(wallMs / 1000) } };
}

/** The configuration on one node at one time. */
export function sourceFor(view: Viewpoint): Source {
  const { cib, wallMs } = view;
  const source = sourceAt(cib, wallMs);
  const attributes = resolveAttributes(source, view, propertiesAt(cib, wallMs)["cluster-name"]);
  return { cib, context: { ...source.context, attributes } };
}

function findWithParents(cib: Cib, id: ResourceId): readonly [Primitive, ...Definition[]] | null {
  for (const whole of cib.resources) {
    const primitive = primitivesOf(whole).find((each) => each.id === id);
    if (primitive !== undefined) return [primitive, ...parentsIn(whole)];
  }
  return null;
}

/** The group and the clone around the primitives of a resource, the nearest first. */
function parentsIn(whole: Definition): readonly Definition[] {
  return withContents(whole)
    .filter(({ kind }) => kind !== "primitive")
    .reverse();
}
