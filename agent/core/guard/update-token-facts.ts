/** Chooses what this node's heartbeat tokens report about its addresses and its guard. */
import { type Instant, unchanged } from "../../../base/index.ts";
import type { GuardFactsChange } from "../model/index.ts";
import { listUnsettled } from "./disputed-addresses.ts";
import { type Guard, type GuardStep, withFallback } from "./guard.ts";
import { heldAddresses, isHoldingUnattended, isUnverified, listLeased } from "./guard-queries.ts";

/**
 * Which addresses the tokens list.
 *
 * - `all`: every address on this host, because an agent is down and the guards must coordinate.
 * - `exclusive`: the addresses that only one host may have, so that split brain can be detected.
 * - `none`: no addresses, because this host has none, or its agent and the peer's are in contact.
 */
type Scope = "all" | "exclusive" | "none";

/** The offer state that the tokens carry in each mode of the guard. */
const OFFER_STATES = {
  attended: null,
  keeping: "keeps",
  offering: "offers",
  released: null,
  standby: null,
} as const;

/** Passes the guard's facts to membership, which sends them in tokens, if they have changed. */
export function updateTokenFacts(state: Guard, now: Instant): GuardStep {
  if (state.isLeaving || state.isUnwellPending) return unchanged(state);
  const { sentFacts } = state.fallback;
  const scope = chooseScope(state);
  if (scope === "none" && sentFacts === "") return unchanged(state);
  const facts = collectFacts(state, scope, now);
  const text = scope !== "all" && facts.holds.length === 0 ? "" : encodeFacts(facts);
  if (text === sentFacts) return unchanged(state);
  return { state: withFallback(state, { sentFacts: text }), effects: [facts] };
}

function chooseScope(state: Guard): Scope {
  const { mode, peer, holdOff } = state.fallback;
  const isPeerHoldingUnattended = peer.offerState === "keeps" || peer.offerState === "offers";
  if (mode.name !== "attended" || isPeerHoldingUnattended || holdOff !== null) return "all";
  const isHoldingAlone = !state.isPeerHeard && state.holdings.length > 0;
  return isHoldingAlone || listUnsettled(state).length > 0 ? "exclusive" : "none";
}

function collectFacts(state: Guard, scope: Scope, now: Instant): GuardFactsChange {
  const { mode } = state.fallback;
  const exclusive = scope === "none" ? [] : listExclusive(state);
  const holds = scope === "all" ? listAll(state) : exclusive;
  return {
    kind: "guardFactsChanged",
    stance: OFFER_STATES[mode.name],
    isAway: mode.name !== "attended" && (now >= mode.leavesRingAt || !state.isPeerHeard),
    holds,
    exclusive,
    signal: chooseSignal(state, holds),
  };
}

/**
 * The held addresses that the peer must not have too. Clones and handovers are on both by design.
 */
function listExclusive(state: Guard): readonly string[] {
  const { fallback, owning } = state;
  return listLeased(state)
    .filter((one) => !isUnverified(state, one))
    .map(({ place }) => place)
    .filter(({ address }) => !fallback.cloned.includes(address) && !owning.handed.includes(address))
    .map(({ ip }) => ip);
}

/**
 * Lists this host's addresses. One whose removal is still unconfirmed is included only if the agent
 * here is down or a hold-off is in force, because the peer then adds whatever is not listed. At
 * other times it could make the peer give up a working address for one that is about to expire.
 */
function listAll(state: Guard): readonly string[] {
  const { mode, holdOff } = state.fallback;
  if (mode.name !== "attended" || holdOff !== null) return heldAddresses(state);
  return state.holdings
    .filter(({ lease, jobs }) => lease !== null || jobs[0]?.kind === "add")
    .map(({ place }) => place.ip);
}

/** A token has room for only one signal to the peer's guard, so the first that applies is sent. */
function chooseSignal(state: Guard, holds: readonly string[]): GuardFactsChange["signal"] {
  const { holdOff, attempt, isServerDown } = state.fallback;
  if (holdOff === "signalled") return "undertakes";
  if (attempt.step === "awaitingHoldOff" && holdOff === null) return "asks";
  if (isServerDown && isHoldingUnattended(state)) return "serverDown";
  if (state.owning.tookOver === "isolated" && holds.length > 0) return "isolated";
  return null;
}

function encodeFacts({ stance, isAway, signal, exclusive, holds }: GuardFactsChange): string {
  return [stance, isAway, signal, exclusive.length, ...holds].join(" ");
}
