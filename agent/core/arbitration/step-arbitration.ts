/** What arbitration does as time passes: it starts probes, and declares a silent peer gone. */

import { earliest, type Instant } from "../../../base/index.ts";
import type { ProbeTarget } from "../model/index.ts";
import { type Arbitration, stopProbing } from "./arbitration.ts";
import { forgetOldSilence, isPeerSilent, isSilentEnough } from "./judge-silence.ts";
import { HOST_SILENCE_COUNTS_MS, probeWaitMs, requestsOfProbe } from "./probe-timing.ts";

/** An order to probe addresses. The agent passes it on as an effect. */
export interface ProbeOrder {
  readonly kind: "probeAddresses";
  readonly probeId: number;
  readonly targets: readonly ProbeTarget[];
  readonly waitMs: number;
  /** Number of requests to send for each target within `waitMs`. */
  readonly requests: number;
}

/** Reasons that forbid a takeover even if the peer's addresses are silent. */
export interface Veto {
  /** The two nodes run with different cluster files. */
  readonly hasOtherFiles: boolean;
  /** This node is still stopping its resources, and must probe their addresses before a restart. */
  readonly isDropping: boolean;
  /** The guard still hears the peer hold an address that this node has given up to it. */
  readonly isPeerHolding?: boolean;
  /** Fencing is configured, and the peer has not been fenced yet. */
  readonly mustFence: boolean;
  /** A witness is configured, and has not decided for this node. */
  readonly lacksWitness: boolean;
  /** The peer's watchdog may not have reset it yet, so its resources may still be running. */
  readonly mayStillRun: boolean;
}

interface ArbitrationStep {
  readonly state: Arbitration;
  readonly probe: ProbeOrder | null;
}

/** True if at least one reason of the veto holds. */
export function isForbidden(veto: Veto): boolean {
  return Object.values(veto).some((holds) => holds);
}

/** Declares the peer gone if the evidence allows it. Otherwise starts the next probe when due. */
export function stepArbitration(given: Arbitration, now: Instant, veto: Veto): ArbitrationStep {
  const state = forgetOldSilence(given, now);
  const isAllowed = !isForbidden(veto) && isPeerSilent(state, now);
  if (isAllowed && !needsLastPing(state, now)) {
    return { state: { ...stopProbing(state), peer: "gone", freedAt: now }, probe: null };
  }
  const isDue = isAllowed || (state.nextProbeAt !== null && now >= state.nextProbeAt);
  const canProbe = state.isProbing && state.openProbeId === null && state.targets.length > 0;
  return isDue && canProbe ? beginProbe(state, now) : { state, probe: null };
}

/** The next time at which `stepArbitration` has something to do; null if there is none. */
export function arbitrationDeadline(state: Arbitration, now: Instant): Instant | null {
  const waitEndsAt = state.peer === "lost" && now < state.lostUntilAt ? state.lostUntilAt : null;
  // Without targets no probe begins, so `nextProbeAt` would stay due and keep waking the process.
  const willProbe = state.isProbing && state.targets.length > 0;
  return earliest([willProbe ? state.nextProbeAt : null, waitEndsAt]);
}

function beginProbe(state: Arbitration, now: Instant): ArbitrationStep {
  const { tokenTimeoutMs, targets, nextProbeId: probeId } = state;
  // If the evidence is complete before the token timeout, one request a probe keeps it current.
  const isComplete = state.peer === "member" && isSilentEnough(state, now);
  const waitMs = probeWaitMs(tokenTimeoutMs);
  const requests = isComplete ? 1 : requestsOfProbe(tokenTimeoutMs, targets.length);
  // Updating `probedAt` keeps `forgetOldSilence` from taking a long planned gap for a pause.
  const probedAt = state.probedAt === null ? null : now;
  const open = { openProbeId: probeId, nextProbeId: probeId + 1, nextProbeAt: null, probedAt };
  return {
    state: { ...state, ...open },
    probe: { kind: "probeAddresses", probeId, targets, waitMs, requests },
  };
}

/** True if the last ping to the peer's host is too old for a takeover, as it is after a veto. */
function needsLastPing({ targets, probeEndedAt }: Arbitration, now: Instant): boolean {
  return now - probeEndedAt > HOST_SILENCE_COUNTS_MS && targets.some(({ isHost }) => isHost);
}
