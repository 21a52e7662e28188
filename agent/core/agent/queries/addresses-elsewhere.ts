import { type Instant, rememberFor } from "../../../../base/index.ts";
import { decidePresence } from "../../arbitration/index.ts";
import {
  type Cib,
  hasPeerSaidGoodbye,
  INFINITY_SCORE,
  isAddressAgent,
  type LocationConstraint,
  listPrimitives,
  type NodeName,
  ownConstraintId,
  type Primitive,
  type ProbeTarget,
  type ResourceId,
} from "../../model/index.ts";
import { listPrimitivesFor, type Viewpoint } from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { cloneOf, metaOf, viewOf } from "./effective-values.ts";
import { listPathResources, traitsIn } from "./network-paths.ts";
import { isReleased, listOnlyExempt, listUnreleasedIds } from "./ownership.ts";
import { hasFailedHere, listUndoubtedHere } from "./recent-results.ts";
import { hasPeer, isMeetingOver } from "./ring-members.ts";

/** The resources that are an address, with the parameters that they have on one node. */
export function listAddresses(view: Viewpoint): readonly Primitive[] {
  return listPrimitivesFor(view).filter(({ agent }) => isAddressAgent(agent));
}

export const listAddressIds = rememberFor((cib: Cib): readonly ResourceId[] =>
  listPrimitives(cib).flatMap(({ id, agent }) => (isAddressAgent(agent) ? [id] : [])),
);

/**
 * Addresses that another host may hold: all configured ones that are not known to be active here.
 * The peer's record is not enough, because its last messages may be lost. A disabled resource
 * counts only while that record has it, because its address may belong to somebody else.
 */
function listElsewhere(state: AgentState, now: Instant, all: readonly Primitive[]) {
  const here = new Set(listUnreleasedIds(state, "local"));
  const mine = new Set(listUndoubtedHere(state).filter((id) => here.has(id)));
  const theirs = new Set(listUnreleasedIds(state, "peer"));
  return all
    .filter(({ id }) => !mine.has(id))
    .filter(({ id }) => theirs.has(id) || metaOf(state, id, now)["target-role"] !== "Stopped");
}

/** The addresses and the resources of their paths, and those of them that ARP can ask for. */
function listOwned(state: AgentState, now: Instant) {
  const paths = listPathResources(state, now).map(({ id }) => id);
  const traitsOf = traitsIn(state, now);
  const all = listPrimitivesFor(viewOf(state, now))
    .filter(({ id, agent }) => isAddressAgent(agent) || paths.includes(id))
    // For an address that every node has, an answer proves nothing.
    .filter(({ id }) => cloneOf(state.cib, id) === null);
  const isAskable = (one: Primitive) => isAddressAgent(one.agent) && traitsOf(one).isArpEvidence;
  return { all, isAskable };
}

/** The addresses that are probed for a lost peer: those, or its own where ARP proves nothing. */
export function addressesElsewhere(state: AgentState, now: Instant): readonly ProbeTarget[] {
  const { all, isAskable } = listOwned(state, now);
  const elsewhere = listElsewhere(state, now, all);
  const askable = elsewhere.filter(isAskable);
  if (askable.length === 0) return elsewhere.length === 0 ? [] : listPeerHosts(state);
  const there = listAddresses(viewOf(state, now, state.identity.peer.name));
  const ipThere = new Map(there.map(({ id, parameters }) => [id, parameters["ip"]]));
  return askable.flatMap(({ id, parameters: { ip: ipHere, nic = "" } }) => {
    // A rule may give the resource another address on each node.
    const ips = [...new Set([ipHere, ipThere.get(id)])];
    return ips.flatMap((ip) => (ip === undefined ? [] : [{ ip, nic }]));
  });
}

/** All configured addresses on a shared segment, wherever they are. */
export function listSegmentAddresses(state: AgentState, now: Instant): readonly ProbeTarget[] {
  const { all, isAskable } = listOwned(state, now);
  return all
    .filter(isAskable)
    .flatMap(({ parameters: { ip, nic = "" } }) => (ip === undefined ? [] : { ip, nic }));
}

/** The peer's own addresses, which answer over IP whatever runs there. */
export function listPeerHosts({ identity }: AgentState): readonly ProbeTarget[] {
  return identity.peer.addresses.map((ip) => ({ ip, nic: "", isHost: true }));
}

/** True when ARP can ask for none of the addresses elsewhere, or for none if all are here. */
export function lacksArpEvidence(state: AgentState, now: Instant): boolean {
  const { all, isAskable } = listOwned(state, now);
  if (all.every(isAskable)) return false;
  const elsewhere = listElsewhere(state, now, all);
  return !(elsewhere.length > 0 ? elsewhere : all).some(isAskable);
}

/** The configuration with a ban on this node of each resource that the absent peer may hold. */
export function withoutDoubted(state: AgentState, cib: Cib): Cib {
  if (hasPeer(state)) return cib;
  const isPeerHeld = decidePresence(state.arbitration) === "held";
  const isDoubted = (id: ResourceId): boolean =>
    isPeerHeld && hasFailedHere(state, id) && !state.ownAtLoss.started.includes(id);
  const node = state.identity.local.name;
  const ids = new Set([...listAddressIds(cib).filter(isDoubted), ...listOnlyExempt(state)]);
  const away = [...ids].map((id) => banDoubted(cib, id, node));
  return away.length === 0 ? cib : { ...cib, constraints: [...cib.constraints, ...away] };
}

/** A copy of a promotable clone may run here, but not be promoted. */
function banDoubted(cib: Cib, resource: ResourceId, node: NodeName): LocationConstraint {
  const id = ownConstraintId(resource, "unasked", node);
  const ban = { kind: "location", id, resource, node, score: -INFINITY_SCORE } as const;
  const facts = cloneOf(cib, resource);
  return facts?.isPromotable ? { ...ban, resource: facts.clone.id, role: "Promoted" } : ban;
}

/**
 * True when an address that has gone may be put back in place. A lost peer may have taken it over.
 * That needs as many probes as a takeover, and a repair sends at most one. So a peer that has just
 * come back must first say what it holds.
 */
export function mayRepairHere(state: AgentState): boolean {
  if (!isMeetingOver(state)) return false;
  const { arbitration } = state;
  const hasLeft = hasPeerSaidGoodbye(arbitration) && decidePresence(arbitration) === "offline";
  return hasPeer(state) || hasLeft;
}

/**
 * True when a repair need not ask the link: the peer is heard, the nodes agree, the peer is without
 * the address, and the guard has let go of none
 * (docs/develop/moves.md#a-deleted-address-is-repaired-in-place).
 */
export function isUncontested(state: AgentState, resource: ResourceId): boolean {
  const { arbitration, ownersView, ceded, letGo } = state;
  if (!hasPeer(state) || arbitration.isProbing || ownersView.agreedIn === null) return false;
  return isReleased(state, "peer", resource) && ceded.length + letGo.length === 0;
}
