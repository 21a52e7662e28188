/**
 * All that the summary of any period needs. A journal may have years of events, so it is read a
 * window at a time, and each window begins with a few events of those before it.
 */
import {
  type ClusterEvent,
  eventNumber,
  type Interruption,
  type NodeName,
  type PeriodSummary,
  type SummaryOutage,
} from "../model/index.ts";
import { findAllOutages } from "./all-outages.ts";
import {
  type ClientLoss,
  countClientLosses,
  listClientLosses,
  sumClientLosses,
} from "./client-losses.ts";
import { type Failover, listFailovers } from "./find-failover.ts";
import type { OutageFacts } from "./find-outages.ts";
import { followPresence, listSeen, NO_PRESENCE, type Presence } from "./follow-presence.ts";
import { describeCause, isPlanned, toInterruption } from "./interruptions.ts";
import { coveredMs, listGaps, type Period } from "./periods.ts";
import { isPartialBegin, readState } from "./read-facts.ts";

/** Events on each side of the end of a window, for the causes of what happens there. */
const OVERLAP = 200;

type Counted = Interruption & ReturnType<typeof countClientLosses>;

/** What the events up to some point show. */
export interface PairRecord {
  readonly interruptions: readonly Counted[];
  readonly losses: readonly ClientLoss[];
  readonly presence: Presence;
  /** The time of the last event that is included, and the number of the last one of each node. */
  readonly untilWallMs: number;
  readonly numbers: ReadonlyMap<NodeName, number>;
}

/** Before the first event. */
export const NO_RECORD: PairRecord = {
  interruptions: [],
  losses: [],
  presence: NO_PRESENCE,
  untilWallMs: -Infinity,
  numbers: new Map(),
};

/** Adds the last window of ordered events. */
export function finishRecord(
  record: PairRecord,
  events: readonly ClusterEvent[],
  facts: OutageFacts,
): PairRecord {
  return extend(record, { events, taken: events, failovers: listCounted(events, facts) }, facts);
}

/** Adds a window that others follow. `isDone` is false for events that the next one needs too. */
export function advanceRecord(
  record: PairRecord,
  events: readonly ClusterEvent[],
  facts: OutageFacts,
): { readonly record: PairRecord; readonly isDone: (event: ClusterEvent) => boolean } {
  const taken = events.slice(0, -OVERLAP);
  const isOver = ({ untilWallMs }: Failover): boolean =>
    untilWallMs !== null && untilWallMs <= (taken.at(-1)?.atWallMs ?? -Infinity);
  const all = listCounted(events, facts);
  const done = new Set(taken.slice(0, -OVERLAP).map(({ id }) => id));
  const lasting = all.flatMap((one) => (isOver(one) ? [] : one.chain));
  const needed = [...lasting, ...listPlaces(events.filter(({ id }) => done.has(id)))];
  // Each window has to leave room for new events.
  for (const { id } of needed.slice(0, Math.floor(done.size / 2))) done.delete(id);
  return {
    record: extend(record, { events, taken, failovers: all.filter(isOver) }, facts),
    isDone: ({ id }) => done.has(id),
  };
}

/** The summary of a period that is not in the future, as `localNode` knows it at `nowWallMs`. */
export function summarize(
  { interruptions, losses, presence }: PairRecord,
  period: Period,
  { localNode, nowWallMs }: { readonly localNode: NodeName; readonly nowWallMs: number },
): PeriodSummary {
  const { fromWallMs, untilWallMs } = period;
  const within = interruptions.filter(
    (one) => one.fromWallMs < untilWallMs && spanOf(one).untilWallMs > fromWallMs,
  );
  const lengthOf = (some: readonly Counted[]): number => coveredMs(period, some.map(spanOf));
  const unknown = listGaps(period, [...listSeen(presence, localNode), ...within.map(spanOf)]);
  const [outageMs, unknownMs] = [lengthOf(within), coveredMs(period, unknown)];
  return {
    servedMs: untilWallMs - fromWallMs - outageMs - unknownMs,
    outageMs,
    unknownMs,
    plannedMs: lengthOf(within.filter(isPlanned)),
    partialMs: lengthOf(within.filter(({ cause }) => isPartialBegin(cause))),
    withoutStandbyMs: coveredMs(period, [...presence.withoutStandby, ...unknown]) - unknownMs,
    outageCount: within.length,
    ...sumClientLosses(
      losses.filter(({ atWallMs }) => atWallMs >= fromWallMs && atWallMs < untilWallMs),
    ),
    outages: within.map((one) => toSummaryOutage(one, lengthOf([one]), nowWallMs)),
  };
}

/** A spare address or a side program may be stopped for years, while clients are served. */
function listCounted(events: readonly ClusterEvent[], facts: OutageFacts): readonly Failover[] {
  const stops = new Set(
    events.flatMap((one) => (readState(one)?.operation === "stop" ? one.id : [])),
  );
  const counted = findAllOutages(events, facts).filter(
    ({ resource, shownBy }) => !stops.has(shownBy) || (facts.isMain?.(resource) ?? true),
  );
  return listFailovers(events, counted);
}

/** The events that last showed each resource as active on a node, unless it has ended there. */
function listPlaces(events: readonly ClusterEvent[]): readonly ClusterEvent[] {
  const places = new Map<string, ClusterEvent>();
  for (const event of events) {
    const end = readState(event);
    if (end?.isActive) places.set(`${event.node} ${end.resource}`, event);
    else if (end !== null) places.delete(`${event.node} ${end.resource}`);
  }
  return [...places.values()];
}

interface Window {
  readonly events: readonly ClusterEvent[];
  /** The first of them, up to the new end of the record. */
  readonly taken: readonly ClusterEvent[];
  readonly failovers: readonly Failover[];
}

function extend(record: PairRecord, window: Window, facts: OutageFacts): PairRecord {
  const { events, taken, failovers } = window;
  const fresh = taken.filter((one) => eventNumber(one) > (record.numbers.get(one.node) ?? -1));
  const freshIds = new Set(fresh.map(({ id }) => id));
  const losses = listClientLosses(events);
  const interruptions = failovers
    .filter(({ untilWallMs }) => (untilWallMs ?? Infinity) > record.untilWallMs)
    .map((one) => ({ ...toInterruption(events, one), ...countClientLosses(losses, one) }));
  return {
    interruptions: [...record.interruptions, ...interruptions],
    losses: [...record.losses, ...losses.filter(({ id }) => freshIds.has(id))],
    presence: followPresence(record.presence, fresh, facts),
    untilWallMs: taken.at(-1)?.atWallMs ?? record.untilWallMs,
    numbers: new Map([
      ...record.numbers,
      ...fresh.map((one) => [one.node, eventNumber(one)] as const),
    ]),
  };
}

function spanOf({ fromWallMs, untilWallMs }: Interruption): Period {
  return { fromWallMs, untilWallMs: untilWallMs || Infinity };
}

function toSummaryOutage(one: Counted, outageMs: number, nowWallMs: number): SummaryOutage {
  const { fromWallMs, untilWallMs, resources, failedRequests, resetConnections } = one;
  const isPartial = isPartialBegin(one.cause);
  return {
    fromWallMs,
    untilWallMs: untilWallMs || null,
    outageMs,
    unsureMs: isPartial ? outageMs : Math.min(one.unsureMs, outageMs),
    resources,
    cause: describeCause(one, nowWallMs) ?? "the cause is not known",
    isPlanned: isPlanned(one),
    isPartial,
    failedRequests,
    resetConnections,
  };
}
