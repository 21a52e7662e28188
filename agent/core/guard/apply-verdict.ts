/** Carries out and reports the verdicts of decide-addresses.ts. */
import { andThen, type Instant, unchanged } from "../../../base/index.ts";
import { releasePlaces } from "./address-jobs.ts";
import { decideAddresses, REASONS, type Trigger, type Verdict } from "./decide-addresses.ts";
import { RIGHT_EXPIRED } from "./gate.ts";
import { type Guard, type GuardStep, withFallback } from "./guard.ts";
import { reportToAgent } from "./guard-events.ts";
import { becomeReleased } from "./guard-modes.ts";
import { holdsAny, isHoldingUnattended, listMissing } from "./guard-queries.ts";
import { refuseRenewal } from "./renew-leases.ts";
import { restoreAddresses } from "./restore-addresses.ts";

/** Decides whether to keep, release or restore this host's addresses, and does so. */
export function decideAndApply(state: Guard, trigger: Trigger | null, now: Instant): GuardStep {
  const verdict = decideAddresses(state, trigger, now);
  const { mode } = state.fallback;
  if (mode.name === "attended") {
    return verdict.action === "keep" ? unchanged(state) : applyRelease(state, verdict, now);
  }
  return andThen(recordDecision(state, verdict), (next) => {
    if (verdict.action === "keep") return unchanged(next);
    if (verdict.action === "release") return applyRelease(next, verdict, now);
    return andThen(restoreAddresses(next, verdict, now), (adding) =>
      unchanged(withFallback(adding, { mode: { ...mode, name: "offering" } })),
    );
  });
}

function applyRelease(state: Guard, verdict: Verdict, now: Instant): GuardStep {
  const { mode } = state.fallback;
  const isExpired = verdict.reason === "witnessExpired" && mode.name === "attended";
  const step = andThen({ state, effects: isExpired ? [RIGHT_EXPIRED] : [] }, (next) =>
    releasePlaces(next, verdict.places, explainRelease(state, verdict, now)),
  );
  if (mode.name === "attended" || !isHoldingUnattended(state) || state.isLeaving) return step;
  return holdsAny(step.state) ? step : { ...step, state: becomeReleased(step.state, mode) };
}

/** The reason for a release, in words for the agent's log, or null if it is not to be reported. */
function explainRelease(state: Guard, { reason }: Verdict, now: Instant): string | null {
  const { mode } = state.fallback;
  if (state.isLeaving || reason === "lost") return null;
  if (mode.name !== "attended") return `${mode.reason}; ${REASONS[reason]}`;
  if (reason !== "evicted") return REASONS[reason];
  // An eviction often follows a pause of this host, in which the address leases ran out too. The
  // operator learns more from "not renewed for N ms", so that reason is preferred.
  const refusals = state.holdings.map(({ lease }) => lease && refuseRenewal(state, lease, now));
  return refusals.find((text) => text !== null) ?? REASONS[reason];
}

/** Stores a changed verdict for `lbctl status`, and reports it for the log unless it is routine. */
function recordDecision(state: Guard, verdict: Verdict): GuardStep {
  const { action } = verdict;
  const before = state.fallback.decision;
  const staysReleased = isStayingReleased(state, verdict);
  const words = REASONS[verdict.reason];
  const reason = staysReleased ? `it is not put back while ${words}` : words;
  if (before?.action === action && before.reason === reason) return unchanged(state);
  if (staysReleased && listMissing(state).length === 0) return unchanged(state);
  const next = withFallback(state, { decision: { action, reason } });
  if (isRoutine(state, verdict)) return unchanged(next);
  return { state: next, effects: [reportToAgent({ kind: "decided", action, reason })] };
}

/** True if the addresses were released earlier, and the verdict is only not to restore them. */
function isStayingReleased(state: Guard, { action, places }: Verdict): boolean {
  return action === "release" && places.length === 0 && !isHoldingUnattended(state);
}

/** True for the verdicts that occur in every restart of the agent and in every accepted offer. */
function isRoutine(state: Guard, verdict: Verdict): boolean {
  const { action, reason } = verdict;
  if (isStayingReleased(state, verdict))
    return reason === "noHoldOff" || reason === "heldElsewhere";
  return action === "keep" && state.fallback.mode.name === "keeping";
}
