/** The plot of past outages, and the same as a table. */

import { h, type JSX } from "preact";
import { renderSeconds } from "../../agent/core/journal/index.ts";
import { type PastFailover, renderTimes } from "../../ctl/drill/render-drill.ts";
import type { HostClock } from "../live/follow-pair.ts";

/** The width of the plot, the time at which it ends, and the clock for its labels. */
export interface PlotOptions {
  readonly width: number;
  readonly nowMs: number;
  readonly clock: HostClock;
}

export function drawOutages(past: readonly PastFailover[], options: PlotOptions): JSX.Element {
  if (past.length === 0) {
    return h("p", { class: "quiet" }, "No drills or outages in the last 90 days.");
  }
  const plot = layOutOutages(past.filter(isPlotted), options);
  const { width, height } = plot;
  const label = `${plot.marks.length} drills and outages in 90 days; the table below lists them`;
  return h("div", {}, [
    h("svg", { class: "outages", role: "img", "aria-label": label, width, height }, [
      drawGrid(plot),
      plot.marks.map((mark) => drawMark(mark, plot.baseline, options.clock)),
    ]),
    h("p", { class: "legend" }, [
      h("span", { class: "real" }, "● real"),
      h("span", { class: "asked" }, "● asked for by a command"),
      h("span", { class: "drill" }, "◆ drill"),
      h("span", { class: "promise" }, "― promised maximum"),
    ]),
    drawTable(past, options.clock),
  ]);
}

function drawGrid({ left, right, baseline, rows, columns, height }: OutagePlot): JSX.Element {
  return h("g", { class: "grid" }, [
    rows.map(({ at, text }) => [
      h("path", { d: `M${left} ${at}H${right}` }),
      h("text", { x: left - 8, y: at + 4, "text-anchor": "end" }, text),
    ]),
    columns.map(({ at, text }) =>
      h("text", { x: at, y: height - 8, "text-anchor": "middle" }, text),
    ),
    h("path", { d: `M${left} ${baseline}H${right}` }),
  ]);
}

function drawMark(
  { x, y, promisedY, outage }: Mark,
  baseline: number,
  clock: HostClock,
): JSX.Element {
  const { kind, what, node } = outage;
  const isDrill = kind === "drill";
  const when = renderWhen(outage, clock);
  return h("g", { class: kind, key: keyOf(outage) }, [
    h("title", {}, `${when}: ${kind}, ${what} on ${node}: ${renderTimes(outage)}`),
    h("path", { d: `M${x} ${baseline}V${y}`, class: "stem" }),
    promisedY === null ? null : h("path", { d: `M${x - 7} ${promisedY}h14`, class: "promise" }),
    isDrill
      ? h("path", { d: `M${x} ${y - 6}l6 6l-6 6l-6 -6z`, class: "mark" })
      : h("circle", { cx: x, cy: y, r: 5, class: "mark" }),
  ]);
}

function drawTable(past: readonly PastFailover[], clock: HostClock): JSX.Element {
  const names = ["When", "Kind", "What", "Host", "Without service"];
  const head = names.map((name) => h("th", { scope: "col" }, name));
  const rows = past.map((one) => {
    const texts = [renderWhen(one, clock), one.kind, one.what, one.node, renderTimes(one)];
    const cells = texts.map((text) => h("td", {}, text));
    return h("tr", { key: keyOf(one) }, cells);
  });
  return h("details", {}, [
    h("summary", {}, "As a table"),
    h("table", { class: "past" }, [h("thead", {}, [h("tr", {}, head)]), h("tbody", {}, rows)]),
  ]);
}

function keyOf({ kind, fromWallMs, what }: PastFailover): string {
  return `${kind} ${fromWallMs} ${what}`;
}

function renderWhen({ fromWallMs }: PastFailover, clock: HostClock): string {
  return `${clock.day(fromWallMs)} ${clock.time(fromWallMs)}`;
}

/** False for a drill that was refused or ended early, unless it has measured an outage by then. */
function isPlotted({ kind, problem, outageMs }: PastFailover): boolean {
  return kind !== "drill" || problem === "" || (outageMs ?? 0) > 0;
}

export interface Tick {
  readonly at: number;
  readonly text: string;
}

export interface Mark {
  readonly x: number;
  /** On the baseline for an outage that clients did not notice. */
  readonly y: number;
  /** Height of the promised maximum; null: nothing was promised. */
  readonly promisedY: number | null;
  readonly outage: PastFailover;
}

export interface OutagePlot {
  readonly width: number;
  readonly height: number;
  readonly left: number;
  readonly right: number;
  readonly baseline: number;
  readonly rows: readonly Tick[];
  readonly columns: readonly Tick[];
  readonly marks: readonly Mark[];
}

const HEIGHT = 220;
const TOP = 14;
const BASELINE = HEIGHT - 28;
const LEFT = 64;
const RIGHT_ROOM = 14;
const MINUTE_MS = 60_000;
const DAY_MS = 24 * 60 * MINUTE_MS;
/** Shortest time that the plot covers. */
const SPAN_MIN_MS = 5 * MINUTE_MS;
/** Anything shorter stands on the baseline. */
const SHORTEST_MS = 10;
const STEPS_MS = [
  ...[1, 5, 15, 60, 180, 360].map((minutes) => minutes * MINUTE_MS),
  ...[1, 2, 7, 14, 30].map((days) => days * DAY_MS),
];
/** Room for a date below the plot. */
const COLUMN_WIDTH = 90;

export function layOutOutages(
  past: readonly PastFailover[],
  { width, nowMs, clock }: { width: number; nowMs: number; clock: HostClock },
): OutagePlot {
  const right = width - RIGHT_ROOM;
  // The plot begins a little before its oldest outage.
  const fromMs =
    nowMs - Math.max(SPAN_MIN_MS, ...past.map((one) => 1.1 * (nowMs - one.fromWallMs)));
  const x = (ms: number): number => LEFT + ((ms - fromMs) / (nowMs - fromMs)) * (right - LEFT);
  const longestMs = Math.max(
    1000,
    ...past.flatMap(({ outageMs, promisedMs }) => [outageMs ?? 0, promisedMs ?? 0]),
  );
  const decades = Math.ceil(Math.log10(longestMs / SHORTEST_MS));
  const y = (ms: number): number => {
    const share = Math.log10(Math.max(ms, SHORTEST_MS) / SHORTEST_MS) / decades;
    return BASELINE - share * (BASELINE - TOP);
  };
  return {
    width,
    height: HEIGHT,
    left: LEFT,
    right,
    baseline: BASELINE,
    rows: Array.from({ length: decades }, (_none, index) => {
      const ms = SHORTEST_MS * 10 ** (index + 1);
      return { at: y(ms), text: renderSeconds(ms) };
    }),
    columns: listColumns({ fromMs, nowMs, room: right - LEFT }, clock).map(({ at, text }) => {
      return { at: x(at), text };
    }),
    marks: past.map((outage) => {
      const { fromWallMs, outageMs, promisedMs } = outage;
      const promisedY = promisedMs === null || promisedMs === 0 ? null : y(promisedMs);
      // An outage that is not over reaches the top of the plot.
      return { x: x(fromWallMs), y: outageMs === null ? TOP : y(outageMs), promisedY, outage };
    }),
  };
}

/** Ticks of the time axis: full minutes, hours or midnights of the host, as many as fit. */
function listColumns(
  { fromMs, nowMs, room }: { fromMs: number; nowMs: number; room: number },
  clock: HostClock,
): readonly Tick[] {
  const countMax = Math.max(1, Math.floor(room / COLUMN_WIDTH));
  const stepMs = STEPS_MS.find((step) => (nowMs - fromMs) / step <= countMax) ?? 60 * DAY_MS;
  const midnightMs = nowMs - msOfDay(clock.time(nowMs));
  const lastMs = midnightMs + Math.floor((nowMs - midnightMs) / stepMs) * stepMs;
  const ticks: Tick[] = [];
  for (let at = lastMs; at > fromMs; at -= stepMs) {
    const text = stepMs < DAY_MS ? clock.time(at).slice(0, 5) : clock.day(at).slice(4);
    ticks.unshift({ at, text });
  }
  return ticks;
}

function msOfDay(time: string): number {
  const [hours = 0, minutes = 0, seconds = 0] = time.split(":").map(Number);
  return ((hours * 60 + minutes) * 60 + seconds) * 1000;
}
