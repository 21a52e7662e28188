// Plays and judges one day.

import { describeDay, judgeDay } from "./judge-day.ts";
import { type DayOrder, playDay } from "./play-day.ts";

/** The first rule that the day breaks, with its site; null: it keeps all. */
export function runDay(order: DayOrder): string | null {
  const day = playDay(order);
  const [problem] = judgeDay(day);
  return problem === undefined ? null : `${problem} [${describeDay(day)}]`;
}
