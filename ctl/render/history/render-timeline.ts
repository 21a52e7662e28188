/** The timeline: a line for each notable event, and for each outage. */
import {
  detailsOf,
  isFoundStopped,
  type Outage,
  renderSeconds,
  typedOn,
  wordsOf,
} from "../../../agent/core/journal/index.ts";
import type { ClusterEvent } from "../../../agent/core/model/index.ts";

const COLUMNS_MAX = 80;
/** Shown in place of a node name, for events that clients noticed. */
const CLIENTS = "clients";
const DAYS = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"];

/** One line. `key` identifies it, so that it is printed only once. */
export interface TimelineLine {
  readonly key: string;
  readonly atWallMs: number;
  readonly who: string;
  readonly text: string;
}

export interface TimelineOptions {
  /** Shows details and milliseconds, and does not cut lines. */
  readonly isFull: boolean;
  /** Longest line; 80 when left out. */
  readonly columns?: number;
}

/** Lists the lines of ordered events and their outages, in the same order. */
export function listLines(
  events: readonly ClusterEvent[],
  outages: readonly Outage[],
  { isFull }: TimelineOptions,
): readonly TimelineLine[] {
  const endings = new Map(outages.map((outage) => [outage.endedBy ?? "", outage]));
  const found = new Set(events.filter(isFoundStopped).map(({ id }) => id));
  const rings = new Set<string>();
  const lines = events.flatMap((event): readonly TimelineLine[] => {
    const own = describe(event, { isFull, rings });
    const outage = endings.get(event.id);
    return [
      ...(own === null ? [] : [own]),
      ...(outage === undefined ? [] : [lineOf(outage, found)]),
    ];
  });
  const open = outages.filter(({ untilWallMs }) => untilWallMs === null);
  return [...lines, ...open.map((outage) => lineOf(outage, found))];
}

/** The text of lines; a line with the date goes before the first one of each day. */
export function renderLines(
  lines: readonly TimelineLine[],
  options: TimelineOptions,
  dayBefore = "",
): { readonly text: string; readonly day: string } {
  const { rows, day } = placeLines(lines, options, dayBefore);
  return { text: rows.map(({ text }) => text).join("\n"), day };
}

/** As `renderLines`, but as rows, each with its time; a date row has the time 0. */
export function placeLines(
  lines: readonly TimelineLine[],
  { isFull, columns = COLUMNS_MAX }: TimelineOptions,
  dayBefore = "",
): { readonly rows: readonly { atWallMs: number; text: string }[]; readonly day: string } {
  const width = Math.max(CLIENTS.length, ...lines.map(({ who }) => who.length));
  let day = dayBefore;
  const rows = lines.flatMap(({ atWallMs, who, text }) => {
    const at = new Date(atWallMs);
    const line = `${renderTime(at, isFull)}  ${who.padEnd(width)}  ${text}`;
    const isCut = !isFull && line.length > columns;
    const shown = { atWallMs, text: isCut ? `${line.slice(0, columns - 1)}…` : line };
    const today = renderDay(at);
    const isNew = today !== day;
    day = today;
    return isNew ? [{ atWallMs: 0, text: today }, shown] : [shown];
  });
  return { rows, day };
}

/** `Thu 2026-12-24`, local time. */
export function renderDay(at: Date): string {
  const date = [at.getFullYear(), at.getMonth() + 1, at.getDate()].map(twoDigits).join("-");
  return `${DAYS[at.getDay()]} ${date}`;
}

/** `10:41:07`, local time; with milliseconds when asked for. */
export function renderTime(at: Date, withMs = false): string {
  const time = [at.getHours(), at.getMinutes(), at.getSeconds()].map(twoDigits).join(":");
  return withMs ? `${time}.${String(at.getMilliseconds()).padStart(3, "0")}` : time;
}

function twoDigits(value: number): string {
  return String(value).padStart(2, "0");
}

function describe(
  event: ClusterEvent,
  { isFull, rings }: TimelineOptions & { readonly rings: Set<string> },
): TimelineLine | null {
  const { id: key, atWallMs, code, node, fields } = event;
  if (isFull) return { key, atWallMs, who: node, text: detailsOf(event) };
  // Both nodes report the ring that they form; it is shown once.
  const ring = code === "ringChanged" ? (fields["ring"] ?? "") : "";
  const isKnown = ring !== "" && rings.has(ring);
  rings.add(ring);
  const text = isKnown ? null : wordsOf(event);
  return text === null ? null : { key, atWallMs, who: typedOn(event), text };
}

/**
 * `found`: ids of events that found a resource stopped, so that the outage may have begun earlier.
 */
function lineOf(outage: Outage, found: ReadonlySet<string>): TimelineLine {
  const { resource, fromWallMs, untilWallMs, shownBy } = outage;
  const least = found.has(shownBy) ? "at least " : "";
  const key = `${shownBy} ${resource} ${untilWallMs === null ? "open" : "over"}`;
  const text =
    untilWallMs === null
      ? `without ${resource} since ${renderTime(new Date(fromWallMs))}`
      : `were without ${resource} for ${least}${renderSeconds(untilWallMs - fromWallMs)}`;
  return { key, atWallMs: untilWallMs ?? fromWallMs, who: CLIENTS, text };
}
