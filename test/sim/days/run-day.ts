// Plays and judges one day.

import { isWithin } from "./compose-site.ts";
import { describeDay } from "./describe-day.ts";
import { type Breach, findTotalOutage, listBreaches } from "./judge-day.ts";
import { type DayOrder, type PlayedDay, playDay } from "./play-day.ts";

/** The result of a day, in a form that can be counted, and compared with another commit's. */
export interface DayReport {
  readonly seed: number;
  readonly description: string;
  readonly breaches: readonly Breach[];
  readonly moves: number;
  /** True if a move has ended its fault for the clients. */
  readonly isCured: boolean;
  /** True if the status has said during its fault that clients fail, or may. */
  readonly hasAlarm: boolean;
  readonly hasTotalOutage: boolean;
  /** The requests of visitors that failed, and the requests that the watch has sent. */
  readonly failedRequests: number;
  readonly watchRequests: number;
}

/**
 * The first rule that the day breaks, with its site; null: it keeps all. With `wantsReport` it is
 * the report as JSON, because the worker of every release passes on one line of text.
 */
export function runDay(order: DayOrder): string | null {
  const report = reportDay(order);
  if (order.wantsReport) return JSON.stringify(report);
  const [breach] = report.breaches;
  return breach === undefined ? null : `${breach.problem} [${report.description}]`;
}

export function reportDay(order: DayOrder): DayReport {
  const day = playDay(order);
  const { seed, world, notices } = day;
  return {
    seed,
    description: describeDay(day),
    breaches: listBreaches(day),
    moves: notices.filter(({ kind }) => kind === "move").length,
    isCured: isCured(day),
    hasAlarm: hasAlarm(day),
    hasTotalOutage: findTotalOutage(day) !== null,
    failedRequests: world.outcomes.filter(({ ok }) => !ok).length,
    watchRequests: world.ledger.watchRequests.length,
  };
}

function hasAlarm({ world: { fault }, looks }: PlayedDay): boolean {
  const during = looks.filter(({ at }) => fault !== null && isWithin(fault.span, at));
  return during.some(({ claim }) => claim === "outage" || claim === "warning");
}

/** The address has left the one bad host, and no visitor that came after it has failed. */
function isCured({ world: { fault, outcomes }, notices }: PlayedDay): boolean {
  if (fault === null || fault.isOfBoth) return false;
  const moves = notices.filter(({ kind, at }) => kind === "move" && isWithin(fault.span, at));
  const [move, hasLeft] = [moves.at(-1), moves.length % 2 === 1];
  return move !== undefined && hasLeft && outcomes.every(({ at, ok }) => ok || at <= move.at);
}
