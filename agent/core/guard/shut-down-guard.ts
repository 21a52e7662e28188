// Handles the end of the agent or of this process. There are three outcomes:
//
// - The guard runs on without an agent (guard-modes.ts).
// - The guard removes its addresses, and exits.
// - The guard gives its addresses one last lifetime, and exits. The next guard can adopt them.

import { andThen, assertNever, type Instant, inTurn, unchanged } from "../../../base/index.ts";
import { FOREVER_SEC, leaseLifetimeSec } from "../model/index.ts";
import { extendLease, releaseAhead } from "./address-jobs.ts";
import { decideAndApply } from "./apply-verdict.ts";
import { feedOnceMore, stopFeeding } from "./feed-watchdog.ts";
import { findRight, limitLifetimeSec } from "./gate.ts";
import { type Farewell, type Guard, type GuardStep, type Holding, withFallback } from "./guard.ts";
import { type GuardEffect, reportToAgent, type ShutdownEvent } from "./guard-events.ts";
import { becomeUnattended, outlivesAgent } from "./guard-modes.ts";
import { heldAddresses, isUnmanaged, lifetimeMs, needsNoRenewal } from "./guard-queries.ts";
import { shortenLeases } from "./long-leases.ts";

const AGENT_ENDED = { reason: "the agent has ended", hasEnded: true } as const;

export function handleShutdown(state: Guard, event: ShutdownEvent, now: Instant): GuardStep {
  switch (event.kind) {
    case "leaveRequested": {
      const as = event.isUnbound === true ? "unwell" : "leaving";
      return andThen(stopFeeding(state), (next) => exitKeepingAddresses(next, FOREVER_SEC, as));
    }
    case "restartFollows":
      return awaitRestart(state, event.holdForSec, now);
    case "replaced":
      return exitForNextGuard(state, now);
    case "inputEnded":
      return handleAgentExit(state, now);
    case "terminated":
      return exitReleasingAddresses(state, "stopped", now);
    default:
      return assertNever(event);
  }
}

/** Keeps the addresses on this host for `holdForSec` during a planned restart of the agent. */
function awaitRestart(state: Guard, holdForSec: number, now: Instant): GuardStep {
  if (!outlivesAgent(state)) {
    // The farewell is `unwell`, because `leaving` would let the peer take over at once, while the
    // addresses are still here.
    return andThen(feedOnceMore(state, now), (next) =>
      exitKeepingAddresses(next, holdForSec, "unwell"),
    );
  }
  const unattended = becomeUnattended(state, { ...AGENT_ENDED, graceMs: holdForSec * 1000 }, now);
  const staying = { state: unattended, effects: [reportToAgent({ kind: "staying" })] };
  return andThen(staying, releaseAhead);
}

/**
 * The next guard may be slow to start, or may adopt nothing. So the addresses stay for the rest of
 * the time that was allowed for the restart, and for at least one usual lifetime.
 */
function exitForNextGuard(state: Guard, now: Instant): GuardStep {
  const { mode } = state.fallback;
  const remainingSec = mode.name === "attended" ? 0 : Math.round((mode.offersAt - now) / 1000);
  return exitKeepingAddresses(state, Math.max(remainingSec, lifetimeMs(state) / 1000), "unwell");
}

/** The agent has crashed or exited. If systemd restarts it, the addresses wait briefly for it. */
function handleAgentExit(state: Guard, now: Instant): GuardStep {
  const { mode, adopted } = state.fallback;
  if (mode.name !== "attended" && mode.hasEnded) return unchanged(state);
  const { isSupervised, tokenTimeoutMs } = state.settings;
  const lifetimeSec = leaseLifetimeSec(tokenTimeoutMs);
  if (!outlivesAgent(state)) {
    return isSupervised
      ? exitKeepingAddresses(state, lifetimeSec, "unwell")
      : exitReleasingAddresses(state, "needsAgent", now);
  }
  // Wait two address lifetimes for the new agent: about as long as it would take for the address to
  // expire and for the peer to notice. If a witness limits the right to hold it, wait only one.
  const waitMs = lifetimeSec * (findRight(state).limit === null ? 2000 : 1000);
  // Do not wait at all if the agent died before it had requested the adopted addresses. Otherwise
  // an agent in a crash loop would postpone the offer to the peer for ever.
  const graceMs = isSupervised && adopted.length === 0 ? waitMs : 0;
  return releaseAhead(becomeUnattended(state, { ...AGENT_ENDED, graceMs }, now));
}

/**
 * Removes the addresses before the farewell is sent, because the peer may then take over at once.
 */
function exitReleasingAddresses(
  state: Guard,
  kind: "stopped" | "needsAgent",
  now: Instant,
): GuardStep {
  if (state.isLeaving) return unchanged(state);
  // The farewell `leaving` implies that the servers are stopped, and only an agent can stop them.
  const isClean = kind === "stopped" && state.fallback.mode.name === "attended";
  const farewell: Farewell = { as: isClean ? "leaving" : "unwell", keepsAddresses: false };
  const leaving = withFallback({ ...state, isLeaving: true, farewell }, { assigned: [] });
  return decideAndApply(leaving, { kind }, now);
}

/** Gives the managed addresses a last lifetime of up to `wantedSec`, and then exits. */
function exitKeepingAddresses(state: Guard, wantedSec: number, as: Farewell["as"]): GuardStep {
  if (state.isLeaving) return unchanged(state);
  // With an armed watchdog the peer waits until this host must have been reset, so a long last
  // lifetime is safe even with a witness.
  const forSec = state.feeding === "fed" ? wantedSec : limitLifetimeSec(state, wantedSec);
  const farewell = { as, keepsAddresses: true };
  return andThen(releaseAhead({ ...shortenLeases(state), isLeaving: true, farewell }), (leaving) =>
    inTurn(
      leaving,
      leaving.holdings
        .filter((holding) => !needsNoRenewal(state, holding))
        .map(
          (holding) => (next: Guard) =>
            extendLease(next, holding, isUnmanaged(state, holding.place) ? FOREVER_SEC : forSec),
        ),
    ),
  );
}

/**
 * Informs the peer that the agent has failed, or that this process exits. The message waits until
 * the kernel has finished removing or extending the addresses, because the peer acts on it.
 */
export function notifyPeerWhenDone(state: Guard): GuardStep {
  const { isUnwellPending, farewell, watch } = state;
  if (state.holdings.some(hasUnfinishedJob)) return unchanged(state);
  const holds = heldAddresses(state);
  const effects: GuardEffect[] = [];
  if (isUnwellPending) {
    effects.push({ kind: "agentUnwell", holds });
    // If the agent recovered while the addresses were being removed, the peer learns that next.
    if (!watch.isUnwell) effects.push({ kind: "agentWell" });
  }
  if (farewell !== null) {
    const hasRemovalFailed = !farewell.keepsAddresses && holds.length > 0;
    effects.push({ kind: "leave", as: hasRemovalFailed ? "unwell" : farewell.as, holds });
  }
  return { state: { ...state, isUnwellPending: false, farewell: null }, effects };
}

function hasUnfinishedJob({ jobs }: Holding): boolean {
  return jobs.some(
    (job) => job.kind === "extend" || (job.kind === "remove" && job.cause.kind === "decided"),
  );
}
