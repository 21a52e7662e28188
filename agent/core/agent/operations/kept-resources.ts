/**
 * Finds the unmanaged resources, which stay on this node even if its agent dies. Nothing would
 * start them again, and the peer does not take them over.
 */

import type { Instant } from "../../../../base/index.ts";
import { hasPeerSaidGoodbye, type ResourceId } from "../../model/index.ts";
import { listAddresses } from "../queries/addresses-elsewhere.ts";
import { findUnmanaged } from "../queries/ask-scheduler.ts";
import { cloneOf, isForEveryNode, viewOf } from "../queries/effective-values.ts";
import { hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { perform, withoutEffects } from "../updates/effects.ts";

/** Tells the heartbeat process which addresses to keep without an agent, when that changes. */
export function settleKept(state: AgentState, now: Instant): AgentStep {
  const { kept, cib, ring } = state;
  const isAgreed = isKnownToPeer(state);
  const isTimeDue = (kept.recheckAt ?? now + 1) <= now;
  const marked = state.terms.received?.stored;
  const isCurrent = kept.cib === cib && kept.wasAgreed === isAgreed && kept.marked === marked;
  if (ring === null || (isCurrent && !isTimeDue)) return withoutEffects(state);
  const before = kept.ids;
  // Finding unmanaged resources takes a run of the scheduler. The list cannot grow once the peer is
  // lost, so a takeover without a witness skips that run if it was empty.
  const isAsked = isAgreed || state.witness !== null || before.length > 0;
  const { ids: unmanaged, recheckAt } = isAsked
    ? findUnmanaged(state, now)
    : { ids: [], recheckAt: null };
  const unmanagedOnBoth = state.witness && listOnBoth(state, unmanaged);
  const ids = unmanagedOnBoth ?? unmanaged.filter((id) => isAgreed || before.includes(id));
  const next = { cib, wasAgreed: isAgreed, recheckAt, ids, unmanaged, marked };
  const settled = { ...state, unmanagedOnBoth, kept: next };
  if (ids.join(" ") === before.join(" ")) return withoutEffects(settled);
  const ips = listAddresses(viewOf(state, now))
    .filter(({ id }) => ids.includes(id))
    .flatMap(({ parameters: { ip } }) => (ip === undefined ? [] : [ip]));
  return perform(settled, { kind: "keepAddresses", ips });
}

/** Lists those that the peer's disk keeps it from starting. */
function listOnBoth(state: AgentState, unmanaged: readonly ResourceId[]): readonly ResourceId[] {
  const { cib, terms } = state;
  if (hasPeer(state) && isMeetingOver(state)) {
    const marked = terms.received?.stored.ids;
    const runsOnBoth = (id: ResourceId) =>
      isForEveryNode(cib, id) && !cloneOf(cib, id)?.isPromotable;
    if (marked !== undefined)
      return unmanaged.filter((id) => marked.includes(id) || runsOnBoth(id));
  }
  // The first agent since the boot has only its disk to go by.
  const before = state.unmanagedOnBoth ?? (state.unshared.length === 0 ? unmanaged : []);
  return before.filter((id) => unmanaged.includes(id));
}

/**
 * A peer that lacks this configuration might take over a resource that it believes to be managed.
 */
function isKnownToPeer(state: AgentState): boolean {
  return hasPeer(state) ? isMeetingOver(state) : hasPeerSaidGoodbye(state.ring);
}
