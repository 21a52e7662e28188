/**
 * An address on a link that is down reaches no client, and the peer may have taken it over
 * meanwhile. So it is given up before the link comes back, when both would answer for it.
 */

import { earliest, type Instant } from "../../../../base/index.ts";
import type { ResourceId } from "../../model/index.ts";
import { listPrimitivesFor } from "../../scheduler/index.ts";
import { listActiveIds } from "../queries/active.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { findNic, listDeadNics } from "../queries/dead-nics.ts";
import { viewOf } from "../queries/effective-values.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { withoutEffects } from "../updates/effects.ts";
import { listYielded, yieldToPeer } from "./yield-to-peer.ts";

/**
 * Gives up this node's resources when the peer is lost and the link has been down for most of a
 * token timeout.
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
