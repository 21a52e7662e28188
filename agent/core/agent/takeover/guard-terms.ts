/** Tells the guard in advance on which terms it may keep and restore addresses without an agent. */

import { canonicalAddress, type Instant, isSameContent } from "../../../../base/index.ts";
import type { KeepingTerms, Primitive } from "../../model/index.ts";
import { listAddresses } from "../queries/addresses-elsewhere.ts";
import { cloneOf, viewOf } from "../queries/effective-values.ts";
import { isPeerFenced, usesWatchdog } from "../queries/fencing-due.ts";
import { traitsIn } from "../queries/network-paths.ts";
import { listUnreleased } from "../queries/ownership.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { perform, withoutEffects } from "../updates/effects.ts";

/** Tells the guard its terms when they change. */
export function settleTerms(state: AgentState, now: Instant): AgentStep {
  const { ring, cib, offer, keepingTerms: told } = state;
  if (ring === null) return withoutEffects(state);
  const facts = {
    mayKeep: state.stopping === null && !usesWatchdog(state),
    unconfirmed: listUnconfirmed(state),
    isPeerFenced: isPeerFenced(state),
    isTakeoverDeclined: offer !== null && offer.refusal !== null,
  };
  const isSameCib = told?.cibVersion === cib.version;
  const isSame =
    isSameCib &&
    facts.mayKeep === told.terms.mayKeep &&
    facts.unconfirmed?.length === told.terms.unconfirmed?.length &&
    facts.isPeerFenced === told.terms.isPeerFenced &&
    facts.isTakeoverDeclined === told.terms.isTakeoverDeclined;
  if (isSame) return withoutEffects(state);
  const terms: KeepingTerms = { ...(isSameCib ? told.terms : sortAddresses(state, now)), ...facts };
  const next = { ...state, keepingTerms: { terms, cibVersion: cib.version } };
  if (isSameContent(terms, told?.terms ?? null)) return withoutEffects(next);
  return perform(next, { kind: "keepOnTerms", terms });
}

function sortAddresses(state: AgentState, now: Instant) {
  const all = listAddresses(viewOf(state, now));
  const traitsOf = traitsIn(state, now);
  const isCloned = ({ id }: Primitive): boolean => cloneOf(state.cib, id) !== null;
  const addressOf = ({ parameters }: Primitive): string => canonicalAddress(parameters["ip"] ?? "");
  return {
    restorable: all.filter((one) => !isCloned(one) && traitsOf(one).isArpEvidence).map(addressOf),
    cloned: all.filter(isCloned).map(addressOf),
  };
}

/** The addresses that have been neither found nor ruled out since the start; it only shrinks. */
function listUnconfirmed(state: AgentState): readonly string[] | null {
  const before = state.keepingTerms?.terms.unconfirmed ?? null;
  if (state.survey !== "done" || before?.length === 0) return before;
  const open = listUnreleased(state, "local").flatMap((one) =>
    one.state === "unknown" && one.ip !== null ? [canonicalAddress(one.ip)] : [],
  );
  return before?.filter((ip) => open.includes(ip)) ?? open;
}
