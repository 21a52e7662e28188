/** An address that this node loses while the peer is lost too. */

import type { Instant } from "../../../../base/index.ts";
import { isAddressAgent, type OperationRequest } from "../../model/index.ts";
import { cancelRecurring } from "../operations/local-operations.ts";
import { hasFailedHere } from "../queries/addresses-elsewhere.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { OpenOrder } from "../state/operations-part.ts";
import { withoutEffects } from "../updates/effects.ts";
import { askAgain } from "../updates/takeover-updates.ts";

/**
 * A monitor has failed and the address could not be repaired, or a start has failed, perhaps
 * because another host answered. The peer may have taken the address over when its lease ran out
 * here. So it is probed like the peer's addresses, and started only if it stays silent: the single
 * probe of a start may get lost. If the peer is heard, it would report the address itself.
 */
export function reprobeAfterFailure(
  state: AgentState,
  open: OpenOrder | undefined,
  now: Instant,
): AgentStep {
  const { order } = open ?? {};
  if (order === undefined || !isAddressAgent(order.agent)) return withoutEffects(state);
  if (!isTelling(order) || hasPeer(state)) return withoutEffects(state);
  const { resource } = order;
  if (!hasFailedHere(state, resource)) return withoutEffects(state);
  const doubted = state.arbitration.peerVoice === "silent" ? askAgain(state, resource, now) : state;
  if (state.kept.ids.includes(resource)) return withoutEffects(doubted);
  // Its monitor would repair it here once the nodes meet, although the peer may have it by then.
  return cancelRecurring(doubted, resource, () => true, now);
}

function isTelling({ operation, intervalMs }: OperationRequest): boolean {
  return operation === "start" || (operation === "monitor" && intervalMs > 0);
}
