// With the timing profile `instant`, the standby's agent works out in advance which addresses it
// would take over. The heartbeat process then adds them without waiting for the agent, as soon as
// the peer's heartbeat tokens and its addresses have both fallen silent
// (docs/develop/ownership.md#instant).
//
//   prepared ──the peer answers a test probe in time──▶ proven ──a token is late──▶ probing
//   probing ──no answer──▶ claiming ──still no answer──▶ taken ──1 s, or a token──▶ ended
//   probing, claiming ──an answer or a token──▶ proven

import { type Instant, unchanged } from "../../../base/index.ts";
import { INSTANT_MS, isSameRing, type ProbeAnswer } from "../model/index.ts";
import { timeOutPeerEarly } from "./change-ring.ts";
import {
  isPaired,
  type Membership,
  type MembershipEvent,
  type MembershipStep,
  type Silence,
  type TakeoverAhead,
} from "./membership.ts";

/** This many probes must go unanswered before the claim, and as many again before the takeover. */
const SILENT_PROBES = 2;
/** The added addresses are removed unless the agent requests them within this time. */
const TAKEN_FOR_MS = 1000;
/** After a claim against a peer that was in fact alive, takeovers wait for the agent this long. */
const DISTRUST_MS = 60_000;

const NOTHING_PREPARED = { requests: [], isProven: false, silence: null, openProbeId: null };

/** Stores the addresses that the agent has prepared, and tests that the peer answers for them. */
export function notePrepared(
  state: Membership,
  { ring, requests }: MembershipEvent & { readonly kind: "takeoverPrepared" },
): MembershipStep {
  if (!isPaired(state) || !isSameRing(ring, state.ring)) return unchanged(state);
  const next = withAhead(state, { requests, isProven: false, silence: null, openProbeId: null });
  return requests.length === 0 ? unchanged(next) : probe(next, INSTANT_MS.claim);
}

/** Records the result of a probe. `judgeAhead` acts on it later in the same step. */
export function noteProbeResult(
  state: Membership,
  { probeId, answers }: MembershipEvent & { readonly kind: "addressesProbed" },
  now: Instant,
): Membership {
  const { openProbeId, silence } = state.ahead;
  if (probeId !== openProbeId) return state;
  const ended = withAhead(state, { openProbeId: null });
  const isAnswered = ({ answeredBy }: ProbeAnswer): boolean => answeredBy !== null;
  if (silence === null) return withAhead(ended, { isProven: answers.every(isAnswered) });
  if (answers.some((one) => isAnswered(one) || !one.couldAsk)) return endSilence(ended, now);
  const counted = withAhead(ended, { silence: { ...silence, probes: silence.probes + 1 } });
  // A token goes out after each unanswered probe. It prompts a live peer to reply, and in the
  // second stage it carries the claim.
  return { ...counted, nextTokenAt: now };
}

/** Makes the transition of the diagram above that is due, if any. */
export function judgeAhead(state: Membership, now: Instant): MembershipStep {
  const { silence, openProbeId, takenUntilAt, requests } = state.ahead;
  const lastTokenAt = state.lastToken?.at ?? now;
  const isStillSilent = lastTokenAt === silence?.lastTokenAt;
  if (takenUntilAt !== null) {
    return now < takenUntilAt && isStillSilent ? unchanged(state) : endTakeover(state);
  }
  if (requests.length === 0) return unchanged(state);
  if (!isPaired(state)) return unchanged(withAhead(state, NOTHING_PREPARED));
  if (silence === null) return probeIfTokenIsLate(state, lastTokenAt, now);
  if (!isStillSilent) return unchanged(endSilence(state, now));
  return openProbeId === null ? continueSilence(state, silence, now) : unchanged(state);
}

/** The next time at which `judgeAhead` must run even without an event, or null if there is none. */
export function aheadDueAt({ ahead, lastToken, lossyUntilAt }: Membership): Instant | null {
  if (!ahead.isProven || ahead.silence !== null || lastToken === null) return ahead.takenUntilAt;
  // A few unanswered probes prove little on a lossy network, so the takeover is left to the agent.
  const isTrusted = lastToken.at >= Math.max(ahead.trustedFromAt, lossyUntilAt);
  return isTrusted ? lastToken.at + INSTANT_MS.suspicion : null;
}

function probeIfTokenIsLate(state: Membership, lastTokenAt: Instant, now: Instant): MembershipStep {
  const dueAt = aheadDueAt(state);
  if (dueAt === null || now < dueAt) return unchanged(state);
  const silence = { lastTokenAt, probes: 0, stageBeganAt: now, isClaim: false };
  return probe(withAhead(state, { silence }), INSTANT_MS.probe);
}

/**
 * Probes again until the current stage is complete, then claims or takes over. The claim has a
 * stage of its own so that a peer that still hears this node can release its addresses first.
 */
function continueSilence(state: Membership, silence: Silence, now: Instant): MembershipStep {
  const { probes, stageBeganAt, isClaim } = silence;
  const isStageComplete = probes >= SILENT_PROBES && now - stageBeganAt >= INSTANT_MS.claim;
  if (!isStageComplete) return probe(state, INSTANT_MS.probe);
  if (isClaim) return takeAddresses(state, silence, now);
  const claim = { ...silence, probes: 0, stageBeganAt: now, isClaim: true };
  return probe(withAhead(state, { silence: claim }), INSTANT_MS.probe);
}

function takeAddresses(state: Membership, silence: Silence, now: Instant): MembershipStep {
  const { requests } = state.ahead;
  const taken = { ...NOTHING_PREPARED, silence, takenUntilAt: now + TAKEN_FOR_MS };
  const alone = timeOutPeerEarly(withAhead(state, taken), now);
  // `timeOutPeerEarly` has moved the last token's time back, which must not look like a new token.
  const lastTokenAt = alone.state.lastToken?.at ?? now;
  return {
    state: withAhead(alone.state, { silence: { ...silence, lastTokenAt } }),
    effects: [...alone.effects, { kind: "holdAhead", requests }],
  };
}

function endTakeover(state: Membership): MembershipStep {
  const ended = withAhead(state, { takenUntilAt: null, silence: null });
  return { state: ended, effects: [{ kind: "aheadEnded" }] };
}

/**
 * Cancels the takeover because the peer may be alive. Probing starts again only after a newer
 * token, and not for `DISTRUST_MS` if this node had already claimed the takeover.
 */
function endSilence(state: Membership, now: Instant): Membership {
  const { silence, trustedFromAt } = state.ahead;
  const fromAt = silence?.isClaim === true ? now + DISTRUST_MS : (silence?.lastTokenAt ?? now) + 1;
  const trust = { trustedFromAt: Math.max(trustedFromAt, fromAt) };
  return withAhead(state, { silence: null, openProbeId: null, ...trust });
}

function probe(state: Membership, waitMs: number): MembershipStep {
  const { nextProbeId: probeId, requests: targets } = state.ahead;
  return {
    state: withAhead(state, { openProbeId: probeId, nextProbeId: probeId + 1 }),
    effects: [{ kind: "probeAddresses", probeId, targets, waitMs, requests: 1 }],
  };
}

function withAhead(state: Membership, change: Partial<TakeoverAhead>): Membership {
  return { ...state, ahead: { ...state.ahead, ...change } };
}
