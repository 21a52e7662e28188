/**
 * Switches and neighbours follow the last announcement of an address. A lost peer may have taken
 * over, announced the address and then gone down. Only the node that still holds the address can
 * correct that (docs/decisions/0024).
 *
 *   together ──the peer is lost──▶ apart, announcing now and then ──meeting over──▶ together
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

/** Bounds of the time between two announcements while apart, in milliseconds. */
const GAP_MIN_MS = 3000;
const GAP_MAX_MS = 60_000;
/** The gap to the next one is the time apart, divided by this. */
const GAP_SHARE = 3;

/** Times after a move at which it is announced once more, for those who missed the first second. */
const REPEATS_MS = [2000, 4000, 8000, 16_000];

/** Repeats the announcement of the addresses that have come here in the last seconds. */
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

/** Null also once it has begun to leave: in a handover it is still here, and must keep silent. */
function arrivedAt({ records, lastCall }: ResourceHistory): Instant | null {
  if (lastCall === undefined || !isAddressAgent(lastCall.agent)) return null;
  const changes = records.filter(({ operation }) => operation !== "monitor");
  const last = changes.toSorted((a, b) => a.callId - b.callId).at(-1);
  const isArrival = last?.operation === "start" || last?.operation === "migrate_from";
  return isArrival && hasSucceeded(last) ? last.changedAt : null;
}

/**
 * Announces an address that both nodes had, once the peer has released it. After a handover that
 * went wrong, clients would stay with the peer. One that has arrived here was announced then.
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

/** Announces this node's addresses when another host may have announced them since. */
export function settleAnnouncing(state: AgentState, now: Instant): AgentStep {
  const { announcing } = state;
  if (hasPeer(state)) {
    if (announcing === null || !isMeetingOver(state) || state.isDropping)
      return withoutEffects(state);
    return announceHeld({ ...state, announcing: null }, now);
  }
  // A peer that said goodbye holds nothing.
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

/** Time of the next announcement; null: the peer is there, or has left. */
export function announcingDeadline(state: AgentState): Instant | null {
  return hasPeer(state) ? null : (state.announcing?.nextAt ?? null);
}

/** Announces all addresses of this node, unless that could draw clients from the real owner. */
export function announceHeld(state: AgentState, now: Instant): AgentStep {
  if (state.unheard?.isQuiet && !hasPeer(state)) return withoutEffects(state);
  const active = listContestable(state, now);
  const resources = active.map(({ resource }) => resource);
  return resources.length === 0
    ? withoutEffects(state)
    : perform(state, { kind: "announceAgain", resources });
}
