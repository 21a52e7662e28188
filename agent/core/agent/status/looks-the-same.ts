import { findTrouble } from "../../messaging/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { listCopyStarts } from "./describe-slow.ts";

/** Parts that the status does not show: messages and clocks change them all the time. */
const UNSHOWN: ReadonlySet<string> = new Set<keyof AgentState>([
  "channel",
  "forwarded",
  "nextId",
  "wallAheadMs",
]);

/** True when two states of one agent give the same status, apart from the time. */
export function looksTheSame(one: AgentState, other: AgentState): boolean {
  // A start under way becomes a finding by time alone.
  if (listCopyStarts(one).length > 0) return false;
  if (one === other) return true;
  if (troubleOf(one) !== troubleOf(other)) return false;
  const parts = new Map<string, unknown>(Object.entries(other));
  return Object.entries(one).every(([name, part]) => UNSHOWN.has(name) || parts.get(name) === part);
}

/** The one thing that the status shows of the channel. It changes with a packet that is sent. */
function troubleOf({ channel }: AgentState): string | null {
  return channel === null ? null : findTrouble(channel, channel.path.sentAt);
}
