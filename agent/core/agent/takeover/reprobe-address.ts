/** Handles an address that fails on this node while the peer is lost. */

import type { Instant } from "../../../../base/index.ts";
import { isLostPeerHeard } from "../../arbitration/index.ts";
import { isAddressAgent, type OperationRequest } from "../../model/index.ts";
import { cancelRecurring } from "../operations/local-operations.ts";
import { listUnreleasedIds } from "../queries/ownership.ts";
import { hasFailedHere } from "../queries/recent-results.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { OpenOrder } from "../state/operations-part.ts";
import { withoutEffects } from "../updates/effects.ts";
import { askAgain } from "../updates/takeover-updates.ts";

/**
 * After a failed monitor or start of an address, makes arbitration probe it like the peer's
 * addresses. The peer may have taken it over when its lifetime ran out here, so it starts again
 * only if it stays silent. The single check of a start is not enough, because it can get lost.
 */
export function reprobeAfterFailure(
  state: AgentState,
  open: OpenOrder | undefined,
  now: Instant,
): AgentStep {
  const { order } = open ?? {};
  if (order === undefined || !isAddressAgent(order.agent)) return withoutEffects(state);
  if (!mayShowLoss(state, order) || hasPeer(state)) return withoutEffects(state);
  const { resource } = order;
  if (!hasFailedHere(state, resource)) return withoutEffects(state);
  const doubted = isLostPeerHeard(state.arbitration) ? state : askAgain(state, resource, now);
  if (state.kept.ids.includes(resource)) return withoutEffects(doubted);
  // The recurring monitor would put the address back here once the nodes meet, although the peer
  // may have it by then.
  return cancelRecurring(doubted, resource, () => true, now);
}

/**
 * True if a failure of this operation can mean that the address was lost. That holds for a start,
 * a recurring monitor, and a one-time probe that leaves it open whether the address is here.
 */
function mayShowLoss(state: AgentState, order: OperationRequest): boolean {
  const { operation, intervalMs, resource } = order;
  if (operation !== "monitor") return operation === "start";
  return intervalMs > 0 || listUnreleasedIds(state, "local").includes(resource);
}
