/** The last interruption of the service, known without reading days of events for each status. */
import {
  findDrill,
  findFailover,
  findOutages,
  listMissed,
  type OutageFacts,
  orderEvents,
} from "../core/journal/index.ts";
import type { ClusterEvent, Interruption, NodeName } from "../core/model/index.ts";
import { withinMs } from "../shell/clock/index.ts";
import type { Journal } from "../shell/journal/index.ts";

/** A search reaches back this much further, so that it includes the cause of an interruption. */
const AROUND_MS = 3_600_000;
/** Most events of each node that are searched: months of a quiet pair. */
const EVENTS_MAX = 3000;
/** A status waits for a search no longer than this, and then shows the previous result. */
const PATIENCE_MS = 100;

/** Finds the last interruption; null: none is known. Never rejects. */
export type TellInterruption = (facts: OutageFacts) => Promise<Interruption | null>;

/** Searches new events only on request: an idle node does nothing. */
export function openInterruptions(
  journal: Journal,
  nodes: readonly NodeName[],
  isBusy: () => boolean,
): TellInterruption {
  let known: Interruption | null = null;
  let seenCount = 0;
  let searchedAtMs = 0;
  let search: Promise<void> | null = null;

  const lookAgain = async (facts: OutageFacts): Promise<void> => {
    const count = journal.keptCount();
    const nowMs = Date.now();
    const isOpen = known?.untilWallMs === 0;
    const fromMs = isOpen ? Math.min(searchedAtMs, known?.fromWallMs ?? 0) : searchedAtMs;
    const query = { sinceMs: fromMs - AROUND_MS, countMax: EVENTS_MAX };
    const lists = await Promise.all(nodes.map((node) => journal.readNewest(node, query)));
    const events = orderEvents(lists);
    const found = findFailover(events, findOutages(events, facts));
    const isWhole = lists.every((list) => list.length < EVENTS_MAX);
    // The resource seemed to be down only because its state was unknown.
    if (found === null && isOpen && isWhole) known = null;
    if (found !== null) {
      const drill = findDrill(events, found.fromWallMs);
      const isBegin = ({ code, atWallMs }: ClusterEvent): boolean =>
        code === "drillBegun" && atWallMs === drill?.fromWallMs;
      known = {
        resources: listMissed(found),
        fromWallMs: found.fromWallMs,
        untilWallMs: found.untilWallMs ?? 0,
        cause: events.find(isBegin) ?? found.chain[0] ?? null,
      };
    }
    [searchedAtMs, seenCount] = [nowMs, count];
  };
  return async (facts) => {
    const isNew = searchedAtMs === 0 || journal.keptCount() !== seenCount;
    if (search === null && isNew && !isBusy()) {
      search = lookAgain(facts).finally(() => {
        search = null;
      });
    }
    if (search !== null) await withinMs(search, PATIENCE_MS);
    return known;
  };
}
