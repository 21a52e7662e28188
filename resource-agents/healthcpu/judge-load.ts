/** Chooses the colour that is recorded for the node, by the time that processors spent idle. */

/** Health of a node, as `node-health-strategy` reads it. */
export type Colour = "green" | "yellow" | "red";

/** Ticks of all processors since the host started. */
export interface CpuTime {
  readonly idle: number;
  readonly total: number;
}

/** The state that one monitor leaves for the next. */
export interface LoadState {
  readonly time: CpuTime;
  /** The colour that is recorded for the node. */
  readonly colour: Colour;
  /**
   * Time since which each monitor has found another colour, in seconds since the host's start;
   * null: the last one found the recorded colour.
   */
  readonly differsSinceSec: number | null;
}

/** Percentages of idle time below which the colours begin, and how long another one must last. */
export interface LoadLimits {
  readonly yellowLimit: number;
  readonly redLimit: number;
  readonly dampeningMs: number;
}

/** Fewest ticks that give a meaningful load: half a second of one processor. */
const TICKS_MIN = 50;

/** Parses the first line of /proc/stat; null: it is not as Linux writes it. */
export function parseCpuTime(text: string): CpuTime | null {
  const [name, ...counts] = (text.split("\n", 1)[0] ?? "").trim().split(/ +/);
  // Columns 9 and 10 (guest time) are already included in the first two.
  const ticks = counts.slice(0, 8).map(Number);
  const idle = ticks[3];
  if (name !== "cpu" || idle === undefined || ticks.some(Number.isNaN)) return null;
  return { idle, total: ticks.reduce((sum, each) => sum + each, 0) };
}

/** The state after another sample of the processor times. */
export function judgeLoad(
  before: LoadState,
  { time, atSec }: { readonly time: CpuTime; readonly atSec: number },
  limits: LoadLimits,
): LoadState {
  const total = time.total - before.time.total;
  if (total < TICKS_MIN) return before;
  const idlePercent = ((time.idle - before.time.idle) * 100) / total;
  const found = colourOf(idlePercent, limits);
  if (found === before.colour) return { time, colour: found, differsSinceSec: null };
  const differsSinceSec = before.differsSinceSec ?? atSec;
  const isLasting = (atSec - differsSinceSec) * 1000 >= limits.dampeningMs;
  return isLasting
    ? { time, colour: found, differsSinceSec: null }
    : { time, colour: before.colour, differsSinceSec };
}

function colourOf(idlePercent: number, { yellowLimit, redLimit }: LoadLimits): Colour {
  if (idlePercent < redLimit) return "red";
  return idlePercent < yellowLimit ? "yellow" : "green";
}
