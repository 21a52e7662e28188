/**
 * Decides which probes a node sends and when, and what their results mean. Probes are rare while
 * all is well. A burst follows a sign in the traffic or a suspicion of either node, and ends.
 *
 * This machine runs beside the agent's own, which hears only of changes: docs/decisions/0033.
 */
import { canonicalJson, type Instant, isSameContent, isSameJson } from "../../../base/index.ts";
import {
  BODY_ONLY,
  type BrokenPage,
  type ClientReport,
  type Impact,
  LOSS_TESTED,
  OUTCOME_GRADES,
  type ServiceAnswer,
  type ServiceOutcome,
  subjectKey,
  type WatchedGroup,
  type WatchFocus,
  type WatchTarget,
} from "../model/index.ts";
import { impactOf, isStuck, measureLoss } from "./client-impact.ts";
import { type PortCount, percentBad } from "./client-meters.ts";
import { type ClosedPort, followServers, withoutReopened } from "./closed-ports.ts";
import {
  type Erring,
  type FindFacts,
  type FollowedPart,
  followParts,
  inheritParts,
  isOfMost,
  listErring,
  SEEN,
} from "./failing-parts.ts";
import { isToBeTimed, mayWait, type TimedProbe } from "./page-timing.ts";
import {
  LANES,
  mayLearn,
  type Probe,
  type ProbeContext,
  planProbes,
  SUBJECTS_MAX,
} from "./plan-probes.ts";
import { addPromptness, isPrompt, judgePart } from "./proofs.ts";
import { isSafeToProbe } from "./safe-probes.ts";
import { describeErring, describePart, isHanging, listGroups } from "./server-parts.ts";
import { LATE, PING_RUN, RUN, SHARE, STUCK, TIMEOUT, UNANSWERED, WINDOW } from "./thresholds.ts";
import { BURST_MS, isMet } from "./tracks.ts";
import {
  addPorts,
  addSample,
  find,
  forgetUnanswered,
  hasSign,
  judge,
  judgePortAt,
  listParts,
  listTelling,
  listTroubled,
  reportClients,
  startTraffic,
  type Traffic,
  type TrafficSample,
  withoutCheap,
} from "./traffic.ts";
import { followReach, listShutOut, NOTHING_REACHED, type Reach } from "./unreached-ports.ts";

const CALM_MS = 1000;
/** Time between two probes that only keep a result fresh. */
const FRESH_MS = 2000;
/** Time between two readings of the kernel's counts while clients may be shut out for long. */
const UNREACHED_MS = 5000;
/** Most open probes of one subject, and in all. */
const OPEN_MAX = { each: 4, all: 48 } as const;
/** Timers are not exact, and a probe that is nearly due should not wait for the next beat. */
const EARLY_MS = 100;
/** A beat that comes this much too late shows that this process stood still. */
const STOOD_STILL_MS = 250;
/** A connection that failed counts as a sign of packet loss for this long. */
const LOSS_MS = 3000;
/** Numbers that have changed are reported this often; a changed state at once. */
const REPORT_MS = 10_000;
/** Time between two probes that stand in for missing records: 14,400 requests a day. */
const UNCOVERED_MS = 6000;
/** A failed request may keep backends ejected for this long: 10 s by nginx's default. */
const EJECTED_MS = 12_000;
/** A page from the log is probed for this long after clients last failed at it. */
const LEARNED_MS = 30_000;
const LOST: readonly string[] = ["notFound", "missing"];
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
  /** True: either host has lost a connection, so lost pings may be more than a router's limit. */
  readonly isLossSeen: boolean;
  /** True: clients fail or hang, so a page is fetched with its body. */
  readonly wantsBody: boolean;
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

interface Turn extends TimedProbe {
  /** The usual time of an answer; null: none has come yet. */
  readonly usualMs: number | null;
  /** Close probes in a row with a good result, or negative with a bad one. */
  readonly streak: number;
  /** True if a client has fetched its path since it was last sent. */
  readonly isUsed: boolean;
  /** True if a client ever has. */
  readonly wasUsed: boolean;
  /** True if it was last sent with `wantsBody`. */
  readonly hadBody: boolean;
  /** True if it was due, and held back as unsafe. */
  readonly isHeld: boolean;
  /** True once its outcome was `ok`. */
  readonly wasFound: boolean;
  /** Tests for packet loss that it has passed in a row. */
  readonly lossTests: number;
}

const FIRST_TURN = {
  ...{ askedAt: NEVER, usualMs: null, bad: null, streak: 0, told: null },
  ...{ failures: 0, failedAt: NEVER, isUsed: false, isHeld: false, wasFound: false },
  ...{ wasUsed: false, hadBody: false, lossTests: 0, promptness: 0, hasWaited: false },
  isUntimed: false,
};

interface OpenProbe {
  readonly id: number;
  readonly key: string;
  readonly askedAt: Instant;
  readonly isClose: boolean;
  readonly isLossSeen: boolean;
  readonly told: "late" | "waiting" | null;
}

/** The probes of one node, and what it knows of its clients. */
export interface Prober {
  readonly context: ProbeContext | null;
  readonly otherPorts: ClientReport["otherPorts"];
  readonly closedPorts: readonly ClosedPort[];
  /** Broken pages from this host's logs, at most one for each server. */
  readonly learned: readonly { readonly page: BrokenPage; readonly seenAt: Instant }[];
  /** The last successes of probes that have ended, so that they outlast a restart of the server. */
  readonly formerGoodAts: ReadonlyMap<string, Instant | null>;
  readonly turns: ReadonlyMap<string, Turn>;
  readonly lanes: Readonly<Partial<Record<keyof typeof LANES | "uncovered", Instant>>>;
  readonly open: readonly OpenProbe[];
  readonly focus: WatchFocus;
  /** Null: this node holds no address. */
  readonly traffic: Traffic | null;
  readonly groups: readonly WatchedGroup[];
  readonly failing: readonly FollowedPart[];
  readonly reach: Reach;
  /** What the agent was last told about the answers to clients. */
  readonly erring: readonly Erring[];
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
  closedPorts: [],
  learned: [],
  formerGoodAts: new Map(),
  turns: new Map(),
  lanes: {},
  open: [],
  focus: [],
  traffic: null,
  groups: [],
  failing: [],
  reach: NOTHING_REACHED,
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
    case "planned": {
      const contexts = { before: prober.context, next: event.context };
      const closedPorts = followServers(prober.closedPorts, contexts, now);
      return plan(change(step, { context: event.context, closedPorts }), prober.otherPorts, now);
    }
    case "focused":
      return sendDue(change(step, { focus: event.focus }), now);
    case "beat": {
      const judged = judgeOpen(followAddress(forgetLearned(step, now), event.peer, now), now);
      // While clients are counted, the sample that follows each beat has the news of them.
      return sendDue(prober.traffic && judged.prober.traffic ? judged : report(judged, now), now);
    }
    case "sampled":
      return sendDue(report(noteSample(step, event.sample, now), now), now);
    case "counted":
      return notePorts(step, event.ports, now);
    case "replied":
      return reportPages(noteReply(step, event, now), now);
  }
}

/** Time between two beats; the traffic is read at each. */
export function beatMs({ open, focus, traffic }: Prober, now: Instant): number {
  const isYoung = open.some(({ askedAt }) => now - askedAt < 2 * STUCK.ms);
  const isBusy = isYoung || focus.some(({ everyMs }) => everyMs < CALM_MS);
  return isBusy || now < (traffic?.countUntilAt ?? NEVER) ? BURST_MS : CALM_MS;
}

/** Time between two readings of the kernel's counts of ports; null: it need not count. */
export function countMs({ focus, traffic, turns, reach }: Prober, now: Instant): number | null {
  const wanted = focus.filter(({ key }) => traffic || turns.get(key)?.probe.means.kind === "way");
  const isLook = now < (traffic?.countUntilAt ?? NEVER);
  const ms = Math.min(isLook ? 0 : Number.POSITIVE_INFINITY, ...wanted.map((one) => one.everyMs));
  if (ms <= 3 * FRESH_MS) return Math.min(FRESH_MS, Math.max(2 * BURST_MS, ms));
  return traffic !== null && now < reach.countUntilAt ? UNREACHED_MS : null;
}

function change(step: ProberStep, changes: Partial<Prober>): ProberStep {
  return { ...step, prober: { ...step.prober, ...changes } };
}

function withTurn(step: ProberStep, turn: Turn): ProberStep {
  // Each count of the ports comes here for every address, mostly without news.
  if (isSameJson(step.prober.turns.get(turn.probe.key), turn)) return step;
  return change(step, { turns: new Map(step.prober.turns).set(turn.probe.key, turn) });
}

/** Replaces the probes. One that is sent as before keeps its turn. */
function plan(step: ProberStep, otherPorts: Prober["otherPorts"], now: Instant): ProberStep {
  const { context, turns: before, open } = step.prober;
  const broken = [
    ...step.prober.learned.map(({ page }) => page),
    ...(context?.peerBrokenPages ?? []),
  ];
  const probes = context === null ? [] : planProbes(context, otherPorts, broken);
  const goodAts = new Map(step.prober.formerGoodAts);
  for (const [key, { goodAt }] of before) goodAts.set(key, goodAt);
  const turns = new Map(
    probes.map((probe) => {
      const goodAt = goodAts.get(probe.key) ?? null;
      return [probe.key, { ...FIRST_TURN, goodAt, ...before.get(probe.key), probe }];
    }),
  );
  const formerGoodAts = new Map(
    [...goodAts].filter(([key]) => turns.size > 0 && !turns.has(key)).slice(-SUBJECTS_MAX),
  );
  const gone = [...before.values()].filter(({ probe, told }) => told && !turns.has(probe.key));
  const isKept = ({ key }: OpenProbe): boolean =>
    canonicalJson(turns.get(key)?.probe.means ?? null) ===
    canonicalJson(before.get(key)?.probe.means);
  const answers = [...step.answers, ...gone.map(({ probe }) => toAnswer(probe.subject, "gone"))];
  const listed = listGroups(probes);
  const groups = isSameContent(listed, step.prober.groups) ? step.prober.groups : listed;
  const planned = { turns, otherPorts, formerGoodAts, groups, open: open.filter(isKept) };
  return report(change({ ...step, answers }, planned), now);
}

/** Clients are counted where an address is. The peer tells what to expect of them. */
function followAddress(step: ProberStep, peer: ClientReport | null, now: Instant): ProberStep {
  const { context, traffic: before, otherPorts, closedPorts, beatDueAt } = step.prober;
  const isHolder = context?.addresses.some(({ holder }) => holder === "here") === true;
  const traffic = isHolder ? (before ?? startTraffic(peer, now)) : null;
  const isLate = beatDueAt !== null && now - beatDueAt > STOOD_STILL_MS;
  const noted = change(step, { traffic, ...(isLate && { stoodStillAt: now }) });
  const ports = [...(traffic?.otherPorts ?? []), ...(peer?.otherPorts ?? [])].filter(({ port }) =>
    closedPorts.every((one) => one.port !== port),
  );
  const isSame = ports.length + otherPorts.length === 0;
  const next = isSame || isSameContent(ports, otherPorts) ? noted : plan(noted, ports, now);
  if (traffic !== null && before !== null) return next;
  const { failingParts = [], unreached = [] } = (traffic && peer) ?? {};
  const failing = inheritParts(failingParts, openFacts(next.prober), now);
  const reach = { ...next.prober.reach, unreached };
  return tellErring(change(next, { failing, reach }), now);
}

function noteSample(step: ProberStep, sample: TrafficSample, now: Instant): ProberStep {
  const { traffic, turns, context } = step.prober;
  if (traffic === null || context === null) return step;
  const all = [...turns.values()];
  const isExplained = all.some(({ told }) => told?.impact === "most" || told?.impact === "unknown");
  const seeksPorts = context.known.length < Math.max(1, context.servers.length);
  const servers = sample.servers.map((server) => classifyAnswers(step.prober, server));
  const next = addSample(traffic, { ...sample, servers }, { now, isExplained, seeksPorts });
  const used = all.filter(({ probe: { subject, parts, isLearned }, isUsed }) => {
    const own = servers.find(({ resource }) => resource === subject.resource);
    return (
      !isUsed &&
      !isLearned &&
      own?.parts.some((one) => one.isPathServed && parts?.includes(one.name))
    );
  });
  const noted = used.reduce(
    (one, turn) => withTurn(one, { ...turn, isUsed: true, wasUsed: true }),
    step,
  );
  const learned = servers.reduce((one, server) => learnPage(one, server, now), noted);
  return tellErring(change(learned, { traffic: next }), now);
}

/** Adds a probe of a page that many clients fail at, if the configured paths all pass. */
function learnPage(
  step: ProberStep,
  server: TrafficSample["servers"][number],
  now: Instant,
): ProberStep {
  const { learned, turns, traffic, context, otherPorts } = step.prober;
  const { resource, brokenPage, bad, abandoned = 0 } = server;
  if (brokenPage === undefined || traffic === null || context === null) return step;
  if (!mayLearn(context, brokenPage)) return step;
  const known = learned.find(({ page }) => page.resource === resource);
  const withPage = (page: BrokenPage): ProberStep =>
    change(step, { learned: [...learned.filter((one) => one !== known), { page, seenAt: now }] });
  if (known?.page.path === brokenPage.path) return withPage(known.page);
  const isExplained = [...turns.values()].some(
    (turn) =>
      turn.probe.subject.resource === resource &&
      turn.probe.means.kind === "page" &&
      turn.failures > 0 &&
      turn.goodAt !== null,
  );
  // The previous sample has started the probes of the configured paths.
  const wereTried = find(traffic.watched, resource, null)?.isPageBroken === true;
  const isLarge = percentBad({ ...withoutCheap(server), bad: bad + abandoned }) >= SHARE.large;
  if (known !== undefined || isExplained || !wereTried || !isLarge) return step;
  return plan(withPage({ resource, ...brokenPage }), otherPorts, now);
}

/** A page stays while it fails only on this host, which is not ready until it works again. */
function forgetLearned(step: ProberStep, now: Instant): ProberStep {
  const { learned: before, turns, context, otherPorts } = step.prober;
  const failsOnlyHere = ({ probe: { key, isLearned }, failures }: Turn): boolean =>
    isLearned === true && failures > 0 && context?.peerPages?.[key] === "works";
  const learned = before.filter(
    ({ seenAt }) => now - seenAt < LEARNED_MS || [...turns.values()].some(failsOnlyHere),
  );
  return learned.length === before.length ? step : plan(change(step, { learned }), otherPorts, now);
}

/**
 * Only a probe can tell what some statuses mean: a 404 is a failure where files have been lost,
 * so is an abandoned request where bodies hang, and a 503 is none during planned maintenance.
 * `judgePart` decides which errors are those of the server.
 */
function classifyAnswers(prober: Prober, server: TrafficSample["servers"][number]) {
  const own = [...prober.turns.values()].filter(
    ({ probe, told }) =>
      probe.subject.resource === server.resource && told && told.outcome !== "ok",
  );
  let { good, bad } = server;
  const parts = server.parts.map((part) => {
    const turns = own.filter(({ probe }) => part.name === "" || probe.parts?.includes(part.name));
    const isLost = turns.some(
      ({ told, wasFound }) => wasFound && LOST.includes(told?.outcome ?? ""),
    );
    const lost = isLost ? (part.notFound ?? 0) : 0;
    const planned = turns.some(({ told }) => told?.outcome === "maintenance") ? part.bad : 0;
    const hung = turns.some((turn) => turn.bad?.isOfSize) ? (part.abandoned ?? 0) : 0;
    const errors = part.bad - planned + (planned > 0 ? 0 : (part.unproven ?? 0));
    const verdict = errors === 0 ? "all" : judgeErrors(prober, server.resource, part.name);
    const proven = { all: errors, counted: part.bad - planned, none: 0 }[verdict];
    good -= lost;
    bad += lost + hung + proven - part.bad;
    return { ...part, bad: proven + lost + hung, unproven: errors - proven };
  });
  return { ...server, good: Math.max(0, good), bad: Math.max(0, bad), parts };
}

function judgeErrors({ context, turns, traffic, failing }: Prober, resource: string, part: string) {
  const own = (traffic?.watched ?? []).filter((one) => one.resource === resource);
  // A host that has just got the address knows no client yet. The other host has served them.
  const isNew = own.some(({ meter }) => meter.usual > 0 && meter.intervals.every((n) => !n.good));
  const served = [...own.filter(({ meter }) => meter.goodAt !== null), ...failing].flatMap((one) =>
    one.resource === resource ? (one.part ?? []) : [],
  );
  const facts = describeErring(context, [...turns.values()], { resource, part, served });
  const verdict = judgePart(facts);
  return isNew && verdict === "counted" ? "all" : verdict;
}

/** Works out what clients get, and tells the agent what has changed. */
function tellErring(step: ProberStep, now: Instant): ProberStep {
  const { context, traffic, turns, erring: before } = step.prober;
  if (context === null) return step;
  const factsOf = openFacts(step.prober);
  const mayHang = traffic !== null && [...turns.values()].some(isHanging);
  const failing = traffic ? followParts(step.prober.failing, traffic, { factsOf, mayHang }) : [];
  const known = followReach(step.prober.reach, { context, traffic, results: turns.values() }, now);
  const shut = traffic ? listShutOut(traffic, turns.values(), now) : [];
  const reach = shut.length === 0 ? known : { ...known, countUntilAt: now + WINDOW.sparseMs };
  const erring: readonly Erring[] = [
    ...(traffic ? listErring(traffic, { failing, before }, factsOf) : []),
    ...reach.unreached.map(({ resource, port }): Erring => {
      const subject = { kind: "answers", resource, name: `port ${port}`, port } as const;
      return { subject, outcome: "dropped", detail: "100", impact: "some" };
    }),
    ...shut.flatMap(({ resource, port, sinceAt, isLong, isProven }): readonly Erring[] => {
      if (!isLong || !reach.reached.includes(resource)) return [];
      const subject = { kind: "answers", resource, name: `port ${port}`, port } as const;
      if (!isProven) return [{ subject, ...SEEN, sinceAt }];
      return [{ subject, outcome: "refused", detail: "100", impact: "most", sinceAt }];
    }),
  ];
  const keys = erring.map(({ subject }) => subjectKey(subject));
  const answers = [
    ...before.flatMap(({ subject }) =>
      keys.includes(subjectKey(subject)) ? [] : toAnswer(subject, "gone"),
    ),
    ...erring.flatMap((one) => {
      if (before.some((known) => isSameContent(known, one))) return [];
      const { sinceAt = now, ...told } = one;
      return { ...told, askedMsAgo: now - sinceAt, goodMsAgo: null };
    }),
  ];
  return change({ ...step, answers: [...step.answers, ...answers] }, { failing, reach, erring });
}

function openFacts({ context, turns }: Prober): FindFacts {
  return (resource, part) => describePart(context, [...turns.values()], { resource, part });
}

function listPageResults({ turns }: Prober): NonNullable<ClientReport["pages"]> {
  const pages: Record<string, "works" | "fails" | "wanted"> = {};
  for (const [key, { probe, failures, usualMs, isHeld, hasWaited }] of turns) {
    if (probe.means.kind !== "page") continue;
    if (failures > 0) pages[key] = "fails";
    else if (hasWaited) pages[key] = "wanted";
    else if (usualMs !== null) pages[key] = "works";
    else if (isHeld) pages[key] = "wanted";
  }
  return pages;
}

function listPrompt({ turns }: Prober): readonly string[] {
  return [...turns.values()]
    .filter((one) => isPrompt(one.promptness))
    .map(({ probe }) => probe.key);
}

/** The keys of the pages that both hosts are to fetch with their bodies. */
function listBodies({ traffic, turns, context }: Prober, now: Instant): readonly string[] {
  const troubled = traffic === null ? [] : listTroubled(traffic, now);
  const isWanted = ({ probe, hadBody, failures, wasUsed }: Turn): boolean => {
    const { means, subject, lane, isMain, isLearned } = probe;
    // A HEAD would pass, and end a fault that is still there.
    if (isLearned || (hadBody && failures > 0)) return true;
    if (troubled.length === 0 || lane !== "page" || means.kind !== "page") return false;
    const total = find(troubled, subject.resource, null);
    if (!(isMain && total) && listParts(troubled, probe).length === 0) return false;
    if (!means.canEject || wasUsed || context?.paths.includes(means.path)) return true;
    // An untried GET may eject backends. That costs nothing only while no client gets an answer.
    const all = traffic?.watched ?? [];
    return judge(find(all, subject.resource, null)) === "missing" && judge(all[0]) === "served";
  };
  return [...turns.values()].filter(isWanted).map(({ probe }) => probe.key);
}

function wantsBody({ report, context }: Prober, { key }: Probe): boolean {
  return [report.clients?.bodies, context?.peerBodies].some((keys) => keys?.includes(key));
}

/** The other host may be waiting for this result. */
function reportPages(step: ProberStep, now: Instant): ProberStep {
  const before = step.prober.report.clients?.pages;
  return JSON.stringify(listPageResults(step.prober)) === JSON.stringify(before)
    ? step
    : report(step, now);
}

/** The main pages whose clients are in no record, or in one with less than this coverage. */
function listUncovered({ traffic, turns }: Prober, least: "part" | "all"): readonly Turn[] {
  if (traffic === null) return [];
  const isShort = !["all", least].includes(traffic.coverage);
  return [...turns.values()].filter(
    ({ probe: { lane, isMain, parts } }) =>
      lane === "page" && isMain && (isShort || parts === null),
  );
}

function report(step: ProberStep, now: Instant): ProberStep {
  const { context, traffic, report: last, erring } = step.prober;
  const unrecorded = listUnrecorded(step.prober);
  const pages = listPageResults(step.prober);
  const seen = traffic
    ? reportClients(
        traffic,
        erring.filter(isOfMost).map(({ subject }) => subject.resource),
      )
    : { counts: [], silentMs: 0, drops: 0, otherPorts: [] };
  const bodies = listBodies(step.prober, now);
  const brokenPages = step.prober.learned.map(({ page }) => page);
  const wanted = { ...(bodies[0] && { bodies }), ...(brokenPages[0] && { brokenPages }) };
  const prompt = listPrompt(step.prober);
  const told = {
    ...seen,
    unrecorded,
    pages,
    prompt,
    ...wanted,
    ...describeFollowed(step.prober, now),
  };
  const clients = context?.addresses.length ? told : null;
  const shapeOf = (one: ClientReport | null): string => {
    const states = one?.counts.map((n) => n.state + Math.round(n.percent / 25) + n.isAnswering);
    const probed = JSON.stringify([one?.pages, one?.prompt, one?.bodies, one?.brokenPages]);
    const followed = [
      one?.failingParts?.map(({ state }) => state),
      one?.unreached?.length,
      one?.reached,
      one?.hasLoss,
      one?.hasAnswered,
    ];
    return `${states} ${one?.otherPorts.length} ${one?.unrecorded} ${probed} ${followed}`;
  };
  const hasNumbers = (one: ClientReport | null): boolean =>
    listTelling(one?.counts ?? []).length > 0 ||
    Boolean(one?.counts.some((n) => n.resource && n.good + n.bad > 0));
  const isDue = now - last.at >= REPORT_MS && [clients, last.clients].some(hasNumbers);
  const isSame = clients?.groups === last.clients?.groups;
  if (!isDue && isSame && shapeOf(clients) === shapeOf(last.clients)) return step;
  return { ...change(step, { report: { clients, at: now } }), clients };
}

/** The servers without a usable log. One that hangs has nothing to log. */
function listUnrecorded(prober: Prober): readonly string[] {
  const isWaiting = (one: Turn): boolean =>
    isHanging(one) || one.told?.outcome === "late" || one.told?.outcome === "waiting";
  const silent = listUncovered(prober, "part").filter(
    (one) =>
      one.probe.parts === null ||
      !(isWaiting(one) || prober.failing.some(({ state }) => state === "hanging")),
  );
  return [...new Set(silent.map(({ probe }) => probe.subject.resource))];
}

function describeFollowed(prober: Prober, now: Instant) {
  const { failing, reach, groups, formerGoodAts } = prober;
  const hadAnswer = [...formerGoodAts].some(([key, at]) => at !== null && key.startsWith("wayIn "));
  return {
    groups,
    ...(hadAnswer && { hasAnswered: true }),
    hasLoss: hasLoss(prober, now),
    ...(failing.length > 0 && { failingParts: failing.map(({ sinceAt: _, ...one }) => one) }),
    ...(reach.unreached.length > 0 && { unreached: reach.unreached }),
    ...(reach.reached.length > 0 && { reached: reach.reached }),
  };
}

/**
 * True while a probe has found packet loss, and TCP still shows it. Pings alone must not keep this
 * up, because routers limit them.
 */
function hasLoss({ turns, traffic, lossAt }: Prober, now: Instant): boolean {
  if (now - lossAt >= WINDOW.pastMs) return false;
  const isCounted = traffic !== null && measureLoss(traffic) !== null;
  const isFound = [...turns.values()].some(({ bad }) => bad?.outcome === "lossy");
  return isFound && (isCounted || now - lossAt < LOSS_MS);
}

function notePorts(step: ProberStep, ports: readonly PortCount[], now: Instant): ProberStep {
  const { traffic: before, turns } = step.prober;
  if (before === null || countMs(step.prober, now) === null) return step;
  const traffic = addPorts(before, ports, { now, probes: listProbes(turns) });
  const readings = { before: before.ports, next: traffic.ports };
  const closedPorts = withoutReopened(step.prober.closedPorts, readings);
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
    change(step, { traffic, closedPorts }),
  );
}

/** Reports probes that are late, and pages of a server that has stopped finishing anything. */
function judgeOpen(step: ProberStep, now: Instant): ProberStep {
  const { open, traffic, stoodStillAt } = step.prober;
  return open.reduce((next, one) => {
    const turn = next.prober.turns.get(one.key);
    if (turn === undefined || !isTimed(turn.probe) || one.askedAt < stoodStillAt) return next;
    if (isTrial(next.prober, turn) || mayWait(next.prober.context, turn)) return next;
    const { kind, resource } = turn.probe.subject;
    const ageMs = now - one.askedAt;
    const isLong =
      kind === "page" && ageMs >= Math.max(STUCK.ms, STUCK.times * (turn.usualMs ?? 0));
    // A body that is known to hang says more than a probe that is still open.
    const isWaiting =
      isLong && !turn.bad?.isOfSize && traffic !== null && isStuck(traffic, resource);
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
  const isSilence =
    ["noAnswer", "stalled", "lossy", "dropped"].includes(outcome) && reply.detail !== BODY_ONLY;
  // A later probe has been answered: this one has met a dead backend, as a client may.
  const isOvertaken = outcome === "stalled" && (goodAt ?? NEVER) > one.askedAt;
  if (isOvertaken || (isSilence && one.askedAt < stoodStillAt)) return closed;
  // The files may name a port that the server opens only at its next reload.
  if (probe.means.kind === "page" && outcome === "refused" && !turn.told) return closed;
  if (outcome === "stalled" && mayWait(step.prober.context, turn, reply.detail === BODY_ONLY))
    return noteWait(closed, turn);
  const isGood = outcome !== "slow" && OUTCOME_GRADES[outcome] < 2;
  const failed = { ...turn, hasWaited: false, failures: turn.failures + 1, failedAt: now };
  if (!isGood && isEjectedByTrial(step.prober, turn, now)) return closed;
  if (!isGood && isTrial(step.prober, turn)) return withTurn(closed, failed);
  // While the backends are down, a good answer comes from a cache, and proves nothing.
  const group = turns.get(groupKeyOf(probe));
  if (outcome === "ok" && group !== undefined && group.streak < 0 && group.goodAt !== null) {
    return closed;
  }
  const tookMs = now - one.askedAt;
  const isLate = outcome === "ok" && isTimed(probe) && tookMs > lateMs(turn, one);
  const isSlow = isLate && !mayWait(step.prober.context, turn);
  const streak = Math.max(0, isGood ? turn.streak : -turn.streak) + 1;
  const isTested = outcome === "ok" && probe.means.kind === "gateway" && one.isLossSeen;
  const noted: Turn = {
    ...(isGood ? { ...turn, failures: 0, hasWaited: false } : failed),
    ...timePage(turn, outcome, one.askedAt, now),
    lossTests: isTested ? turn.lossTests + 1 : 0,
    wasFound: turn.wasFound || outcome === "ok",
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
  const isUnsure = isSlow || (isAlone && -noted.streak <= PING_RUN.ignored);
  // With a quarter of its packets lost, a host passes one test in forty by luck.
  const isClear = noted.lossTests >= PING_RUN.probes;
  const result = { ...one, ...reply, ...(isClear && { detail: LOSS_TESTED }) };
  return tell(next, noted, { ...result, outcome: isUnsure ? "slow" : outcome }, now);
}

/** Notes a timeout that proves nothing. It also takes back earlier ones, whose proof has gone. */
function noteWait(step: ProberStep, turn: Turn): ProberStep {
  const { probe, told } = turn;
  const promptness = isPrompt(turn.promptness)
    ? turn.promptness
    : addPromptness(turn.promptness, "", TIMEOUT.pageMs);
  const waited = { ...turn, promptness, isUntimed: false, hasWaited: true, failures: 0 };
  if (turn.bad === null && (told === null || told.outcome === "ok")) return withTurn(step, waited);
  const answers = [...step.answers, toAnswer(probe.subject, "gone")];
  return withTurn({ ...step, answers }, { ...waited, bad: null, told: null, streak: 0 });
}

/** Times an answer of the page itself. One that has waited for the end of a fault says nothing. */
function timePage(turn: Turn, outcome: Reply["outcome"], askedAt: Instant, now: Instant) {
  const { means } = turn.probe;
  const isOwn = outcome === "ok" || outcome === "notFound" || outcome === "wrongName";
  if (means.kind !== "page" || !isOwn || askedAt < turn.failedAt) return {};
  return {
    promptness: addPromptness(turn.promptness, means.path, now - askedAt),
    isUntimed: false,
  };
}

function hasWorked({ context }: Prober, { probe, goodAt }: Turn): boolean {
  const isChosen =
    probe.means.kind === "page" && context?.paths.includes(probe.means.path) === true;
  const peer = context?.peerPages?.[probe.key];
  // A page from the log has worked for clients, who go on requesting it. The standby tries first.
  return (
    goodAt !== null ||
    isChosen ||
    peer === "works" ||
    (probe.isLearned === true && peer === "fails")
  );
}

/** True for a probe that has never worked and is not worth confirming. Its failure is no news. */
function isTrial(prober: Prober, turn: Turn): boolean {
  const { means } = turn.probe;
  const isDoubtful = means.kind === "folder" || (means.kind === "page" && means.canEject === true);
  return isDoubtful && turn.told === null && !hasWorked(prober, turn);
}

/** True if a failed trial of another path may have ejected the backends of this page. */
function isEjectedByTrial(prober: Prober, turn: Turn, now: Instant): boolean {
  const group = groupKeyOf(turn.probe);
  // The backends of a page from the log are only a guess.
  const sharesBackends = ({ probe }: Turn): boolean =>
    probe.isLearned
      ? turn.probe.means.kind === "page"
      : group !== "" && groupKeyOf(probe) === group;
  return [...prober.turns.values()].some(
    (one) =>
      one !== turn &&
      now - one.failedAt < EJECTED_MS &&
      sharesBackends(one) &&
      isTrial(prober, one),
  );
}

function isSafe(prober: Prober, turn: Turn, now: Instant): boolean {
  const { context } = prober;
  const { key, means, subject } = turn.probe;
  if (means.kind !== "page" || means.speaks === "tcp" || context === null) return true;
  const { addresses, servers, peerPages } = context;
  const said = peerPages?.[key];
  const canPeerTry =
    servers.some(({ resource, runsThere }) => resource === subject.resource && runsThere) &&
    addresses.every(({ holder, ip }) => holder !== "there" && ip !== means.ip);
  const isActive = addresses.some(({ holder }) => holder !== "there");
  // A success from before the server's restart may have had other files and backends.
  const isStale = isActive && means.canEject === true && turn.usualMs === null;
  return isSafeToProbe({
    canEject: means.canEject === true,
    isActive,
    peer: said === "works" || said === "fails" ? said : canPeerTry ? "pending" : "none",
    hasWorked: hasWorked(prober, isStale ? { ...turn, goodAt: null } : turn),
    isUsed: turn.isUsed,
    failures: turn.failures,
    waitedMs: now - turn.askedAt,
  });
}

function measureImpact(prober: Prober, turn: Turn): Impact {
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
    hasWorked: probe.isLearned === true || hasWorked(prober, turn),
    wasMet: told !== null && isMet(told),
    hasWaiting: server?.hasWaiting === true,
  });
}

/** Notes a result, and reports it if it is news or the agent has asked for it. */
function tell(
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
  const isOfSize = detail === BODY_ONLY || probe.means.kind === "largePackets";
  const sinceAt = turn.bad?.sinceAt ?? askedAt;
  const bad = isBad ? { outcome, sinceAt, isOfSize } : isOver ? null : turn.bad;
  const isClosed = outcome === "maintenance" && probe.isMain && traffic !== null;
  const judged = isClosed ? "most" : measureImpact(step.prober, { ...turn, bad });
  // Clients that have given up still count, until one is served again.
  const isAsBefore =
    before?.impact === "most" && bad?.outcome === turn.bad?.outcome && (isBad || !isEvidence);
  const impact = judged === "unknown" && isAsBefore ? "most" : judged;
  const told = { outcome, detail, impact };
  const isNews = !isSameContent(told, before);
  // It takes several failures to confirm a fault, and no burst may be due to supply them.
  const mayBeUnconfirmed = isBad && turn.failures > 0 && turn.failures <= RUN.unseen;
  const isReported = isNews || isSuspect || mayBeUnconfirmed;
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
  const groups = new Set(
    close.filter(({ isHeld }) => !isHeld).map(({ probe }) => groupKeyOf(probe)),
  );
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

function isDueClosely(prober: Prober, turn: Turn, now: Instant): boolean {
  const { focus, traffic, context } = prober;
  const { probe, askedAt, streak } = turn;
  // The reply to the first request may have been void.
  const isUntried = turn.told === null && turn.failures === 0 && now - askedAt > TIMEOUT.pageMs;
  const isAwaited =
    turn.isHeld ||
    (probe.isLearned
      ? isUntried
      : askedAt === NEVER && context?.peerPages?.[probe.key] === "wanted");
  if (isAwaited && isSafe(prober, turn, now)) return true;
  if (!turn.isHeld && isToBeTimed(turn, prober, now)) return true;
  // One request at a time is enough for a page that is known to be slow.
  if (turn.hasWaited && now - askedAt < 3 * TIMEOUT.pageMs) return false;
  const isSameRequest = turn.hadBody || !wantsBody(prober, probe);
  const isSettled = isSameRequest && (streak >= RUN.probes || streak <= -RUN.unseen);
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
  return traffic !== null && (hasSign(traffic, probe, askedAt) || isOutdated(prober, turn, now));
}

/** True when clients have begun or ceased to meet a fault since its last report. */
function isOutdated(prober: Prober, turn: Turn, now: Instant): boolean {
  const { bad, told, askedAt } = turn;
  if (bad === null || told === null || now - askedAt < CALM_MS) return false;
  const impact = measureImpact(prober, turn);
  return isMet(told) ? impact === "none" : isMet({ impact });
}

/** The probes whose lane has its turn, and the main ones that were never sent. */
function takeLaneTurns(prober: Prober, all: readonly Turn[], now: Instant) {
  const counts = listTelling(prober.report.clients?.counts ?? []);
  const isServed = counts.length > 0 && counts.every(({ state }) => state === "served");
  const lanes = { ...prober.lanes };
  const uncovered = listUncovered(prober, "all");
  const due = [...new Set(all.flatMap(({ probe }) => probe.lane ?? []))].flatMap((lane) => {
    const { batch, ms, servedMs } = LANES[lane];
    const own = all.filter((one) => one.probe.lane === lane && !one.isHeld);
    const fresh = own.slice(0, batch + 1).filter(({ askedAt, probe, isHeld }) => {
      return (
        askedAt === NEVER &&
        !isHeld &&
        (probe.isMain || ["way", "folder"].includes(probe.means.kind))
      );
    });
    // Where errors are in no log, connections of clients say nothing about the backends.
    const periodMs = isServed && (lane !== "members" || uncovered.length === 0) ? servedMs : ms;
    if (
      fresh.length === 0 &&
      (periodMs === null || now - (lanes[lane] ?? NEVER) < periodMs - EARLY_MS)
    ) {
      return [];
    }
    lanes[lane] = now;
    const rest = own.filter((one) => !uncovered.includes(one));
    return fresh.length > 0 ? fresh : rest.toSorted(byAge).slice(0, batch);
  });
  if (now - (lanes.uncovered ?? NEVER) < UNCOVERED_MS - EARLY_MS) return { lanes, due };
  // Where the page must not be requested, a connection to its backends stands in.
  const [next] = uncovered
    .flatMap((one) =>
      isSafe(prober, one, now) ? one : (prober.turns.get(groupKeyOf(one.probe)) ?? []),
    )
    .toSorted(byAge);
  return next ? { lanes: { ...lanes, uncovered: now }, due: [...due, next] } : { lanes, due };
}

function byAge(a: Turn, b: Turn): number {
  return Number(a.askedAt > b.askedAt) - Number(a.askedAt < b.askedAt);
}

/** Holds back an unsafe probe. The impact of its last failure is kept up to date. */
function hold(step: ProberStep, turn: Turn): ProberStep {
  const held = { ...turn, isHeld: true };
  const { told, bad, probe } = turn;
  const impact = measureImpact(step.prober, turn);
  const isSame = told?.impact === impact || (impact === "unknown" && told?.impact === "most");
  if (told === null || bad === null || isSame) return turn.isHeld ? step : withTurn(step, held);
  const answers = [...step.answers, { ...toAnswer(probe.subject, told.outcome), ...told, impact }];
  return withTurn({ ...step, answers }, { ...held, told: { ...told, impact } });
}

function send(step: ProberStep, turn: Turn, isClose: boolean, now: Instant): ProberStep {
  const { open, turns, nextId: id, lossAt, context } = step.prober;
  const { probe } = turn;
  if (!isSafe(step.prober, turn, now)) return hold(step, turn);
  const own = open.filter(({ key }) => key === probe.key).length;
  const isFull = own >= (isClose && probe.means.kind !== "largePackets" ? OPEN_MAX.each : 1);
  // The paths of a server may share one limit. Probes stay below it.
  const isTooSoon = (other: Turn): boolean =>
    other.probe.subject.resource === probe.subject.resource &&
    4 * (now - other.askedAt) < 5 * Math.min(spacingOf(probe), spacingOf(other.probe));
  if (isFull || open.length >= OPEN_MAX.all) return step;
  if (spacingOf(probe) > 0 && [...turns.values()].some(isTooSoon)) return step;
  // Both hosts take the same test, and only that test can clear one of a loss.
  const isLossSeen =
    now - lossAt < LOSS_MS || context?.hasPeerLoss === true || hasLoss(step.prober, now);
  const opened = [...open, { id, key: probe.key, askedAt: now, isClose, isLossSeen, told: null }];
  const hadBody = wantsBody(step.prober, probe);
  const orders = [...step.orders, { id, probe, isClose, isLossSeen, wantsBody: hadBody }];
  const streak =
    now - turn.askedAt > 2 * FRESH_MS ? Math.min(0, Math.sign(turn.streak)) : turn.streak;
  const next = change({ ...step, orders }, { open: opened, nextId: id + 1 });
  const marks = { isUsed: false, isHeld: false, isUntimed: true };
  return withTurn(next, { ...turn, askedAt: now, streak, hadBody, ...marks });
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
  return usualMs === null && !isClose
    ? TIMEOUT.pageMs
    : Math.max(LATE.ms, LATE.times * (usualMs ?? 0));
}

function listProbes(turns: Prober["turns"]): readonly Probe[] {
  return [...turns.values()].map(({ probe }) => probe);
}

/** An answer that no probe has given. */
export function toAnswer(subject: WatchTarget, outcome: ServiceAnswer["outcome"]): ServiceAnswer {
  return { subject, outcome, detail: "", impact: "none", askedMsAgo: 0, goodMsAgo: null };
}
