/**
 * A host is isolated if it takes over while no machine on the service network answers it. It is
 * probably deaf or cut off, so it must not make a working owner let go (docs/decisions/0085).
 */

import type { Instant } from "../../../../base/index.ts";
import { isAddressAgent, type TookOver } from "../../model/index.ts";
import { listPrimitivesFor } from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { cloneOf, isForEveryNode, metaOf, viewOf } from "./effective-values.ts";
import { mustFencePeer, usesWatchdog } from "./fencing-due.ts";
import { traitsIn } from "./network-paths.ts";

/** True if this host has taken over in isolation, or would do so now. */
export function isIsolated(state: AgentState, now: Instant): boolean {
  if (state.unheard !== null) return state.unheard.rank === "isolated";
  const isCutOff = state.arbitration.reach === "nobody" && mayRankLowest(state);
  return isCutOff && isSecondOwnerHarmless(state, now);
}

/** True if a takeover may still count as unheard. */
export function mayRankLowest({ peerKnowsUnheard, ownersView }: AgentState): boolean {
  // A rank must never fall, because the peer may be giving way to it at this moment.
  return peerKnowsUnheard && ownersView.tookOver !== true;
}

/** The rank that an address gets if this host starts it now. */
export function rankOfTakeover({ unheard }: AgentState): TookOver {
  return unheard?.rank ?? true;
}

/**
 * True if a takeover starts nothing but addresses on a shared segment. A second copy of those does
 * no harm while no client reaches it. Fencing and a witness promise that there is no second copy.
 */
function isSecondOwnerHarmless(state: AgentState, now: Instant): boolean {
  const { cib, witness } = state;
  if (witness !== null || mustFencePeer(state) || usesWatchdog(state)) return false;
  const traitsOf = traitsIn(state, now);
  return listPrimitivesFor(viewOf(state, now)).every((primitive) => {
    const { id, agent } = primitive;
    if (isForEveryNode(cib, id)) return cloneOf(cib, id)?.isPromotable !== true;
    if (agent.standard === "stonith" || metaOf(state, id, now)["target-role"] === "Stopped") {
      return true;
    }
    return isAddressAgent(agent) && traitsOf(primitive).isArpEvidence;
  });
}
