/**
 * Turns single answers into a state. One answer changes nothing: it raises a doubt, the subject
 * is probed closely, and only a run of answers confirms another outcome.
 *
 *   assumed ──late or different answer──▶ doubted, failing ──run of answers──▶ proven ──▶ assumed
 */
import type { Instant } from "../../../base/index.ts";
import {
  OUTCOME_GRADES,
  type ProbeState,
  type ServiceAnswer,
  type ServiceOutcome,
  type WatchTarget,
} from "../model/index.ts";
import { PING_RUN, PROOF, RELIABLE, RUN, UNSTEADY } from "./thresholds.ts";

/** Time between two probes of a burst. */
export const BURST_MS = 250;
/** Time for which one odd answer keeps its subject in doubt. */
const DOUBT_MS = 3200;
/** After one bad answer, good ones prove nothing for this long: a few may be luck. */
const TAINT_MS: Partial<Record<WatchTarget["kind"], number>> = {
  page: PROOF.recoveryMs,
  members: PROOF.recoveryMs,
  gateway: PROOF.networkRecoveryMs,
  wayIn: PROOF.networkRecoveryMs,
  wayBack: PROOF.networkRecoveryMs,
};

/** Answers in a row that confirm an outcome. Kinds with few have many packets behind one answer. */
const RUNS: Readonly<Record<WatchTarget["kind"], number>> = {
  link: 1,
  deepCheck: 1,
  workers: 1,
  answers: 1,
  gateway: PING_RUN.probes,
  largePackets: PING_RUN.probes,
  clients: 2,
  members: RUN.probes,
  wayIn: RUN.probes,
  wayBack: RUN.probes,
  page: RUN.probes,
};
/** The same for a fault that no client was seen to meet. Applications fail, and routers limit. */
const UNSEEN_RUNS: Partial<typeof RUNS> = {
  page: RUN.unseen,
  gateway: PING_RUN.unseen,
};
/** The same by outcome, where one answer has taken long, or is the balancer's own word. */
const OUTCOME_RUNS: Partial<Record<ServiceOutcome, number>> = {
  waiting: RUN.stuck,
  stalled: RUN.probes,
  maintenance: 1,
  busy: 1,
};

/** The recent answers about one subject. */
export interface Track extends Omit<ProbeState, "certainty" | "wasBetter"> {
  /** The best confirmed grade so far. */
  readonly best: number;
  /** The last answers, as far as they have the same grade. */
  readonly run: {
    readonly grade: number;
    readonly count: number;
    readonly sinceAt: Instant;
    /** The count that confirms the last answer. */
    readonly needed: number;
    readonly outcome: ServiceOutcome;
  };
  /** Answers in a row that have agreed with `outcome`, however far apart. */
  readonly agreed: number;
  /** True until another outcome than the first has been confirmed. */
  readonly isFirst: boolean;
  /** True once an address has answered ARP or NDP, although its port was closed. */
  readonly hadNeighbour: boolean;
  /** For each of the last answers, oldest first: true for a fault. */
  readonly faults: readonly boolean[];
  readonly answeredAt: Instant;
  readonly doubtedUntilAt: Instant;
  readonly recoveredAt: Instant;
}

/** The grade of an outcome; one of a newer release counts as neither good nor a fault. */
export function gradeOf({ outcome }: { readonly outcome: ServiceOutcome }): number {
  return OUTCOME_GRADES[outcome] ?? 1;
}

/** The track after one more answer; `known` undefined: the first. */
export function addAnswer(known: Track | undefined, answer: ServiceAnswer, now: Instant): Track {
  const before = known ?? firstTrack(answer, now);
  const heardAt = answer.outcome === "late" ? before.heardAt : now;
  const { outcome, detail } = answer;
  // Clients that wait beside an open probe have not met the errors that were confirmed before.
  const isOfOther = before.outcome === "serverError" && ["late", "waiting"].includes(outcome);
  const hadNeighbour =
    before.hadNeighbour || (outcome === "noAnswer" && answer.subject.kind === "wayIn");
  const impact = isOfOther ? before.impact : answer.impact;
  const track = { ...before, impact, heardAt, hadNeighbour };
  if (outcome === "late" || outcome === "slow" || outcome === "gone") {
    // A probe that is still open may yet join a run of faults.
    const count = outcome === "late" && track.run.grade === 2 ? track.run.count : 0;
    return { ...track, run: { ...track.run, count }, doubtedUntilAt: now + DOUBT_MS };
  }
  const noted = noteGrade(track, { outcome, answer }, now);
  const { run, subject } = noted;
  // One good answer of a path that has always failed does not make it a duty.
  const isDuty =
    track.isFirst || subject.kind !== "page" || now - track.sinceAt >= RELIABLE.afterMs;
  const best = isDuty ? Math.min(track.best, gradeOf(track)) : track.best;
  const proof = (next: Track): Track => {
    const isProven = next.agreed >= run.needed && (run.grade === 2 || now >= next.recoveredAt);
    return { ...next, provenAt: isProven ? now - answer.askedMsAgo : null };
  };
  if (run.grade === gradeOf(track)) {
    // A fault keeps its first description, unless the answers have settled on another.
    const isSettled = run.count >= run.needed || known === undefined;
    // Harm after a harmless fault is a new fault, which the other host may just have got too.
    // So is a lost route or neighbour, even before any client has met it. It shows in another
    // outcome, or in the same one after good answers.
    const isHarm =
      outcome === "noRoute" ||
      isNeighbourLost(track, outcome) ||
      (before.impact === "none" && track.impact !== "none");
    const isAfterGood = run.grade === 2 && track.run.grade < 2;
    const isNew = isHarm && (isAfterGood || (isSettled && outcome !== track.outcome));
    const sinceAt = isNew ? now - answer.askedMsAgo : track.sinceAt;
    const agreed = { ...noted, agreed: track.agreed + 1, sinceAt };
    // A probe that is still open says less than one that has run into its timeout.
    const isLess = outcome === "waiting" && track.outcome === "stalled";
    return proof(isSettled && !isLess ? { ...agreed, outcome, detail, best } : agreed);
  }
  // Clients come and go, and their counts are no probe that could be repeated.
  const isCount = subject.kind === "clients" && run.grade < 2;
  const doubtedUntilAt = isCount ? track.doubtedUntilAt : now + DOUBT_MS;
  const goodAt = answer.goodMsAgo === null ? null : now - answer.goodMsAgo;
  const doubted = { ...noted, doubtedUntilAt, ...(gradeOf(track) === 0 && { goodAt }) };
  if (!isConfirmed(noted, now)) return { ...doubted, agreed: 0, provenAt: null };
  return proof({
    ...doubted,
    ...{ outcome, detail, sinceAt: run.sinceAt, agreed: run.count, isFirst: false },
    best: track.isFirst ? track.best : best,
  });
}

/** The state that a track amounts to at this time. */
export function probeStateOf(track: Track, now: Instant): ProbeState {
  const { subject, outcome, detail, sinceAt, goodAt, provenAt, heardAt } = track;
  const wasBetter =
    track.best < gradeOf(track) || (outcome === "noNeighbour" && track.hadNeighbour);
  const certainty = certaintyOf(track, now);
  const impact = gradeOf(track) > 0 || certainty === "failing" ? track.impact : "none";
  const times = { sinceAt, goodAt, provenAt, heardAt };
  return { subject, outcome, detail, certainty, impact, wasBetter, ...times };
}

/** True for a 403. No second request follows, so one answer confirms it, and then goes stale. */
export function isForbidden({ outcome, detail }: Pick<ServiceAnswer, "outcome" | "detail">) {
  return outcome === "notFound" && detail === "403";
}

/** True when clients were seen to meet what a probe has found. */
export function isMet({ impact }: Pick<ProbeState, "impact">): boolean {
  return impact === "most" || impact === "some";
}

/** The next time at which the state changes without an answer; null: it stays. */
export function trackDeadline(track: Track, now: Instant): Instant | null {
  const provenUntilAt =
    certaintyOf(track, now) === "proven" ? track.answeredAt + PROOF.freshMs : now;
  const times = [track.doubtedUntilAt, provenUntilAt].filter((at) => at > now);
  return times.length === 0 ? null : Math.min(...times);
}

function firstTrack({ subject, outcome }: ServiceAnswer, now: Instant): Track {
  return {
    subject,
    // Clients count as served only once that was seen.
    outcome: subject.kind === "clients" && outcome !== "ok" ? "quiet" : "ok",
    detail: "",
    sinceAt: now,
    impact: "none",
    goodAt: null,
    provenAt: null,
    heardAt: null,
    best: 2,
    run: { grade: 0, count: 0, sinceAt: now, needed: RUNS[subject.kind], outcome: "ok" },
    agreed: 0,
    isFirst: true,
    hadNeighbour: false,
    faults: [],
    answeredAt: now - PROOF.freshMs,
    doubtedUntilAt: now,
    recoveredAt: now,
  };
}

function noteGrade(
  track: Track,
  { outcome, answer }: { readonly outcome: ServiceOutcome; readonly answer: ServiceAnswer },
  now: Instant,
): Track {
  const { run, subject } = track;
  const grade = gradeOf({ outcome });
  const needed = isForbidden(answer) ? 1 : neededRun(track, outcome);
  // Probes that hang are rare, so their run goes on over a gap.
  const isRecent = now - track.answeredAt < PROOF.freshMs || grade === 2;
  const isWorse = isNeighbourLost(track, outcome) && run.outcome !== outcome;
  // Two open probes confirm a hang, and a quick error before them must not count as one of these.
  const beginsHang = outcome === "waiting" && run.outcome === "serverError" && gradeOf(track) < 2;
  const goesOn = grade === run.grade && run.count > 0 && isRecent && !isWorse && !beginsHang;
  // A recovery begins with the first good answer. Those that confirm it may come much later.
  const isBack = grade < 2 && run.grade === 2 && gradeOf(track) === 2;
  const taintMs = isBack ? PROOF.recoveryMs : grade === 2 ? TAINT_MS[subject.kind] : undefined;
  // A page also fails now and then under load, so only its runs count.
  const earlier = isRecent && subject.kind !== "page" ? track.faults : [];
  return {
    ...track,
    run: goesOn
      ? { ...run, count: run.count + 1, needed, outcome }
      : { grade, count: 1, sinceAt: now - answer.askedMsAgo, needed, outcome },
    faults: [...earlier, grade === 2].slice(-UNSTEADY.probes),
    answeredAt: now,
    recoveredAt: Math.max(track.recoveredAt, taintMs === undefined ? 0 : now + taintMs),
  };
}

/** True if an address whose port has always been closed to probes no longer answers ARP or NDP. */
function isNeighbourLost(track: Track, outcome: ServiceOutcome): boolean {
  return outcome === "noNeighbour" && track.outcome === "noAnswer" && track.best === 2;
}

function isConfirmed(track: Track, now: Instant): boolean {
  const { run } = track;
  const { needed } = run;
  if (needed === 1) return true;
  if (run.grade === 2 && isUnsteady(track)) return true;
  // A fault that comes and goes has not ended with a few good answers.
  const isMixed = track.faults.slice(0, -run.count).includes(false) && gradeOf(track) === 2;
  if (run.count < (isMixed && isBroken(track.faults) ? 2 * needed : needed)) return false;
  return run.grade < gradeOf(track) || now - run.sinceAt >= RUN.leastMs;
}

function neededRun(track: Track, outcome: ServiceOutcome): number {
  const { kind } = track.subject;
  // Served and dropped clients are counts of many requests. Their absence needs time to show.
  if (kind === "clients") return outcome === "quiet" ? RUNS.clients : 1;
  // The operator has declared its end too.
  if (track.outcome === "maintenance" && outcome === "ok") return 1;
  // A gateway that comes and goes for both hosts may look good twice by luck.
  const isUnseen = outcome === "ok" ? kind === "gateway" : !isMet(track);
  return OUTCOME_RUNS[outcome] ?? (isUnseen ? UNSEEN_RUNS[kind] : undefined) ?? RUNS[kind];
}

/** Lost packets make a probe fail now and then. */
function isUnsteady({ faults }: Track): boolean {
  return isBroken(faults) && faults.filter((isFault) => isFault).length >= UNSTEADY.faults;
}

/** True when faults have come more than once, with good answers between them. */
function isBroken(faults: readonly boolean[]): boolean {
  return faults.slice(faults.indexOf(true), faults.lastIndexOf(true)).includes(false);
}

function certaintyOf(track: Track, now: Instant): ProbeState["certainty"] {
  const { run } = track;
  const grade = gradeOf(track);
  const isDoubted = now < track.doubtedUntilAt;
  if (isDoubted && run.grade > grade && run.count > 0) return "failing";
  const isRepeated = run.count >= run.needed || (grade === 2 && isUnsteady(track));
  const isFresh = now - track.answeredAt < PROOF.freshMs;
  const hasRecovered = grade === 2 || now >= track.recoveredAt;
  if (run.grade === grade && isRepeated && isFresh && hasRecovered) return "proven";
  return isDoubted ? "doubted" : "assumed";
}
