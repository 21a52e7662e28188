/** A node without its peer lets go of the service, because the peer has it or may take it over. */

import { earliest, type Instant } from "../../../../base/index.ts";
import type { ResourceId } from "../../model/index.ts";
import { listPrimitivesFor } from "../../scheduler/index.ts";
import { giveUpResources } from "../operations/drop-resources.ts";
import { listActiveExclusive, listActiveIds } from "../queries/active.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { findNic, listDeadNics } from "../queries/dead-nics.ts";
import { viewOf } from "../queries/effective-values.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { doubtPeer } from "./loss-of-peer.ts";
import { NOTHING_OWN } from "./own-at-loss.ts";

/** Another host answers for an address that this one holds. */
export interface Rival {
  readonly resource: ResourceId;
  readonly ip: string;
  readonly answeredBy: string;
}

/**
 * Lists the exclusive resources on this node. Unmanaged resources stay: nothing would start them
 * again, and no peer takes them over.
 */
function listYielded(state: AgentState, now: Instant): readonly ResourceId[] {
  const unmanaged = listUnmanaged(state, now);
  return listActiveExclusive(state).filter((id) => !unmanaged.has(id));
}

/**
 * Stops the resources here. As after an eviction, they start again if their addresses stay silent.
 */
function yieldToPeer(state: AgentState, resources: readonly ResourceId[], now: Instant): AgentStep {
  const doubted = doubtPeer(state, { reason: "evicted", hasPeerReleased: false }, now);
  return giveUpResources({ ...doubted, ownAtLoss: NOTHING_OWN }, resources, now);
}

/**
 * Gives up this node's resources when the peer is lost and the link has been down for most of a
 * token timeout.
 *
 * An address on a link that is down reaches no client, and the peer may have taken it over
 * meanwhile. So it is given up before the link comes back, when both would answer for it.
 */
export function settleOwnLink(state: AgentState, now: Instant): AgentStep {
  const dueAt = ownLinkDeadline(state, now);
  if (dueAt === null || now < dueAt) return withoutEffects(state);
  return yieldToPeer(state, listYielded(state, now), now);
}

/** When to release the addresses on a dead link; null: no managed address here is on one. */
export function ownLinkDeadline(state: AgentState, now: Instant): Instant | null {
  const { arbitration, isDropping, survey } = state;
  const dead = listDeadNics(state, now);
  if (dead.length === 0 || hasPeer(state) || isDropping || survey !== "done") return null;
  // An evicted node has given everything up already.
  if (arbitration.reason === "evicted" && arbitration.peer === "lost") return null;
  const used = dead.map((one) => ({ ...one, ids: listAddressesOn(state, one.nic, now) }));
  if (used.every(({ ids }) => ids.length === 0)) return null;
  const unmanaged = listUnmanaged(state, now);
  const managed = used.filter(({ ids }) => ids.some((id) => !unmanaged.has(id)));
  const downAt = earliest(managed.map((one) => one.downAt));
  if (downAt === null) return null;
  // The peer takes over one token timeout after the last token, which was sent before the link
  // failed.
  return downAt + Math.floor((3 * state.identity.config.tokenTimeoutMs) / 4);
}

/** Addresses that are active here on this interface. */
function listAddressesOn(state: AgentState, nic: string, now: Instant): readonly ResourceId[] {
  const active = listActiveIds(state.localHistory);
  return listPrimitivesFor(viewOf(state, now))
    .filter((primitive) => active.includes(primitive.id) && findNic(state, primitive) === nic)
    .map(({ id }) => id);
}

/**
 * Gives up all exclusive resources if the rival is the peer, and the peer has the lower id.
 *
 * An address that both nodes hold, because each took the other for dead during a full cut. Once the
 * service network works again both answer, and without the heartbeat they cannot agree. So one of
 * them gives way as soon as it sees the other's answer.
 */
export function acceptRival(
  state: AgentState,
  { resource, ip, answeredBy }: Rival,
  now: Instant,
): AgentStep {
  const { identity, inspections, isDropping, survey } = state;
  const { local, peer } = identity;
  const isPeer = inspections.peerMacs.includes(answeredBy);
  if (!isPeer || local.id < peer.id || hasPeer(state) || isDropping || survey !== "done") {
    return withoutEffects(state);
  }
  const yielded = listYielded(state, now);
  if (!yielded.includes(resource)) return withoutEffects(state);
  const line = log("warning", "peerHeld", { peer: peer.name, ip, answeredBy });
  return inTurn(state, [(next) => perform(next, line), (next) => yieldToPeer(next, yielded, now)]);
}
