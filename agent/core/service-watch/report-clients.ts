/** What the agent and the other host are told about the clients and the pages of this host. */
import { type Instant, isSameContent } from "../../../base/index.ts";
import { type ClientFinding, type ClientReport, toCountsDetail } from "../model/index.ts";
import { isOnDemand } from "./allowed-requests.ts";
import { measureLoss } from "./client-impact.ts";
import type { ProxiedHistory } from "./failing-clients.ts";
import {
  type Erring,
  type FindFacts,
  followParts,
  isOfMost,
  listErring,
  SEEN,
} from "./failing-parts.ts";
import { isExpectedAtOnce, passesHere } from "./page-timeouts.ts";
import { isBodyHarmless } from "./probe-trials.ts";
import { change, LOSS_MS, type Prober, type ProberStep, type Turn } from "./prober-state.ts";
import { describePart, isHanging } from "./server-parts.ts";
import { WINDOW } from "./thresholds.ts";
import { find, judge, listParts, listTelling, listTroubled, reportClients } from "./traffic.ts";
import { followReach, listShutOut } from "./unreached-ports.ts";

/** Numbers that have changed are reported this often; a changed state at once. */
const REPORT_MS = 10_000;

/** Works out what clients get. The next report tells the agent. */
export function judgeCounts(step: ProberStep, now: Instant): ProberStep {
  const { context, traffic, turns, erring: before } = step.prober;
  if (context === null) return step;
  const factsOf = openFacts(step.prober);
  const mayHang = traffic !== null && [...turns.values()].some(isHanging);
  const failing = traffic ? followParts(step.prober.failing, traffic, { factsOf, mayHang }) : [];
  const known = followReach(step.prober.reach, { context, traffic, results: turns.values() }, now);
  const shut = traffic ? listShutOut(traffic, turns.values(), now) : [];
  const reach = shut.length === 0 ? known : { ...known, countUntilAt: now + WINDOW.sparseMs };
  const ofParts = traffic ? listErring(traffic, { failing, before }, factsOf) : [];
  // An alarm about the server or a large part says more. Its failures must not outlast it.
  const alarms = ofParts.filter(({ outcome }) => outcome === "failing" || outcome === "noAnswer");
  const proxied = step.prober.proxied.map((one) =>
    alarms.some(({ subject }) => subject.resource === one.resource)
      ? { ...one, intervals: [], warning: null }
      : one,
  );
  const erring: readonly Erring[] = [
    ...proxied.flatMap(toFailingClients),
    ...ofParts,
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
  return change(step, { failing, proxied, reach, erring });
}

function toFailingClients({ resource, warning }: ProxiedHistory): readonly Erring[] {
  if (warning === null) return [];
  const subject = { kind: "answers", resource, name: "", port: 0 } as const;
  return [{ subject, outcome: "failing", detail: toCountsDetail(warning), impact: "some" }];
}

export function openFacts({ context, turns }: Prober): FindFacts {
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

/** What the other host needs to judge its timeouts. */
function describeTimeouts(prober: Prober, now: Instant) {
  const [prompt, passing]: [string[], string[]] = [[], []];
  for (const [key, turn] of prober.turns) {
    if (isExpectedAtOnce(prober, turn)) prompt.push(key);
    if (passesHere(prober.context, turn, now)) passing.push(key);
  }
  return { prompt, ...(passing[0] && { passing }) };
}

/** The keys of the pages that both hosts are to fetch with their bodies. */
function listBodies(prober: Prober, now: Instant): readonly string[] {
  const { traffic, turns, troubledPages } = prober;
  const troubled = traffic === null ? [] : listTroubled(traffic, now);
  const isWanted = (turn: Turn): boolean => {
    const { probe, hadBody, failures } = turn;
    const { means, subject, isMain } = probe;
    // A HEAD would pass, and end a fault that is still there.
    if (hadBody && failures > 0) return true;
    if (troubled.length === 0 || means.kind !== "page" || means.speaks === "tcp") return false;
    if (isOnDemand(probe) && !troubledPages.includes(probe.key)) return false;
    const total = find(troubled, subject.resource, null);
    if (!(isMain && total) && listParts(troubled, probe).length === 0) return false;
    if (isBodyHarmless(prober, turn)) return true;
    // Ejected backends cost nothing while no client gets an answer.
    const all = traffic?.watched ?? [];
    return judge(find(all, subject.resource, null)) === "missing" && judge(all[0]) === "served";
  };
  return [...turns.values()].filter(isWanted).map(({ probe }) => probe.key);
}

/** The other host may be waiting for this result. */
export function reportPages(step: ProberStep, now: Instant): ProberStep {
  const before = step.prober.report.clients?.pages;
  return JSON.stringify(listPageResults(step.prober)) === JSON.stringify(before)
    ? step
    : report(step, now);
}

/** The main pages whose clients are in no record, or in one with less than this coverage. */
export function listUncovered({ traffic, turns }: Prober, least: "part" | "all"): readonly Turn[] {
  if (traffic === null) return [];
  const isShort = !["all", least].includes(traffic.coverage);
  return [...turns.values()].filter(
    ({ probe: { lane, isMain, parts } }) =>
      lane === "page" && isMain && (isShort || parts === null),
  );
}

export function report(step: ProberStep, now: Instant): ProberStep {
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
  const wanted = { ...(bodies[0] && { bodies }), troubledPages: step.prober.troubledPages };
  const expiredPages = [...step.prober.turns].flatMap(([key, { bad }]) =>
    bad?.outcome === "expired" ? key : [],
  );
  const told = {
    ...seen,
    answered: step.prober.answered,
    ...(erring[0] && { findings: erring.map((one) => toFinding(one, now)) }),
    unrecorded,
    pages,
    ...describeTimeouts(step.prober, now),
    ...wanted,
    ...(expiredPages[0] && { expiredPages }),
    ...describeFollowed(step.prober, now),
  };
  const clients = context?.addresses.length ? told : null;
  const shapeOf = (one: ClientReport | null): string => {
    const states = one?.counts.map((n) => n.state + Math.round(n.percent / 25) + n.isAnswering);
    const probed = JSON.stringify([
      one?.pages,
      one?.prompt,
      one?.passing,
      one?.bodies,
      one?.troubledPages,
      one?.expiredPages,
    ]);
    const followed = [
      one?.failingParts?.map(({ state }) => state),
      one?.unreached?.length,
      one?.reached,
      one?.hasLoss,
      one?.hasAnswered,
      one?.hasUnproven,
      one?.findings?.map(({ sinceMsAgo: _, ...finding }) => JSON.stringify(finding)),
    ];
    return `${states} ${one?.otherPorts.length} ${one?.unrecorded} ${probed} ${followed}`;
  };
  const hasNumbers = (one: ClientReport | null): boolean =>
    listTelling(one?.counts ?? []).length > 0 ||
    Boolean(one?.counts.some((n) => n.resource && n.good + n.bad > 0));
  const hasGrown = clients !== null && !isSameContent(clients.answered, last.clients?.answered);
  const isDue =
    now - last.at >= REPORT_MS && (hasGrown || [clients, last.clients].some(hasNumbers));
  const isSame = clients?.groups === last.clients?.groups;
  if (!isDue && isSame && shapeOf(clients) === shapeOf(last.clients)) return step;
  return { ...change(step, { report: { clients, at: now } }), clients };
}

function toFinding({ sinceAt, ...finding }: Erring, now: Instant): ClientFinding {
  return { ...finding, sinceMsAgo: now - (sinceAt ?? now) };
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
export function hasLoss({ turns, traffic, lossAt }: Prober, now: Instant): boolean {
  if (now - lossAt >= WINDOW.pastMs) return false;
  const isCounted = traffic !== null && measureLoss(traffic) !== null;
  const isFound = [...turns.values()].some(({ bad }) => bad?.outcome === "lossy");
  return isFound && (isCounted || now - lossAt < LOSS_MS);
}
