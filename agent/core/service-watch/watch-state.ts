/** The state of the service watch, and the evidence that changes it. */
import { compareText, earliest, type Instant, isSameContent } from "../../../base/index.ts";
import {
  type ClientCondition,
  type ClientFinding,
  type ClientReport,
  type Departure,
  findingOfState,
  type ProbeState,
  type ServiceAnswer,
  type ServiceNews,
  stateOfFinding,
  subjectKey,
  type WatchFocus,
  type WatchTarget,
} from "../model/index.ts";
import { type AnswerTotals, addReport, NO_ANSWERS } from "./answer-totals.ts";
import {
  areClientsMissing,
  areClientsServed,
  counterpartOf,
  type Fault,
  hasOutage,
  isWay,
  listAll,
  listBlindSpots,
  listFaults,
  listWorkingPages,
  type View,
} from "./compare-hosts.ts";
import { levelOf } from "./table-inputs.ts";
import { FLAPS } from "./thresholds.ts";
import {
  addAnswer,
  BURST_MS,
  gradeOf,
  isMet,
  probeStateOf,
  type Track,
  trackDeadline,
} from "./tracks.ts";

/** Length of a burst, and the least time from its start to that of the next for the same reason. */
const BURST = { forMs: 4000, againMs: 20_000 } as const;
/** Time between two probes of a suspect outside a burst, by what depends on the answer. */
const EVERY_MS = {
  clients: 1000,
  move: 2000,
  readiness: 5000,
  maintenance: 10_000,
  status: 30_000,
} as const;
/** Most suspects; the others wait for their turn. */
export const SUSPECTS_MAX = 12;
/** Answers in a row after which a closed port may count as intended. */
const INTENDED_AFTER_ANSWERS = 8;
const NO_VIEW: View = { probeStates: new Map(), findings: [], clients: null };

/** The evidence of both nodes, and the last verdict. */
export interface ServiceWatch {
  readonly tracks: ReadonlyMap<string, Track>;
  readonly clients: ClientReport | null;
  /** The findings of that report, each with the time at which it began. */
  readonly findings: View["findings"];
  readonly linkLosses: readonly { readonly nic: string; readonly at: Instant }[];
  /** This node's view, as the peer was told it. */
  readonly here: View;
  readonly there: View;
  /** The peer's last report with clients in it. They come here with the address. */
  readonly peerClients: { readonly report: ClientReport; readonly at: Instant } | null;
  readonly answers: AnswerTotals;
  /** The time of the last good answer while clients fail, and else that of the first after it. */
  readonly turnedAt: Instant;
  /** The condition of the clients as it was last noted, and the time of that change. */
  readonly condition: { readonly kind: ClientCondition; readonly at: Instant };
  readonly focus: WatchFocus;
  /** The starts of recent bursts, by their reasons. */
  readonly bursts: ReadonlyMap<string, Instant>;
  /** Time to work out `here` and `focus` again; null: only after new evidence. */
  readonly dueAt: Instant | null;
  /** The last verdict; it outlasts its cause, for damping. */
  readonly departure: Departure | null;
  /** No verdict is made before this time, because an operator has just had the service. */
  readonly quietUntilAt: Instant;
}

/** Nothing is known yet. */
export const NOT_WATCHED: ServiceWatch = {
  tracks: new Map(),
  clients: null,
  findings: [],
  linkLosses: [],
  here: NO_VIEW,
  there: NO_VIEW,
  peerClients: null,
  answers: NO_ANSWERS,
  turnedAt: 0,
  condition: { kind: "fine", at: 0 },
  focus: [],
  bursts: new Map(),
  dueAt: null,
  departure: null,
  quietUntilAt: 0,
};

/** Takes in this node's own evidence. `clients` absent: unchanged. */
export function noteAnswers(
  watch: ServiceWatch,
  news: { readonly answers: readonly ServiceAnswer[]; readonly clients?: ClientReport | null },
  now: Instant,
): ServiceWatch {
  const { answers, clients = watch.clients } = news;
  const tracks = new Map(watch.tracks);
  for (const answer of answers) {
    const key = subjectKey(answer.subject);
    if (answer.outcome === "gone") tracks.delete(key);
    else tracks.set(key, addAnswer(tracks.get(key), answer, now));
  }
  const turnedAt = findTurn(watch.clients, clients, now) ?? watch.turnedAt;
  const totals = addReport(watch.answers, "here", news.clients, now);
  const findings =
    news.clients === undefined
      ? watch.findings
      : followFindings(watch.findings, clients?.findings ?? [], now);
  return { ...watch, tracks, clients, findings, answers: totals, turnedAt, dueAt: now };
}

/** Notes that the link of an address went down. */
export function noteLinkDown(watch: ServiceWatch, nic: string, now: Instant): ServiceWatch {
  const oldest = watch.linkLosses.filter((one) => one.nic === nic).at(-FLAPS.losses);
  const kept = watch.linkLosses.filter((one) => one !== oldest);
  return { ...watch, linkLosses: [...kept, { nic, at: now }], dueAt: now };
}

/** Takes in the changes of the peer's view. */
export function noteNews(watch: ServiceWatch, news: ServiceNews, now: Instant): ServiceWatch {
  const probeStates = new Map(watch.there.probeStates);
  for (const key of news.gone) probeStates.delete(key);
  for (const one of news.changed) probeStates.set(subjectKey(one.subject), shiftState(one, now));
  const { departure: told, clients = watch.there.clients } = news;
  const findings = news.findings?.map((one) => stateOfFinding(one, now)) ?? watch.there.findings;
  return {
    ...watch,
    there: { probeStates, findings, clients },
    peerClients: news.clients?.counts[0] ? { report: news.clients, at: now } : watch.peerClients,
    answers: addReport(watch.answers, "there", news.clients, now),
    turnedAt: findTurn(watch.there.clients, clients, now) ?? watch.turnedAt,
    departure: told === undefined ? watch.departure : told && { ...told, at: told.at + now },
    dueAt: now,
  };
}

/** The ring has ended: the peer's view is void. */
export function watchAfterRing(watch: ServiceWatch): ServiceWatch {
  const { probeStates, findings, clients } = watch.there;
  return probeStates.size + findings.length === 0 && clients === null
    ? watch
    : { ...watch, there: NO_VIEW, dueAt: 0 };
}

/** Makes the next review tell the peer everything. */
export function forgetTold(watch: ServiceWatch): ServiceWatch {
  return { ...watch, here: NO_VIEW };
}

/**
 * Works out this node's view and its suspects; `news` is for the peer. `deadLinks`: interfaces of
 * addresses without a carrier, each with the time from which that counts.
 */
export function reviewEvidence(
  watch: ServiceWatch,
  deadLinks: ServiceWatch["linkLosses"],
  now: Instant,
): { readonly watch: ServiceWatch; readonly news: ServiceNews } {
  const linkLosses = watch.linkLosses.filter(({ at }) => now - at < FLAPS.withinMs);
  const tracks = withIntendedWays(watch);
  const all = [
    ...[...tracks.values()].map((track) => probeStateOf(track, now)),
    ...linkLosses.map(({ nic, at }) => {
      const isFlapping = linkLosses.filter((one) => one.nic === nic).length >= FLAPS.losses;
      return stateOfLink(nic, isFlapping ? "failing" : "ok", at);
    }),
    ...deadLinks.flatMap(({ nic, at }) => (at > now ? [] : stateOfLink(nic, "noCarrier", at))),
  ];
  const { findings, clients, here: told } = watch;
  const probeStates = new Map(all.map((one) => [subjectKey(one.subject), one]));
  const here = { probeStates, findings, clients };
  const changed = [...probeStates].filter(([key, one]) => !isSame(one, told.probeStates.get(key)));
  const { focus, bursts } = chooseFocus({ ...watch, here }, now);
  const times = [
    ...[...tracks.values()].map((track) => trackDeadline(track, now)),
    ...linkLosses.map(({ at }) => at + FLAPS.withinMs),
    ...deadLinks.map(({ at }) => at),
    ...[...bursts.values()].map((at) => at + BURST.forMs),
  ];
  const dueAt = earliest(times.filter((at) => at !== null && at > now));
  return {
    watch: { ...watch, tracks, linkLosses, here, focus, bursts, dueAt },
    news: {
      changed: changed.map(([, one]) => shiftState(one, -now)),
      gone: [...told.probeStates.keys()].filter((key) => !probeStates.has(key)),
      ...(!isSameContent(findings, told.findings) && {
        findings: findings.map((one) => findingOfState(one, now)),
      }),
      ...(clients === told.clients ? {} : { clients: clients && forPeer(clients) }),
    },
  };
}

function forPeer({ groups: _groups, findings: _findings, ...report }: ClientReport): ClientReport {
  return report;
}

function findTurn(before: ClientReport | null, next: ClientReport | null, now: Instant) {
  const isSilent = (report: ClientReport | null): boolean => (report?.silentMs ?? 0) > 0;
  // After a long outage no client is missed any more, and the first answer is still its end.
  const count = (report: ClientReport | null): number =>
    report?.counts.filter((one) => one.resource !== "" && one.isAnswering).length ?? 0;
  const isBack = !isSilent(next) && count(next) > count(before);
  return isSilent(before) === isSilent(next) && !isBack ? null : now - (next?.silentMs ?? 0);
}

/** A port that is closed between the hosts in both directions, and open to clients, is intended. */
function withIntendedWays({ tracks, here, there }: ServiceWatch): ServiceWatch["tracks"] {
  const intended = [...tracks].filter(([, track]) => {
    if (!isWay(track) || gradeOf(track) < 2 || track.best === 2) return false;
    const back = there.probeStates.get(subjectKey(counterpartOf(track.subject)));
    const isServed = [here, there].some((view) => areClientsServed(view, track.subject));
    const isClosed = [track, back].every((one) => one?.outcome === "noAnswer");
    return isServed && isClosed && track.run.count >= INTENDED_AFTER_ANSWERS;
  });
  if (intended.length === 0) return tracks;
  return new Map([...tracks, ...intended.map(([key, one]) => [key, { ...one, best: 2 }] as const)]);
}

/** A fault keeps its start while its form changes, unless no client had met it before. */
function followFindings(
  before: View["findings"],
  reported: readonly ClientFinding[],
  now: Instant,
): View["findings"] {
  // Of two findings about one subject, the later one in the report says more.
  const bySubject = new Map(reported.map((one) => [subjectKey(one.subject), one]));
  return [...bySubject].map(([key, finding]) => {
    const known = before.find(({ subject }) => subjectKey(subject) === key);
    const goesOn = known !== undefined && (isMet(known) || known.outcome === finding.outcome);
    return { ...stateOfFinding(finding, now), ...(goesOn && { sinceAt: known.sinceAt }) };
  });
}

/** No client gets through a link that is down, and none has to be seen for that. */
function stateOfLink(nic: string, outcome: ProbeState["outcome"], sinceAt: Instant): ProbeState {
  const subject = { kind: "link", resource: "", name: nic, port: 0 } as const;
  const base = {
    subject,
    outcome,
    detail: "",
    sinceAt,
    goodAt: null,
    provenAt: null,
    heardAt: null,
  };
  return outcome === "ok"
    ? { ...base, certainty: "assumed", impact: "none", wasBetter: false }
    : { ...base, certainty: "proven", impact: "most", wasBetter: true };
}

/** A subject that is worth more probes. `burst`: the reason for one; "": there is none. */
interface Suspect {
  readonly subject: WatchTarget;
  readonly everyMs: number;
  readonly burst: string;
  /** Time between the probes of that burst, where no probe has failed yet. */
  readonly burstMs?: number;
}

/** Both nodes find the same suspects, so the two sides of a comparison are of the same moment. */
function chooseFocus(watch: ServiceWatch, now: Instant): Pick<ServiceWatch, "focus" | "bursts"> {
  const { here, there } = watch;
  const suspects = [...listSuspects(here, there), ...listSuspects(there, here)];
  if (suspects.length + watch.focus.length + watch.bursts.size === 0) return watch;
  const bursts = new Map([...watch.bursts].filter(([, at]) => now - at < BURST.againMs));
  const periods = new Map<string, number>();
  for (const { subject, everyMs, burst, burstMs = BURST_MS } of suspects.flatMap(withPort)) {
    const isOwn = here.probeStates.has(subjectKey(subject));
    const key = subjectKey(isOwn ? subject : counterpartOf(subject));
    const reason = `${key} ${burst}`;
    if (burst !== "" && !bursts.has(reason)) bursts.set(reason, now);
    const isBurst = now < (bursts.get(reason) ?? -BURST.forMs) + BURST.forMs;
    periods.set(key, Math.min(periods.get(key) ?? everyMs, isBurst ? burstMs : everyMs));
  }
  const focus = [...periods]
    .map(([key, everyMs]) => ({ key, everyMs }))
    .sort((a, b) => a.everyMs - b.everyMs || compareText(a.key, b.key))
    .slice(0, SUSPECTS_MAX);
  const isSameFocus = isSameContent(focus, watch.focus);
  return { focus: isSameFocus ? watch.focus : focus, bursts };
}

function listSuspects(own: View, other: View): readonly Suspect[] {
  // A drop in traffic is no evidence, but it is a reason to find some quickly.
  const isUrgent = (one: Pick<ProbeState, "impact">): boolean =>
    isMet(one) || (one.impact === "unknown" && areClientsMissing(own));
  const doubted = listAll(own).flatMap((one): readonly Suspect[] => {
    const { subject, certainty, outcome } = one;
    if (outcome === "unanswered")
      return [{ subject, everyMs: EVERY_MS.status, burst: "tried", burstMs: EVERY_MS.move }];
    if (certainty !== "doubted" && certainty !== "failing") {
      // A host that serves sends no other probe that would find the end of these.
      if (outcome === "maintenance") return [{ subject, everyMs: EVERY_MS.maintenance, burst: "" }];
      const isPassing = ["waiting", "busy"].includes(outcome);
      return isPassing ? [{ subject, everyMs: EVERY_MS.status, burst: "" }] : [];
    }
    // Routers limit what they answer, and a burst would use that up.
    if (subject.kind === "gateway" && !isUrgent(one))
      return [{ subject, everyMs: EVERY_MS.move, burst: "" }];
    // Without a log, a failed probe is the only sign that clients may fail.
    const isOnlySign =
      one.impact === "unknown" &&
      certainty === "failing" &&
      own.clients?.unrecorded.includes(subject.resource) === true;
    // Errors that have followed the address are no news to the new host, so they have no impact
    // there. The check of that move still needs the probe's result in time.
    const mayExplainOutage = subject.kind === "page" && certainty === "failing" && hasOutage(own);
    const isPressing = isUrgent(one) || isOnlySign || mayExplainOutage;
    const everyMs = isPressing ? EVERY_MS.clients : EVERY_MS.readiness;
    return [{ subject, everyMs, burst: `${outcome} ${isPressing}` }];
  });
  const faults = listFaults(own, other).flatMap((fault): readonly Suspect[] => {
    const { subject } = fault.probeState;
    if (["link", "deepCheck", "answers"].includes(subject.kind)) return [];
    const level = levelOf(fault);
    const isBurst = level === "failing" || (level === "unknown" && isUrgent(fault));
    return [
      {
        subject,
        everyMs: isBurst ? EVERY_MS.clients : periodOf(fault),
        burst: isBurst ? "met" : "",
      },
    ];
  });
  // Clients may yet be shut out, when the cause reaches them too.
  const blind = listBlindSpots(own, other).map(({ subject, outcome }) => {
    return { subject, everyMs: EVERY_MS[outcome === "unsent" ? "status" : "readiness"], burst: "" };
  });
  const ways = areClientsMissing(own) ? listAll(other).filter(isWay).slice(0, 2) : [];
  const missed = ways.map(({ subject }) => ({
    subject,
    everyMs: EVERY_MS.status,
    burst: "missed",
    burstMs: EVERY_MS.move,
  }));
  // The server that would get the clients, its port and its gateway have to answer first.
  const isInTrouble =
    Boolean(own.clients?.counts[0]) &&
    ([...doubted, ...faults].some(({ everyMs }) => everyMs < EVERY_MS.readiness) ||
      [...listAll(own), ...own.findings].some(({ impact }) => impact === "most"));
  const gateways = listAll(other).filter(({ subject }) => subject.kind === "gateway");
  const needed = isInTrouble
    ? [
        ...[listWorkingPages(other), listAll(own).filter(isWay)].flatMap((all) => all.slice(0, 1)),
        ...gateways,
      ]
    : [];
  const targets = needed.map(({ subject }) => ({ subject, everyMs: EVERY_MS.move, burst: "" }));
  return [...doubted, ...faults, ...blind, ...missed, ...targets];
}

function periodOf(fault: Fault): number {
  const level = levelOf(fault);
  if (level === "unknown") return fault.isShared ? EVERY_MS.readiness : EVERY_MS.move;
  return fault.isShared && !isWay(fault.probeState) ? EVERY_MS.status : EVERY_MS.readiness;
}

/** The way to a port, and the clients at it, are judged together. */
function withPort(suspect: Suspect): readonly Suspect[] {
  const { subject } = suspect;
  const other = isWay(suspect) ? "clients" : subject.kind === "clients" ? "wayBack" : null;
  return other === null
    ? [suspect]
    : [suspect, { ...suspect, subject: { ...subject, kind: other } }];
}

function isSame(a: ProbeState, b: ProbeState | undefined): boolean {
  if (b === undefined || a.outcome !== b.outcome || a.detail !== b.detail) return false;
  // The times of good answers count against a fault of the other host.
  const isHeardAgain = gradeOf(a) < 2 && a.heardAt !== b.heardAt && a.subject.kind !== "clients";
  const isAlike = a.certainty === b.certainty && a.impact === b.impact;
  return isAlike && a.wasBetter === b.wasBetter && !isHeardAgain;
}

function shiftState(probeState: ProbeState, byMs: number): ProbeState {
  const shift = (at: Instant | null) => (at === null ? null : at + byMs);
  const [goodAt, provenAt, heardAt] = [
    shift(probeState.goodAt),
    shift(probeState.provenAt),
    shift(probeState.heardAt),
  ];
  return { ...probeState, sinceAt: probeState.sinceAt + byMs, goodAt, provenAt, heardAt };
}
