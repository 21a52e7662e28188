/** Turns replies, and probes that are still open, into answers for the agent. */
import { type Instant, isSameContent } from "../../../base/index.ts";
import {
  BODY_ONLY,
  type Impact,
  LOSS_TESTED,
  OUTCOME_GRADES,
  type ServiceAnswer,
} from "../model/index.ts";
import { isRefusal, noteRefusal } from "./allowed-requests.ts";
import { impactOf, isStuck } from "./client-impact.ts";
import { mayWait, passesThere } from "./page-timeouts.ts";
import { hasWorked, isEjectedByTrial, isTrial, mayRunElsewhere } from "./probe-trials.ts";
import {
  change,
  groupKeyOf,
  isTimed,
  LOSS_MS,
  NEVER,
  type OpenProbe,
  type Prober,
  type ProberStep,
  type Reply,
  type Turn,
  toAnswer,
  withTurn,
} from "./prober-state.ts";
import { LATE, PASSING, PING_RUN, RUN, STUCK, TIMEOUT, WINDOW } from "./thresholds.ts";
import { isMet } from "./tracks.ts";
import { doClientsWait, forgetUnanswered, listParts } from "./traffic.ts";

/** Reports probes that are late, and pages of a server that has stopped finishing anything. */
export function judgeOpen(step: ProberStep, now: Instant): ProberStep {
  const { open, traffic, stoodStillAt } = step.prober;
  return open.reduce((next, one) => {
    const turn = next.prober.turns.get(one.key);
    if (turn === undefined || !isTimed(turn.probe) || one.askedAt < stoodStillAt) return next;
    if (one.isHandshake) return next;
    const { kind, resource } = turn.probe.subject;
    const ageMs = now - one.askedAt;
    if (mayWait(next.prober, turn)) {
      // The other host has to try the page before this request times out.
      const isOverdue = ageMs >= PASSING.ms && turn.failures === 0 && one.askedAt > turn.passedAt;
      return isOverdue ? withTurn(next, { ...turn, hasWaited: true }) : next;
    }
    if (isTrial(next.prober, turn)) return next;
    const isLong =
      kind === "page" && ageMs >= Math.max(STUCK.ms, STUCK.times * (turn.usualMs ?? 0));
    // A body that is known to hang says more than a probe that is still open.
    const isWaiting =
      isLong && !turn.bad?.isOfSize && traffic !== null && isStuck(traffic, resource);
    const isLate = ageMs >= lateMs(next.prober, turn, one);
    const told = isWaiting ? "waiting" : isLate ? (one.told ?? "late") : null;
    if (told === null || told === one.told) return next;
    const marked = next.prober.open.map((other) => (other === one ? { ...one, told } : other));
    return tell(change(next, { open: marked }), turn, { ...one, outcome: told }, now);
  }, step);
}

export function noteReply(
  step: ProberStep,
  { id, reply }: { readonly id: number; readonly reply: Reply | null },
  now: Instant,
): ProberStep {
  const { context, open, turns } = step.prober;
  const one = open.find((other) => other.id === id);
  const turn = turns.get(one?.key ?? "");
  const closed = change(step, { open: open.filter((other) => other !== one) });
  if (one === undefined || turn === undefined || reply === null) return closed;
  if (reply.outcome !== "ok" && mayRunElsewhere(step.prober, turn)) return forget(closed, turn);
  // A good certificate says nothing about the page. It counts only against an expired one.
  if (one.isHandshake && reply.outcome !== "expired") {
    const isBetter = reply.outcome === "ok" && context?.peerExpiredPages?.includes(one.key);
    if (isBetter) return noteResult(closed, { one, turn, reply }, now);
    const isOfCertificate = turn.told?.outcome === "expired" || turn.told?.outcome === "ok";
    return isOfCertificate ? forget(closed, { ...turn, failures: 0 }) : closed;
  }
  if (!isRefusal(step.prober, turn.probe, reply))
    return noteResult(closed, { one, turn, reply }, now);
  const refused = noteRefusal(closed, turn.probe, now);
  // A 403 on one host only is an allow list that lacks it. A 401 or 429 says nothing.
  if (reply.outcome !== "ok") return noteResult(refused, { one, turn, reply }, now);
  return forget(refused, { ...turn, failures: 0, hasWaited: false, usualMs: now - one.askedAt });
}

function noteResult(
  step: ProberStep,
  { one, turn, reply }: { readonly one: OpenProbe; readonly turn: Turn; readonly reply: Reply },
  now: Instant,
): ProberStep {
  const { context, turns, traffic, stoodStillAt } = step.prober;
  const { outcome } = reply;
  const { probe, usualMs, goodAt } = turn;
  const isSilence =
    ["noAnswer", "stalled", "lossy", "dropped"].includes(outcome) && reply.detail !== BODY_ONLY;
  // A later probe has been answered: this one has met a dead backend, as a client may.
  const isOvertaken = outcome === "stalled" && (goodAt ?? NEVER) > one.askedAt;
  if (isOvertaken || (isSilence && one.askedAt < stoodStillAt)) return step;
  // The files may name a port that the server opens only at its next reload.
  if (probe.means.kind === "page" && outcome === "refused" && !turn.told) return step;
  const isWait = outcome === "stalled" && mayWait(step.prober, turn, reply.detail === BODY_ONLY);
  // This also takes back earlier timeouts, whose proof has gone.
  if (isWait && !passesThere(context, turn)) {
    const waited = { ...turn, hasWaited: true, failures: 0 };
    const isClean = turn.bad === null && (turn.told?.outcome ?? "ok") === "ok";
    return isClean ? withTurn(step, waited) : forget(step, waited);
  }
  const isGood = outcome !== "slow" && OUTCOME_GRADES[outcome] < 2;
  const failed = { ...turn, hasWaited: false, failures: turn.failures + 1, failedAt: now };
  if (!isGood && isEjectedByTrial(step.prober, turn, now)) return step;
  if (!isGood && isTrial(step.prober, turn)) return withTurn(step, failed);
  // While the backends are down, a good answer comes from a cache, and proves nothing.
  const group = turns.get(groupKeyOf(probe));
  if (outcome === "ok" && group !== undefined && group.streak < 0 && group.goodAt !== null) {
    return step;
  }
  const tookMs = now - one.askedAt;
  const isLate = outcome === "ok" && isTimed(probe) && tookMs > lateMs(step.prober, turn, one);
  const isSlow = isLate && !mayWait(step.prober, turn);
  const streak = Math.max(0, isGood ? turn.streak : -turn.streak) + 1;
  const isTested = outcome === "ok" && probe.means.kind === "gateway" && one.isLossSeen;
  const noted: Turn = {
    ...(isGood ? { ...turn, failures: 0, hasWaited: false } : failed),
    passedAt: isGood && tookMs < PASSING.ms ? one.askedAt : turn.passedAt,
    awaitedAt: reply.isAwaited ? now : turn.awaitedAt,
    lossTests: isTested ? turn.lossTests + 1 : 0,
    wasFound: turn.wasFound || outcome === "ok",
    usualMs: isGood ? Math.round((3 * (usualMs ?? tookMs) + tookMs) / 4) : usualMs,
    goodAt: isGood ? one.askedAt : goodAt,
    streak: outcome === "slow" || isSlow ? 0 : isGood ? (one.isClose ? streak : 0) : -streak,
  };
  const isLoss = probe.means.kind !== "gateway" && (outcome === "noAnswer" || outcome === "lossy");
  const isRouteBack = outcome === "ok" && turn.told?.outcome === "noRoute";
  const next = change(step, {
    ...(isLoss && { lossAt: now }),
    ...(isRouteBack && traffic !== null && { traffic: forgetUnanswered(traffic) }),
  });
  const isAlone = outcome === "noAnswer" && !isLoss && now - step.prober.lossAt >= LOSS_MS;
  const isUnsure = isSlow || (isAlone && -noted.streak <= PING_RUN.ignored);
  // With a quarter of its packets lost, a host passes one test in forty by luck.
  const isClear = noted.lossTests >= PING_RUN.probes;
  const result = { ...one, ...reply, ...(isClear && { detail: LOSS_TESTED }) };
  return tell(next, noted, { ...result, outcome: isUnsure ? "slow" : outcome }, now);
}

/** Withdraws the result of a probe. */
function forget(step: ProberStep, turn: Turn): ProberStep {
  const answers = [...step.answers, ...(turn.told ? [toAnswer(turn.probe.subject, "gone")] : [])];
  return withTurn({ ...step, answers }, { ...turn, bad: null, told: null, streak: 0 });
}

export function measureImpact(prober: Prober, turn: Turn): Impact {
  const { traffic, context } = prober;
  const { probe, bad, told, failures, wasUsed } = turn;
  if (bad === null || traffic === null || ["way", "clients"].includes(probe.means.kind))
    return "none";
  const server = context?.servers.find(({ resource }) => resource === probe.subject.resource);
  return impactOf(traffic, {
    ...bad,
    probe,
    failures,
    wasUsed,
    hasWorked: turn.hasServed || hasWorked(prober, turn),
    isPartHanging: prober.erring.some(
      ({ subject: { resource, name }, outcome }) =>
        outcome === "noAnswer" &&
        resource === probe.subject.resource &&
        (name === "" ? probe.isMain : probe.parts?.includes(name)),
    ),
    wasMet: told !== null && isMet(told),
    hasWaiting: server?.hasWaiting === true,
  });
}

/** Notes a result, and reports it if it is news or the agent has asked for it. */
export function tell(
  step: ProberStep,
  turn: Turn,
  result: Pick<ServiceAnswer, "outcome"> & { askedAt: Instant; detail?: string },
  now: Instant,
): ProberStep {
  const { traffic, focus } = step.prober;
  const { outcome, askedAt, detail = "" } = result;
  const { probe, told: before } = turn;
  const isEvidence = outcome !== "late" && outcome !== "slow" && outcome !== "gone";
  const isBad =
    isEvidence &&
    (OUTCOME_GRADES[outcome] === 2 || outcome === "notFound" || outcome === "wrongName");
  const isSuspect = focus.some(({ key }) => key === probe.key);
  const isOver = isEvidence && (turn.streak >= RUN.probes || !isSuspect);
  const isOfSize = detail === BODY_ONLY;
  const sinceAt = turn.bad?.sinceAt ?? askedAt;
  const bad = isBad ? { outcome, sinceAt, isOfSize } : isOver ? null : turn.bad;
  const isClosed = outcome === "maintenance" && probe.isMain && traffic !== null;
  const judged = isClosed ? "most" : measureImpact(step.prober, { ...turn, bad });
  // Clients that have given up still count, until one is served again.
  const isAsBefore =
    before?.impact === "most" && bad?.outcome === turn.bad?.outcome && (isBad || !isEvidence);
  // So do those that failed a moment ago. An answer may be that of a request from before the fault.
  const mostAt = judged === "most" ? now : turn.mostAt;
  const isKept = judged === "unknown" || now - mostAt < WINDOW.sparseMs;
  const impact = isKept && isAsBefore ? "most" : judged;
  const told = { outcome, detail, impact };
  const isNews = !isSameContent(told, before);
  // It takes several failures to confirm a fault, and no burst may be due to supply them.
  const mayBeUnconfirmed = isBad && turn.failures > 0 && turn.failures <= RUN.unseen;
  const isReported = isNews || isSuspect || mayBeUnconfirmed;
  // A result that the agent has not heard proves nothing to it.
  const streak = isReported ? turn.streak : Math.min(0, turn.streak);
  const next = withTurn(step, { ...turn, bad, told, streak, mostAt });
  if (!isReported) return next;
  const goodMsAgo = turn.goodAt === null ? null : now - turn.goodAt;
  const answer = { subject: probe.subject, ...told, askedMsAgo: now - askedAt, goodMsAgo };
  return { ...next, answers: [...next.answers, answer] };
}

/**
 * The time after which an answer is late, which starts a series of probes. A page may be slow
 * because it is expensive, so its lateness counts only while its clients wait too.
 */
function lateMs({ focus, traffic }: Prober, turn: Turn, { isClose }: OpenProbe): number {
  const { probe, usualMs } = turn;
  const ms = Math.max(LATE.ms, LATE.times * (usualMs ?? 0));
  const isPage = probe.means.kind === "page";
  // The first answer may take any time, unless it is a connection and something is suspected.
  if (usualMs === null && (isPage || !isClose)) return TIMEOUT.pageMs;
  if (!isPage || focus.some(({ key }) => key === probe.key)) return ms;
  const isAwaited =
    traffic !== null &&
    listParts([...traffic.watched, ...traffic.pages], probe).some((one) =>
      doClientsWait(traffic, one),
    );
  return isAwaited ? Math.max(ms, STUCK.ms) : Number.POSITIVE_INFINITY;
}
