/** The DC makes the corrections of `migrations/`, once both nodes are upgraded. */
import type { Instant } from "../../../../base/index.ts";
import { describeCorrections, listCorrections } from "../../../../migrations/index.ts";
import { CLUSTER } from "../../journal/index.ts";
import { hasSafeDefaults, readProperty } from "../../model/index.ts";
import { hasFencing } from "../queries/fencing-due.ts";
import { listStateful } from "../queries/moving-resources.ts";
import { hasPeer, isDcHere, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Commit } from "../state/changes-part.ts";
import { withoutEffects } from "../updates/effects.ts";

/**
 * Queues the corrections as an ordinary change, which reaches both disks and the timeline. A node
 * that is alone makes none: its configuration may be the older one, and must not become newer.
 */
export function settleCorrections(state: AgentState, now: Instant): AgentStep {
  const { cib, meeting, commits, openCommit, adopting } = state;
  // A configuration that was never changed may stand in for a damaged one.
  if (state.upgradeTriedFor === cib.version || cib.version.epoch === 0) {
    return withoutEffects(state);
  }
  const isLeading = hasPeer(state) && isDcHere(state) && isMeetingOver(state);
  const isIdle = commits.length === 0 && openCommit === null && adopting === null;
  if (!isLeading || !isIdle || !hasSafeDefaults(meeting.peerHello)) {
    return withoutEffects(state);
  }
  const corrections = listCorrections(cib);
  if (corrections.length === 0) return withoutEffects(state);
  const values = Object.fromEntries(corrections.map(({ name, value }) => [name, value]));
  const texts = [...corrections.map(({ text }) => text), ...describeLostBacking(state)];
  const commit: Commit = {
    asker: { from: "gone", requestId: 0 },
    changes: [{ kind: "setProperties", values }],
    by: CLUSTER,
    atWallMs: now + state.wallAheadMs,
    asked: { command: describeCorrections(texts), at: "" },
  };
  return withoutEffects({ ...state, commits: [commit], upgradeTriedFor: cib.version });
}

/** No value changes for this, but operators should learn of it in the same place. */
function describeLostBacking({ cib, witness }: AgentState): readonly string[] {
  const wasBacked = witness?.keepsRecords === true && hasFencing(cib);
  const [stateful] = listStateful(cib);
  return wasBacked &&
    stateful !== undefined &&
    readProperty(cib.properties, "witness-backs-fencing")
    ? [`the witness does not stand in for fencing, because ${stateful} would move`]
    : [];
}
