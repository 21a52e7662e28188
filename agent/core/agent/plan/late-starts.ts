/**
 * Silence shows where an address is not, and only at that time. While the nodes do not hear each
 * other, the peer may start what this node leaves stopped, as after a standby. So an address that
 * is wanted here later is probed again first: the few questions of its start may all get lost.
 */
import type { Instant } from "../../../../base/index.ts";
import type { ResourceId, Transition } from "../../model/index.ts";
import { listActiveIds } from "../queries/active.ts";
import { decideClaim, findWhetherTakesOver } from "../queries/claim.ts";
import { listEvidence, mustFencePeer } from "../queries/fencing-due.ts";
import { hasPeer } from "../queries/ring-members.ts";
import { listWatchedIds } from "../queries/watched-service.ts";
import type { AgentState } from "../state/agent-state.ts";

/** A plan within this time after the peer was found gone is the takeover itself. */
const TAKEOVER_MS = 1000;

/** Lists the addresses that `next` brings to this node without recent evidence. */
export function listLateStarts(
  state: AgentState,
  next: Transition,
  now: Instant,
): readonly ResourceId[] {
  if (hasPeer(state) || hasFirmEvidence(state)) return [];
  if (state.arbitration.peerVoice !== "silent") return [];
  const isGone = state.arbitration.peer === "gone";
  const { name } = state.identity.local;
  const active = new Set(listActiveIds(state.localHistory));
  const coming = [...listWatchedIds(state)].filter((id) => {
    const isComing = next.placements[id] === name && state.plan?.placements[id] !== name;
    return isComing && !active.has(id) && (isGone || state.ownAtLoss.started.includes(id));
  });
  return coming.length > 0 && isGone && isTakeover(state, now) ? [] : coming;
}

/**
 * True right after the peer was found gone, unless this node became fit for the service during the
 * silence: then it has claimed nothing yet, and a peer that only hears has had no time to let go.
 */
function isTakeover(state: AgentState, now: Instant): boolean {
  const { freedAt, reason } = state.arbitration;
  if (now - freedAt >= TAKEOVER_MS) return false;
  if (reason === "peerUnwell" || decideClaim(state, now)) return true;
  // Asking again is of use only if it ends in a claim.
  return listEvidence(state, now).length === 0 || !findWhetherTakesOver(state, now);
}

/** True when the peer is off, or cannot start anything without this node's knowledge. */
function hasFirmEvidence(state: AgentState): boolean {
  const { offSince, reason } = state.arbitration;
  const isOff = offSince !== null || (reason === "started" && state.wasUnblocked);
  return isOff || mustFencePeer(state) || state.witness?.keepsRecords === true;
}
