/** The causes of events, and the failover or drill that they belong to. */
import type { ClusterEvent, EventCode, LostHost, NodeName, ResourceId } from "../model/index.ts";
import { joinSpans, type Outage, type Span, sureFromMs } from "./find-outages.ts";
import { CLOCK_ERROR_MS, findPlanEvent } from "./find-plan-cause.ts";
import { findLostHostOf } from "./lost-host.ts";
import { findPauseAt } from "./paused-observers.ts";
import { isPartialBegin, numberOf, readOperation } from "./read-facts.ts";

// One interruption of the service with all that belongs to it.

/**
 * Outages that overlap belong together; clocks are known to some milliseconds. A longer time would
 * mix a failure with the command that follows it. An outage that only touches an earlier one and
 * was noticed later is separate: the resource was just last seen working right after its start.
 */
const TOGETHER_MS = 100;
const QUICK_MS = 1000;

/** An interruption of the service. */
export interface Failover extends Span {
  readonly outages: readonly Outage[];
  /** The events from the first cause to those that showed or ended the outages, each once. */
  readonly chain: readonly ClusterEvent[];
  /** Null: no host fell silent and was taken over. */
  readonly lostHost: LostHost | null;
}

/**
 * The last interruption; with `atWallMs` the last one that had begun by then. Null: there was none.
 */
export function findFailover(
  events: readonly ClusterEvent[],
  outages: readonly Outage[],
  atWallMs = Number.POSITIVE_INFINITY,
): Failover | null {
  const found = groupOutages(events, outages).findLast(
    (group) => joinSpans(group).fromWallMs <= atWallMs,
  );
  return found === undefined ? null : describe(found, { events, causes: findCauses(events) });
}

/** All interruptions, oldest first. */
export function listFailovers(
  events: readonly ClusterEvent[],
  outages: readonly Outage[],
): readonly Failover[] {
  const known = { events, causes: findCauses(events) };
  return groupOutages(events, outages).map((group) => describe(group, known));
}

/** True for a failure that was repaired on its own node within a second. */
export function isQuickRepair({ outages, chain, fromWallMs, untilWallMs }: Failover): boolean {
  const [first] = chain;
  const isQuick = untilWallMs !== null && untilWallMs - fromWallMs < QUICK_MS;
  if (!isQuick || first === undefined) return false;
  const isFailure = first.code === "operationRepaired" || readOperation(first)?.isFailure === true;
  const starts = chain.filter((event) => readOperation(event)?.isActive === true);
  return isFailure && [...outages, ...starts].every(({ node }) => node === first.node);
}

/** The outages that clients saw; while an interruption lasts, only those that are still open. */
export function listMissed({ outages }: Pick<Failover, "outages">): readonly ResourceId[] {
  const open = outages.filter(({ untilWallMs }) => untilWallMs === null);
  return [...new Set((open.length > 0 ? open : outages).map(({ resource }) => resource))];
}

interface Known {
  readonly events: readonly ClusterEvent[];
  readonly causes: ReadonlyMap<string, string>;
}

function describe(found: readonly Outage[], known: Known): Failover {
  const lostHost = findLostHostOf(known.events, found);
  const chain = withOwnersPause(chainOf(found, known), found, known.events);
  return { outages: found, ...joinSpans(found), chain, lostHost };
}

/** After a pause of both hosts, the cause is that of the owner, although it may be logged later. */
function withOwnersPause(
  chain: readonly ClusterEvent[],
  outages: readonly Outage[],
  events: readonly ClusterEvent[],
): readonly ClusterEvent[] {
  const [first] = chain;
  const [outage] = outages;
  if (first === undefined || outage === undefined) return chain;
  const isOfPeer = first.code === "paused" && first.node !== outage.node;
  // An address that has lapsed in the pause may be put back by its monitor, without any move.
  if (!isOfPeer && first.code !== "operationRepaired") return chain;
  const atWallMs = isOfPeer ? first.atWallMs : outage.fromWallMs + 1;
  const paused = findPauseAt(events, outage.node, atWallMs);
  return paused === undefined ? chain : [paused, ...chain.filter((one) => one !== paused)];
}

function groupOutages(
  events: readonly ClusterEvent[],
  outages: readonly Outage[],
): readonly (readonly Outage[])[] {
  const times = new Map(events.map(({ id, atWallMs }) => [id, atWallMs]));
  // Errors for some clients may last for weeks, and are no part of what happens meanwhile.
  const partial = new Set(events.filter(isPartialBegin).map(({ id }) => id));
  const apart = outages.filter(({ shownBy }) => partial.has(shownBy)).map((one) => [one]);
  const ordered = outages
    .filter(({ shownBy }) => !partial.has(shownBy))
    .toSorted((a, b) => sureFromMs(a) - sureFromMs(b));
  const groups: Outage[][] = [];
  let endedAtMs = Number.NEGATIVE_INFINITY;
  for (const outage of ordered) {
    const { fromWallMs, untilWallMs, shownBy } = outage;
    const shownAtMs = times.get(shownBy) ?? fromWallMs;
    const isTogether = sureFromMs(outage) < endedAtMs || shownAtMs - endedAtMs <= TOGETHER_MS;
    const group = groups.at(-1);
    if (group !== undefined && isTogether) group.push(outage);
    else groups.push([outage]);
    endedAtMs = Math.max(endedAtMs, untilWallMs ?? Infinity);
  }
  const beginOf = (group: readonly Outage[]): number =>
    partial.has(group[0]?.shownBy ?? "")
      ? joinSpans(group).fromWallMs
      : sureFromMs(joinSpans(group));
  return [...groups, ...apart].toSorted((a, b) => beginOf(a) - beginOf(b));
}

function chainOf(outages: readonly Outage[], { events, causes }: Known): readonly ClusterEvent[] {
  const began = withCauses(
    outages.map(({ shownBy }) => shownBy),
    causes,
  );
  const ended = withCauses(
    outages.flatMap(({ endedBy }) => endedBy ?? []),
    causes,
  );
  const wanted = new Set([...began, ...ended]);
  // The plan that ends an outage may have an older cause too, which did not cause the outage.
  const first = events.findIndex(({ id }) => began.has(id));
  // An event that held a takeover back causes no other event, but is the best explanation.
  const isReason = ({ id, code, fields }: ClusterEvent): boolean =>
    code === "takeoverWithheld" && fields["isOver"] !== "true" && wanted.has(causes.get(id) ?? "");
  const tried = findFailedStart(outages, events);
  // Every agent starts in a ring of its own; that event causes no outage.
  const isStart = ({ code, fields }: ClusterEvent): boolean =>
    code === "ringChanged" && fields["reason"] === "started";
  return events
    .slice(Math.max(0, first))
    .filter((event) => wanted.has(event.id) || isReason(event) || event === tried)
    .filter((event) => !isStart(event));
}

/** These ids, with those of their causes and of theirs. */
function withCauses(ids: readonly string[], causes: Known["causes"]): ReadonlySet<string> {
  const all = new Set(ids);
  for (const id of all) {
    const cause = causes.get(id);
    if (cause !== undefined) all.add(cause);
  }
  return all;
}

/** The last failed start during an outage that is still open: it explains the outage. */
function findFailedStart(
  outages: readonly Outage[],
  events: readonly ClusterEvent[],
): ClusterEvent | undefined {
  const open = outages.find(({ untilWallMs }) => untilWallMs === null);
  if (open === undefined) return undefined;
  return events.findLast((event) => {
    const end = readOperation(event);
    return event.atWallMs >= open.fromWallMs && end?.operation === "start" && end.isFailure;
  });
}

// The cause of each event, where the events of both nodes show it.

/** Events that may cause another one, and the longest time between the two. */
interface Rule {
  readonly codes: readonly EventCode[];
  readonly withinMs: number;
  /** The cause must be on the same node. */
  readonly isOwn: boolean;
}

const SOON_MS = 5000;
/** Longest time of a transition, of a fencing, or of a takeover that is withheld. */
const LONG_MS = 3_600_000;
/** Events that can only cause others on their own node, whatever the rule. */
const OWN_ONLY: readonly EventCode[] = ["resourcesDropped"];

/** Events that separate the nodes; their effect ends once the nodes see each other again. */
const PARTING: readonly EventCode[] = ["stopping", "restarting", "paused", "linkChanged"];

/** Events of an outage that the watch sees; their effect ends once clients are served. */
const OF_WATCH: readonly EventCode[] = ["clientsUnserved", "serviceLeaves"];

const OF_RING: Rule = { codes: ["ringChanged"], withinMs: LONG_MS, isOwn: true };
const OF_PLAN: Rule = { codes: ["transitionStarted"], withinMs: LONG_MS, isOwn: false };

const RULES: Partial<Record<EventCode, Rule>> = {
  addressAnnounced: OF_PLAN,
  clientsServed: { codes: OF_WATCH, withinMs: LONG_MS, isOwn: false },
  serviceLeaves: { codes: ["clientsUnserved"], withinMs: LONG_MS, isOwn: false },
  dcChanged: OF_RING,
  quorumChanged: OF_RING,
  resourcesDropped: { ...OF_RING, codes: ["ringChanged", "linkChanged"] },
  takeoverAllowed: OF_RING,
  takeoverWithheld: OF_RING,
  takeoverHeard: OF_RING,
  peerHeld: OF_RING,
  fencingEnded: { codes: ["fencingBegun"], withinMs: LONG_MS, isOwn: true },
  fencingBegun: { codes: ["commandGiven", "ringChanged"], withinMs: LONG_MS, isOwn: true },
  stopping: { codes: ["commandGiven"], withinMs: LONG_MS, isOwn: true },
  ringChanged: { codes: PARTING, withinMs: SOON_MS, isOwn: false },
  transitionFinished: { ...OF_PLAN, isOwn: true },
  transitionAborted: { ...OF_PLAN, isOwn: true },
  operationFinished: { ...OF_PLAN, codes: ["transitionStarted", "resourcesDropped"] },
};

/** An event that may cause those that follow it. */
interface Candidate {
  readonly event: ClusterEvent;
  /** Events after this time cannot be its effect. */
  readonly untilWallMs: number;
}

/** The last candidate of each node, by code. */
type Candidates = Map<EventCode, readonly Candidate[]>;

/**
 * Finds the id of each event's cause, by the id of the event; those without a known cause are
 * absent.
 */
export function findCauses(events: readonly ClusterEvent[]): ReadonlyMap<string, string> {
  const causes = new Map<string, string>();
  const last: Candidates = new Map();
  for (const [index, event] of events.entries()) {
    const rule = hasCause(event) ? RULES[event.code] : undefined;
    const cause =
      event.code === "transitionStarted"
        ? findPlanEvent(events, index)
        : rule && (findLast(last, event, rule) ?? findLate(events, index, rule));
    if (cause !== undefined) causes.set(event.id, cause.id);
    if (event.code === "transitionFinished") endPlan(last, event);
    if (event.fields["reason"] === "joined") for (const code of PARTING) last.delete(code);
    if (event.code === "clientsServed") for (const code of OF_WATCH) last.delete(code);
    if (event.code === "agentStarted") forgetDrop(last, event);
    if (!mayCause(event)) continue;
    const others = (last.get(event.code) ?? []).filter((one) => one.event.node !== event.node);
    last.set(event.code, [...others, { event, untilWallMs: Number.POSITIVE_INFINITY }]);
  }
  return causes;
}

/** A failure that a monitor finds has no cause within the cluster. */
function hasCause(event: ClusterEvent): boolean {
  const end = readOperation(event);
  return end === null || !(end.isRecurring && end.isFailure);
}

/** A link can be a cause only if it went down. */
function mayCause({ code, fields }: ClusterEvent): boolean {
  return code !== "linkChanged" || fields["isUp"] === "false";
}

/**
 * A plan that was carried out is not the cause of what an agent finds when it starts an hour later.
 */
function endPlan(last: Candidates, { node, atWallMs }: ClusterEvent): void {
  const untilWallMs = atWallMs + CLOCK_ERROR_MS;
  const plans = (last.get("transitionStarted") ?? []).map((plan) =>
    plan.event.node === node ? { ...plan, untilWallMs } : plan,
  );
  last.set("transitionStarted", plans);
}

/** Resources that an agent dropped explain nothing that the next agent finds. */
function forgetDrop(last: Candidates, { node }: ClusterEvent): void {
  const drops = last.get("resourcesDropped") ?? [];
  last.set(
    "resourcesDropped",
    drops.filter(({ event }) => event.node !== node),
  );
}

function findLast(
  last: Candidates,
  { node, atWallMs }: ClusterEvent,
  { codes, withinMs, isOwn }: Rule,
): ClusterEvent | undefined {
  return codes
    .flatMap((code) => last.get(code) ?? [])
    .filter(({ untilWallMs }) => atWallMs <= untilWallMs)
    .map(({ event }) => event)
    .filter((event) => (!isOwn && !OWN_ONLY.includes(event.code)) || event.node === node)
    .filter((event) => atWallMs - event.atWallMs <= withinMs)
    .reduce<ClusterEvent | undefined>(
      (a, b) => (a === undefined || b.atWallMs >= a.atWallMs ? b : a),
      undefined,
    );
}

/** Finds a cause on the other node that clock error has dated a moment after its effect. */
function findLate(
  events: readonly ClusterEvent[],
  index: number,
  { codes, isOwn }: Rule,
): ClusterEvent | undefined {
  const event = events[index];
  if (event === undefined || isOwn) return undefined;
  for (const later of events.slice(index + 1, index + 20)) {
    if (later.atWallMs - event.atWallMs > CLOCK_ERROR_MS) return undefined;
    const isOther =
      later.node !== event.node && codes.includes(later.code) && !OWN_ONLY.includes(later.code);
    if (isOther && mayCause(later)) return later;
  }
  return undefined;
}

// Drills, read from the events of both nodes.

/** Longest duration of a drill whose end is unknown: moving back may wait for 10 minutes. */
const OPEN_MAX_MS = 660_000;

/** A failover that was tried on purpose. */
export interface PastDrill {
  readonly scenario: string;
  /** The node that was struck. */
  readonly node: NodeName;
  /** The user who began it. */
  readonly by: string;
  readonly fromWallMs: number;
  /** Null: it is not over, or its end is not known. */
  readonly untilWallMs: number | null;
  /** Longest time without service that was to be expected. */
  readonly promisedMs: number;
  /** Longest time without service; null: it was not measured to the end. */
  readonly outageMs: number | null;
  readonly lostRequests: number;
  /** Reason why it has no result; "": it has one. */
  readonly problem: string;
}

/** Lists the drills among ordered events, oldest first. */
export function listDrills(events: readonly ClusterEvent[]): readonly PastDrill[] {
  return events.filter(({ code }) => code === "drillBegun").map((begun) => read(begun, events));
}

/** The drill that was under way then; null: there was none. */
export function findDrill(events: readonly ClusterEvent[], atWallMs: number): PastDrill | null {
  const isThen = ({ fromWallMs, untilWallMs }: PastDrill): boolean =>
    fromWallMs <= atWallMs && atWallMs <= (untilWallMs ?? fromWallMs + OPEN_MAX_MS);
  return listDrills(events).find(isThen) ?? null;
}

function read(begun: ClusterEvent, events: readonly ClusterEvent[]): PastDrill {
  const { scenario = "", node = "", by = "", drill } = begun.fields;
  const ended = events.find(
    ({ code, fields }) => code === "drillEnded" && fields["drill"] === drill,
  );
  const isMeasured = ended?.fields["outageMs"] !== undefined;
  return {
    scenario,
    node,
    by,
    fromWallMs: begun.atWallMs,
    untilWallMs: ended?.atWallMs ?? null,
    promisedMs: numberOf(begun, "promisedMs"),
    outageMs: isMeasured ? numberOf(ended, "outageMs") : null,
    lostRequests: isMeasured ? numberOf(ended, "lostRequests") : 0,
    problem: ended?.fields["problem"] ?? (ended === undefined ? "its outcome is unknown" : ""),
  };
}
