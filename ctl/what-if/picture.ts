/** The state of the cluster at one moment: its nodes, and what runs where in which role. */
import { findResource, readBoolean } from "../../agent/core/configuration/index.ts";
import {
  type Cib,
  type NodeName,
  type NodeStanding,
  primitivesOf,
  type ResourceId,
  type ResourceState,
  type RoleNodes,
  type SchedulerInput,
  type Transition,
} from "../../agent/core/model/index.ts";

/** One resource of a picture. Instances of an anonymous clone are joined under one id. */
export interface PicturedResource {
  readonly id: ResourceId;
  /** Nodes per role, a node as often as it has instances; `{}` where it is stopped. */
  readonly roles: RoleNodes;
  /** In crm_simulate's words: `failed`, `blocked`, `disabled`, … */
  readonly flags: readonly string[];
  /** The nodes of each flag that applies to only some instances; absent: all flags apply to all. */
  readonly flaggedOn?: Readonly<Record<string, readonly NodeName[]>>;
}

/** Nodes and resources at one moment. */
export interface Picture {
  readonly nodes: readonly NodeStanding[];
  readonly resources: readonly PicturedResource[];
}

/** The picture that a transition starts from. */
export function pictureBefore({ nodeStates = [], states }: Transition): Picture {
  return { nodes: nodeStates, resources: states.map(pictureResource) };
}

function pictureResource(state: ResourceState): PicturedResource {
  const { resource, roles = {}, flags = [], flaggedOn = {} } = state;
  const flagged = Object.entries(flaggedOn);
  return {
    id: resource,
    roles,
    flags: flags.map(asInStatus),
    ...(flagged.length === 0
      ? {}
      : { flaggedOn: Object.fromEntries(flagged.map(([flag, on]) => [asInStatus(flag), on])) }),
  };
}

/** The status has one word for resources in maintenance and for those that are not managed. */
function asInStatus(flag: string): string {
  return flag === "maintenance" ? "unmanaged" : flag;
}

/** True when an attribute of the node is on. A transient value overrides a configured one. */
export function isSwitchedOn(
  { cib, histories }: Pick<SchedulerInput, "cib" | "histories">,
  node: NodeName,
  attribute: "standby" | "maintenance",
): boolean {
  const permanent = cib.nodes.find(({ name }) => name === node)?.attributes ?? {};
  const transient = histories.find((history) => history.node === node)?.attributes ?? {};
  return readBoolean({ ...permanent, ...transient }, attribute, false);
}

/** Ids of the primitives in a resource; the id itself when the configuration does not have it. */
export function primitiveIdsOf(cib: Cib, id: ResourceId): readonly ResourceId[] {
  const found = findResource(cib, id);
  return found === null ? [id] : primitivesOf(found).map((primitive) => primitive.id);
}
