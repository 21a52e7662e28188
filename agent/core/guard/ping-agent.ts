/** Pings the agent, and changes the guard's mode when the agent hangs or recovers. */
import { andThen, type Instant, unchanged } from "../../../base/index.ts";
import { releaseAhead, removeLeftovers } from "./address-jobs.ts";
import { checkAgent, noteAnswer } from "./agent-watch.ts";
import { decideAndApply } from "./apply-verdict.ts";
import { refreshAssignments } from "./assigned-addresses.ts";
import { starveWatchdog } from "./feed-watchdog.ts";
import type { Guard, GuardStep } from "./guard.ts";
import { reportToAgent } from "./guard-events.ts";
import { becomeAttended, becomeUnattended } from "./guard-modes.ts";
import { isHoldingUnattended } from "./guard-queries.ts";

/**
 * Sends the next ping if it is due. If the last ping has timed out, all pending input is read
 * first, because the agent's answer may be waiting in the pipe.
 */
export function pingAgent(state: Guard, now: Instant): GuardStep {
  const { watch, due } = checkAgent(state.watch, now);
  const checked = { ...state, watch };
  if (due === "nothing") return unchanged(checked);
  if (due === "timeout") return { state: checked, effects: [{ kind: "readAll" }] };
  const pinged = { state: checked, effects: [reportToAgent({ kind: "ping", ping: watch.ping })] };
  // Failed removals are retried with each ping, once a second, so they need no timer of their own.
  return state.isLeaving ? pinged : andThen(pinged, removeLeftovers);
}

/**
 * Treats the agent as hung if its ping is still unanswered after all input was read. The guard then
 * offers its addresses to the peer, or releases them if it may not hold them without an agent.
 */
export function declareAgentHung(state: Guard, now: Instant): GuardStep {
  const { watch, isLeaving } = state;
  if (watch.hasAnswered || watch.isUnwell || isLeaving) return unchanged(state);
  const reason = `the agent did not answer for ${now - watch.pingedAt} ms`;
  const unwell = becomeUnattended(state, { reason, hasEnded: false, graceMs: 0 }, now);
  if (isHoldingUnattended(unwell)) return releaseAhead(unwell);
  return andThen(starveWatchdog(state), () =>
    decideAndApply({ ...unwell, isUnwellPending: true }, { kind: "needsAgent" }, now),
  );
}

/** Records the agent's answer to a ping. If the agent had hung, the guard is attended again. */
export function acceptPong(state: Guard, ping: number | null, now: Instant): GuardStep {
  const { mode } = state.fallback;
  if (mode.name !== "attended" && mode.hasEnded) return unchanged(state);
  const watch = noteAnswer(state.watch, ping);
  const answered = { ...(ping === watch.ping ? refreshAssignments(state) : state), watch };
  if (!state.watch.isUnwell || watch.isUnwell) return unchanged(answered);
  const paused = reportToAgent({ kind: "paused", gapMs: now - watch.pingedAt, isAgent: true });
  return {
    state: becomeAttended(answered),
    effects: state.isUnwellPending ? [paused] : [paused, { kind: "agentWell" }],
  };
}
