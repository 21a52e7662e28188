/**
 * Keeps on disk which unmanaged resources the peer holds. It needs no consent of the witness for
 * them, and may never learn that maintenance has ended. So neither a later change of the
 * configuration nor a restart of this agent or host may let them start here.
 */

import { isSameContent } from "../../../../base/index.ts";
import type { ResourceId } from "../../model/index.ts";
import { isService } from "../queries/ownership.ts";
import { hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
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

function listKeptByPeer(state: AgentState): readonly ResourceId[] {
  return (state.unmanagedOnBoth ?? []).filter((id) =>
    state.ownership.peer.some((one) => one.resource === id && isService(state, "peer", one)),
  );
}
