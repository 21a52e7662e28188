import type { Instant } from "../../../../base/index.ts";
import { openChannel } from "../../messaging/index.ts";
import { changesAfterRing } from "../changes/changes-part.ts";
import { checksAfterRing } from "../checks/checks-part.ts";
import { fencingAfterRing } from "../fencing/fence-peer.ts";
import { operationsAfterRing } from "../operations/operations-part.ts";
import { planAfterRing } from "../plan/plan-part.ts";
import type { AgentState } from "../state.ts";
import { takeoverAfterRing } from "../takeover/loss-of-peer.ts";
import { isRingOfTwo, newMeeting, type RingChange, type RingPart } from "./ring-part.ts";
import { addPeerEnd } from "./unsteady-peer.ts";

/**
 * The state in a new ring. Each part decides from the old state what it keeps, so the order below
 * does not matter. A drill outlasts rings, because some drills cause them.
 */
export function leaveRing(state: AgentState, change: RingChange, now: Instant): AgentState {
  return {
    ...state,
    ...ringAfterRing(state, change, now),
    ...takeoverAfterRing(state, change, now),
    ...fencingAfterRing(state, change, now),
    ...planAfterRing(),
    ...operationsAfterRing(state),
    ...changesAfterRing(state),
    ...checksAfterRing(state),
  };
}

/** A ring of two starts without a DC; a node that is alone is its own. */
function ringAfterRing(state: AgentState, change: RingChange, now: Instant): Partial<RingPart> {
  const { ring, reason, peerIncarnation } = change;
  const hasPeer = isRingOfTwo(change);
  const entered = { ring: { ring, hasPeer, reason, peerIncarnation }, meeting: newMeeting(now) };
  if (!hasPeer) {
    const peerEnds = addPeerEnd(state, reason, now);
    return { ...entered, channel: null, dc: state.identity.local.name, peerEnds };
  }
  const { incarnation: ownIncarnation } = state.heartbeat;
  const isKnown = ownIncarnation !== null && peerIncarnation !== null;
  return {
    ...entered,
    channel: isKnown ? openChannel({ ring, ownIncarnation, peerIncarnation }) : null,
    dc: null,
    heartbeat: { ...state.heartbeat, refused: [] },
    wereBothSeen: true,
  };
}
