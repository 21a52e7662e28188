/** Reactions to a change of the votes, and to an operator's order to go on without them. */

import type { Instant } from "../../../../base/index.ts";
import { countVotes, hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { log, perform, withoutEffects } from "../updates/effects.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { doubtPeer } from "./loss-of-peer.ts";
import { overruleWitness } from "./witness-events.ts";

/**
 * Notes a change of quorum. When a node that started alone stops waiting for its peer, the
 * addresses are probed again.
 */
export function settleQuorum(state: AgentState, now: Instant): AgentStep {
  const quorum = countVotes(state, now);
  if (quorum.isQuorate === state.wasQuorate) return withoutEffects(state);
  const changed = withPlanDue({ ...state, wasQuorate: quorum.isQuorate });
  const line = log("info", "quorumChanged", { isQuorate: quorum.isQuorate });
  const startsAlone = quorum.isQuorate && !hasPeer(state) && state.arbitration.reason === "started";
  if (!startsAlone) return perform(changed, line);
  return perform(doubtPeer(changed, { reason: "started", hasPeerReleased: false }, now), line);
}

/** An operator confirms that the other node is off, so this one need not wait for it. */
export function unblockQuorum(state: AgentState): AgentState {
  return { ...overruleWitness(state), wasUnblocked: true };
}
