import type { AgentState } from "../state/agent-state.ts";

/** Parts that the status does not show: messages and clocks change them all the time. */
const UNSHOWN: ReadonlySet<string> = new Set<keyof AgentState>([
  "channel",
  "forwarded",
  "nextId",
  "wallAheadMs",
]);

/** True when two states of one agent give the same status, apart from the time. */
export function looksTheSame(one: AgentState, other: AgentState): boolean {
  if (one === other) return true;
  const parts = new Map<string, unknown>(Object.entries(other));
  return Object.entries(one).every(([name, part]) => UNSHOWN.has(name) || parts.get(name) === part);
}
