import type { Instant } from "../../../../base/index.ts";
import { decidePresence } from "../../arbitration/index.ts";
import { isSameRing, type RingReason, renderRing } from "../../model/index.ts";
import { changesAfterRing, finishCommitAlone } from "../changes/commit.ts";
import { failForwarded } from "../changes/forwarded-requests.ts";
import { checksAfterRing } from "../checks/inspect.ts";
import { fencingAfterRing } from "../fencing/fence-peer.ts";
import { giveUpResources } from "../operations/drop-resources.ts";
import { operationsAfterRing } from "../operations/local-operations.ts";
import { forgetGone } from "../operations/peer-history.ts";
import { planAfterRing } from "../plan/settle-plan.ts";
import {
  isActive,
  isFenceDevice,
  listActiveExclusive,
  listOpenHandovers,
} from "../queries/active.ts";
import { isRingOfTwo } from "../queries/ring-members.ts";
import { ringAfterRing } from "../ring/meet.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { RingChange } from "../state/ring-part.ts";
import { takeoverAfterRing } from "../takeover/peer-lost.ts";
import { dropEvent, inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { forgetPeerFacts } from "../updates/ring-updates.ts";

export function changeRing(state: AgentState, change: RingChange, now: Instant): AgentStep {
  const { ring, reason, members, silentForMs } = change;
  if (state.ring !== null && isSameRing(state.ring.ring, ring)) return dropEvent(state);
  const isAlone = !isRingOfTwo(change);
  const entered = { ring: renderRing(ring), members: members.join(" "), reason };
  const fields = {
    ...entered,
    ...(silentForMs === undefined ? {} : { silentForMs }),
    ...(isAlone && reason !== "started" ? nameLost(state) : {}),
  };
  return inTurn(leaveRing(state, change, now), [
    (next) =>
      perform(next, log("info", "ringChanged", fields), { kind: "writeRingSeq", seq: ring.seq }),
    (next) => (isAlone ? goOnAlone(next, reason, now) : withoutEffects(next)),
  ]);
}

/** The peer and what was active there, from which an outage can be told later. */
function nameLost({ identity, peerHistory, cib }: AgentState): Readonly<Record<string, string>> {
  const active = peerHistory.resources
    .filter((entry) => isActive(entry) && !isFenceDevice(cib, entry))
    .map(({ resource }) => resource);
  const peer = identity.peer.name;
  return active.length === 0 ? { peer } : { peer, peerHad: active.join(" ") };
}

/** Ends what waited for the peer, and gives up what the peer may have taken over. */
function goOnAlone(state: AgentState, reason: RingReason, now: Instant): AgentStep {
  const isGone = reason !== "started" && decidePresence(state.arbitration) === "offline";
  // A node that has said goodbye runs only what it leaves running on purpose.
  const mustDrop = reason === "evicted" && state.stopping?.hasLeft !== true;
  const exclusive = listActiveExclusive(state).filter((id) => !state.kept.ids.includes(id));
  // Only the peer knows how far a handover got, so that address is dropped and asked for.
  const open = listOpenHandovers(state.localHistory).filter((id) => exclusive.includes(id));
  const dropped = mustDrop ? exclusive : open;
  return inTurn(isGone ? forgetPeerFacts(forgetGone(state)) : state, [
    failForwarded,
    (next) => finishCommitAlone(next, now),
    // An evicted node was away for a token timeout or longer. It drops first and asks later.
    (next) =>
      mustDrop || open.length > 0 ? giveUpResources(next, dropped, now) : withoutEffects(next),
  ]);
}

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
    ...planAfterRing(state, change, now),
    ...operationsAfterRing(state),
    ...changesAfterRing(state),
    ...checksAfterRing(state),
  };
}
