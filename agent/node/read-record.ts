/**
 * Answers the queries for summaries from the journal. It is read at the first query, and later
 * only its new events. The work is done in windows, so that none of it holds up the agent.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import {
  advanceRecord,
  finishRecord,
  NO_RECORD,
  type OutageFacts,
  orderEvents,
  type PairRecord,
  type Period,
  summarize,
} from "../core/journal/index.ts";
import {
  type ClusterEvent,
  eventNumber,
  type NodeName,
  type NodeQuery,
  type PeriodSummary,
  type PeriodTotals,
} from "../core/model/index.ts";
import { withinMs } from "../shell/clock.ts";
import type { Journal } from "../shell/journal.ts";

/** The events of each node in one window. */
const WINDOW = 2000;
/** An answer has to stay small. */
const OUTAGES_AT_ONCE = 500;
/** The first reading of a full journal takes longer, and so does a disk that hangs. It goes on. */
const PATIENCE_MS = { summary: 20_000, totals: 2000 } as const;

/** The facts of the cluster now. Those with the same `key` give old events the same meaning. */
export interface KeyedFacts {
  readonly facts: OutageFacts;
  readonly key: string;
}

/** The record up to the last window, and the events of each node that the next one begins with. */
interface Reading {
  readonly key: string;
  readonly record: PairRecord;
  readonly lists: readonly (readonly ClusterEvent[])[];
}

/** Its methods reject if the timeline is off, or if the journal cannot be read in time. */
export class RecordReader {
  readonly #journal: Pick<Journal, "read">;
  readonly #localNode: NodeName;
  /** In the same order on both hosts, because the first one's clock may date the other's events. */
  readonly #nodes: readonly NodeName[];
  readonly #readFacts: () => KeyedFacts;
  #reading: Reading | null = null;
  #last: { readonly mark: string; readonly record: PairRecord } | null = null;
  #work: Promise<unknown> = Promise.resolve();
  #totals: PeriodTotals | null = null;

  constructor(
    journal: Pick<Journal, "read">,
    [localNode, peer]: readonly [NodeName, NodeName],
    readFacts: () => KeyedFacts,
  ) {
    this.#journal = journal;
    this.#localNode = localNode;
    this.#nodes = [localNode, peer].sort();
    this.#readFacts = readFacts;
  }

  async summary({ skip, ...period }: Omit<NodeQuery<"summary">, "kind">): Promise<PeriodSummary> {
    const all = await this.#summarize(period, PATIENCE_MS.summary);
    return { ...all, outages: all.outages.slice(skip, skip + OUTAGES_AT_ONCE) };
  }

  /** Later events may correct an outage, and Prometheus would take a lower counter for a reset. */
  async totals(): Promise<PeriodTotals> {
    const whole = { fromWallMs: 0, untilWallMs: Date.now() };
    const { outages: _, ...totals } = await this.#summarize(whole, PATIENCE_MS.totals);
    const before: Readonly<Record<string, number>> = this.#totals ?? {};
    const higher = Object.entries(totals).filter(([name, value]) => (before[name] ?? 0) > value);
    this.#totals = {
      ...totals,
      ...Object.fromEntries(higher.map(([name]) => [name, before[name]])),
    };
    return this.#totals;
  }

  /** The journal has got older events. */
  forget(): void {
    this.#work = this.#work.then(() => {
      [this.#reading, this.#last] = [null, null];
    });
  }

  async #summarize(period: Period, patienceMs: number): Promise<PeriodSummary> {
    const read = this.#work.then(() => this.#read());
    this.#work = read.catch(() => {}); // The caller gets the failure.
    const record = await withinMs(read, patienceMs);
    if (record === null) throw new Error("the journal is still being read; try again");
    return summarize(record, period, { localNode: this.#localNode, nowWallMs: Date.now() });
  }

  async #read(): Promise<PairRecord> {
    const { facts, key } = this.#readFacts();
    const known = this.#reading?.key === key ? this.#reading : null;
    const fresh: Reading = { key, record: NO_RECORD, lists: [[], []] };
    let reading = await this.#fill(known ?? fresh);
    const mark = [key, ...facts.activeNow, ...reading.lists.map((one) => one.at(-1)?.id)].join();
    if (this.#last?.mark === mark) return this.#last.record;
    // A peer that was away for long brings events of a time that has been read.
    if (isLate(reading)) reading = await this.#fill(fresh);
    for (let next = advance(reading, facts); next !== null; next = advance(reading, facts)) {
      await nextTurn();
      reading = await this.#fill(next);
    }
    this.#reading = reading;
    this.#last = { mark, record: finishRecord(reading.record, orderEvents(reading.lists), facts) };
    return this.#last.record;
  }

  /** Reads on until each node has a whole window, or no further event. */
  async #fill(reading: Reading): Promise<Reading> {
    const lists = this.#nodes.map(async (node, at) => {
      const known = reading.lists[at] ?? [];
      if (known.length >= WINDOW) return known;
      const after = Math.max(
        reading.record.numbers.get(node) ?? 0,
        ...known.slice(-1).map(eventNumber),
      );
      const page = await this.#journal.read(node, { after, sinceMs: 0, countMax: 2 * WINDOW });
      return [...known, ...page.events];
    });
    return { ...reading, lists: await Promise.all(lists) };
  }
}

/** Adds a window to the record. Null: the remaining events fill none. */
function advance(reading: Reading, facts: OutageFacts): Reading | null {
  const ends = reading.lists.flatMap((events) => events[WINDOW - 1]?.id ?? []);
  if (ends.length === 0) return null;
  const ordered = orderEvents(reading.lists.map((events) => events.slice(0, WINDOW)));
  const window = ordered.slice(0, ordered.findIndex(({ id }) => ends.includes(id)) + 1);
  const { record, isDone } = advanceRecord(reading.record, window, facts);
  const lists = reading.lists.map((events) => events.filter((event) => !isDone(event)));
  return { ...reading, record, lists };
}

function isLate({ record: { numbers, untilWallMs }, lists }: Reading): boolean {
  const isNew = (event: ClusterEvent) => eventNumber(event) > (numbers.get(event.node) ?? 0);
  return lists.some((events) => (events.find(isNew)?.atWallMs ?? Infinity) < untilWallMs);
}
