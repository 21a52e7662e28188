/**
 * Repeats the announcements (gratuitous ARP, or its IPv6 equivalent) of this node's addresses.
 * Switches and neighbours follow the last announcement. A lost peer may have taken an address over,
 * announced it and then gone down, and only the node that still holds the address can correct that
 * (docs/develop/ownership.md#during-and-after-a-partition).
 *
 *   together ──the peer is lost──▶ apart, announcing at intervals ──the nodes have met──▶ together
 */

import type { Instant } from "../../../../base/index.ts";
import {
  hasPeerSaidGoodbye,
  isAddressAgent,
  type ResourceHistory,
  type ResourceId,
} from "../../model/index.ts";
import { hasSucceeded } from "../queries/active.ts";
import { isReleased, listContestable } from "../queries/ownership.ts";
import { hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { perform, withoutEffects } from "../updates/effects.ts";

/** Bounds of the time between two announcements while the nodes are apart. */
const GAP_MIN_MS = 3000;
const GAP_MAX_MS = 60_000;
/** The gap between announcements grows: it is the time since the loss, divided by this number. */
const GAP_SHARE = 3;

/**
 * Times after a move at which the address is announced again, for machines that missed the move.
 */
const REPEATS_MS = [2000, 4000, 8000, 16_000];

/** Repeats the announcement of the addresses that have moved here in the last seconds. */
export function repeatAnnouncements(state: AgentState, now: Instant): AgentStep {
  const { localHistory, repeatedAt, isDropping } = state;
  const due = localHistory.resources.filter((entry) => {
    const at = arrivedAt(entry);
    return at !== null && REPEATS_MS.some((ms) => repeatedAt < at + ms && at + ms <= now);
  });
  if (due.length === 0 || isDropping || state.unheard?.isQuiet) return withoutEffects(state);
  const resources = due.map(({ resource }) => resource);
  return perform(
    { ...state, repeatedAt: now },
    { kind: "announceAgain", resources, isRepeat: true },
  );
}

/**
 * When an address was started or moved here. Null if it is not here, or has begun to move away:
 * during a handover this node still has the address, but must not announce it.
 */
function arrivedAt({ records, lastCall }: ResourceHistory): Instant | null {
  if (lastCall === undefined || !isAddressAgent(lastCall.agent)) return null;
  const changes = records.filter(({ operation }) => operation !== "monitor");
  const last = changes.toSorted((a, b) => a.callId - b.callId).at(-1);
  const isArrival = last?.operation === "start" || last?.operation === "migrate_from";
  return isArrival && hasSucceeded(last) ? last.changedAt : null;
}

/**
 * Announces an address that both nodes had, once the peer has released it. Otherwise clients would
 * stay with the peer after a failed handover. An address that has moved here needs no announcement,
 * because the move included one.
 */
export function announceRemaining(
  state: AgentState,
  before: AgentState,
  id: ResourceId,
): AgentStep {
  const wasOnBoth = [before.ownership.peer, state.ownership.local].every((record) =>
    record.some(({ resource, ip, wasActive }) => resource === id && ip !== null && wasActive),
  );
  if (!wasOnBoth || !isReleased(state, "peer", id)) return withoutEffects(state);
  const own = state.localHistory.resources.find(({ resource }) => resource === id);
  if (own !== undefined && arrivedAt(own) !== null) return withoutEffects(state);
  return perform(state, { kind: "announceAgain", resources: [id] });
}

/**
 * Announces this node's addresses at intervals while the peer is lost, and once after it is back.
 */
export function settleAnnouncing(state: AgentState, now: Instant): AgentStep {
  const { announcing } = state;
  if (hasPeer(state)) {
    if (announcing === null || !isMeetingOver(state) || state.isDropping)
      return withoutEffects(state);
    return announceHeld({ ...state, announcing: null }, now);
  }
  // A peer that has said goodbye takes nothing over, so there is no announcement to correct.
  if (state.ring === null || hasPeerSaidGoodbye(state.ring)) {
    return withoutEffects(announcing === null ? state : { ...state, announcing: null });
  }
  if (announcing === null) {
    return withoutEffects({
      ...state,
      announcing: { apartSinceAt: now, nextAt: now + GAP_MIN_MS },
    });
  }
  if (now < announcing.nextAt) return withoutEffects(state);
  const { apartSinceAt } = announcing;
  const shareMs = Math.floor((now - apartSinceAt) / GAP_SHARE);
  const gapMs = Math.min(GAP_MAX_MS, Math.max(GAP_MIN_MS, shareMs));
  return announceHeld({ ...state, announcing: { apartSinceAt, nextAt: now + gapMs } }, now);
}

/** Time of the next announcement; null if the peer is a member, or has said goodbye. */
export function announcingDeadline(state: AgentState): Instant | null {
  return hasPeer(state) ? null : (state.announcing?.nextAt ?? null);
}

/**
 * Announces all addresses of this node. A host that has taken over while no neighbour answered
 * stays quiet, because it could draw clients away from a peer that is still serving.
 */
export function announceHeld(state: AgentState, now: Instant): AgentStep {
  if (state.unheard?.isQuiet && !hasPeer(state)) return withoutEffects(state);
  const active = listContestable(state, now);
  const resources = active.map(({ resource }) => resource);
  return resources.length === 0
    ? withoutEffects(state)
    : perform(state, { kind: "announceAgain", resources });
}
