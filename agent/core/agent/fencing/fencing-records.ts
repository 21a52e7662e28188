/**
 * Shares the records of fencings between the nodes. A fenced node has lost its own records, and
 * needs to know why it was reset.
 */
import type { Instant } from "../../../../base/index.ts";
import { mergeRecords } from "../../fencing/index.ts";
import type { FencingRecord } from "../../model/index.ts";
import { hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { withoutEffects } from "../updates/effects.ts";
import { send } from "../updates/ring-updates.ts";

/** Sends the records to the peer when it joins, and whenever they change. */
export function shareFencings(state: AgentState, now: Instant): AgentStep {
  const { ring, fencingsTold } = state;
  const { records } = state.fencing;
  const isKnown = fencingsTold?.ring === ring && fencingsTold.records === records;
  const isDue = records.length > 0 && !isKnown && hasPeer(state) && isMeetingOver(state);
  if (!isDue) return withoutEffects(state);
  const told = { ...state, fencingsTold: { ring, records } };
  return send(told, { kind: "fencings", records }, now);
}

/** Takes in the peer's records. An empty list means that an operator has cleared the history. */
export function acceptFencings(state: AgentState, there: readonly FencingRecord[]): AgentState {
  const records = there.length === 0 ? [] : mergeRecords(state.fencing.records, there);
  const fencingsTold = { ring: state.ring, records };
  return { ...state, fencing: { ...state.fencing, records }, fencingsTold };
}
