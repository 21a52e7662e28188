/** A node without its peer lets go of the service, because the peer has it or may take it over. */
import type { Instant } from "../../../../base/index.ts";
import type { ResourceId } from "../../model/index.ts";
import { giveUpResources } from "../operations/drop-resources.ts";
import { listActiveExclusive } from "../queries/active.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { doubtPeer } from "./loss-of-peer.ts";
import { NOTHING_OWN } from "./own-at-loss.ts";

/**
 * Lists the exclusive resources on this node. Unmanaged resources stay: nothing would start them
 * again, and no peer takes them over.
 */
export function listYielded(state: AgentState, now: Instant): readonly ResourceId[] {
  const unmanaged = listUnmanaged(state, now);
  return listActiveExclusive(state).filter((id) => !unmanaged.has(id));
}

/**
 * Stops the resources here. As after an eviction, they start again if their addresses stay silent.
 */
export function yieldToPeer(
  state: AgentState,
  resources: readonly ResourceId[],
  now: Instant,
): AgentStep {
  const doubted = doubtPeer(state, { reason: "evicted", hasPeerReleased: false }, now);
  return giveUpResources({ ...doubted, ownAtLoss: NOTHING_OWN }, resources, now);
}
