/** Facts that the journal adds to those of the log, because the summary of a period needs them. */
import {
  type AgentState,
  countClients,
  describeStatus,
  findFaultAgeMs,
  isMoveUnderWay,
  isPartOff,
} from "../core/agent/index.ts";
import { isEventCode } from "../core/model/index.ts";
import { untilBeatMs } from "../shell/clock.ts";
import type { EventName, LogEvent } from "../shell/event-log.ts";
import type { FaultBoundary } from "../shell/fault-boundary.ts";
import type { Journal } from "../shell/journal.ts";

/** After a loss of power, at most this much of a quiet time is not recorded. */
const ALIVE_EVERY_MS = 60_000;
/** Time between two looks at this node's readiness: after an event, while it lacks it, and else. */
const LOOK_MS = { afterEvent: 1000, notReady: 5000, ready: 60_000 } as const;
/** Some clients have failed for about this long before the watch dates their fault. */
const UNNOTICED_MS = 2000;
/** A site with this rate does not lose two thirds of it by chance, for so short a time. */
const MISSED = { perMinute: 60, oneIn: 3, leastMs: 2000, mostMs: 60_000 } as const;
/** Events with which an outage can begin, and that have no counts of their own. */
const BEGINNINGS: readonly EventName[] = ["ringChanged", "paused", "transitionStarted"];
const OF_CLIENTS: readonly EventName[] = [
  "clientsUnserved",
  "clientsServed",
  "clientConditionChanged",
];

type Fields = LogEvent["fields"];

/** The sources of those facts. Both give undefined while their part does not run. */
export interface NoteSources {
  readonly state: () => AgentState | undefined;
  /** The running total of this host's good answers to clients. */
  readonly countServed: () => number | undefined;
}

/** Returns the function that keeps an event with its further facts. */
export function openNotes(journal: Journal, sources: NoteSources, boundary: FaultBoundary) {
  const ask = <Result>(query: (state: AgentState, now: number) => Result): Result | undefined => {
    const state = sources.state();
    if (state === undefined || isPartOff(state, "timeline")) return undefined;
    return boundary.run("timeline", () => query(state, Math.floor(performance.now())));
  };
  const clientFields = openClientFields(sources.countServed);
  const lookSoon = followReadiness(
    () => ask((state, now) => (isMoveUnderWay(state) ? undefined : isReady(state, now))),
    (found) => journal.note({ event: "standbyJudged", fields: { isReady: found } }),
  );
  return ({ event, fields }: LogEvent): void => {
    if (!isEventCode(event)) return;
    const more =
      event === "agentStarted"
        ? beginMarks(journal)
        : ask((state, now) => clientFields({ event, fields }, state, now));
    journal.note({ event, fields: { ...fields, ...more } });
    lookSoon();
  };
}

/** Begins to leave signs of life. Returns the age of the former agent's last one, as a field. */
function beginMarks(journal: Journal): Fields {
  const markLater = (): void => {
    setTimeout(() => {
      journal.markAlive();
      markLater();
    }, untilBeatMs(ALIVE_EVERY_MS)).unref();
  };
  markLater();
  const atWallMs = journal.readAlive();
  return atWallMs === null ? {} : { formerAliveMsAgo: Date.now() - atWallMs };
}

/**
 * Returns a function that gives the counts of clients for each event. `failedRequests` are the
 * errors since the last such event of an outage, so that their sum has each error once.
 */
function openClientFields(countServed: NoteSources["countServed"]) {
  /** The running total of errors at the last such event, and whether its outage goes on. */
  let last = { errors: 0, goesOn: false };
  let ring: RingCounts | null = null;
  return ({ event, fields }: Omit<LogEvent, "level">, state: AgentState, now: number): Fields => {
    // Another node may have logged the end.
    if (event === "dcChanged") last = { errors: 0, goesOn: false };
    if (!BEGINNINGS.includes(event) && !OF_CLIENTS.includes(event)) return {};
    const { answersLastMinute, errors, lastErrors } = countClients(state, now);
    if (BEGINNINGS.includes(event)) {
      const before = ring;
      if (event === "ringChanged") ring = { served: countServed() ?? 0, answersLastMinute, now };
      const isMissed =
        fields["reason"] === "joined" && before && ring && haveStayedAway(before, ring);
      return {
        ...(answersLastMinute > 0 && { answersLastMinute }),
        ...(isMissed && { missedClients: true }),
      };
    }
    const isPartial = fields["condition"] === "partial";
    const goesOn = isPartial || event === "clientsUnserved";
    const ownMax = last.goesOn ? Infinity : goesOn ? lastErrors.count : 0;
    const failedRequests = Math.min(errors - last.errors, ownMax);
    last = { errors, goesOn };
    const noticedMsAgo = Math.max(findFaultAgeMs(state, now), lastErrors.msAgo);
    return {
      ...(failedRequests > 0 && { failedRequests }),
      ...(isPartial && { failedMsAgo: noticedMsAgo + UNNOTICED_MS }),
    };
  };
}

/** The counts at the moment of a new ring. */
export interface RingCounts {
  readonly served: number;
  readonly answersLastMinute: number;
  readonly now: number;
}

/** True if this host has missed its steady clients. The watch needs about 15 s to say so. */
export function haveStayedAway(from: RingCounts, until: RingCounts): boolean {
  const [apartMs, served] = [until.now - from.now, until.served - from.served];
  const isTelling = apartMs >= MISSED.leastMs && apartMs <= MISSED.mostMs && served >= 0;
  const expected = (from.answersLastMinute * apartMs) / 60_000;
  return (
    isTelling && from.answersLastMinute >= MISSED.perMinute && MISSED.oneIn * served < expected
  );
}

/** True if the status says that this node has the service, or could take it over. */
function isReady(state: AgentState, now: number): boolean {
  const { readiness, localNode } = describeStatus(state, now);
  const own = readiness.find(({ node }) => node === localNode)?.state;
  return own === "ready" || own === "active";
}

/**
 * Calls `note` with the first result of `look`, and with each change. Undefined: ask again later.
 * Returns the function to call after each event.
 */
function followReadiness(look: () => boolean | undefined, note: (found: boolean) => void) {
  let noted: boolean | undefined;
  let timer: NodeJS.Timeout | undefined;
  let isSoon = false;
  const lookIn = (ms: number): void => {
    clearTimeout(timer);
    timer = setTimeout(() => {
      isSoon = false;
      const found = look();
      if (found !== undefined && found !== noted) note(found);
      noted = found ?? noted;
      lookIn(found === undefined ? LOOK_MS.afterEvent : found ? LOOK_MS.ready : LOOK_MS.notReady);
    }, untilBeatMs(ms)).unref();
  };
  return (): void => {
    if (!isSoon) lookIn(LOOK_MS.afterEvent);
    isSoon = true;
  };
}
