/** Logs why a takeover is withheld. Otherwise the log would be silent during such an outage. */

import type { Instant } from "../../../../base/index.ts";
import { decidePresence } from "../../arbitration/index.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { explainTakeoverHold } from "../status/describe-warnings.ts";
import { log, perform, withoutEffects } from "../updates/effects.ts";

/** Gathering evidence takes time, so a takeover within this time does not count as withheld. */
const LOG_AFTER_MS = 1000;
/** Minimum time between two log lines with a reason. */
const LOG_EVERY_MS = 10_000;

type Withheld = NonNullable<AgentState["withheld"]>;

/** Logs each new reason for which a takeover is withheld, and the end of the wait. */
export function settleWithheld(state: AgentState, now: Instant): AgentStep {
  const { withheld, ring, survey } = state;
  const isLost = ring !== null && !hasPeer(state) && survey === "done";
  const isHeld = isLost && decidePresence(state.arbitration) === "held";
  if (withheld !== null) {
    return isHeld ? logNewReason(state, withheld, now) : logEnd(state, withheld, now);
  }
  return withoutEffects(isHeld ? { ...state, withheld: { sinceAt: now, said: null } } : state);
}

function logNewReason(state: AgentState, withheld: Withheld, now: Instant): AgentStep {
  const { sinceAt, said: logged } = withheld;
  const dueAt = logged === null ? sinceAt + LOG_AFTER_MS : logged.at + LOG_EVERY_MS;
  if (now < dueAt) return withoutEffects(state);
  const hold = explainTakeoverHold(state, now);
  if (hold === null) return withoutEffects(state);
  const { kind, ...words } = hold;
  // One lost answer changes the reason to `probing` for a moment, which is not worth a line.
  const isNew = logged === null || (kind !== logged.kind && kind !== "probing");
  if (!isNew) return withoutEffects(state);
  const noted = { ...state, withheld: { sinceAt, said: { kind, at: now } } };
  const fields = { peer: state.identity.peer.name, isOver: false, forMs: now - sinceAt, ...words };
  return perform(noted, log("warning", "takeoverWithheld", fields));
}

/** Logs that the takeover is no longer withheld, if a reason was logged before. */
function logEnd(state: AgentState, { sinceAt, said: logged }: Withheld, now: Instant): AgentStep {
  const ended = { ...state, withheld: null };
  if (logged === null) return withoutEffects(ended);
  const fields = { peer: state.identity.peer.name, isOver: true, forMs: now - sinceAt };
  return perform(ended, log("info", "takeoverWithheld", fields));
}
