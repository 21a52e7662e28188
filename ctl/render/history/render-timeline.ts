/** The timeline: a line for each notable event, and for each outage. */
import {
  describeRestart,
  detailsOf,
  findInnerSteps,
  isFoundStopped,
  isPartialBegin,
  joinSpans,
  type Outage,
  renderLength,
  typedOn,
  wordsOf,
} from "../../../agent/core/journal/index.ts";
import type { ClusterEvent } from "../../../agent/core/model/index.ts";
import { groupBy } from "../../../base/index.ts";
import { listWords } from "../../list-words.ts";
import { fitText } from "../shown-line.ts";
import { wrapText } from "../wrap-text.ts";

const COLUMNS_MAX = 80;
/** Shown in place of a node name, for events that clients noticed. */
const CLIENTS = "clients";
/** Events of a state that comes and goes. */
const REPEATED: ReadonlySet<string> = new Set<ClusterEvent["code"]>([
  "clientsInDoubt",
  "readinessChanged",
  "readinessWarned",
  "serverSlow",
  "serverTakesConnections",
]);
const DAYS = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"];

/** One line. `key` identifies it, so that it is printed only once. */
export interface TimelineLine {
  readonly key: string;
  readonly atWallMs: number;
  readonly who: string;
  readonly text: string;
}

export interface TimelineOptions {
  /** Shows details and milliseconds, and leaves lines whole. */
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
  const endings = groupBy(outages, ({ endedBy }) => endedBy ?? "");
  const byId = new Map(events.map((event) => [event.id, event]));
  const rings = new Set<string>();
  const restarts = events.filter(({ code }) => code === "restarting");
  const inner = isFull ? new Set() : findInnerSteps(events);
  const lines = events.flatMap((event): readonly TimelineLine[] => {
    const own = inner.has(event.id) ? null : describe(event, { isFull, rings }, restarts);
    return [...(own === null ? [] : [own]), ...linesOf(endings.get(event.id) ?? [], byId)];
  });
  const open = outages.filter(({ untilWallMs }) => untilWallMs === null);
  const shown = isFull ? lines : fold(lines, ({ key }) => REPEATED.has(byId.get(key)?.code ?? ""));
  return [...shown, ...open.flatMap((outage) => linesOf([outage], byId))];
}

/** In a run of lines that may repeat, each text stands once, at its last time, with its count. */
function fold(
  lines: readonly TimelineLine[],
  mayRepeat: (line: TimelineLine) => boolean,
): readonly TimelineLine[] {
  const folded: TimelineLine[] = [];
  const run = new Map<string, { readonly line: TimelineLine; count: number; sinceMs: number }>();
  const endRun = (): void => {
    for (const { line, count, sinceMs } of run.values()) {
      const times = `${count} times since ${renderTime(new Date(sinceMs))}: `;
      folded.push(count === 1 ? line : { ...line, text: `${times}${line.text}` });
    }
    run.clear();
  };
  for (const line of lines) {
    if (!mayRepeat(line)) endRun();
    const same = `${line.who} ${line.text}`;
    const { count = 0, sinceMs = line.atWallMs } = run.get(same) ?? {};
    run.delete(same);
    run.set(same, { line, count: count + 1, sinceMs });
    if (!mayRepeat(line)) endRun();
  }
  endRun();
  return folded;
}

/** The text of lines, wrapped; a line with the date goes before the first one of each day. */
export function renderLines(
  lines: readonly TimelineLine[],
  options: TimelineOptions,
  dayBefore = "",
): { readonly text: string; readonly day: string } {
  const { rows, day } = placeLines(lines, { ...options, wraps: true }, dayBefore);
  return { text: rows.map(({ text }) => text).join("\n"), day };
}

/** The same as rows with their times, cut to one row each unless `wraps`; a date has the time 0. */
export function placeLines(
  lines: readonly TimelineLine[],
  { isFull, columns = COLUMNS_MAX, wraps }: TimelineOptions & { readonly wraps?: true },
  dayBefore = "",
): { readonly rows: readonly { atWallMs: number; text: string }[]; readonly day: string } {
  const width = Math.max(CLIENTS.length, ...lines.map(({ who }) => who.length));
  let day = dayBefore;
  const rows = lines.flatMap(({ atWallMs, who, text }) => {
    const at = new Date(atWallMs);
    const head = `${renderTime(at, isFull)}  ${who.padEnd(width)}  `;
    const room = isFull ? Number.POSITIVE_INFINITY : columns - head.length;
    const parts = wraps ? wrapText(text, room, 0) : [fitText(text, room)];
    const shown = { atWallMs, text: head + parts.join(`\n${" ".repeat(head.length)}`) };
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
  restarts: readonly ClusterEvent[],
): TimelineLine | null {
  const { id: key, atWallMs, code, node, fields } = event;
  if (isFull) return { key, atWallMs, who: node, text: detailsOf(event) };
  // Both nodes report the ring that they form; it is shown once.
  const ring = code === "ringChanged" ? (fields["ring"] ?? "") : "";
  const isKnown = ring !== "" && rings.has(ring);
  rings.add(ring);
  const text = isKnown ? null : (describeRestart(event, restarts) ?? wordsOf(event));
  return text === null ? null : { key, atWallMs, who: typedOn(event), text };
}

/** One line for outages that one event has ended; none without an outage. */
function linesOf(
  outages: readonly Outage[],
  byId: ReadonlyMap<string, ClusterEvent>,
): readonly TimelineLine[] {
  const [first] = outages;
  if (first === undefined) return [];
  const { fromWallMs, untilWallMs, unsureMs } = joinSpans(outages);
  const shown = byId.get(first.shownBy);
  const names = listWords([...new Set(outages.map(({ resource }) => resource))]);
  const missed = shown?.code === "clientsUnserved" ? "not served" : `without ${names}`;
  const state = isPartialBegin(shown) ? "partly not served" : missed;
  // An outage of all clients cuts one of some clients in two.
  const end = isPartialBegin(shown) ? ` ${first.endedBy}` : "";
  const key = `${first.shownBy} ${first.resource} ${untilWallMs === null ? "open" : "over"}${end}`;
  const text =
    untilWallMs === null
      ? `${state} since ${renderTime(new Date(fromWallMs))}`
      : `were ${state} for ${renderLasted({ ms: untilWallMs - fromWallMs, unsureMs }, shown)}`;
  return [{ key, atWallMs: untilWallMs ?? fromWallMs, who: CLIENTS, text }];
}

/** The length of an outage. A resource that was found stopped may have been so for long. */
export function renderLasted(
  { ms, unsureMs }: { readonly ms: number; readonly unsureMs: number },
  cause: ClusterEvent | null | undefined,
): string {
  const isOpenEnded =
    cause !== null &&
    cause !== undefined &&
    (isFoundStopped(cause) || cause.code === "agentStarted");
  return isOpenEnded ? `at least ${renderLength(ms - unsureMs, 0)}` : renderLength(ms, unsureMs);
}
