/** The configuration while the peer runs an older release, as during an upgrade. */

import { canonicalJson, digestText } from "../../../../base/index.ts";
import { type ApiReply, type Change, type Cib, joinNewer, splitNewer } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { hasPeer } from "./ring-members.ts";

/** Digest of the newer members, which the stamp of a configuration leaves out. */
export function digestNewer(cib: Cib): string {
  return digestText(canonicalJson(splitNewer(cib).newer));
}

export function cibForPeer(state: AgentState, cib: Cib): Cib {
  return isAllKnown(state) ? cib : splitNewer(cib).known;
}

/** The configuration that the peer has sent, plus the members that its release cannot store. */
export function cibFromPeer(state: AgentState, cib: Cib): Cib {
  const { newer } = splitNewer(state.cib);
  return isAllKnown(state) || newer === null ? cib : joinNewer(cib, newer);
}

/** The refusal of changes that the peer could not take part in; null: it can. */
export function refuseForPeer(state: AgentState, changes: readonly Change[]): ApiReply | null {
  if (!hasPeer(state) || isAllKnown(state) || !changes.some(isNewer)) return null;
  const { name } = state.identity.peer;
  const what = "alerts and descriptions of resources";
  return { kind: "failed", text: `${what}: ${name} runs a release without them; update it first` };
}

/**
 * True when the peer knows all members. Before its hello nothing is sent, so any answer will do.
 */
function isAllKnown({ meeting }: AgentState): boolean {
  return meeting.peerHello === null || meeting.peerHello.newer !== undefined;
}

function isNewer(change: Change): boolean {
  if (change.kind === "replaceConfiguration") return splitNewer(change.cib).newer !== null;
  return /Alerts?$|Recipients?$/.test(change.kind);
}
