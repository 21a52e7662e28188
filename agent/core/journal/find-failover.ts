/** One interruption of the service with all that belongs to it. */
import type { ClusterEvent, ResourceId } from "../model/index.ts";
import { findCauses } from "./find-causes.ts";
import { readOperation } from "./operation-end.ts";
import { joinSpans, type Outage, type Span, sureFromMs } from "./outage.ts";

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

/** True for an event that says what somebody has typed. */
export function isCommand(event: ClusterEvent | undefined): boolean {
  return event?.code === "cibCommitted" || event?.code === "commandGiven";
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
  return { outages: found, ...joinSpans(found), chain: chainOf(found, known) };
}

function groupOutages(
  events: readonly ClusterEvent[],
  outages: readonly Outage[],
): readonly (readonly Outage[])[] {
  const times = new Map(events.map(({ id, atWallMs }) => [id, atWallMs]));
  const ordered = outages.toSorted((a, b) => sureFromMs(a) - sureFromMs(b));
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
  return groups;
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
