/** The input of the scheduler as this node knows it, and what the scheduler makes of it. */

import type { Instant } from "../../../../base/index.ts";
import { decidePresence } from "../../arbitration/index.ts";
import { keepFormerLocks, keepLocks } from "../../history/index.ts";
import {
  type Cib,
  emptyHistory,
  hasPeerSaidGoodbye,
  type NodeHistory,
  type OperationRecord,
  type ResourceId,
  type SchedulerInput,
  type Transition,
} from "../../model/index.ts";
import { describePresentUntil, schedulePlacements } from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { listOpenHandovers } from "./active.ts";
import { withoutDoubted } from "./addresses-elsewhere.ts";
import { withAvoided } from "./avoided-hosts.ts";
import { withDeclinedMoves } from "./declined-moves.ts";
import { withoutHandoversBehindStops } from "./hanging-copies.ts";
import { countVotes, hasPeer, isDcHere } from "./ring-members.ts";
import { lacksDevice, usesWatchdog } from "./watchdog-wait.ts";

export function schedulerInput(state: AgentState, now: Instant): SchedulerInput {
  const { local, peer } = state.identity;
  const presence = hasPeer(state) ? "online" : decidePresence(state.arbitration);
  const isUnclean = presence === "held" && (state.isFencingDue || lacksDevice(state));
  const peerPresence = isUnclean ? "unclean" : presence;
  const known = withDeclinedMoves(state, withAvoided(state, now));
  const leftByPeer = peerPresence === "held" ? { leavesToOthers: state.ownAtLoss } : {};
  const peerHistory = presence === "offline" ? historyOfGone(state) : state.peerHistory;
  // A peer that is fenced first has no address any more.
  const cib = isUnclean ? known : withoutDoubted(state, known);
  return {
    cib: withWatchdog(state.identity, withoutHandoversBehindStops(state, cib)),
    nodes: [
      { name: local.name, presence: "online" },
      { name: peer.name, presence: peerPresence, ...leftByPeer },
    ],
    histories: [
      withLoneArrivals(state.localHistory, peerHistory),
      withLoneArrivals(peerHistory, state.localHistory),
    ].map((one) => withoutSlowStarts(state, one)),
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
  return new Set(findUnmanaged(state, now).ids);
}

/** The same in sorted order, with the next time at which a rule on dates may change the list. */
export function findUnmanaged(
  state: AgentState,
  now: Instant,
): { readonly ids: readonly ResourceId[]; readonly recheckAt: Instant | null } {
  const input = schedulerInput(state, now);
  // Maintenance of a node affects only what runs there, so the histories are left out.
  const histories = input.histories.map(({ node }) => emptyHistory(node));
  const { states, recheckAt } = describePresentUntil({ ...input, histories });
  const ids = states.filter(({ isManaged }) => !isManaged).map(({ resource }) => resource);
  return { ids: [...new Set(ids)].sort(), recheckAt };
}

/**
 * The history that is left of a peer that holds nothing any more: after a goodbye the resources
 * that are kept for it, after a crash only those that were kept for it before.
 */
export function historyOfGone(state: AgentState): NodeHistory {
  const hasSaidGoodbye = hasPeerSaidGoodbye(state.arbitration);
  return hasSaidGoodbye ? keepLocks(state.peerHistory) : keepFormerLocks(state.peerHistory);
}

/**
 * The history without the starts that are no longer awaited. The next plan has to see the copy as
 * stopped, or everything that depends on it would wait for its stop.
 */
function withoutSlowStarts(
  { slowStarts, identity }: Pick<AgentState, "slowStarts" | "identity">,
  history: NodeHistory,
): NodeHistory {
  const isOwn = history.node === identity.local.name;
  const slow = slowStarts.filter(({ isHere }) => isHere === isOwn).map(({ resource }) => resource);
  if (slow.length === 0) return history;
  const resources = history.resources.map((entry) => {
    if (!slow.includes(entry.resource)) return entry;
    return { ...entry, records: entry.records.filter((record) => !isStarting(record)) };
  });
  return { ...history, resources };
}

/**
 * The scheduler learns of a handover from the source's `migrate_to`, which a new agent there has
 * forgotten. An address that is still arriving then has to count as starting, not as stopped.
 */
function withLoneArrivals(target: NodeHistory, source: NodeHistory): NodeHistory {
  const open = listOpenHandovers(target);
  if (open.length === 0) return target;
  const known = new Set(listOpenHandovers(source));
  const asStart = (record: OperationRecord): OperationRecord =>
    record.operation === "migrate_from" && record.outcome.kind === "pending"
      ? { ...record, operation: "start" }
      : record;
  const resources = target.resources.map((entry) => {
    const isLone = !known.has(entry.resource) && open.includes(entry.resource);
    if (!isLone || entry.records.every((record) => asStart(record) === record)) return entry;
    return { ...entry, records: entry.records.map(asStart) };
  });
  return resources.every((entry, at) => entry === target.resources[at])
    ? target
    : { ...target, resources };
}

function isStarting({ operation, outcome }: OperationRecord): boolean {
  return operation === "start" && outcome.kind === "pending";
}
