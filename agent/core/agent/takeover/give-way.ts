/** The three ways in which a node lets go of addresses that the peer has, or may take over. */

import { earliest, type Instant, isSameAddress } from "../../../../base/index.ts";
import { isHeldByVoice, noteElsewhere } from "../../arbitration/index.ts";
import {
  type Constraint,
  type HeartbeatReport,
  isAddressAgent,
  type OperationRequest,
  type ResourceId,
  readProperty,
  type TookOver,
  wasEvicted,
} from "../../model/index.ts";
import { listPrimitivesFor, planOperationOn } from "../../scheduler/index.ts";
import { giveUpResources } from "../operations/drop-resources.ts";
import { beginOperation, cancelRecurring } from "../operations/local-operations.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { findNic, listDeadNics } from "../queries/dead-nics.ts";
import { findPrimitive, viewOf } from "../queries/effective-values.ts";
import { listEvidence } from "../queries/fencing-due.ts";
import { rankOfTakeover } from "../queries/isolation.ts";
import { traitsIn } from "../queries/network-paths.ts";
import {
  isLeftToPeer,
  listActiveExclusive,
  listInHandover,
  listUnreleased,
  listUnreleasedIds,
} from "../queries/ownership.ts";
import {
  findResultOnPeer,
  hasFailedHere,
  hasSameResults,
  listHandingOver,
} from "../queries/recent-results.ts";
import { countVotes, hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import { listWatchedIds } from "../queries/watched-service.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { OpenOrder } from "../state/operations-part.ts";
import { NOTHING_OWN } from "../state/takeover-part.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { askAgain } from "../updates/takeover-updates.ts";
import { doubtPeer, listOwn } from "./peer-lost.ts";

// 1. The guard ends two owners (agent/core/guard/one-owner.ts). The agent tells it when to listen,
// and stops what belongs to the addresses that it has ceded.

/** Tells the guard what it has to know. `before`: the state at the beginning of the step. */
export function settleOwners(state: AgentState, before: AgentState, now: Instant): AgentStep {
  const isSame =
    before.burstEndsAt === null &&
    hasSameResults(state, before) &&
    state.ownership === before.ownership &&
    state.meeting === before.meeting &&
    state.ceded === before.ceded &&
    state.unheard === before.unheard;
  if (isSame) return withoutEffects(state);
  return inTurn(state, [(next) => takeBack(next, now), (next) => tellOwners(next, now)]);
}

function tellOwners(state: AgentState, now: Instant): AgentStep {
  const { ring, ownership, orders, ownersView: told } = state;
  const open = new Set(hasPeer(state) ? listHandingOver(state, "local") : []);
  const ipsOf = (ids: readonly ResourceId[]): readonly string[] =>
    ownership.local.flatMap(({ resource, ip }) => (ids.includes(resource) ? (ip ?? []) : []));
  const handed = ipsOf([...open]);
  const doubted = state.witness === null ? [] : ipsOf(listInHandover(state));
  const isAgreed =
    hasPeer(state) &&
    isMeetingOver(state) &&
    !isAnyOnBoth(state, open) &&
    (told.agreedIn === ring?.ring || !awaitsOlderPeer(state));
  const isStarting = ({ order }: OpenOrder): boolean =>
    order.operation === "start" && isAddressAgent(order.agent);
  const hasStarted = told.tookOver !== false || [...orders.values()].some(isStarting);
  const tookOver: TookOver = !isAgreed && hasStarted && rankOfTakeover(state);
  const yielded = (isAgreed || !hasPeer(state) ? [] : listUnreleased(state, "local"))
    .filter(({ resource }) => !open.has(resource) && isYieldedOffLink(state, resource, now))
    .flatMap(({ ip }) => ip ?? []);
  const agreedIn = isAgreed ? (ring?.ring ?? null) : null;
  const view = { agreedIn, handed, doubted, tookOver, yielded };
  const isTold =
    agreedIn === told.agreedIn &&
    tookOver === told.tookOver &&
    yielded.join(" ") === (told.yielded ?? []).join(" ") &&
    doubted.join(" ") === (told.doubted ?? []).join(" ") &&
    handed.join(" ") === told.handed.join(" ");
  if (isTold) return withoutEffects(state);
  return perform({ ...state, ownersView: view }, { kind: "viewOwners", view });
}

/** True if the peer keeps the address, and a stop that fails or hangs would leave two owners. */
function isYieldedOffLink(state: AgentState, id: ResourceId, now: Instant): boolean {
  if (state.meeting.peerHello === null || !isLeftToPeer(state, id)) return false;
  const primitive = findPrimitive(state.cib, id);
  return primitive !== null && !traitsIn(state, now)(primitive).isArpEvidence;
}

/** True when one of the addresses may be on both nodes, outside a handover. */
function isAnyOnBoth(state: AgentState, handed: ReadonlySet<ResourceId>): boolean {
  const { ownersView, ring } = state;
  const there = new Set(listUnreleased(state, "peer").map(({ resource }) => resource));
  // Once the nodes have agreed, the probes of an address that was not here raise no doubt.
  const hasAgreed = ownersView.agreedIn === ring?.ring;
  const both = listUnreleased(state, "local")
    .filter(({ resource, ip }) => ip !== null && there.has(resource))
    .filter((one) => !hasAgreed || one.wasActive || one.state === "held");
  if (both.length === 0) return false;
  const moving = new Set([...handed, ...listHandingOver(state, "peer")]);
  return both.some(({ resource }) => !moving.has(resource));
}

/** A peer up to 0.3.0 has no ownership record: after a cleanup only its probes tell. */
function awaitsOlderPeer(state: AgentState): boolean {
  const { cib, meeting } = state;
  if (meeting.peerHello?.holdings !== undefined) return false;
  const isChosen = (one: Constraint) => "discovery" in one && one.discovery !== "always";
  const areAllProbed = readProperty(cib.properties, "enable-startup-probes");
  if (!areAllProbed || cib.constraints.some(isChosen)) return false;
  return [...listWatchedIds(state)].some((id) => findResultOnPeer(state, id) === "none");
}

/** The guard has heard the peer hold addresses of this host, or hears that no longer. */
export function acceptOwners(
  state: AgentState,
  report: HeartbeatReport & { readonly kind: "ownersChanged" },
  now: Instant,
): AgentStep {
  const ids = listAddressesAt(state, report.ceded);
  const fresh = listUnreleasedIds(state, "local").filter((id) => ids.includes(id));
  const ceded = [...new Set([...state.ceded.map(({ resource }) => resource), ...ids])].map(
    (resource) => ({ resource, isHeard: ids.includes(resource) }),
  );
  const stayed = listAddressesAt(
    state,
    report.stayed.map((ip) => ({ ip })),
  );
  const again = { kind: "announceAgain", resources: stayed } as const;
  const leftToPeer = ids.length === 0 ? [] : state.leftToPeer;
  return inTurn({ ...state, ceded, leftToPeer }, [
    (next) => (stayed.length === 0 ? withoutEffects(next) : perform(next, again)),
    (next) => (fresh.length === 0 ? withoutEffects(next) : cede(next, fresh, now)),
  ]);
}

function listAddressesAt(
  { ownership }: AgentState,
  places: readonly { readonly ip: string; readonly nic?: string }[],
): readonly ResourceId[] {
  return ownership.local
    .filter(
      ({ ip: own, nic: ownNic }) =>
        own !== null &&
        places.some(({ ip, nic = ownNic }) => isSameAddress(own, ip) && (ownNic ?? nic) === nic),
    )
    .map(({ resource }) => resource);
}

/** With its last address a node gives up everything. Else the plan stops what needs those. */
function cede(state: AgentState, resources: readonly ResourceId[], now: Instant): AgentStep {
  if (hasPeer(state)) return giveUpResources(state, resources, now);
  const hasMore = listUnreleased(state, "local").some(
    ({ ip, resource }) => ip !== null && !resources.includes(resource),
  );
  const given = [...new Set([...resources, ...(hasMore ? [] : listYielded(state, now))])];
  const without = (ids: readonly ResourceId[]) => ids.filter((id) => !given.includes(id));
  const { started, promoted } = listOwn(state);
  const ownAtLoss = { started: without(started), promoted: without(promoted) };
  const arbitration = noteElsewhere(state.arbitration, listEvidence(state, now), now);
  const fields = { peer: state.identity.peer.name, resources: given.join(" ") };
  const leftToPeer = [...new Set([...state.leftToPeer, ...given])];
  return inTurn({ ...state, ownAtLoss, arbitration, leftToPeer }, [
    (next) => perform(next, log("warning", "resourcesCeded", fields)),
    (next) => giveUpResources(next, given, now),
  ]);
}

/**
 * A ceded address that the peer holds no longer is taken over like any other. No plan would start
 * an unmanaged one, so that is put back here: the rule must not leave it without an owner.
 */
function takeBack(state: AgentState, now: Instant): AgentStep {
  const free = state.ceded.filter(({ isHeard }) => !isHeard).map(({ resource }) => resource);
  if (free.length === 0 || state.isDropping || !isMeetingOver(state)) return withoutEffects(state);
  const unmanaged = countVotes(state, now).isQuorate ? listUnmanaged(state, now) : new Set();
  const there = hasPeer(state) ? listUnreleasedIds(state, "peer") : [];
  const active = [...listUnreleasedIds(state, "local"), ...there];
  const starts = free
    .filter((id) => unmanaged.has(id) && !active.includes(id))
    .flatMap((id) => planOperationOn(viewOf(state, now), id, "start") ?? []);
  return inTurn(
    { ...state, ceded: state.ceded.filter(({ isHeard }) => isHeard) },
    starts.map(
      (order) => (next: AgentState) => beginOperation(next, order, { kind: "former" }, now),
    ),
  );
}

// 2. The link of an address is down while the peer is lost.

/**
 * Lists the exclusive resources on this node. Unmanaged resources stay: nothing would start them
 * again, and no peer takes them over.
 */
function listYielded(state: AgentState, now: Instant): readonly ResourceId[] {
  const unmanaged = listUnmanaged(state, now);
  return listActiveExclusive(state).filter((id) => !unmanaged.has(id));
}

/**
 * Gives up this node's resources when the peer is lost and the link has been down for most of a
 * token timeout.
 *
 * An address on a link that is down reaches no client, and the peer may have taken it over
 * meanwhile. So it is given up before the link comes back, when both would answer for it. As after
 * an eviction, the resources start again if their addresses stay silent.
 */
export function settleOwnLink(state: AgentState, now: Instant): AgentStep {
  const dueAt = ownLinkDeadline(state, now);
  if (dueAt === null || now < dueAt) return withoutEffects(state);
  const doubted = { ...doubtPeer(state, "evicted", now), ownAtLoss: NOTHING_OWN };
  const linkDownForMs = now - dueAt + linkGraceMs(state);
  return giveUpResources(doubted, listYielded(state, now), now, { linkDownForMs });
}

/** When to release the addresses on a dead link; null: no managed address here is on one. */
export function ownLinkDeadline(state: AgentState, now: Instant): Instant | null {
  const { arbitration, isDropping, survey } = state;
  const dead = listDeadNics(state, now);
  if (dead.length === 0 || hasPeer(state) || isDropping || survey !== "done") return null;
  // An evicted node has given everything up already.
  if (wasEvicted(arbitration) && arbitration.peer === "lost") return null;
  const used = dead.map((one) => ({ ...one, ids: listAddressesOn(state, one.nic, now) }));
  if (used.every(({ ids }) => ids.length === 0)) return null;
  const unmanaged = listUnmanaged(state, now);
  const managed = used.filter(({ ids }) => ids.some((id) => !unmanaged.has(id)));
  const downAt = earliest(managed.map((one) => one.downAt));
  return downAt === null ? null : downAt + linkGraceMs(state);
}

/** The peer takes over one token timeout after the last token, which came before the failure. */
function linkGraceMs({ identity }: AgentState): number {
  return Math.floor((3 * identity.config.tokenTimeoutMs) / 4);
}

/** Addresses that are active here on this interface. */
function listAddressesOn(state: AgentState, nic: string, now: Instant): readonly ResourceId[] {
  const active = listUnreleasedIds(state, "local");
  return listPrimitivesFor(viewOf(state, now))
    .filter((primitive) => active.includes(primitive.id) && findNic(state, primitive) === nic)
    .map(({ id }) => id);
}

// 3. An address has gone by itself while the peer is lost.

/**
 * A monitor has failed and the address could not be repaired, or a start has failed, perhaps
 * because another host answered. The peer may have taken the address over when its lease ran out
 * here. So it is probed like the peer's addresses, and started only if it stays silent: the single
 * probe of a start may get lost.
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
  const doubted = isHeldByVoice(state.arbitration) ? state : askAgain(state, resource, now);
  if (state.kept.ids.includes(resource)) return withoutEffects(doubted);
  // Its monitor would repair it here once the nodes meet, although the peer may have it by then.
  return cancelRecurring(doubted, resource, () => true, now);
}

/** A probe that finds the address stopped has not failed; one that ends in doubt has. */
function mayShowLoss(state: AgentState, order: OperationRequest): boolean {
  const { operation, intervalMs, resource } = order;
  if (operation !== "monitor") return operation === "start";
  return intervalMs > 0 || listUnreleasedIds(state, "local").includes(resource);
}
