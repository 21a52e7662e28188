/**
 * Addresses that this node has released by itself: it was paused for too long, its agent hung, or
 * it gave way to the peer. Their monitors then find them gone. That is no failure of the address,
 * and must not ban it from this node when the peer is lost as well.
 */

import type { Instant } from "../../../../base/index.ts";
import { uncountMonitor } from "../../history/index.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { inTurn, withoutEffects } from "../updates/effects.ts";
import { planAgain } from "../updates/plan-updates.ts";
import { changeHistory, wasLetGo } from "./local-operations.ts";

function noteLetGo(state: AgentState, ip: string): AgentState {
  return state.letGo.includes(ip) ? state : { ...state, letGo: [...state.letGo, ip] };
}

/**
 * Notes a released address. If only the heartbeat process was paused, the monitor has already found
 * the address gone, and that failure is taken back.
 */
export function acceptLetGo(state: AgentState, ip: string, now: Instant): AgentStep {
  const noted = noteLetGo(state, ip);
  const entry = state.localHistory.resources.find(
    ({ lastCall }) =>
      lastCall !== undefined && wasLetGo(noted, lastCall) && !wasLetGo(state, lastCall),
  );
  if (entry === undefined) return withoutEffects(noted);
  const history = uncountMonitor(state.localHistory, entry);
  if (history === state.localHistory) return withoutEffects(noted);
  return inTurn(noted, [
    (next) => changeHistory(next, entry.resource, () => history, now),
    (next) => planAgain(next, "result"),
  ]);
}
