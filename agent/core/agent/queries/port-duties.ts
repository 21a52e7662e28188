/** What this node needs to know to compare its ports and backends with the peer's. */
import { canonicalAddress } from "../../../../base/index.ts";
import type { StartedResource } from "../../inspection/index.ts";
import {
  type HostPorts,
  isAddressAgent,
  listPrimitives,
  type ResourceId,
  readProperty,
} from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { describeConnectionDuties, listPeerAddresses } from "./connection-duties.ts";
import { isStoppedHere } from "./inspected.ts";

/** The state of the cluster, for the comparison of ports. */
export interface PortDuties {
  /** All addresses of the service, and those that this node alone has. */
  readonly addresses: readonly string[];
  readonly held: readonly string[];
  readonly peerAddresses: readonly string[];
  /** Null: the peer is away, or has not reported them. */
  readonly peer: HostPorts | null;
  /** See `HostPorts`. */
  readonly stopped: readonly ResourceId[];
  /** The resources that run here, and were stopped on the peer when it listed its ports. */
  readonly starts: readonly StartedResource[];
  /** The words of `service-watch-skip`. */
  readonly skipped: readonly string[];
}

/** The duties of this node now. */
export function describePortDuties(state: AgentState, wallMs: number): PortDuties {
  const { addresses, own, peerAddresses } = describeConnectionDuties(state, wallMs);
  const peer = state.inspections.there?.inspection.ports ?? null;
  const others = listPrimitives(state.cib).filter(({ agent }) => !isAddressAgent(agent));
  const { resources = [] } = state.inspections.here?.inspection ?? {};
  const portsOf = (id: ResourceId): readonly number[] =>
    resources.find(({ resource }) => resource === id)?.listeners?.map(({ port }) => port) ?? [];
  return {
    addresses: addresses.map(canonicalAddress),
    held: own.map(canonicalAddress),
    peerAddresses,
    peer,
    stopped: others.flatMap(({ id }) => (isStoppedHere(state, id) ? id : [])),
    starts: others
      .filter(({ id }) => peer?.stopped.includes(id) && !isStoppedHere(state, id))
      .map(({ id, agent }) => ({ agent, ports: portsOf(id) })),
    skipped: readProperty(state.cib.properties, "service-watch-skip"),
  };
}

/** The addresses that stay with the peer: none of them is that of a resource. */
export function listFixedPeerAddresses(state: AgentState): readonly string[] {
  const moving = listPrimitives(state.cib).map(({ parameters }) =>
    canonicalAddress(parameters["ip"] ?? ""),
  );
  return listPeerAddresses(state)
    .map(canonicalAddress)
    .filter((ip) => !moving.includes(ip));
}
