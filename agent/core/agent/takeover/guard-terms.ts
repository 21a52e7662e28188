/**
 * Sends the guard, in advance, the terms on which it may keep and restore addresses if this agent
 * fails. The guard does not have the configuration, so it cannot work them out by itself.
 */

import { canonicalAddress, type Instant, isSameContent } from "../../../../base/index.ts";
import type { KeepingTerms, Primitive } from "../../model/index.ts";
import { listAddresses } from "../queries/addresses-elsewhere.ts";
import { cloneOf, viewOf } from "../queries/effective-values.ts";
import { isPeerFenced } from "../queries/fencing-due.ts";
import { traitsIn } from "../queries/network-paths.ts";
import { listUnreleased } from "../queries/ownership.ts";
import { usesWatchdog } from "../queries/watchdog-wait.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { perform, withoutEffects } from "../updates/effects.ts";

/** Sends the guard its terms whenever they change. */
export function settleTerms(state: AgentState, now: Instant): AgentStep {
  const { ring, cib, offer, keepingTerms: sent } = state;
  if (ring === null) return withoutEffects(state);
  const facts = {
    mayKeep: state.stopping === null && !usesWatchdog(state),
    unconfirmed: listUnconfirmed(state),
    isPeerFenced: isPeerFenced(state),
    isTakeoverDeclined: offer !== null && offer.refusal !== null,
  };
  const isSameCib = sent?.cibVersion === cib.version;
  if (isSameCib && hasSameFacts(facts, sent.terms)) return withoutEffects(state);
  const addresses = isSameCib ? sent.terms : classifyAddresses(state, now);
  const terms: KeepingTerms = { ...addresses, ...facts };
  const next = { ...state, keepingTerms: { terms, cibVersion: cib.version } };
  if (isSameContent(terms, sent?.terms ?? null)) return withoutEffects(next);
  return perform(next, { kind: "keepOnTerms", terms });
}

/** A cheap comparison for every step. `unconfirmed` only shrinks, so its length is enough. */
function hasSameFacts(one: KeepingTerms, other: KeepingTerms): boolean {
  return (
    one.mayKeep === other.mayKeep &&
    one.unconfirmed?.length === other.unconfirmed?.length &&
    one.isPeerFenced === other.isPeerFenced &&
    one.isTakeoverDeclined === other.isTakeoverDeclined
  );
}

function classifyAddresses(state: AgentState, now: Instant) {
  const all = listAddresses(viewOf(state, now));
  const traitsOf = traitsIn(state, now);
  const isCloned = ({ id }: Primitive): boolean => cloneOf(state.cib, id) !== null;
  const addressOf = ({ parameters }: Primitive): string => canonicalAddress(parameters["ip"] ?? "");
  return {
    restorable: all.filter((one) => !isCloned(one) && traitsOf(one).isArpEvidence).map(addressOf),
    cloned: all.filter(isCloned).map(addressOf),
  };
}

/**
 * Lists the addresses of which this agent has not yet found out, since its start, whether they are
 * on this host. Null until the probes at start-up have ended.
 */
function listUnconfirmed(state: AgentState): readonly string[] | null {
  const before = state.keepingTerms?.terms.unconfirmed ?? null;
  if (state.survey !== "done" || before?.length === 0) return before;
  const open = listUnreleased(state, "local").flatMap((one) =>
    one.state === "unknown" && one.ip !== null ? [canonicalAddress(one.ip)] : [],
  );
  return before?.filter((ip) => open.includes(ip)) ?? open;
}
