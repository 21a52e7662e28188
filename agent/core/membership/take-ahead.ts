// The profile `instant`: the first step of a takeover that the agent has worked out beforehand is
// taken here, without waiting for the agent (docs/decisions/0038).
//
//   prepared ──the peer's kernel answers promptly──▶ proven ──a token is late──▶ probing
//   probing ──silence──▶ claiming ──more silence──▶ taken ──the agent has had its time──▶ over
//   probing, claiming ──an answer or a token──▶ proven;  taken ──a token──▶ over

import { type Instant, unchanged } from "../../../base/index.ts";
import { INSTANT_MS, isSameRing, type ProbeAnswer } from "../model/index.ts";
import { giveUpOnPeer } from "./change-ring.ts";
import {
  type Ahead,
  isPaired,
  type Membership,
  type MembershipEvent,
  type MembershipStep,
  type Silence,
} from "./membership.ts";

/** Unanswered probes in a row before the claim; as many again before the addresses are taken. */
const SILENT_PROBES = 2;
/** Time for which the addresses stay without the agent. It needs a tenth of that. */
const TAKEN_FOR_MS = 1000;
/** A peer whose kernel has been silent long enough for a claim gets the wait of `fast` so long. */
const DISTRUST_MS = 60_000;

/** Takes in what the agent has prepared, and tries the probe once on the living peer. */
export function notePrepared(
  state: Membership,
  { ring, requests }: MembershipEvent & { readonly kind: "takeoverPrepared" },
): MembershipStep {
  if (!isPaired(state) || !isSameRing(ring, state.ring)) return unchanged(state);
  const next = withAhead(state, { requests, isProven: false, silence: null, openProbeId: null });
  return requests.length === 0 ? unchanged(next) : probe(next, INSTANT_MS.claim);
}

/** A probe has ended. The conclusions follow in `judgeAhead`. */
export function noteProbedAhead(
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
  // A token asks the peer for one of its own, and carries the claim.
  return { ...counted, nextTokenAt: now };
}

/** Takes the next step that is due. */
export function judgeAhead(state: Membership, now: Instant): MembershipStep {
  const { silence, openProbeId, takenUntilAt, requests } = state.ahead;
  const heardAt = state.lastToken?.at ?? now;
  if (takenUntilAt !== null) {
    if (now < takenUntilAt && heardAt === silence?.heardAt) return unchanged(state);
    const over = withAhead(state, { takenUntilAt: null, silence: null });
    return { state: over, effects: [{ kind: "aheadEnded" }] };
  }
  if (requests.length === 0) return unchanged(state);
  if (!isPaired(state)) return unchanged(withAhead(state, NOTHING_PREPARED));
  if (silence !== null && silence.heardAt !== heardAt) return unchanged(endSilence(state, now));
  if (silence !== null) return openProbeId === null ? goOn(state, silence, now) : unchanged(state);
  if (now < (aheadDueAt(state) ?? now + 1)) return unchanged(state);
  const begun = { heardAt, probes: 0, sinceAt: now, isClaim: false };
  return probe(withAhead(state, { silence: begun }), INSTANT_MS.probe);
}

/** Time at which `judgeAhead` acts by itself; null: never. */
export function aheadDueAt({ ahead, lastToken, lossyUntilAt }: Membership): Instant | null {
  if (!ahead.isProven || ahead.silence !== null || lastToken === null) return ahead.takenUntilAt;
  // A link that loses packets gets the wait of `fast`.
  const isTrusted = lastToken.at >= Math.max(ahead.trustedFromAt, lossyUntilAt);
  return isTrusted ? lastToken.at + INSTANT_MS.suspicion : null;
}

const NOTHING_PREPARED = { requests: [], isProven: false, silence: null, openProbeId: null };

/** Probes again, claims, or takes. A peer that hears the claim lets go before the next stage. */
function goOn(state: Membership, silence: Silence, now: Instant): MembershipStep {
  const { probes, sinceAt, isClaim } = silence;
  const isEnough = probes >= SILENT_PROBES && now - sinceAt >= INSTANT_MS.claim;
  if (!isEnough) return probe(state, INSTANT_MS.probe);
  if (!isClaim) {
    const claim = { ...silence, probes: 0, sinceAt: now, isClaim: true };
    return probe(withAhead(state, { silence: claim }), INSTANT_MS.probe);
  }
  const { requests } = state.ahead;
  const taken = { ...NOTHING_PREPARED, silence, takenUntilAt: now + TAKEN_FOR_MS };
  const parted = giveUpOnPeer(withAhead(state, taken), now);
  const heardAt = parted.state.lastToken?.at ?? now;
  return {
    state: withAhead(parted.state, { silence: { ...silence, heardAt } }),
    effects: [...parted.effects, { kind: "holdAhead", requests }],
  };
}

/** The peer lives. Its next silence begins after its next token. */
function endSilence(state: Membership, now: Instant): Membership {
  const { silence, trustedFromAt } = state.ahead;
  const fromAt = silence?.isClaim === true ? now + DISTRUST_MS : (silence?.heardAt ?? now) + 1;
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

function withAhead(state: Membership, change: Partial<Ahead>): Membership {
  return { ...state, ahead: { ...state.ahead, ...change } };
}
