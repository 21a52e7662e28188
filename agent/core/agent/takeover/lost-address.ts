/** An address that this node loses while the peer is lost too. */

import type { Instant } from "../../../../base/index.ts";
import { decidePresence } from "../../arbitration/index.ts";
import {
  type Cib,
  INFINITY_SCORE,
  isAddressAgent,
  type LocationConstraint,
  type OperationRequest,
  ownConstraintId,
  type ResourceId,
} from "../../model/index.ts";
import { withoutEffects } from "../effects.ts";
import { cancelRecurring } from "../operations/local-operations.ts";
import type { OpenOrder } from "../operations/operations-part.ts";
import { hasPeer } from "../ring/ring-part.ts";
import type { AgentState, AgentStep } from "../state.ts";
import { hasFailed, listAddressIds } from "./addresses-elsewhere.ts";
import { askAgain } from "./own-at-loss.ts";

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
  return cancelRecurring(doubted, { resource, matches: () => true }, now);
}

function isTelling({ operation, intervalMs }: OperationRequest): boolean {
  return operation === "start" || (operation === "monitor" && intervalMs > 0);
}

/** The configuration with a ban of each such address on this node, until it was probed. */
export function withoutDoubted(state: AgentState, cib: Cib): Cib {
  if (hasPeer(state) || decidePresence(state.arbitration) !== "held") return cib;
  const node = state.identity.local.name;
  const away = listAddressIds(cib)
    .filter((id) => hasFailedHere(state, id) && !state.ownAtLoss.started.includes(id))
    .map((id): LocationConstraint => {
      const name = ownConstraintId(id, "unasked", node);
      return { kind: "location", id: name, resource: id, node, score: -INFINITY_SCORE };
    });
  return away.length === 0 ? cib : { ...cib, constraints: [...cib.constraints, ...away] };
}

function hasFailedHere({ localHistory }: AgentState, resource: ResourceId): boolean {
  return localHistory.resources.some((one) => one.resource === resource && hasFailed(one));
}
