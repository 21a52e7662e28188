/**
 * A takeover by a host that does not know whether it reaches the clients (docs/decisions/0085).
 * This host may be the one that is cut off, while the peer is still serving. So it loses the
 * tie-break between two owners, and keeps probing its neighbours.
 *
 *   isolated ──another neighbour answers for 1 s──▶ unheard
 *   either ──the gateway answers for 1 s──▶ an ordinary takeover
 *   either ──the nodes agree on the owners, or the peer is known to be off──▶ over
 *
 * While no machine at all has answered, the host repeats no announcement either.
 */

import type { Instant } from "../../../../base/index.ts";
import { PROBE_WAIT_MAX_MS } from "../../arbitration/index.ts";
import type { Reach, UnheardRank } from "../../model/index.ts";
import { listSegmentAddresses } from "../queries/addresses-elsewhere.ts";
import { hasArbiter } from "../queries/fencing-due.ts";
import { isIsolated, mayRankLowest } from "../queries/isolation.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { UnheardTakeover } from "../state/takeover-part.ts";
import { dropEvent, log, perform, withoutEffects } from "../updates/effects.ts";
import { announceHeld } from "./announce-again.ts";

/** Id of the probes of this file. Those of `arbitration` count from 1. */
export const NEIGHBOUR_PROBE_ID = -1;

const PROBE_GAP_MS = 500;
/**
 * Time for which neighbours must answer before this host announces or claims an address. When a cut
 * heals, a peer that holds the address is heard within this time, by its tokens or by its notices.
 */
const HEARD_FOR_MS = 950;

/** Classifies a takeover. `state` is the last one before the peer's resources were freed. */
export function noteTakeover(state: AgentState, now: Instant): UnheardTakeover | null {
  const { reach } = state.arbitration;
  if (state.unheard !== null || reach === null || reach === "clients") return state.unheard;
  if (hasArbiter(state) || isPeerSaidOff(state) || !mayRankLowest(state)) return null;
  const rank = isIsolated(state, now) ? "isolated" : "unheard";
  return { rank, isQuiet: reach === "nobody", probeAt: now + PROBE_GAP_MS, heard: null };
}

/** The guard has inherited the addresses of such a takeover from before the agent's restart. */
export function inheritUnheard(state: AgentState, rank: UnheardRank, now: Instant): AgentState {
  const unheard = { rank, isQuiet: true, probeAt: now, heard: null };
  return { ...state, unheard, ownersView: { ...state.ownersView, tookOver: rank } };
}

/** Keeps probing the neighbours. The rank stays as it is while the nodes meet, as both use it. */
export function settleUnheard(state: AgentState, now: Instant): AgentStep {
  const { unheard } = state;
  if (unheard === null) return withoutEffects(state);
  if (hasPeer(state)) return withoutEffects(isSettled(state) ? { ...state, unheard: null } : state);
  if (isPeerSaidOff(state)) return announceHeard(state, null, now);
  if (now < unheard.probeAt) return withoutEffects(state);
  return perform(
    { ...state, unheard: { ...unheard, probeAt: now + PROBE_GAP_MS } },
    {
      kind: "probeAddresses",
      probeId: NEIGHBOUR_PROBE_ID,
      targets: [],
      neighboursOf: listSegmentAddresses(state, now),
      isRepeated: true,
      waitMs: PROBE_WAIT_MAX_MS,
      requests: 1,
    },
  );
}

/** Time of the next probe; null: none is planned. */
export function unheardDeadline(state: AgentState): Instant | null {
  return hasPeer(state) ? null : (state.unheard?.probeAt ?? null);
}

/** Takes in the result of a probe of the neighbours. */
export function acceptReach(state: AgentState, reach: Reach, now: Instant): AgentStep {
  const { unheard } = state;
  if (unheard === null || hasPeer(state)) return dropEvent(state);
  if (reach === "nobody") return withoutEffects({ ...state, unheard: { ...unheard, heard: null } });
  const heard = unheard.heard?.reach === reach ? unheard.heard : { reach, since: now };
  const isSteady = now - heard.since >= HEARD_FOR_MS;
  if (isSteady && reach === "clients") return announceHeard(state, null, now);
  if (!isSteady || !unheard.isQuiet) {
    return withoutEffects({ ...state, unheard: { ...unheard, heard } });
  }
  return announceHeard(state, { ...unheard, rank: "unheard", isQuiet: false, heard }, now);
}

/** The machines that answer now have missed the announcement of the takeover. */
function announceHeard(state: AgentState, unheard: UnheardTakeover | null, now: Instant) {
  const announced = announceHeld({ ...state, unheard }, now);
  // A host that has given way meanwhile has nothing to announce, and has ended no outage.
  if (state.unheard?.isQuiet !== true || announced.effects.length === 0) return announced;
  const line = log("info", "takeoverHeard", { peer: state.identity.peer.name });
  return perform(announced.state, ...announced.effects, line);
}

/** True once the nodes have agreed, or the peer turns out to know no such rank (up to 0.7.0). */
function isSettled({ ownersView, ring, meeting: { peerHello } }: AgentState): boolean {
  return ownersView.agreedIn === ring?.ring || (peerHello !== null && !("isUnheard" in peerHello));
}

/** True if the peer was fenced, has said goodbye, or is off by an operator's word. */
export function isPeerSaidOff({ arbitration, wasUnblocked }: AgentState): boolean {
  return arbitration.offSince !== null || wasUnblocked;
}
