/**
 * A node without its peer gives up its resources when the link of an address stays down.
 *
 * No client reaches that address, and the peer may have taken it over meanwhile. If it were still
 * here when the link came back, both hosts would answer for it. As after an eviction, the resources
 * start here again if probes show that no host has their addresses.
 */

import { earliest, type Instant } from "../../../../base/index.ts";
import { type ResourceId, wasEvicted } from "../../model/index.ts";
import { listPrimitivesFor } from "../../scheduler/index.ts";
import { giveUpResources } from "../operations/drop-resources.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { findNic, listDeadNics } from "../queries/dead-nics.ts";
import { viewOf } from "../queries/effective-values.ts";
import { listUnreleasedIds } from "../queries/ownership.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { NOTHING_OWN } from "../state/takeover-part.ts";
import { withoutEffects } from "../updates/effects.ts";
import { listManagedExclusive } from "./give-way.ts";
import { doubtPeer } from "./peer-lost.ts";

/** Gives up this node's resources once the link has been down for most of a token timeout. */
export function settleOwnLink(state: AgentState, now: Instant): AgentStep {
  const dueAt = ownLinkDeadline(state, now);
  if (dueAt === null || now < dueAt) return withoutEffects(state);
  const doubted = { ...doubtPeer(state, "evicted", now), ownAtLoss: NOTHING_OWN };
  const linkDownForMs = now - dueAt + linkGraceMs(state);
  return giveUpResources(doubted, listManagedExclusive(state, now), now, { linkDownForMs });
}

/** When to give up the resources because a link is down; null if there is no reason to. */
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

/**
 * How long a link may be down before its addresses are given up. This is less than a token timeout,
 * because the peer counts from the last token, which was sent before the link failed.
 */
function linkGraceMs({ identity }: AgentState): number {
  return Math.floor((3 * identity.config.tokenTimeoutMs) / 4);
}

/** Lists the addresses that this node may hold on the interface `nic`. */
function listAddressesOn(state: AgentState, nic: string, now: Instant): readonly ResourceId[] {
  const active = listUnreleasedIds(state, "local");
  return listPrimitivesFor(viewOf(state, now))
    .filter((primitive) => active.includes(primitive.id) && findNic(state, primitive) === nic)
    .map(({ id }) => id);
}
