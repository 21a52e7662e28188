/** The heartbeat process has let go of an address: `let-go.ts` says why that is not a failure. */

import type { Instant } from "../../../../base/index.ts";
import { uncountMonitor } from "../../history/index.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { inTurn, withoutEffects } from "../updates/effects.ts";
import { planAgain } from "../updates/plan-updates.ts";
import { noteLetGo, wasLetGo } from "./let-go.ts";
import { changeHistory } from "./local-operations.ts";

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
    (next) => changeHistory(next, entry.resource, { change: () => history, now }),
    planAgain,
  ]);
}
