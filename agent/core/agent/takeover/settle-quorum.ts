/** The third step of a takeover: quorum decides whether a node may act without its peer at all. */

import type { Instant } from "../../../../base/index.ts";
import { isPeerNeverMet } from "../../model/index.ts";
import { listOnlyExempt } from "../queries/ownership.ts";
import { countVotes, hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { log, perform, withoutEffects } from "../updates/effects.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { notePlaced } from "../updates/takeover-updates.ts";
import { doubtPeer } from "./peer-lost.ts";
import { overruleWitness } from "./witness-events.ts";

/**
 * Logs a change of quorum, and requests a new plan. When a node that started alone stops waiting
 * for its peer, it probes the peer's addresses before it starts any of them.
 */
export function settleQuorum(state: AgentState, now: Instant): AgentStep {
  const quorum = countVotes(state, now);
  if (quorum.isQuorate === state.wasQuorate) return withoutEffects(state);
  const changed = withPlanDue({ ...state, wasQuorate: quorum.isQuorate }, "quorum");
  const line = log("info", "quorumChanged", { isQuorate: quorum.isQuorate });
  const startsAlone = quorum.isQuorate && !hasPeer(state) && isPeerNeverMet(state.arbitration);
  if (!startsAlone) return perform(changed, line);
  return perform(doubtPeer(changed, "neverMet", now), line);
}

/**
 * Notes whether this host has another IP address than the one that is configured for its node.
 * Quorum takes that into account, because the host may be a copy of the real one.
 */
export function noteOwnAddress(state: AgentState, isForeign: boolean): AgentStep {
  return withoutEffects({ ...state, hasForeignAddress: isForeign });
}

/** Applies an operator's confirmation that the peer is off, so that this node stops waiting. */
export function unblockQuorum(state: AgentState): AgentState {
  const placed = notePlaced(overruleWitness(state), listOnlyExempt(state));
  return { ...placed, wasUnblocked: !hasPeer(state) };
}
