/**
 * Counts what the clients of this host get, and finds the signs that start probes.
 * `client-impact.ts` turns the counts into an input of the decision table.
 */
import { compareText, type Instant } from "../../../base/index.ts";
import type { ClientCounts, ClientReport, ResourceId, ServiceOutcome } from "../model/index.ts";
import {
  addCount,
  addPortCount,
  type Count,
  findLongestPauseMs,
  hasErrorsRisen,
  hasNewErrors,
  isSurelyMissing,
  judgePort,
  lastMinute,
  type Meter,
  missingAt,
  type PortCount,
  type PortMeter,
  percentBad,
  percentGood,
  startMeter,
  stateOf,
} from "./client-meters.ts";
import { type Probe, SUBJECTS_MAX } from "./plan-probes.ts";
import {
  COVERAGE,
  MISSING,
  NEW_DROPS,
  OUTAGE,
  REMNANTS,
  RESENT,
  SHARE,
  TRICKLE,
  TROUBLE,
  WINDOW,
} from "./thresholds.ts";

/** Length of a look at the whole host, or at the kernel's counts of ports. */
export const LOOK_MS = 4000;
/** A sign that goes on, or keeps coming back, is followed ever more rarely. */
const LOOK_GAP = { firstMs: 5000, mostMs: 300_000 } as const;
/** Time between two searches for ports that no known server has. */
const SEARCH_MS = 600_000;
const OTHER_PORTS_MAX = 16;
const EXPECTED_MS = 15_000;

/** The requests of one interval for a server, or for a part of it. */
export interface Requests extends Count {
  /** Those among them that need no application: static files, permanent redirects, rejections. */
  readonly cheap?: Count;
  /** Answers 403, 404 and 410. */
  readonly notFound?: number;
  /** Requests that ended without their whole response. */
  readonly abandoned?: number;
  /** Those among them that never arrived whole, as on the spare connections of browsers. */
  readonly unread?: number;
  /** Further errors of a part, which prove nothing by themselves. */
  readonly unproven?: number;
}

/** The requests of one interval that a backend had to answer. */
export interface ProxiedRequests {
  /** Answers 2xx and 304. */
  readonly good: number;
  /** Redirects. They are successes too, which an application may give without its database. */
  readonly redirected?: number;
  /** Answers 5xx, except those to a single address that was never served. */
  readonly errors: number;
  /** Those among them that went to addresses which were served before. */
  readonly errorsOfServed?: number;
  /** Requests whose client has given up, other than long polls. */
  readonly cancelled: number;
}

/** The numbers of one interval, without this host's own probes. */
export interface TrafficSample {
  /** Connections that were made, packets that were dropped, segments sent and sent again. */
  readonly kernel: Readonly<Record<"opened" | "dropped" | "sent" | "resent", number>>;
  /** Each server that records anything. In its total, an answer below 500 is good. */
  readonly servers: readonly (Requests & {
    readonly resource: ResourceId;
    /** True for a status page, which knows no errors. */
    readonly isBlind: boolean;
    /** By path or backend. Here only an answer below 400 is good. */
    readonly parts: readonly (Requests & {
      readonly name: string;
      /** True if a client has fetched the very path that a probe would request. */
      readonly isPathServed?: boolean;
      readonly proxied?: ProxiedRequests;
    })[];
  })[];
}

type Port = ClientReport["otherPorts"][number];

/** A meter, and the last closer look that it has caused. `part` null: the total. */
export interface Watched {
  readonly resource: ResourceId;
  readonly part: string | null;
  readonly isBlind: boolean;
  /** The end of the time in which its clients are suspected to fail or hang. */
  readonly troubleUntilAt: Instant;
  readonly meter: Meter;
  /** Its errors that prove nothing, as of the last one. */
  readonly doubted: Meter;
  /** Its requests that clients have ended, as errors, and as of the last one. */
  readonly ended: Meter;
  /** The clients that have given up since the last good answer; null: none has. */
  readonly gaveUp: {
    readonly count: number;
    readonly firstAt: Instant;
    readonly lastAt: Instant;
  } | null;
  readonly lookedAt: Instant;
  readonly gapMs: number;
}

/** All that is known of the clients of this host. */
export interface Traffic {
  /** The first counts connections, as the total of the resource "". */
  readonly watched: readonly Watched[];
  /** The same without cheap requests, for each server that has had any. */
  readonly pages: readonly Watched[];
  /** The part of the kernel's traffic that is in the servers' records. */
  readonly coverage: "all" | "part" | "none";
  /** Dropped packets, as good answers. */
  readonly drops: Watched;
  /** Dropped and repeated packets in 1,000 s, by the minute before a connection was last made. */
  readonly noise: number;
  /** Segments, the repeated ones as bad answers. */
  readonly segments: Watched;
  /** When the address came here, and the other host's drops and errors until then. */
  readonly began: {
    readonly at: Instant;
    readonly drops: number;
    readonly percentBad: number;
    readonly hadUnproven: boolean;
  };
  /** While the kernel counts them. */
  readonly ports: readonly PortMeter[];
  readonly otherPorts: ClientReport["otherPorts"];
  readonly wideUntilAt: Instant;
  readonly countUntilAt: Instant;
  readonly searchAt: Instant;
}

/** The host has got an address. `former`: what the clients got from the other host until now. */
export function startTraffic(former: ClientReport | null, now: Instant): Traffic {
  // Clients that have long been away may have gone home.
  const counts = former !== null && former.silentMs < EXPECTED_MS ? former.counts : [];
  const totals = [...new Set(["", ...counts.map(({ resource }) => resource)])];
  const usualOf = (id: ResourceId) => counts.find(({ resource }) => resource === id)?.usual ?? 0;
  const shares = counts.flatMap((one) => (one.resource && one.good > 0 ? percentBad(one) : []));
  return {
    watched: totals.map((resource) => startWatched(resource, null, usualOf(resource), now)),
    pages: [],
    coverage: "all",
    drops: startWatched("", null, 0, now),
    noise: former?.drops ?? 0,
    segments: startWatched("", null, 0, now),
    began: {
      at: now,
      drops: former?.drops ?? 0,
      percentBad: Math.min(100, ...shares),
      hadUnproven: former?.hasUnproven === true,
    },
    ports: [],
    otherPorts: former?.otherPorts ?? [],
    wideUntilAt: now,
    countUntilAt: now,
    searchAt: now,
  };
}

/**
 * Adds an interval. `isExplained`: a probe has just failed. `seeksPorts`: something may listen that
 * is no known server.
 */
export function addSample(
  traffic: Traffic,
  { kernel, servers }: TrafficSample,
  { now, isExplained, seeksPorts }: { now: Instant; isExplained: boolean; seeksPorts: boolean },
): Traffic {
  const connections = { resource: "", isBlind: true, good: kernel.opened, bad: 0, parts: [] };
  const watched = [connections, ...servers].flatMap((server) =>
    addServer(traffic.watched, server, { now, isExplained, isPages: false }),
  );
  const pages = servers
    .filter(({ cheap, resource }) => cheap || find(traffic.pages, resource, null))
    .flatMap((server) =>
      addServer(pagesOf(traffic, server.resource), server, { now, isExplained, isPages: true }),
    );
  const dropped = addCount(traffic.drops.meter, { good: kernel.dropped, bad: 0 }, now);
  const isJump = kernel.dropped >= 2 && kernel.dropped * 1000 > 3 * traffic.drops.meter.usual;
  const drops = look({ ...traffic.drops, meter: dropped }, { isSign: isJump }, now);
  const sent = addCount(traffic.segments.meter, { good: kernel.sent, bad: kernel.resent }, now);
  const usualPercent = percentBad(lastMinute(traffic.segments.meter));
  const isLossy = percentBad({ good: kernel.sent, bad: kernel.resent }) > 2 * usualPercent + 10;
  const isLoss = isLossy && kernel.resent >= RESENT.least;
  const segments = look({ ...traffic.segments, meter: sent }, { isSign: isLoss }, now);
  const next = {
    ...traffic,
    watched,
    pages,
    drops,
    noise: watched[0]?.meter.goodAt === now ? measureNoise(traffic, now) : traffic.noise,
    segments,
    coverage: measureCoverage(watched, segments),
  };
  const isWide = [segments, ...listTotals(next)].some(
    (one) => one.lookedAt === now && (one === segments || judge(one) !== "served"),
  );
  const isSearch = seeksPorts && now >= traffic.searchAt && judge(watched[0]) === "served";
  const isCounted = isWide || isSearch || drops.lookedAt === now;
  return {
    ...next,
    wideUntilAt: isWide ? now + LOOK_MS : traffic.wideUntilAt,
    countUntilAt: isCounted ? now + LOOK_MS : traffic.countUntilAt,
    searchAt: isSearch ? now + SEARCH_MS : traffic.searchAt,
  };
}

/** Until its first cheap request, all that a server has counted were pages. */
function pagesOf({ watched, pages }: Traffic, resource: ResourceId): readonly Watched[] {
  if (find(pages, resource, null) !== undefined) return pages;
  return watched.filter(({ meter }) => meter.intervals.length > 0);
}

function measureNoise({ drops, segments, began }: Traffic, now: Instant): number {
  if (now - began.at <= LOOK_MS) return began.drops;
  let count = 0;
  // The last second may already be a part of the fault.
  const isEarlier = (at: Instant): boolean => now - at > 1000 && now - at < WINDOW.pastMs;
  for (const { at, good } of drops.meter.intervals) if (isEarlier(at)) count += good;
  for (const { at, bad } of segments.meter.intervals) if (isEarlier(at)) count += bad;
  return (count * 1_000_000) / Math.min(WINDOW.pastMs, now - began.at);
}

/** The meters of a server and its parts after one more interval. */
function addServer(
  meters: readonly Watched[],
  server: TrafficSample["servers"][number],
  { now, isExplained, isPages }: { now: Instant; isExplained: boolean; isPages: boolean },
): readonly Watched[] {
  const { resource, isBlind, parts } = server;
  const own = meters.filter((one) => one.resource === resource);
  const names = new Set([...own.flatMap(({ part }) => part ?? []), ...parts.map(nameOf)]);
  return [null, ...[...names].slice(0, SUBJECTS_MAX)].map((part) => {
    const requests: Requests =
      part === null ? server : (parts.find(({ name }) => name === part) ?? { good: 0, bad: 0 });
    const { notFound = 0, abandoned = 0, unproven = 0 } = requests;
    const { good, bad } = isPages ? withoutCheap(requests) : requests;
    const known = find(own, resource, part) ?? startWatched(resource, part, 0, now);
    const meter = addCount(known.meter, { good, bad }, now, isExplained);
    const gaveUp = meter.goodAt === now ? null : addGaveUp(known.gaveUp, requests, now);
    const doubted =
      unproven > 0 ? addCount(known.doubted, { good: 0, bad: unproven }, now) : known.doubted;
    const ended =
      abandoned > 0 ? addCount(known.ended, { good: 0, bad: abandoned }, now) : known.ended;
    const next = { ...known, isBlind, meter, doubted, ended, gaveUp };
    const state = judge(next);
    const hasStopped = !isSurelyMissing(known.meter) && isSurelyMissing(meter);
    // The sign that something breaks must not wait for the backoff of lesser ones.
    const isUrgent =
      (state === "failing" && stateOf(known.meter) !== "failing") ||
      (unproven > 0 && now - known.doubted.countedAt >= WINDOW.sparseMs) ||
      (bad > 0 && hasNewErrors(meter, true) && !hasNewErrors(known.meter, true)) ||
      (hasStopped && (part === null || isPages) && state !== "quiet");
    const isTrouble =
      isUrgent ||
      bad + unproven > 0 ||
      percentBad({ good, bad: abandoned }) >= SHARE.large ||
      (part === null ? state === "missing" : hasStopped);
    const isSign = isTrouble || (!isPages && notFound > good && state !== "quiet");
    const mayHang = part !== null && hasFallenSilent(known.meter, meter, find(own, resource, null));
    // Errors on top of as many successes count once a probe gets them too.
    const isRise =
      part !== null && bad > 0 && hasErrorsRisen(meter) && !hasErrorsRisen(known.meter);
    const looked = look(next, { isSign, isUrgent: isUrgent || mayHang || isRise }, now);
    return isTrouble && looked !== next
      ? { ...looked, troubleUntilAt: now + TROUBLE.forMs }
      : looked;
  });
}

/**
 * True once in each silence of a large part, beside others that are served. Its earlier pauses do
 * not count: one probe costs little, and only a probe can tell whether its requests hang.
 */
function hasFallenSilent(before: Meter, meter: Meter, total: Watched | undefined): boolean {
  const silentAt = Math.max(missingAt(meter), (meter.goodAt ?? 0) + OUTAGE.afterMs);
  if (before.countedAt >= silentAt || meter.countedAt < silentAt || !total) return false;
  return judge(total) === "served" && 100 * meter.usual >= SHARE.large * total.meter.usual;
}

function addGaveUp(known: Watched["gaveUp"], requests: Requests, now: Instant): Watched["gaveUp"] {
  const count = (requests.abandoned ?? 0) - (requests.unread ?? 0);
  if (count <= 0) return known !== null && now - known.lastAt < WINDOW.pastMs ? known : null;
  return { count: (known?.count ?? 0) + count, firstAt: known?.firstAt ?? now, lastAt: now };
}

/** The requests that an application had to answer. */
export function withoutCheap({ good, bad, cheap }: Requests): Count {
  return {
    good: Math.max(0, good - (cheap?.good ?? 0)),
    bad: Math.max(0, bad - (cheap?.bad ?? 0)),
  };
}

/** Adds a reading of the kernel's counts of ports. `probes` tell which ports are known. */
export function addPorts(
  traffic: Traffic,
  counts: readonly PortCount[],
  { now, probes }: { now: Instant; probes: readonly Probe[] },
): Traffic {
  const known = probes.flatMap(({ subject: { kind, name: ip, port } }) =>
    kind === "clients" ? [{ ip, port, arrived: 0, answered: 0, acknowledged: 0 }] : [],
  );
  const others = counts.filter((count) => !known.some(isAt(count)));
  const all = [
    ...known.map((none) => counts.find(isAt(none)) ?? none),
    ...others.toSorted((a, b) => b.arrived - a.arrived).slice(0, OTHER_PORTS_MAX),
  ];
  const ports = all.map((count, at) => {
    const meter = addPortCount(traffic.ports.find(isAt(count)), count, now);
    return at < known.length ? meter : { ...meter, shortReadings: 0 };
  });
  // It may take longer than one look until enough addresses have failed to rule out a ban.
  const isOpen =
    ports.slice(0, known.length).some(({ open }) => open && now - open.fromAt < MISSING.forMs) &&
    judge(traffic.watched[0]) === "missing";
  const countUntilAt = Math.max(traffic.countUntilAt, isOpen ? now + LOOK_MS : 0);
  const next = { ...traffic, ports, countUntilAt };
  const found = ports.slice(known.length).filter((one) => {
    const isUsed = one.servedAt !== null && one.answered >= 3;
    return (
      (isUsed || judgePortAt(next, one, "") === "dropped") && !traffic.otherPorts.some(isAt(one))
    );
  });
  if (found.length === 0) return next;
  const otherPorts = [...traffic.otherPorts, ...found.map(({ ip, port }) => ({ ip, port }))];
  return { ...next, otherPorts: otherPorts.slice(-OTHER_PORTS_MAX) };
}

/** Requests that got no answer for want of a route say nothing about their port. */
export function forgetUnanswered(traffic: Traffic): Traffic {
  return { ...traffic, ports: traffic.ports.map((one) => ({ ...one, open: null })) };
}

/** What the connection requests at a port get; `quiet` also while they are not counted. */
export function judgePortAt(traffic: Traffic, place: Port, resource: ResourceId): ServiceOutcome {
  const meter = traffic.ports.find(isAt(place));
  if (meter === undefined) return "quiet";
  const all = traffic.watched.filter(
    (one) => one.part === null && judge(one) !== "quiet" && isSurelyMissing(one.meter),
  );
  // The clients that a server misses would be at its own ports. While it serves them, a port that
  // no client has used is closed on purpose.
  const servers = traffic.watched.filter((one) => one.part === null && one.resource !== "");
  const isOwn = all.some((one) => one.resource === resource && resource !== "");
  const isUnused = resource === "" && !traffic.otherPorts.some(isAt(place));
  const isOfOther = servers.some(
    (one) => all.includes(one) || (isUnused && judge(one) === "served"),
  );
  const missed = isOfOther && !isOwn ? [] : all;
  const sinceAt = Math.min(...missed.map((one) => one.meter.goodAt ?? 0)) - 1000;
  const { intervals } = traffic.drops.meter;
  const before = intervals.filter(({ at }) => at < sinceAt && sinceAt - at < WINDOW.sparseMs);
  const isKnown = sinceAt - traffic.began.at > LOOK_MS;
  const usualDrops = Math.max(before.reduce(addGood, 0) * 100, isKnown ? 0 : traffic.began.drops);
  const onsetAt = Math.max(...missed.map((one) => missingAt(one.meter) + NEW_DROPS.withinMs));
  const onset = intervals.filter(({ at }) => at > sinceAt && at <= onsetAt).reduce(addGood, 0);
  // The counting by port may have begun later than the drops.
  const hasDropped = onset * 1_000_000 > NEW_DROPS.times * usualDrops * (onsetAt - sinceAt);
  const pauses = missed.flatMap(
    (one) => findLongestPauseMs(findSuccesses(traffic, resource) ?? one.meter) ?? [],
  );
  return judgePort(meter, {
    missedUntilAt: hasDropped ? Number.POSITIVE_INFINITY : onsetAt,
    forMs: meter.countedAt - Math.max(...missed.map((one) => one.meter.goodAt ?? 0)),
    longestPauseMs: pauses.length === 0 ? null : Math.min(...pauses),
    ...{ usualDrops, noise: traffic.noise },
  });
}

/**
 * The answers below 400 of a server, as one meter; null: its records are incomplete. Its total and
 * the kernel also count scanners and other bots that it rejects, which are no steady traffic.
 */
function findSuccesses({ watched, coverage }: Traffic, resource: ResourceId): Meter | null {
  const total = find(watched, resource, null);
  if (!total?.meter.intervals.length || total.isBlind || coverage !== "all") return null;
  const intervals = watched
    .flatMap((one) => (one.resource === resource && one.part !== null ? one.meter.intervals : []))
    .toSorted((a, b) => a.at - b.at);
  return { ...total.meter, intervals, goodAt: intervals.length > 0 ? total.meter.goodAt : null };
}

/** True when the clients of a probe's parts have given a sign since `sinceAt`. */
export function hasSign(traffic: Traffic, probe: Probe, sinceAt: Instant): boolean {
  const counts = ({ meter, doubted }: Watched): boolean => {
    // Each meter notices the same silence at its own time, which must not add up to a series.
    const hasErrors = lastMinute(meter, sinceAt).bad > 0 || doubted.countedAt > sinceAt;
    return probe.means.kind !== "page" || hasErrors || meter.countedAt - sinceAt >= LOOK_MS;
  };
  return [traffic.watched, traffic.pages].some((meters) =>
    listParts(meters, probe).some((one) => one.lookedAt > sinceAt && counts(one)),
  );
}

/** The meters whose clients have lately failed, given up, or stopped getting responses. */
export function listTroubled({ watched, pages }: Traffic, now: Instant): readonly Watched[] {
  return [...watched, ...pages].filter(({ troubleUntilAt }) => now < troubleUntilAt);
}

/**
 * How much of the traffic that the kernel has counted is in the servers' records. A request to a
 * backend on this host makes a second connection, so the bounds are wide.
 */
function measureCoverage(watched: readonly Watched[], segments: Watched): Traffic["coverage"] {
  const recent = ({ meter }: Watched): number => {
    const { good, bad } = lastMinute(meter, meter.countedAt - COVERAGE.overMs);
    return good + bad;
  };
  const [opened = 0, ...servers] = watched.filter(({ part }) => part === null).map(recent);
  // Errors that prove nothing and cancelled requests are in no total, and in the log all the same.
  const others = watched.map(({ part, meter, doubted, ended }) => {
    return lastMinute(part === null ? ended : doubted, meter.countedAt - COVERAGE.overMs).bad;
  });
  const recorded = [...servers, ...others].reduce((sum, count) => sum + count, 0);
  if (opened >= COVERAGE.connections && COVERAGE.part * recorded < opened) {
    return COVERAGE.none * recorded < opened ? "none" : "part";
  }
  // Clients that keep their connections show only as segments, and so does a download.
  return recorded === 0 && recent(segments) >= COVERAGE.segments ? "part" : "all";
}

/**
 * True if the good answers since a fault began are too few to be those of new requests. The probe
 * may be held back for long, so answers that keep up with the new connections show the recovery.
 */
export function areRemnants(
  { watched: [kernel] }: Traffic,
  meter: Meter,
  fault: { readonly usual: number; readonly sinceAt: Instant },
): boolean {
  const goodOf = (one: Meter | undefined, fromAt: Instant, toAt: Instant): number =>
    (one?.intervals ?? []).filter(({ at }) => at > fromAt && at <= toAt).reduce(addGood, 0);
  const now = meter.countedAt;
  const fromAt = Math.max(fault.sinceAt, now - REMNANTS.overMs);
  const isRecovery = ({ at, good }: Meter["intervals"][number]): boolean => {
    if (good === 0 || at - WINDOW.ms < fromAt) return false;
    const recent = meter.intervals.filter((one) => one.at > at - WINDOW.ms && one.at <= at);
    // Long polls end all at once, so the largest interval does not count.
    const answers = recent.reduce(addGood, 0) - Math.max(...recent.map((one) => one.good));
    const opened = goodOf(kernel?.meter, at - WINDOW.ms, at);
    return answers >= REMNANTS.burst && REMNANTS.oneIn * answers >= opened;
  };
  const areFew =
    REMNANTS.oneIn * goodOf(meter, fromAt, now) * 1_000_000 < fault.usual * (now - fromAt);
  return areFew && !meter.intervals.some(isRecovery);
}

/** True if most connections since a fault began have got no answer. Older ones still end well. */
export function areMostUnlogged({ watched }: Traffic, resource: ResourceId, sinceAt: Instant) {
  const [opened = 0, good = 0] = [watched[0], find(watched, resource, null)].map((one) => {
    if (one === undefined) return 0;
    const { countedAt: now } = one.meter;
    const spanMs = Math.max(COVERAGE.overMs, Math.min(REMNANTS.overMs, now - sinceAt));
    return lastMinute(one.meter, now - spanMs).good;
  });
  return COVERAGE.part * good < opened;
}

/**
 * True if the answers of a part have stopped, and its clients have not simply gone: some have given
 * up since, or several connections have come that have no answer in the records.
 */
export function doClientsWait({ watched }: Traffic, part: Watched): boolean {
  if (judge(part) !== "missing") return false;
  const countSince = (one: Watched | undefined): number => {
    const { good = 0, bad = 0 } = one ? lastMinute(one.meter, part.meter.goodAt ?? 0) : {};
    return good + bad;
  };
  const unanswered = countSince(watched[0]) - countSince(find(watched, part.resource, null));
  return part.gaveUp !== null || unanswered >= TROUBLE.waiting;
}

/** The numbers for the peer and for people. `down`: the servers most of whose clients fail. */
export function reportClients(
  traffic: Traffic,
  down: readonly ResourceId[],
): Omit<ClientReport, "unrecorded"> {
  const counts = traffic.watched.flatMap((one): readonly ClientCounts[] => {
    const { resource, part, meter } = one;
    if (part !== null) return [];
    const numbers = {
      percent: percentGood(meter),
      ...lastMinute(meter),
      usual: judge(one) === "quiet" ? 0 : meter.usual,
    };
    const isBlind = one.isBlind || traffic.coverage === "none";
    const state = judge(one);
    const isDown =
      down.includes(resource) || judge(find(traffic.pages, resource, null)) === "failing";
    const isAnswering = state === "served" && numbers.good > 0 && !isDown;
    return [{ resource, state, ...numbers, isBlind, isAnswering }];
  });
  const hit = listTotals(traffic).find((one) => ["failing", "missing"].includes(judge(one)));
  const silentMs = hit === undefined ? 0 : hit.meter.countedAt - (hit.meter.goodAt ?? 0);
  return {
    counts: counts.toSorted((a, b) => compareText(a.resource, b.resource)),
    silentMs: hit?.meter.goodAt === null ? 0 : silentMs,
    drops: traffic.drops.meter.usual,
    ...(traffic.watched.some(hasUnproven) && { hasUnproven: true }),
    hasAnswered: traffic.watched.some(hasServed),
    otherPorts: traffic.otherPorts,
  };
}

function hasUnproven({ meter, doubted }: Watched): boolean {
  return meter.countedAt - (doubted.intervals.at(-1)?.at ?? -Infinity) < WINDOW.pastMs;
}

/** The kernel and a status page also count probes, so there it takes steady traffic. */
function hasServed(one: Watched): boolean {
  const isSeen = one.isBlind ? judge(one) === "served" : one.part === null;
  return isSeen && one.meter.intervals.some(({ good }) => good > 0);
}

/**
 * The counts that speak for a host: those of its servers, and the kernel's where these have none.
 */
export function listTelling<One extends Pick<ClientCounts, "resource" | "state">>(
  counts: readonly One[],
): readonly One[] {
  const seen = counts.filter(({ state }) => state !== "quiet");
  const ofServers = seen.filter(({ resource }) => resource !== "");
  return ofServers.length > 0 ? ofServers : seen;
}

/** True if clients were counted to succeed. Connections count only where no server speaks HTTP. */
export function areSuccessesCounted({ counts, unrecorded }: ClientReport): boolean {
  const servers = counts.filter(({ resource }) => resource !== "");
  const hasServer = servers.length + unrecorded.length > 0;
  const sources = hasServer ? servers.filter(({ isBlind }) => !isBlind) : counts;
  return sources.some(({ state }) => state === "served");
}

/** The meters that speak for the host. */
export function listTotals({ watched }: Traffic): readonly Watched[] {
  const totals = watched.filter(({ part }) => part === null);
  return listTelling(totals.map((one) => ({ ...one, one, state: judge(one) }))).map(
    ({ one }) => one,
  );
}

/** Requests that fit no known path are counted under "". */
export function listParts(
  meters: readonly Watched[],
  { subject, parts }: Probe,
): readonly Watched[] {
  if (parts === null) return [];
  return meters.filter(
    ({ resource, part }) =>
      resource === subject.resource && part !== null && (part === "" || parts.includes(part)),
  );
}

/** The state of a meter. The kernel and a status page also count monitors and probes. */
export function judge(watched: Watched | undefined): ClientCounts["state"] {
  if (watched === undefined) return "quiet";
  const isRare = watched.meter.usual * TRICKLE.connectionGapMs < 1_000_000;
  return watched.isBlind && isRare ? "quiet" : stateOf(watched.meter);
}

/** Notes a closer look, if a sign calls for one and its backoff has passed. */
function look(one: Watched, sign: { isSign: boolean; isUrgent?: boolean }, now: Instant): Watched {
  const waitedMs = now - one.lookedAt;
  if (sign.isUrgent === true) return { ...one, lookedAt: now };
  if (!sign.isSign || waitedMs < one.gapMs) return one;
  const gapMs = waitedMs > 4 * one.gapMs ? LOOK_GAP.firstMs : 2 * one.gapMs;
  return { ...one, lookedAt: now, gapMs: Math.min(LOOK_GAP.mostMs, gapMs) };
}

function startWatched(
  resource: ResourceId,
  part: string | null,
  usual: number,
  now: Instant,
): Watched {
  const looks = { lookedAt: now - LOOK_GAP.mostMs, gapMs: LOOK_GAP.firstMs, troubleUntilAt: now };
  const none = startMeter(0, now - WINDOW.pastMs);
  const meters = { meter: startMeter(usual, now), doubted: none, ended: none };
  return { resource, part, isBlind: resource === "", ...meters, gaveUp: null, ...looks };
}

/** The meter of a part; `name` null: of the whole server. */
export function find(
  watched: readonly Watched[],
  id: ResourceId,
  name: string | null,
): Watched | undefined {
  return watched.find(({ resource, part }) => resource === id && part === name);
}

function isAt({ ip, port }: Port) {
  return (one: Port) => one.ip === ip && one.port === port;
}

function nameOf({ name }: { readonly name: string }): string {
  return name;
}

function addGood(total: number, { good }: Count): number {
  return total + good;
}
