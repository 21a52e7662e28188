import { type Instant, inTurn as runInTurn } from "../../../../base/index.ts";
import type { AgentEffect, LogEventName } from "../../model/index.ts";
import type { AgentState, AgentStep, Part } from "../state/agent-state.ts";

export function withoutEffects(state: AgentState): AgentStep {
  return { state, effects: [] };
}

export function perform(state: AgentState, ...effects: readonly AgentEffect[]): AgentStep {
  return { state, effects };
}

/** An event that is no longer awaited: it is only counted. */
export function dropEvent(state: AgentState): AgentStep {
  return withoutEffects({ ...state, droppedEvents: state.droppedEvents + 1 });
}

/** The number of the next request, write or operation, and the state in which it is taken. */
export function takeId(state: AgentState): { readonly id: number; readonly taken: AgentState } {
  return { id: state.nextId, taken: { ...state, nextId: state.nextId + 1 } };
}

export function withWallAhead(state: AgentState, wallAheadMs: number): AgentState {
  return { ...state, wallAheadMs };
}

export function withBurstEnd(state: AgentState, burstEndsAt: Instant | null): AgentState {
  return state.burstEndsAt === burstEndsAt ? state : { ...state, burstEndsAt };
}

export function log(
  level: "info" | "warning" | "error",
  event: LogEventName,
  fields: Readonly<Record<string, string | number | boolean>>,
): AgentEffect {
  return { kind: "log", level, event, fields };
}

/** Runs several parts one after the other, each on the state that the former left. */
export function inTurn(state: AgentState, parts: readonly Part[]): AgentStep {
  return runInTurn<AgentState, AgentEffect>(state, parts);
}
