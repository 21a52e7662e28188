/**
 * Logs why the resources of a lost peer are not taken over, and when that ends: nothing else
 * explains an outage in which nothing happens.
 */

import type { Instant } from "../../../../base/index.ts";
import { decidePresence } from "../../arbitration/index.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { explainTakeoverHold } from "../status/describe-warnings.ts";
import { log, perform, withoutEffects } from "../updates/effects.ts";

/** Gathering evidence takes time, so a takeover within this time does not count as withheld. */
const SAID_AFTER_MS = 1000;
/** Least time between two reasons. */
const SAID_EVERY_MS = 10_000;

export function settleWithheld(state: AgentState, now: Instant): AgentStep {
  const { withheld, ring, survey, identity } = state;
  const isLost = ring !== null && !hasPeer(state) && survey === "done";
  const isHeld = isLost && decidePresence(state.arbitration) === "held";
  const peer = identity.peer.name;
  if (!isHeld) {
    if (withheld === null) return withoutEffects(state);
    const ended = { ...state, withheld: null };
    if (withheld.said === null) return withoutEffects(ended);
    const fields = { peer, isOver: true, forMs: now - withheld.sinceAt };
    return perform(ended, log("info", "takeoverWithheld", fields));
  }
  if (withheld === null)
    return withoutEffects({ ...state, withheld: { sinceAt: now, said: null } });
  const { sinceAt, said } = withheld;
  const isDue = now >= (said === null ? sinceAt + SAID_AFTER_MS : said.at + SAID_EVERY_MS);
  if (!isDue) return withoutEffects(state);
  const hold = explainTakeoverHold(state, now);
  if (hold === null) return withoutEffects(state);
  const { kind, ...words } = hold;
  // The probe between two answers of an address is no new reason.
  if (said !== null && (kind === said.kind || kind === "probing")) return withoutEffects(state);
  const noted = { ...state, withheld: { sinceAt, said: { kind, at: now } } };
  const fields = { peer, isOver: false, forMs: now - sinceAt, ...words };
  return perform(noted, log("warning", "takeoverWithheld", fields));
}
