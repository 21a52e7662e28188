/**
 * Finds the resources that stay on this node whatever becomes of its agent: the configuration takes
 * them out of the cluster's hands, so nothing would start them again, and no peer takes them over.
 */

import type { Instant } from "../../base/index.ts";
import { nothing, perform } from "../effects.ts";
import { listUnmanaged } from "../plan/ask-scheduler.ts";
import { hasPeer, isMeetingOver } from "../ring/ring-part.ts";
import type { AgentState, AgentStep } from "../state.ts";
import { listAddresses } from "../takeover/addresses-elsewhere.ts";
import { viewOf } from "./effective-values.ts";

/** Tells the heartbeat process whose addresses need no agent, when that has changed. */
export function settleKept(state: AgentState, now: Instant): AgentStep {
  const { kept, cib, ring } = state;
  const isAgreed = isKnownToPeer(state);
  if (ring === null || (kept.cib === cib && kept.wasAgreed === isAgreed)) return nothing(state);
  const before = kept.ids;
  // Only a run of the scheduler tells which ones are not managed. After the loss of the peer none
  // are added, so a takeover does not wait for that run where there were none.
  const unmanaged = isAgreed || before.length > 0 ? [...listUnmanaged(state, now)] : [];
  const ids = unmanaged.filter((id) => isAgreed || before.includes(id)).sort();
  const settled = { ...state, kept: { cib, wasAgreed: isAgreed, ids } };
  if (ids.join(" ") === before.join(" ")) return nothing(settled);
  const ips = listAddresses(viewOf(state, now))
    .filter(({ id }) => ids.includes(id))
    .flatMap(({ parameters: { ip } }) => (ip === undefined ? [] : [ip]));
  return perform(settled, { kind: "keepAddresses", ips });
}

/** A peer that has not heard of it might take over what it believes to be managed. */
function isKnownToPeer(state: AgentState): boolean {
  return hasPeer(state) ? isMeetingOver(state) : state.ring?.reason === "goodbye";
}
