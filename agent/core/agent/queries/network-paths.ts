/**
 * The paths by which clients find the addresses (docs/recipes/networks.md). The core knows their
 * traits, and what each node reports of its own path in attributes.
 */
import {
  findAgentPath,
  findNamedPath,
  type Instant,
  PATHS,
  type PathName,
  type PathTraits,
} from "../../../../base/index.ts";
import { readBoolean } from "../../configuration/index.ts";
import {
  isAddressAgent,
  listPrimitives,
  type NodeName,
  type Primitive,
  type ResourceId,
} from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { historyOf } from "./active.ts";
import { findNic } from "./dead-nics.ts";
import { metaOf } from "./effective-values.ts";
import { hasPeer } from "./ring-members.ts";

/** Attributes of a node; the id of a resource follows those that end in a dash. */
export const PATH_ATTRIBUTES = {
  /** Clients could not find this host; it holds the reason. */
  down: "#path-down-",
  /** It is not known whether they do; it holds the reason. */
  unknown: "#path-unknown-",
  /** Beside `unknown`: they go elsewhere, and the other host would not do better. */
  astray: "#path-astray-",
  /** The network did not follow a move to this host; it holds the CIB version of that time. */
  declined: "#path-declined-",
  generation: "#path-generation",
} as const;

/** A new ring outranks this many generations, of which each planned move takes two. */
const GENERATIONS_OF_RING = 1000;

/** A resource beside the addresses that brings their clients here, such as `awsvip`. */
export interface PathResource {
  readonly id: ResourceId;
  readonly path: PathName;
}

/** The resources that the table of agents, or their meta attribute, declares to be a path. */
export function listPathResources(state: AgentState, now: Instant): readonly PathResource[] {
  return listPrimitives(state.cib).flatMap(({ id, agent }) => {
    if (isAddressAgent(agent)) return [];
    const known = findAgentPath(agent.type);
    const isDeclared = readBoolean(metaOf(state, id, now), "moves-address", known !== null);
    return isDeclared ? [{ id, path: known ?? "api" }] : [];
  });
}

/** The path of an address that names none: that of such a resource, or else a plain segment. */
export function findImpliedPath(state: AgentState, now: Instant): PathName {
  return listPathResources(state, now)[0]?.path ?? "segment";
}

/** Gives the traits of each address. Nobody can ask for one on `lo`, whatever its path. */
export function traitsIn(state: AgentState, now: Instant): (address: Primitive) => PathTraits {
  const implied = findImpliedPath(state, now);
  return (address) => {
    const traits = PATHS[findNamedPath(address.parameters) ?? implied];
    return findNic(state, address) === "lo" ? { ...traits, isArpEvidence: false } : traits;
  };
}

/** The rank of this node as an owner: above that of the peer, also of one that has crashed. */
export function findGeneration({ ring, localHistory, peerHistory }: AgentState): number {
  const [own = 0, peer = 0] = [localHistory, peerHistory].map(
    ({ attributes }) => Number(attributes[PATH_ATTRIBUTES.generation]) || 0,
  );
  return Math.max((ring?.ring.seq ?? 0) * GENERATIONS_OF_RING, own, peer + 2);
}

/** What a node has reported of the path of one resource. */
export interface PathTrouble {
  readonly node: NodeName;
  readonly resource: ResourceId;
  readonly kind: "down" | "unknown";
  readonly text: string;
}

/** The reports of the members. */
export function listPathTroubles(state: AgentState): readonly PathTrouble[] {
  return (hasPeer(state) ? [true, false] : [true]).flatMap((isHere) => {
    const { name: node } = isHere ? state.identity.local : state.identity.peer;
    return Object.entries(historyOf(state, isHere).attributes).flatMap(([name, text]) =>
      (["down", "unknown"] as const)
        .filter((kind) => name.startsWith(PATH_ATTRIBUTES[kind]))
        .map((kind) => ({ node, resource: name.slice(PATH_ATTRIBUTES[kind].length), kind, text })),
    );
  });
}
