/** Outages as points: their time on one axis, and their duration on a logarithmic one. */
import { renderSeconds } from "../../agent/core/journal/index.ts";
import type { PastFailover } from "../../ctl/drill/render-drill.ts";
import type { HostClock } from "../live/host-clock.ts";

/** A line of the grid with its text. */
export interface Tick {
  readonly at: number;
  readonly text: string;
}

/** One outage. */
export interface Mark {
  readonly x: number;
  /** On the baseline for an outage that clients did not notice. */
  readonly y: number;
  /** Height of the promised maximum; null: nothing was promised. */
  readonly promisedY: number | null;
  readonly outage: PastFailover;
}

/** The whole plot, in pixels. */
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
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** Shortest time that the plot covers, so that the first drill does not fill it. */
const SPAN_MIN_MS = DAY_MS;
/** Anything shorter stands on the baseline. */
const SHORTEST_MS = 10;
const STEPS_MS = [HOUR_MS, 3 * HOUR_MS, 6 * HOUR_MS, DAY_MS, 2 * DAY_MS, 7 * DAY_MS, 14 * DAY_MS];
/** Room for a date below the plot. */
const COLUMN_WIDTH = 90;

/** Places outages in a plot of this width that ends now. */
export function layOutOutages(
  past: readonly PastFailover[],
  { width, nowMs, clock }: { width: number; nowMs: number; clock: HostClock },
): OutagePlot {
  const right = width - RIGHT_ROOM;
  const fromMs = Math.min(nowMs - SPAN_MIN_MS, ...past.map((one) => one.fromWallMs - HOUR_MS));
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
      // An outage of unknown length reaches the top of the plot.
      return { x: x(fromWallMs), y: outageMs === null ? TOP : y(outageMs), promisedY, outage };
    }),
  };
}

/** Ticks of the time axis: full hours or midnights of the host, as many as fit. */
function listColumns(
  { fromMs, nowMs, room }: { fromMs: number; nowMs: number; room: number },
  clock: HostClock,
): readonly Tick[] {
  const countMax = Math.max(1, Math.floor(room / COLUMN_WIDTH));
  const stepMs = STEPS_MS.find((step) => (nowMs - fromMs) / step <= countMax) ?? 30 * DAY_MS;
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
