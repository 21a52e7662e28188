/** The input of the scheduler as this node knows it, and what the scheduler makes of it. */

import type { Instant } from "../../../../base/index.ts";
import { decidePresence } from "../../arbitration/index.ts";
import {
  type Cib,
  emptyHistory,
  type ResourceId,
  type SchedulerInput,
  type Transition,
} from "../../model/index.ts";
import { describePresent, schedulePlacements } from "../../scheduler/index.ts";
import { lacksDevice } from "../fencing/fencing-due.ts";
import { usesWatchdog } from "../fencing/self-fencing.ts";
import { withoutTroubledPlaces } from "../operations/hanging-copies.ts";
import { historyOfGone } from "../operations/peer-history.ts";
import { countVotes } from "../ring/count-votes.ts";
import { hasPeer, isDcHere } from "../ring/ring-part.ts";
import type { AgentState } from "../state.ts";
import { withoutDoubted } from "../takeover/lost-address.ts";
import { withoutSlowStarts } from "./slow-starts.ts";

/** The scheduler's input, as this node knows it. */
export function schedulerInput(state: AgentState, now: Instant): SchedulerInput {
  const { local, peer } = state.identity;
  const presence = hasPeer(state) ? "online" : decidePresence(state.arbitration);
  const isUnclean = presence === "held" && (state.isFencingDue || lacksDevice(state));
  const peerPresence = isUnclean ? "unclean" : presence;
  const known = withoutTroubledPlaces(state);
  const leftByPeer = peerPresence === "held" ? { leavesToOthers: state.ownAtLoss } : {};
  const peerHistory = presence === "offline" ? historyOfGone(state) : state.peerHistory;
  return {
    // A peer that is fenced first has no address any more.
    cib: withWatchdog(state.identity, isUnclean ? known : withoutDoubted(state, known)),
    nodes: [
      { name: local.name, presence: "online" },
      { name: peer.name, presence: peerPresence, ...leftByPeer },
    ],
    histories: [state.localHistory, peerHistory].map((one) => withoutSlowStarts(state, one)),
    isQuorate: countVotes(state, now).isQuorate,
    hadQuorum: state.wereBothSeen,
    dc: isDcHere(state) ? local.name : peer.name,
    now,
    wallNowMs: now + state.wallAheadMs,
  };
}

/**
 * Watchdogs count as a fence device: a node that cannot stop a resource is fenced by its own. The
 * scheduler is told so where `cluster.yaml` names them.
 */
export function withWatchdog(identity: AgentState["identity"], cib: Cib): Cib {
  if (identity.config.watchdog === undefined) return cib;
  const isUsed = String(usesWatchdog({ identity, cib }));
  return { ...cib, properties: { ...cib.properties, "have-watchdog": isUsed } };
}

/** The node where each primitive should be, as this node knows it; null: nowhere. */
export function placementsOf(state: AgentState, now: Instant): Transition["placements"] {
  return schedulePlacements(schedulerInput(state, now));
}

/**
 * Lists the resources that the configuration leaves unmanaged on both nodes, so that neither takes
 * them over. A resource that is unmanaged only because its node is in maintenance does not count.
 */
export function listUnmanaged(state: AgentState, now: Instant): ReadonlySet<ResourceId> {
  const input = schedulerInput(state, now);
  // Maintenance of a node affects only what runs there, so the histories are left out.
  const histories = input.histories.map(({ node }) => emptyHistory(node));
  const states = describePresent({ ...input, histories });
  return new Set(states.filter(({ isManaged }) => !isManaged).map(({ resource }) => resource));
}
