/**
 * A takeover by a host that heard none of its neighbours (docs/decisions/0085). Most likely this
 * host is the one that is cut off, and the peer is still serving. So until it has heard a neighbour
 * for a while, it repeats no announcement, and it loses the tie-break between two owners.
 *
 *   unheard ──neighbours answer for 3 s, and the peer stays lost──▶ an ordinary takeover
 *   unheard ──the nodes meet and agree on the owners──▶ over
 */

import type { Instant } from "../../../../base/index.ts";
import { PROBE_WAIT_MAX_MS } from "../../arbitration/index.ts";
import type { NeighboursFound } from "../../model/index.ts";
import { hasArbiter } from "../queries/fencing-due.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { dropEvent, perform, withoutEffects } from "../updates/effects.ts";
import { announceHeld } from "./announce-again.ts";

/** Id of the probes of this file. Those of `arbitration` count from 1. */
export const NEIGHBOUR_PROBE_ID = -1;

const PROBE_GAP_MS = 1000;
/** When a cut heals, a peer that holds the address is heard within this time. */
const HEARD_FOR_MS = 3000;

/** Classifies a takeover. `state` is the last one before the peer's resources were freed. */
export function noteTakeover(state: AgentState, now: Instant): AgentState["unheard"] {
  const { arbitration, ownersView, unheard } = state;
  if (arbitration.isolatedSince === null || !state.peerKnowsUnheard) return unheard;
  // A fence device or etcd has decided for this host, so its takeover stands.
  if (hasArbiter(state)) return unheard;
  // A rank must never fall, because the peer may be giving way to it at this moment.
  if (ownersView.tookOver === true) return unheard;
  return { links: arbitration.targets, probeAt: now + PROBE_GAP_MS, heardSince: null };
}

/** Keeps probing the neighbours. The rank stays as it is while the nodes meet, as both use it. */
export function settleUnheard(state: AgentState, now: Instant): AgentStep {
  const { unheard, ownersView, ring } = state;
  if (unheard === null) return withoutEffects(state);
  if (hasPeer(state)) {
    return withoutEffects(ownersView.agreedIn === ring?.ring ? { ...state, unheard: null } : state);
  }
  if (now < unheard.probeAt) return withoutEffects(state);
  return perform(
    { ...state, unheard: { ...unheard, probeAt: now + PROBE_GAP_MS } },
    {
      kind: "probeAddresses",
      probeId: NEIGHBOUR_PROBE_ID,
      targets: [],
      neighboursOf: unheard.links,
      waitMs: PROBE_WAIT_MAX_MS,
      requests: 1,
    },
  );
}

/** Time of the next probe; null: none is planned. */
export function unheardDeadline(state: AgentState): Instant | null {
  return hasPeer(state) ? null : (state.unheard?.probeAt ?? null);
}

/** Takes in the result of a probe. The neighbours have missed the announcement of the takeover. */
export function acceptNeighbours(
  state: AgentState,
  found: NeighboursFound | undefined,
  now: Instant,
): AgentStep {
  const { unheard } = state;
  if (unheard === null || hasPeer(state)) return dropEvent(state);
  const heardSince = found === "answered" ? (unheard.heardSince ?? now) : null;
  if (heardSince !== null && now - heardSince >= HEARD_FOR_MS) {
    return announceHeld({ ...state, unheard: null }, now);
  }
  return withoutEffects({ ...state, unheard: { ...unheard, heardSince } });
}
