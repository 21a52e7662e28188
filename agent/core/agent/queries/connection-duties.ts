/** What this node does for the connections of clients: docs/reference/servers.md. */

import { type ResourceId, readProperty } from "../../model/index.ts";
import { listPrimitivesFor } from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { hasSucceeded, isActive, listActiveIds, newestRecord } from "./active.ts";
import { propertiesOf, viewAt } from "./effective-values.ts";
import { hasMetPeer, hasPeer } from "./ring-members.ts";
import { listWatchedIds } from "./watched-service.ts";

/** The addresses and servers whose connections are looked after. */
export interface ConnectionDuties {
  /** All addresses of the service. */
  readonly addresses: readonly string[];
  /** Those that this node alone has. */
  readonly own: readonly string[];
  /** Those whose connections the peer has to know: also the ones that drain here. */
  readonly listed: readonly string[];
  /** The resources here for whose ports a request waits instead of being refused; null: off. */
  readonly holdsFor: readonly ResourceId[] | null;
  /** The peer is never kept waiting: its service watch has to see a refusal. */
  readonly peerAddresses: readonly string[];
  /** Connections that the peer has left behind are reset. */
  readonly resets: boolean;
  /** The peer would do the same, and needs the list of this node's connections. */
  readonly tellsPeer: boolean;
}

/** The duties of this node now. */
export function describeConnectionDuties(state: AgentState, wallMs: number): ConnectionDuties {
  const { localHistory } = state;
  const properties = propertiesOf(state, wallMs - state.wallAheadMs);
  const ids = listWatchedIds(state);
  const addresses = listPrimitivesFor(viewAt(state, wallMs)).flatMap(({ id, parameters }) =>
    ids.has(id) ? [{ id, ip: parameters["ip"] ?? "" }] : [],
  );
  const there = new Set(hasPeer(state) ? listActiveIds(state.peerHistory) : []);
  const settled = localHistory.resources.filter((entry) => {
    const newest = newestRecord(entry);
    const isWatched = newest?.operation === "monitor" && newest.intervalMs > 0;
    const hasCome = newest !== null && hasSucceeded(newest) && newest.operation !== "migrate_to";
    return isActive(entry) && (hasCome || isWatched) && !there.has(entry.resource);
  });
  const own = new Set(settled.map(({ resource }) => resource));
  const draining = new Set(state.drains.draining.map(({ resource }) => resource));
  const holds = readProperty(properties, "hold-connections");
  const resets = readProperty(properties, "reset-connections");
  return {
    addresses: addresses.map(({ ip }) => ip),
    own: addresses.filter(({ id }) => own.has(id)).map(({ ip }) => ip),
    listed: addresses.filter(({ id }) => own.has(id) || draining.has(id)).map(({ ip }) => ip),
    holdsFor: holds ? listActiveIds(localHistory).filter((id) => !ids.has(id)) : null,
    peerAddresses: listPeerAddresses(state),
    resets,
    tellsPeer: resets && hasMetPeer(state),
  };
}

/** All known addresses of the other host. */
export function listPeerAddresses({ identity, inspections }: AgentState): readonly string[] {
  return [...identity.peer.addresses, ...(inspections.there?.inspection.host?.addresses ?? [])];
}
