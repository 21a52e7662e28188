import { type AgentState, looksTheSame } from "../core/agent/index.ts";
import type { StatusWatch } from "../shell/api/index.ts";

/**
 * Wakes the clients that watch the status when it may have changed. Call it at the end of each turn
 * of the core. A turn comes once a second even on an idle node, so new events are noticed too.
 */
export function openChangeNotes(
  watch: Pick<StatusWatch, "isWatched" | "noteChange">,
  countEvents: () => number,
): (state: AgentState) => void {
  let seen: { readonly state: AgentState; readonly eventCount: number } | null = null;
  return (state) => {
    if (!watch.isWatched) return;
    const eventCount = countEvents();
    const isSame =
      seen !== null && eventCount === seen.eventCount && looksTheSame(state, seen.state);
    seen = { state, eventCount };
    if (!isSame) watch.noteChange();
  };
}
