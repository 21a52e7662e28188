import type { AgentClient } from "../../agent-client/connect.ts";
import { readHistory } from "../../agent-client/read-history.ts";
import { listLines, type TimelineLine } from "../../render/history/render-timeline.ts";
import { inLines } from "../../shown-facts.ts";

const HOUR_MS = 3_600_000;
/** Ever longer periods that are searched for events. */
const SPANS_MS = [HOUR_MS, 24 * HOUR_MS, 31 * 24 * HOUR_MS];
/** Lines to read: more than a screen shows. */
const ENOUGH = 100;

/** The last lines of the timeline, oldest first. */
export interface Latest {
  readonly lines: readonly TimelineLine[];
  /** The time from which the next call has to read. */
  readonly sinceMs: number;
}

/** Reads the last lines; later calls go back no further than the first one did. */
export async function readLatest(agent: AgentClient, before: Latest | null): Promise<Latest> {
  const nowMs = Date.now();
  const starts = before === null ? SPANS_MS.map((span) => nowMs - span) : [before.sinceMs];
  let latest: Latest = { lines: [], sinceMs: 0 };
  for (const sinceMs of starts) {
    const { events, outages } = await readHistory(agent, sinceMs);
    const lines = listLines(inLines(events), inLines(outages), { isFull: false }).slice(-ENOUGH);
    const [first] = lines;
    if (lines.length === ENOUGH && first !== undefined) return { lines, sinceMs: first.atWallMs };
    latest = { lines, sinceMs };
  }
  return latest;
}
