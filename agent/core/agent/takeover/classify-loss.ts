/**
 * Classifies the loss of the peer. Membership reports why the ring ended, and whether the peer's
 * last heartbeat token listed any address. This file adds what the agent knows, and returns one
 * named case. Arbitration, the witness and the rest of the takeover switch on that case.
 */

import { assertNever } from "../../../../base/index.ts";
import { listPrimitives, type PeerLoss, type RingReason } from "../../model/index.ts";
import { listAddressIds } from "../queries/addresses-elsewhere.ts";
import { cloneOf } from "../queries/effective-values.ts";
import { mustFencePeer } from "../queries/fencing-due.ts";
import { isService } from "../queries/ownership.ts";
import { usesWatchdog } from "../queries/watchdog-wait.ts";
import type { AgentState } from "../state/agent-state.ts";

/** The end of a ring, as membership reports it. */
export interface RingEnd {
  readonly reason: RingReason;
  /** True if the peer's last token reported that it holds no address. */
  readonly hasPeerReleased: boolean;
}

/** Returns the case that applies. `state` is the state before the ring ended. */
export function classifyLoss(state: AgentState, end: RingEnd): PeerLoss {
  switch (end.reason) {
    case "started":
      return "neverMet";
    case "peerRestarted":
      return "restarted";
    case "joined": // Membership never reports this for a ring without the peer.
    case "peerTimedOut":
      return "timedOut";
    case "tokenLost":
      return "silent";
    case "agentAway":
      return "ownAgentHung";
    case "evicted":
      return "evicted";
    case "goodbye":
      return end.hasPeerReleased ? "leftCleanly" : "leftWithAddresses";
    case "peerUnwell":
      return classifyAgentDown(state, end);
    default:
      return assertNever(end.reason);
  }
}

/** Classifies a peer whose agent has ended or hangs, by what may remain on its host. */
function classifyAgentDown(state: AgentState, end: RingEnd): PeerLoss {
  if (!end.hasPeerReleased) return "agentDownWithAddresses";
  if (mayRunServersAlone(state)) return "agentDownWithServers";
  return mustFencePeer(state) || usesWatchdog(state) ? "releasedBeforeFencing" : "released";
}

/** True if the peer certainly holds no address any more. */
export function areAddressesReleased(loss: PeerLoss): boolean {
  return loss === "leftCleanly" || loss === "released" || loss === "releasedBeforeFencing";
}

/**
 * True if the peer may run a server or a promoted role without holding an address. A guard releases
 * only addresses, so its release does not show that such a peer has stopped serving.
 */
export function mayRunServersAlone(state: AgentState): boolean {
  const addresses = new Set(listAddressIds(state.cib));
  // The ownership record does not show what the peer took over while it could not hear this node.
  if (state.arbitration.peerVoice === "deaf" && mayServeWithoutAddress(state)) return true;
  const { peer } = state.ownership;
  if (peer.some((one) => one.state === "held" && addresses.has(one.resource))) return false;
  return peer.some((one) => !addresses.has(one.resource) && isService(state, "peer", one));
}

function mayServeWithoutAddress({ cib }: AgentState): boolean {
  if (listAddressIds(cib).length === 0) return true;
  return listPrimitives(cib).some(({ id }) => cloneOf(cib, id)?.isPromotable === true);
}
