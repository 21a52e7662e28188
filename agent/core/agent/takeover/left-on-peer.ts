/**
 * Keeps on disk which unmanaged resources the peer holds. It needs no consent of the witness for
 * them, and may never learn that maintenance has ended. So neither a later change of the
 * configuration nor a restart of this agent or host may let them start here.
 */

import { type Instant, isSameContent } from "../../../../base/index.ts";
import type { ResourceId } from "../../model/index.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { listLeftUnseen } from "../queries/left-at-loss.ts";
import { isService } from "../queries/ownership.ts";
import { hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { TakeoverPart } from "../state/takeover-part.ts";
import { perform, withoutEffects } from "../updates/effects.ts";

export function settleLeftOnPeer(state: AgentState): AgentStep {
  const ids = hasPeer(state) && isMeetingOver(state) ? listKeptByPeer(state) : state.leftOnPeer;
  const { leftOnPeer, leftOnPeerOnDisk } = state;
  if (ids.length + leftOnPeer.length + leftOnPeerOnDisk.length === 0) return withoutEffects(state);
  if (isSameContent(ids, leftOnPeer) && isSameContent(ids, leftOnPeerOnDisk)) {
    return withoutEffects(state);
  }
  const noted = { ...state, leftOnPeer: ids, leftOnPeerOnDisk: ids };
  return perform(noted, { kind: "writeLeftOnPeer", ids });
}

/** The lists at the end of a ring of two, whose last message the peer may or may not have got. */
export function noteLeftAtLoss(
  state: AgentState,
  now: Instant,
): Pick<TakeoverPart, "unmanagedAtLoss" | "leftOnPeer" | "unplaced"> {
  const unmanaged = [...listUnmanaged(state, now), ...(state.openCommit?.unmanaged ?? [])];
  return {
    unmanagedAtLoss: new Set(unmanaged),
    leftOnPeer: [...new Set([...state.leftOnPeer, ...listHeldByPeer(state, unmanaged)])],
    unplaced: isMeetingOver(state) ? [] : listLeftUnseen(state),
  };
}

function listKeptByPeer(state: AgentState): readonly ResourceId[] {
  const { unmanagedOnBoth, openCommit } = state;
  return listHeldByPeer(state, [...(unmanagedOnBoth ?? []), ...(openCommit?.unmanaged ?? [])]);
}

function listHeldByPeer(state: AgentState, ids: readonly ResourceId[]): readonly ResourceId[] {
  return state.ownership.peer
    .filter((one) => ids.includes(one.resource) && isService(state, "peer", one))
    .map(({ resource }) => resource);
}
