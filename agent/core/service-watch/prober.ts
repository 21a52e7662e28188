/**
 * Decides which probes a node sends and when, and what their results mean. Probes are rare while
 * all is well. A burst follows a sign in the traffic or a suspicion of either node, and ends.
 *
 * This machine runs beside the agent's own, which hears only of changes: docs/decisions/0033.
 */
import { canonicalJson, type Instant } from "../../../base/index.ts";
import {
  type ClientReport,
  type Impact,
  OUTCOME_GRADES,
  type ServiceAnswer,
  type ServiceCause,
  type ServiceOutcome,
  subjectKey,
  type WatchFocus,
  type WatchTarget,
} from "../model/index.ts";
import { type PortCount, UNANSWERED } from "./client-meters.ts";
import { LANES, type Probe, type ProbeContext, planProbes } from "./plan-probes.ts";
import { BURST_MS, isMet, RUN_UNSEEN } from "./tracks.ts";
import {
  addPorts,
  addSample,
  forgetUnanswered,
  hasSign,
  impactOf,
  isStuck,
  judgePortAt,
  listErring,
  listTelling,
  reportClients,
  startTraffic,
  type Traffic,
  type TrafficSample,
} from "./traffic.ts";

const CALM_MS = 1000;
/** A connection has failed after this long: less than the second after which TCP tries again. */
export const CONNECT_MS = 700;
/** A page gets this long. A balancer needs it to give up on a backend, and to learn from that. */
export const PAGE_MS = 10_000;
/** An answer is late after this long, and a server that finishes nothing is stuck after that. */
const LATE_MS = 400;
const STUCK_MS = 1200;
/** Time between two probes that only keep a result fresh. */
const FRESH_MS = 2000;
/** Most open probes of one subject, and in all. */
const OPEN_MAX = { each: 4, all: 48 } as const;
/** Timers are not exact, and a probe that is nearly due should not wait for the next beat. */
const EARLY_MS = 100;
/** A beat that comes this much too late shows that this process stood still. */
const STOOD_STILL_MS = 250;
/** A connection that failed counts as a sign of packet loss for this long. */
const LOSS_MS = 3000;
/** Routers limit what they answer. So many silences in a row prove nothing while all else works. */
const ROUTER_SILENCES = 3;
/** Numbers that have changed are reported this often; a changed state at once. */
const REPORT_MS = 10_000;
const UNWANTED_MS = Number.POSITIVE_INFINITY;
const NEVER = Number.NEGATIVE_INFINITY;

/** The result of a probe. `slow`: no evidence either way. */
export interface Reply {
  readonly outcome: ServiceOutcome | "slow";
  readonly detail?: string;
}

/** A probe to send. Each ends in one `replied` event. */
export interface ProbeOrder {
  readonly id: number;
  readonly probe: Probe;
  /** True: it follows a sign or a suspicion. */
  readonly isClose: boolean;
  /** True: a connection has just failed, so lost pings may be more than a router's limit. */
  readonly isLossSeen: boolean;
}

/** Things that happen to the prober. */
export type ProberEvent =
  | { readonly kind: "planned"; readonly context: ProbeContext }
  | { readonly kind: "focused"; readonly focus: WatchFocus }
  /** `peer`: its last report of clients, if that is recent. */
  | { readonly kind: "beat"; readonly peer: ClientReport | null }
  | { readonly kind: "sampled"; readonly sample: TrafficSample }
  | { readonly kind: "counted"; readonly ports: readonly PortCount[] }
  /** `reply` null: nothing is known. */
  | { readonly kind: "replied"; readonly id: number; readonly reply: Reply | null };

interface Turn {
  readonly probe: Probe;
  readonly askedAt: Instant;
  /** The usual time of an answer; null: none has come yet. */
  readonly usualMs: number | null;
  readonly goodAt: Instant | null;
  /** The last bad outcome, and the time of the first one since a run of good ones. */
  readonly bad: { readonly outcome: ServiceOutcome; readonly sinceAt: Instant } | null;
  /** Close probes in a row with a good result, or negative with a bad one. */
  readonly streak: number;
  readonly told: Pick<ServiceAnswer, "outcome" | "detail" | "impact"> | null;
}

interface OpenProbe {
  readonly id: number;
  readonly key: string;
  readonly askedAt: Instant;
  readonly isClose: boolean;
  readonly told: "late" | "waiting" | null;
}

/** The probes of one node, and what it knows of its clients. */
export interface Prober {
  readonly context: ProbeContext | null;
  readonly otherPorts: ClientReport["otherPorts"];
  readonly unrecorded: ClientReport["unrecorded"];
  readonly turns: ReadonlyMap<string, Turn>;
  readonly lanes: Readonly<Partial<Record<keyof typeof LANES, Instant>>>;
  readonly open: readonly OpenProbe[];
  readonly focus: WatchFocus;
  /** Null: this node holds no address. */
  readonly traffic: Traffic | null;
  readonly erring: readonly ServiceCause[];
  readonly report: { readonly clients: ClientReport | null; readonly at: Instant };
  readonly beatDueAt: Instant | null;
  readonly stoodStillAt: Instant;
  readonly lossAt: Instant;
  readonly nextId: number;
}

/** One step: the probes to send, and the news for the agent. `clients` absent: unchanged. */
export interface ProberStep {
  readonly prober: Prober;
  readonly orders: readonly ProbeOrder[];
  readonly answers: readonly ServiceAnswer[];
  readonly clients?: ClientReport | null;
}

/** Nothing is watched yet. */
export const NO_PROBES: Prober = {
  context: null,
  otherPorts: [],
  unrecorded: [],
  turns: new Map(),
  lanes: {},
  open: [],
  focus: [],
  traffic: null,
  erring: [],
  report: { clients: null, at: NEVER },
  beatDueAt: null,
  stoodStillAt: NEVER,
  lossAt: NEVER,
  nextId: 1,
};

/** Takes in one event. */
export function stepProber(prober: Prober, event: ProberEvent, now: Instant): ProberStep {
  const step = { prober, orders: [], answers: [] };
  switch (event.kind) {
    case "planned":
      return plan(change(step, { context: event.context }), prober.otherPorts, now);
    case "focused":
      return sendDue(change(step, { focus: event.focus }), now);
    case "beat": {
      const judged = judgeOpen(followAddress(step, event.peer, now), now);
      // While clients are counted, the sample that follows each beat has the news of them.
      return sendDue(prober.traffic && judged.prober.traffic ? judged : report(judged, now), now);
    }
    case "sampled":
      return sendDue(report(noteSample(step, event.sample, now), now), now);
    case "counted":
      return notePorts(step, event.ports, now);
    case "replied":
      return noteReply(step, event, now);
  }
}

/** Time between two beats; the traffic is read at each. */
export function beatMs({ open, focus, traffic }: Prober, now: Instant): number {
  const isYoung = open.some(({ askedAt }) => now - askedAt < 2 * STUCK_MS);
  const isBusy = isYoung || focus.some(({ everyMs }) => everyMs < CALM_MS);
  return isBusy || now < (traffic?.countUntilAt ?? NEVER) ? BURST_MS : CALM_MS;
}

/** Time between two readings of the kernel's counts of ports; null: it need not count. */
export function countMs({ focus, traffic, turns }: Prober, now: Instant): number | null {
  const wanted = focus.filter(({ key }) => traffic || turns.get(key)?.probe.means.kind === "way");
  const isLook = now < (traffic?.countUntilAt ?? NEVER);
  const ms = Math.min(isLook ? 0 : Number.POSITIVE_INFINITY, ...wanted.map((one) => one.everyMs));
  return ms > 3 * FRESH_MS ? null : Math.min(FRESH_MS, Math.max(2 * BURST_MS, ms));
}

function change(step: ProberStep, changes: Partial<Prober>): ProberStep {
  return { ...step, prober: { ...step.prober, ...changes } };
}

function withTurn(step: ProberStep, turn: Turn): ProberStep {
  return change(step, { turns: new Map(step.prober.turns).set(turn.probe.key, turn) });
}

/** Replaces the probes. One that is sent as before keeps its turn. */
function plan(step: ProberStep, otherPorts: Prober["otherPorts"], now: Instant): ProberStep {
  const { context, turns: before, open } = step.prober;
  const probes = context === null ? [] : planProbes(context, otherPorts);
  const first = { askedAt: NEVER, usualMs: null, goodAt: null, bad: null, streak: 0, told: null };
  const turns = new Map(
    probes.map((probe) => [probe.key, { ...first, ...before.get(probe.key), probe }]),
  );
  const unrecorded = probes.flatMap(({ lane, subject }) =>
    lane === "unrecorded" ? subject.resource : [],
  );
  const gone = [...before.values()].filter(({ probe, told }) => told && !turns.has(probe.key));
  const isKept = ({ key }: OpenProbe): boolean =>
    canonicalJson(turns.get(key)?.probe.means ?? null) ===
    canonicalJson(before.get(key)?.probe.means);
  const answers = [...step.answers, ...gone.map(({ probe }) => toAnswer(probe.subject, "gone"))];
  return report(
    change(
      { ...step, answers },
      { turns, otherPorts, unrecorded: [...new Set(unrecorded)], open: open.filter(isKept) },
    ),
    now,
  );
}

/** Clients are counted where an address is. The peer tells what to expect of them. */
function followAddress(step: ProberStep, peer: ClientReport | null, now: Instant): ProberStep {
  const { context, traffic: before, otherPorts, beatDueAt } = step.prober;
  const isHolder = context?.addresses.some(({ holder }) => holder === "here") === true;
  const traffic = isHolder ? (before ?? startTraffic(peer, now)) : null;
  const isLate = beatDueAt !== null && now - beatDueAt > STOOD_STILL_MS;
  const noted = change(step, { traffic, ...(isLate && { stoodStillAt: now }) });
  const ports = [...(traffic?.otherPorts ?? []), ...(peer?.otherPorts ?? [])];
  const isSame = ports.length + otherPorts.length === 0;
  const next =
    isSame || canonicalJson(ports) === canonicalJson(otherPorts) ? noted : plan(noted, ports, now);
  return tellErring(next);
}

function noteSample(step: ProberStep, sample: TrafficSample, now: Instant): ProberStep {
  const { traffic, turns, context } = step.prober;
  if (traffic === null || context === null) return step;
  const isExplained = [...turns.values()].some(({ told }) => told?.impact === "most");
  const seeksPorts = context.known.length < Math.max(1, context.servers.length);
  return tellErring(
    change(step, { traffic: addSample(traffic, sample, { now, isExplained, seeksPorts }) }),
  );
}

function tellErring(step: ProberStep): ProberStep {
  const { traffic, turns, erring: before } = step.prober;
  const erring = traffic === null ? [] : listErring(traffic, listProbes(turns));
  if (erring.length + before.length === 0) return step;
  const keys = erring.map(({ subject }) => subjectKey(subject));
  const answers = [
    ...before.flatMap(({ subject }) =>
      keys.includes(subjectKey(subject)) ? [] : toAnswer(subject, "gone"),
    ),
    ...erring.flatMap((one) => {
      if (before.some((known) => canonicalJson(known) === canonicalJson(one))) return [];
      const impact: Impact = one.outcome === "failing" ? "most" : "some";
      return { ...toAnswer(one.subject, one.outcome), detail: one.detail, impact };
    }),
  ];
  return change({ ...step, answers: [...step.answers, ...answers] }, { erring });
}

function report(step: ProberStep, now: Instant): ProberStep {
  const { context, traffic, unrecorded, report: last } = step.prober;
  const seen = traffic
    ? reportClients(traffic)
    : { counts: [], silentMs: 0, drops: 0, otherPorts: [] };
  const clients = context?.addresses.length ? { ...seen, unrecorded } : null;
  const shapeOf = (one: ClientReport | null): string => {
    const states = one?.counts.map(({ state, percent }) => state + Math.round(percent / 25));
    return `${states} ${one?.otherPorts.length} ${one?.unrecorded}`;
  };
  const hasNumbers = (one: ClientReport | null): boolean =>
    listTelling(one?.counts ?? []).length > 0 ||
    Boolean(one?.counts.some((n) => n.resource && n.good + n.bad > 0));
  const isDue = now - last.at >= REPORT_MS && [clients, last.clients].some(hasNumbers);
  if (!isDue && shapeOf(clients) === shapeOf(last.clients)) return step;
  return { ...change(step, { report: { clients, at: now } }), clients };
}

function notePorts(step: ProberStep, ports: readonly PortCount[], now: Instant): ProberStep {
  const { traffic: before, turns } = step.prober;
  if (before === null || countMs(step.prober, now) === null) return step;
  const traffic = addPorts(before, ports, { now, probes: listProbes(turns) });
  return [...turns.values()].reduce(
    (next, turn) => {
      const { kind, name: ip, port, resource } = turn.probe.subject;
      if (kind !== "clients") return next;
      const judged = judgePortAt(traffic, { ip, port }, resource);
      // Clients that are shut out for long are no longer missed.
      const outcome =
        judged === "unanswered" && turn.told?.outcome === "dropped" ? "dropped" : judged;
      const askedAt = outcome === "dropped" ? now - UNANSWERED.overMs : now;
      return tell(next, turn, { outcome, askedAt }, now);
    },
    change(step, { traffic }),
  );
}

/** Reports probes that are late, and pages of a server that has stopped finishing anything. */
function judgeOpen(step: ProberStep, now: Instant): ProberStep {
  const { open, traffic, stoodStillAt } = step.prober;
  return open.reduce((next, one) => {
    const turn = next.prober.turns.get(one.key);
    if (turn === undefined || !isTimed(turn.probe) || one.askedAt < stoodStillAt) return next;
    const { kind, resource } = turn.probe.subject;
    const ageMs = now - one.askedAt;
    const isLong = kind === "page" && ageMs >= Math.max(STUCK_MS, 5 * (turn.usualMs ?? 0));
    const isWaiting = isLong && traffic !== null && isStuck(traffic, resource);
    const told = isWaiting ? "waiting" : ageMs >= lateMs(turn, one) ? (one.told ?? "late") : null;
    if (told === null || told === one.told) return next;
    const marked = next.prober.open.map((other) => (other === one ? { ...one, told } : other));
    return tell(change(next, { open: marked }), turn, { ...one, outcome: told }, now);
  }, step);
}

function noteReply(
  step: ProberStep,
  { id, reply }: { readonly id: number; readonly reply: Reply | null },
  now: Instant,
): ProberStep {
  const { open, turns, traffic, stoodStillAt } = step.prober;
  const one = open.find((other) => other.id === id);
  const turn = turns.get(one?.key ?? "");
  const closed = change(step, { open: open.filter((other) => other !== one) });
  if (one === undefined || turn === undefined || reply === null) return closed;
  const { outcome } = reply;
  const { probe, usualMs, goodAt } = turn;
  const isSilence = ["noAnswer", "stalled", "lossy", "dropped"].includes(outcome);
  // A later probe has been answered: this one has met a dead backend, as a client may.
  const isOvertaken = outcome === "stalled" && (goodAt ?? NEVER) > one.askedAt;
  if (isOvertaken || (isSilence && one.askedAt < stoodStillAt)) return closed;
  // The files may name a port that the server opens only at its next reload.
  if (probe.means.kind === "page" && outcome === "refused" && !turn.told) return closed;
  const isGood = outcome !== "slow" && OUTCOME_GRADES[outcome] < 2;
  // While the backends are down, a good answer comes from a cache, and proves nothing.
  const group = turns.get(groupKeyOf(probe));
  if (outcome === "ok" && group !== undefined && group.streak < 0 && group.goodAt !== null) {
    return closed;
  }
  const tookMs = now - one.askedAt;
  const isSlow = outcome === "ok" && isTimed(probe) && tookMs > lateMs(turn, one);
  const streak = Math.max(0, isGood ? turn.streak : -turn.streak) + 1;
  const noted: Turn = {
    ...turn,
    usualMs: isGood ? Math.round((3 * (usualMs ?? tookMs) + tookMs) / 4) : usualMs,
    goodAt: isGood ? one.askedAt : goodAt,
    streak: outcome === "slow" || isSlow ? 0 : isGood ? (one.isClose ? streak : 0) : -streak,
  };
  const isLoss = probe.means.kind !== "gateway" && (outcome === "noAnswer" || outcome === "lossy");
  const isRouteBack = outcome === "ok" && turn.told?.outcome === "noRoute";
  const next = change(closed, {
    ...(isLoss && { lossAt: now }),
    ...(isRouteBack && traffic !== null && { traffic: forgetUnanswered(traffic) }),
  });
  const isAlone = outcome === "noAnswer" && !isLoss && now - step.prober.lossAt >= LOSS_MS;
  const isUnsure = isSlow || (isAlone && -noted.streak <= ROUTER_SILENCES);
  return tell(next, noted, { ...one, ...reply, outcome: isUnsure ? "slow" : outcome }, now);
}

/** Notes a result, and reports it if it is news or the agent has asked for it. */
function tell(
  step: ProberStep,
  turn: Turn,
  result: Pick<ServiceAnswer, "outcome"> & { askedAt: Instant; detail?: string },
  now: Instant,
): ProberStep {
  const { traffic, focus, lossAt } = step.prober;
  const { outcome, askedAt, detail = "" } = result;
  const { probe, told: before } = turn;
  const isEvidence = outcome !== "late" && outcome !== "slow" && outcome !== "gone";
  const isBad =
    isEvidence &&
    (OUTCOME_GRADES[outcome] === 2 || outcome === "notFound" || outcome === "wrongName");
  const isSuspect = focus.some(({ key }) => key === probe.key);
  const isOver = isEvidence && (turn.streak >= RUN_UNSEEN / 2 || !isSuspect);
  const bad = isBad ? { outcome, sinceAt: turn.bad?.sinceAt ?? askedAt } : isOver ? null : turn.bad;
  const isOwn = probe.means.kind !== "way" && probe.means.kind !== "clients";
  const signs = { isAnswered: isEvidence && !isBad, isLossSeen: now - lossAt < LOSS_MS };
  const judged = bad && traffic && isOwn ? impactOf(traffic, probe, { ...bad, ...signs }) : "none";
  // Clients that have given up still count, until one is served again.
  const isAsBefore =
    before?.impact === "most" && bad?.outcome === turn.bad?.outcome && !signs.isAnswered;
  const impact = judged === "unknown" && isAsBefore ? "most" : judged;
  const told = { outcome, detail, impact };
  const isNews = canonicalJson(told) !== canonicalJson(before);
  const isReported = isNews || isSuspect;
  // A result that the agent has not heard proves nothing to it.
  const streak = isReported ? turn.streak : Math.min(0, turn.streak);
  const next = withTurn(step, { ...turn, bad, told, streak });
  if (!isReported) return next;
  const goodMsAgo = turn.goodAt === null ? null : now - turn.goodAt;
  const answer = { subject: probe.subject, ...told, askedMsAgo: now - askedAt, goodMsAgo };
  return { ...next, answers: [...next.answers, answer] };
}

function sendDue(step: ProberStep, now: Instant): ProberStep {
  const ended = endCounting(step, now);
  const { prober } = ended;
  const all = [...prober.turns.values()].filter(({ probe }) => probe.means.kind !== "clients");
  const close = all.filter((turn) => isDueClosely(prober, turn, now));
  // A page is judged beside its backends, and a connection that fails beside the gateway.
  const groups = new Set(close.map(({ probe }) => groupKeyOf(probe)));
  const isLoss = now - prober.lossAt < LOSS_MS;
  const beside = all.filter(
    ({ probe: { key, means }, askedAt }) =>
      (groups.has(key) || (isLoss && means.kind === "gateway" && close.length > 0)) &&
      now - askedAt >= 2 * BURST_MS - EARLY_MS,
  );
  const { lanes, due } = takeLaneTurns(prober, all, now);
  const sent = [...new Set([...close, ...beside, ...due])].reduce(
    (next, turn) => send(next, turn, !due.includes(turn) || close.includes(turn), now),
    change(ended, { lanes }),
  );
  return change(sent, { beatDueAt: now + beatMs(sent.prober, now) });
}

/** What the kernel no longer counts is no longer known. */
function endCounting(step: ProberStep, now: Instant): ProberStep {
  const { traffic, turns } = step.prober;
  if (!traffic?.ports.length || countMs(step.prober, now) !== null) return step;
  const told = [...turns.values()].filter((one) => one.probe.means.kind === "clients" && one.told);
  const answers = [...step.answers, ...told.map(({ probe }) => toAnswer(probe.subject, "gone"))];
  const ended = change({ ...step, answers }, { traffic: { ...traffic, ports: [] } });
  return told.reduce((next, turn) => withTurn(next, { ...turn, bad: null, told: null }), ended);
}

function isDueClosely({ focus, traffic }: Prober, turn: Turn, now: Instant): boolean {
  const { probe, askedAt, streak } = turn;
  const isSettled = streak >= RUN_UNSEEN / 2 || streak <= -RUN_UNSEEN;
  const wantedMs = focus.find(({ key }) => key === probe.key)?.everyMs ?? UNWANTED_MS;
  const isWide = now < (traffic?.wideUntilAt ?? NEVER);
  const isInDoubt = focus.some(({ everyMs }) => everyMs <= CALM_MS);
  // Workers are looked at, which costs nobody anything.
  if (probe.means.kind === "workers")
    return (isWide || isInDoubt || wantedMs < UNWANTED_MS) && now - askedAt > EARLY_MS;
  const ms = Math.min(
    isSettled && wantedMs < CALM_MS ? (streak < 0 ? CALM_MS : FRESH_MS) : wantedMs,
    isWide && probe.isMain ? CALM_MS : UNWANTED_MS,
    // Before the service moves here, the rest of this host has to be known too.
    isInDoubt && probe.isMain ? 2 * FRESH_MS : UNWANTED_MS,
  );
  const leastMs = isTimed(probe) ? 0 : 2 * BURST_MS;
  if (ms < UNWANTED_MS && now - askedAt >= Math.max(leastMs, ms) - EARLY_MS) return true;
  return traffic !== null && (hasSign(traffic, probe, askedAt) || isOutdated(traffic, turn, now));
}

/** True when clients no longer meet a fault, while the last report says that they do. */
function isOutdated(traffic: Traffic, { probe, bad, told, askedAt }: Turn, now: Instant): boolean {
  if (bad === null || told === null || !isMet(told) || now - askedAt < FRESH_MS) return false;
  return impactOf(traffic, probe, { ...bad, isAnswered: false, isLossSeen: true }) === "none";
}

/** The probes whose lane has its turn, and the main ones that were never sent. */
function takeLaneTurns(prober: Prober, all: readonly Turn[], now: Instant) {
  const counts = listTelling(prober.report.clients?.counts ?? []);
  const isServed = counts.length > 0 && counts.every(({ state }) => state === "served");
  const lanes = { ...prober.lanes };
  const due = [...new Set(all.flatMap(({ probe }) => probe.lane ?? []))].flatMap((lane) => {
    const { batch, ms, servedMs } = LANES[lane];
    const own = all.filter(({ probe }) => probe.lane === lane);
    const fresh = own.slice(0, batch + 1).filter(({ askedAt, probe }) => {
      return askedAt === NEVER && (probe.isMain || probe.means.kind === "way");
    });
    const periodMs = isServed ? servedMs : ms;
    if (
      fresh.length === 0 &&
      (periodMs === null || now - (lanes[lane] ?? NEVER) < periodMs - EARLY_MS)
    ) {
      return [];
    }
    lanes[lane] = now;
    const oldest = own.toSorted(
      (a, b) => Number(a.askedAt > b.askedAt) - Number(a.askedAt < b.askedAt),
    );
    return fresh.length > 0 ? fresh : oldest.slice(0, batch);
  });
  return { lanes, due };
}

function send(step: ProberStep, turn: Turn, isClose: boolean, now: Instant): ProberStep {
  const { open, turns, nextId: id, lossAt } = step.prober;
  const { probe } = turn;
  const own = open.filter(({ key }) => key === probe.key).length;
  const isFull = own >= (isClose && probe.means.kind !== "largePackets" ? OPEN_MAX.each : 1);
  // The paths of a server may share one limit. Probes stay below it.
  const isTooSoon = (other: Turn): boolean =>
    other.probe.subject.resource === probe.subject.resource &&
    4 * (now - other.askedAt) < 5 * Math.min(spacingOf(probe), spacingOf(other.probe));
  if (isFull || open.length >= OPEN_MAX.all) return step;
  if (spacingOf(probe) > 0 && [...turns.values()].some(isTooSoon)) return step;
  const opened = [...open, { id, key: probe.key, askedAt: now, isClose, told: null }];
  const orders = [...step.orders, { id, probe, isClose, isLossSeen: now - lossAt < LOSS_MS }];
  const streak =
    now - turn.askedAt > 2 * FRESH_MS ? Math.min(0, Math.sign(turn.streak)) : turn.streak;
  const next = change({ ...step, orders }, { open: opened, nextId: id + 1 });
  return withTurn(next, { ...turn, askedAt: now, streak });
}

function spacingOf({ means }: Probe): number {
  return means.kind === "page" ? (means.spacingMs ?? 0) : 0;
}

function groupKeyOf({ subject: { resource }, means }: Probe): string {
  const name = means.kind === "page" ? means.group : undefined;
  return name === undefined ? "" : subjectKey({ kind: "members", resource, name, port: 0 });
}

/** True where a late answer is a sign. */
function isTimed({ means }: Probe): boolean {
  return means.kind === "page" || means.kind === "way" || means.kind === "members";
}

/** The first answer may take any time, unless something is suspected already. */
function lateMs({ usualMs }: Turn, { isClose }: OpenProbe): number {
  return usualMs === null && !isClose ? PAGE_MS : Math.max(LATE_MS, 3 * (usualMs ?? 0));
}

function listProbes(turns: Prober["turns"]): readonly Probe[] {
  return [...turns.values()].map(({ probe }) => probe);
}

/** An answer that no probe has given. */
export function toAnswer(subject: WatchTarget, outcome: ServiceAnswer["outcome"]): ServiceAnswer {
  return { subject, outcome, detail: "", impact: "none", askedMsAgo: 0, goodMsAgo: null };
}
