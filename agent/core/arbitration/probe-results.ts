/** Adds the result of a probe to the evidence, and schedules the next probe. */

import type { Instant } from "../../../base/index.ts";
import type { NeighboursFound, ProbeAnswer, Reach } from "../model/index.ts";
import type { Arbitration } from "./arbitration.ts";
import { forgetOldSilence, isSilentEnough, silentProbesNeeded } from "./judge-silence.ts";
import {
  HELD_PROBE_GAP_MS,
  ISOLATED_SLOWDOWN_MS,
  ISOLATED_WAIT_MS,
  PROBE_WAIT_MAX_MS,
  probeWaitMs,
  SLOW_PROBE_GAP_MS,
} from "./probe-timing.ts";

/** What a probe found out about this host's own link, by probing its neighbours too. */
interface LinkFound {
  readonly neighbours?: NeighboursFound;
  readonly reach?: Reach;
}

type Silence = Pick<Arbitration, "isolatedSince" | "reach" | "isLinkProven" | "silentProbes">;

const NO_SILENCE: Silence = {
  isolatedSince: null,
  reach: null,
  isLinkProven: false,
  silentProbes: 0,
};

/** Notes the result of the open probe. The caller drops the results of any other probe. */
export function noteProbed(
  given: Arbitration,
  answers: readonly ProbeAnswer[],
  now: Instant,
  link: LinkFound = {},
): Arbitration {
  const state = forgetOldSilence(given, now);
  const answered = answers.filter((answer) => answer.answeredBy !== null);
  const couldAsk = answers.every((answer) => answer.couldAsk);
  const isSilent = answered.length === 0 && couldAsk;
  // When this host's link comes back, the peer needs a token timeout to hear the claim and release.
  const hasLinkAgain = couldAsk && !state.couldAsk;
  const releasesAt = hasLinkAgain ? now + state.tokenTimeoutMs : state.lostUntilAt;
  const probed = {
    ...state,
    ...(isSilent ? extendSilence(state, answers, link, now) : NO_SILENCE),
    lostUntilAt: Math.max(state.lostUntilAt, releasesAt),
    openProbeId: null,
    probedAt: now,
    probeEndedAt: now,
    wasAnswered: state.wasAnswered || answered.length > 0,
    answers: state.targets.length === 0 ? [] : answered,
    offSince: answered.length === 0 ? state.offSince : null,
    couldAsk,
  };
  const judged = { ...probed, halfSilentAt: findHalfSilentAt(state, probed, now) };
  const gapMs = isSilent ? gapAfterSilenceMs(judged, now) : gapAfterAnswerMs(judged, now);
  return { ...judged, nextProbeAt: now + gapMs };
}

/** True if the next probe must include the neighbours, to show that this host's link works. */
export function needsNeighbours({ answers, isLinkProven, peer }: Arbitration): boolean {
  // An answer from a target proves the link. The gateway's first answer does so until the timeout.
  return answers.length === 0 && !(isLinkProven && peer === "member");
}

/**
 * Counts a probe that no target answered. If no neighbour answered either, this host is probably
 * the one that is cut off, so the probe counts only after `ISOLATED_WAIT_MS`
 * (docs/develop/ownership.md#a-host-that-hears-nobody-is-probably-the-one-that-is-cut-off).
 */
function extendSilence(
  state: Arbitration,
  answers: readonly ProbeAnswer[],
  { neighbours, reach }: LinkFound,
  now: Instant,
): Silence {
  const isolatedSince = neighbours === "silent" ? (state.isolatedSince ?? now) : null;
  const isEvidence = isolatedSince === null || now - isolatedSince >= ISOLATED_WAIT_MS;
  const provesLink = state.probedAt === null && reach === "clients" && !state.isLinkLossy;
  // The targets may have changed since the probe began.
  const coversTargets = state.targets.every(({ ip }) => answers.some((one) => one.ip === ip));
  return {
    isolatedSince,
    reach: nextReach(state.reach, reach, isolatedSince !== null && isEvidence),
    isLinkProven: state.isLinkProven || provesLink,
    silentProbes: coversTargets ? state.silentProbes + Number(isEvidence) : 0,
  };
}

/**
 * One unanswered probe may be packet loss. So once a neighbour has answered, the reach falls to
 * `nobody` only after the whole of `ISOLATED_WAIT_MS`.
 */
function nextReach(before: Reach | null, found: Reach | undefined, hasWaited: boolean) {
  const wasAnswered = before === "clients" || before === "unknown";
  return found === "nobody" && wasAnswered && !hasWaited ? "unknown" : (found ?? before);
}

function findHalfSilentAt(before: Arbitration, after: Arbitration, now: Instant): Instant | null {
  if (2 * after.silentProbes < silentProbesNeeded(after)) return null;
  // An isolated host makes no claim, so the peer's time to release begins when the isolation ends.
  const hasIsolationEnded = before.reach === "nobody" && after.reach !== "nobody";
  return hasIsolationEnded ? now : (before.halfSilentAt ?? now);
}

/** True if the peer is lost, and its time to come back has run out. */
function isOverdue(state: Arbitration, now: Instant): boolean {
  return state.peer === "lost" && now >= state.lostUntilAt;
}

/**
 * The pause after a probe that was answered, or could not be sent. Such a probe ends at once, so
 * without a pause this host would send a broadcast every millisecond.
 */
function gapAfterAnswerMs(state: Arbitration, now: Instant): number {
  if (!isOverdue(state, now)) return probeWaitMs(state.tokenTimeoutMs);
  // A host's own address does not expire like a virtual IP, so frequent probes gain nothing.
  const areAllHosts = state.targets.every((target) => target.isHost === true);
  return areAllHosts ? SLOW_PROBE_GAP_MS : HELD_PROBE_GAP_MS;
}

/** The pause after an unanswered probe. There is none while evidence is being collected. */
function gapAfterSilenceMs(state: Arbitration, now: Instant): number {
  const waitMs = probeWaitMs(state.tokenTimeoutMs);
  if (isOverdue(state, now) && state.isolatedSince !== null) {
    const isolatedMs = now - state.isolatedSince;
    if (isolatedMs >= ISOLATED_SLOWDOWN_MS && isolatedMs < ISOLATED_WAIT_MS) {
      const untilNextMs = Math.min(SLOW_PROBE_GAP_MS, ISOLATED_WAIT_MS - isolatedMs);
      return Math.max(0, untilNextMs - waitMs);
    }
    // These probes do not count yet, so a short token timeout must not make them more frequent.
    if (state.silentProbes === 0) return PROBE_WAIT_MAX_MS - waitMs;
  }
  if (!isSilentEnough(state, now)) return 0;
  // The evidence is complete. The takeover now waits for the end of a veto, or for the timeout.
  if (isOverdue(state, now)) return SLOW_PROBE_GAP_MS;
  // One probe in each twentieth of the timeout is enough for that.
  return Math.max(0, Math.floor(state.tokenTimeoutMs / 20) - PROBE_WAIT_MAX_MS);
}
