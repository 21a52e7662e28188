/**
 * Keeps the connections of a host that was only paused, or cut off for a moment, through an early
 * takeover (docs/develop/ownership.md#an-early-takeover).
 *
 *   standby: the first probe is silent ──▶ forwarding ──the peer's tokens resume──▶ kept
 *            forwarding ──the expiry──▶ ended
 *            forwarding, kept ──the peer has kept its addresses──▶ ended
 *            kept ──the peer drains──▶ forwarding as after a planned move
 *   former owner: the peer awaits a drain, and the address is released here ──▶ draining
 *
 * Only the standby judges the condition. The former owner drains when it is asked to, so the two
 * cannot disagree.
 */
import type { Instant } from "../../../../base/index.ts";
import { isOnlyPeerSilent, lastTokenAt } from "../../arbitration/index.ts";
import {
  EARLY_TAKEOVER_MS,
  hasPeerSaidGoodbye,
  isGuest,
  type ResourceId,
} from "../../model/index.ts";
import { drainReportOf, listChanging, listHeldIds } from "../queries/drains.ts";
import {
  findEarlyTakeoverObstacle,
  listLinkedAddresses,
  listWithPeerMac,
} from "../queries/early-takeover.ts";
import { listUnreleasedIds } from "../queries/ownership.ts";
import { hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { SilentPeer } from "../state/drains-part.ts";
import { perform, withoutEffects } from "../updates/effects.ts";

/** Time for a peer that is back to release its addresses and to begin its drain. */
const DRAIN_BEGINS_MS = 15_000;

/** Begins, keeps or gives up the forwarding to a silent peer. */
export function awaitSilentPeer(state: AgentState, now: Instant): AgentStep {
  const { silentPeer } = state.drains;
  if (silentPeer === null) return beginForwarding(state, now);
  if (isOver(state, silentPeer, now)) return withoutEffects(withSilentPeer(state, null));
  if (silentPeer.isBack || !isHeard(state)) return withoutEffects(state);
  const order = { what: "keepForwarding", resources: silentPeer.resources } as const;
  return perform(withSilentPeer(state, { ...silentPeer, isBack: true }), { kind: "drain", order });
}

/** The time at which a silent peer is given up; null if none is awaited. */
export function silentPeerEndsAt({ drains: { silentPeer } }: AgentState): Instant | null {
  return silentPeer && silentPeer.expiresAt + (silentPeer.isBack ? DRAIN_BEGINS_MS : 0);
}

/** The peer drains these addresses, so their forwarding follows the rules of a planned move. */
export function noteDrainsBegun(state: AgentState, draining: readonly ResourceId[]): AgentState {
  const { silentPeer } = state.drains;
  if (silentPeer === null) return state;
  const resources = silentPeer.resources.filter((id) => !draining.includes(id));
  return withSilentPeer(state, resources.length === 0 ? null : { ...silentPeer, resources });
}

/** On the former owner: orders a drain for each released address whose drain the peer awaits. */
export function drainLostAddresses(state: AgentState, now: Instant): AgentStep {
  const { awaitsDrain = [] } = drainReportOf(state, state.identity.peer.name);
  const { lost, draining } = state.drains;
  if (awaitsDrain.length + lost.length === 0) return withoutEffects(state);
  const waiting = new Set([...listUnreleasedIds(state, "local"), ...listChanging(state)]);
  const isDue = (id: ResourceId): boolean =>
    !waiting.has(id) && !lost.includes(id) && !draining.some(({ resource }) => resource === id);
  const addresses = listLinkedAddresses(state, awaitsDrain.filter(isDue), now);
  const ordered = [
    ...lost.filter((id) => awaitsDrain.includes(id)),
    ...addresses.map(({ resource }) => resource),
  ];
  const noted = { ...state, drains: { ...state.drains, lost: ordered } };
  if (addresses.length === 0) return withoutEffects(noted);
  return perform(noted, { kind: "drain", order: { what: "drainLost", addresses } });
}

/** The rules are loaded while the probes go on, so that the takeover does not wait for `nft`. */
function beginForwarding(state: AgentState, now: Instant): AgentStep {
  const { arbitration } = state;
  const isDue = isGuest(arbitration.tokenTimeoutMs) && isOnlyPeerSilent(arbitration);
  if (!isDue || findEarlyTakeoverObstacle(state, now) !== null) return withoutEffects(state);
  const expiresAt = lastTokenAt(arbitration) + EARLY_TAKEOVER_MS.expiry;
  const addresses = listWithPeerMac(state, "peer", now);
  if (addresses.length === 0 || now >= expiresAt) return withoutEffects(state);
  const resources = addresses.map(({ resource }) => resource);
  const order = { what: "forwardToSilent", addresses, expiresInMs: expiresAt - now } as const;
  const noted = withSilentPeer(state, { resources, expiresAt, isBack: false });
  return perform(noted, { kind: "drain", order });
}

function isOver(state: AgentState, { resources }: SilentPeer, now: Instant): boolean {
  if (now >= (silentPeerEndsAt(state) ?? now) || hasPeerSaidGoodbye(state.ring)) return true;
  if (!hasPeer(state) || !isHeard(state) || !isMeetingOver(state)) return false;
  // An address that neither host has may still start here, and the peer has its connections.
  const [here, there] = [listUnreleasedIds(state, "local"), listHeldIds(state, "peer")];
  return resources.every((id) => there.includes(id) && !here.includes(id));
}

/** A host that has booted since has no connections, so its drain ends at once. */
function isHeard({ arbitration: { peer, isProbing, peerVoice } }: AgentState): boolean {
  return peer === "member" ? !isProbing : peerVoice !== "silent";
}

function withSilentPeer(state: AgentState, silentPeer: SilentPeer | null): AgentState {
  return { ...state, drains: { ...state.drains, silentPeer } };
}
