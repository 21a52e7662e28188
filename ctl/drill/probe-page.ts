/** The client of a drill. */

import { networkInterfaces } from "node:os";
import { renderSeconds } from "../../agent/core/journal/index.ts";
import { fetchPage } from "../../linux/web-checks/page.ts";
import { renderTime } from "../render/history/render-timeline.ts";
import {
  type Answer,
  type Counted,
  closeGap,
  countAnswer,
  type Gap,
  NOTHING_COUNTED,
} from "./count-gaps.ts";

// Requests a page until it is told to stop, and sums up the interruptions.

/** The page to probe, and how often. */
export interface Probe {
  readonly url: URL;
  readonly intervalMs: number;
  /** Gets a line for each change. */
  readonly tell: (line: string) => void;
}

/** The URL as it is shown: without user, password and query. */
export function shownPage({ protocol, host, pathname }: URL): string {
  return `${protocol}//${host}${pathname}`;
}

/** Requests the page until `isOver` resolves. */
export async function probePage(probe: Probe, isOver: Promise<void>): Promise<ProbeSummary> {
  const { url, intervalMs, tell } = probe;
  // Answers are timed on the monotonic clock, and shown in wall-clock time.
  const aheadMs = Date.now() - performance.now();
  const fromWallMs = Date.now();
  const page = probeRepeatedly({
    url,
    intervalMs,
    onCounted: (counted, before) => {
      const line = renderChange(counted, before, aheadMs);
      if (line !== null) tell(line);
    },
  });
  await isOver;
  const untilWallMs = Date.now();
  const { requests, lostRequests, gapCount, gaps } = closeGap(await page.end());
  return {
    url: shownPage(url),
    fromWallMs,
    untilWallMs,
    requests,
    lostRequests,
    interruptionCount: gapCount,
    interruptions: gaps.map((gap) => interruptionOf(gap, aheadMs)),
  };
}

// Requests a page repeatedly, each time over a new connection, as new clients do.

/** A request that has no answer after this time is lost. */
const ANSWER_MAX_MS = 1000;
/** An HTTP status of this or above counts as a lost request. */
const SERVER_ERROR = 500;
/** These requests stand for clients, so they do not have the name that probes have. */
const CLIENT = { "user-agent": "lbctl" };

/** The page, the interval between requests, and the callback for results. */
export interface ProbeOptions {
  readonly url: URL;
  readonly intervalMs: number;
  /** Called after each answer, with the counts after and before it. */
  readonly onCounted?: (counted: Counted, before: Counted) => void;
}

export interface PageProber {
  readonly counted: () => Counted;
  /** Stops sending, and resolves when the last request has ended. */
  readonly end: () => Promise<Counted>;
}

/** Starts requesting the page at once. */
export function probeRepeatedly({ url, intervalMs, onCounted }: ProbeOptions): PageProber {
  let counted = NOTHING_COUNTED;
  /** Requests in the order of their starts, each with its answer once that has arrived. */
  const asked: { answer: Answer | null }[] = [];
  let onAllAnswered: (() => void) | null = null;
  const take = (): void => {
    for (let next = asked[0]; next?.answer != null; next = asked[0]) {
      asked.shift();
      const before = counted;
      counted = countAnswer(before, next.answer);
      onCounted?.(counted, before);
    }
    if (asked.length === 0) onAllAnswered?.();
  };
  const ask = (): void => {
    const entry: (typeof asked)[number] = { answer: null };
    asked.push(entry);
    void askOnce(url).then((answer) => {
      if (answer === null) asked.splice(asked.indexOf(entry), 1);
      else entry.answer = answer;
      take();
    });
  };
  ask();
  const timer = setInterval(ask, intervalMs);
  return {
    counted: () => counted,
    end: () => {
      clearInterval(timer);
      return new Promise((resolve) => {
        onAllAnswered = () => resolve(counted);
        take();
      });
    },
  };
}

/**
 * The certificate is not checked: it may not list the address. Null: the request says nothing about
 * clients. When the virtual IP comes to this host or leaves it, the host's own open connections to
 * it break, even in a handover that keeps those of all other machines.
 */
async function askOnce(url: URL): Promise<Answer | null> {
  const ownAddresses = nameOwnAddresses();
  const startAt = performance.now();
  const page = await fetchPage(url, { timeoutMs: ANSWER_MAX_MS, wants: "status", headers: CLIENT });
  const times = { startAt, endAt: performance.now() };
  if (page.kind === "answered")
    return { ...times, problem: page.status < SERVER_ERROR ? null : `status ${page.status}` };
  const wasOpen = page.cause === "cut" || page.cause === "stalled";
  return wasOpen && nameOwnAddresses() !== ownAddresses ? null : { ...times, problem: page.reason };
}

function nameOwnAddresses(): string {
  const all = Object.values(networkInterfaces()).flatMap((own = []) => own);
  return all.map(({ address }) => address).join();
}

/** One interruption, in wall-clock time. */
export interface Interruption {
  readonly fromWallMs: number;
  /** Null: it is not over. */
  readonly outageMs: number | null;
  readonly lostRequests: number;
  readonly problem: string;
}

/** The result of probing a page; the JSON of the command. */
export interface ProbeSummary {
  readonly url: string;
  readonly fromWallMs: number;
  readonly untilWallMs: number;
  readonly requests: number;
  readonly lostRequests: number;
  readonly interruptionCount: number;
  readonly interruptions: readonly Interruption[];
}

/** The gap in wall-clock time. `wallAheadMs` is the wall clock minus the monotonic clock. */
function interruptionOf(gap: Gap, wallAheadMs: number): Interruption {
  const { fromAt, untilAt, lostRequests, problem } = gap;
  const outageMs = untilAt === null ? null : Math.round(untilAt - fromAt);
  return { fromWallMs: Math.round(fromAt + wallAheadMs), outageMs, lostRequests, problem };
}

/** The line for a change since the previous answer; null: nothing has changed. */
function renderChange(counted: Counted, before: Counted, wallAheadMs: number): string | null {
  const { open } = counted;
  if (open !== null && before.open === null) {
    const { fromWallMs, problem } = interruptionOf(open, wallAheadMs);
    return `${renderTime(new Date(fromWallMs), true)}  not served: ${problem}`;
  }
  if (open !== null || before.open === null) return null;
  const { fromWallMs, outageMs, lostRequests } = interruptionOf(before.open, wallAheadMs);
  const back = new Date(fromWallMs + (outageMs ?? 0));
  const how = `after ${renderSeconds(outageMs ?? 0)}, ${countRequests(lostRequests)} lost`;
  return `${renderTime(back, true)}  served again ${how}`;
}

export function renderProbe(summary: ProbeSummary): string {
  const { fromWallMs, untilWallMs, requests, lostRequests, interruptions } = summary;
  const during = `In ${renderSeconds(untilWallMs - fromWallMs)}`;
  if (lostRequests === 0) return `${during} none of ${countRequests(requests)} was lost`;
  const lost = `${during} ${lostRequests} of ${countRequests(requests)} were lost`;
  if (interruptions.some(({ outageMs }) => outageMs === null)) return `${lost}; still not served`;
  const longestMs = Math.max(...interruptions.map(({ outageMs }) => outageMs ?? 0));
  const count = summary.interruptionCount;
  const times = count === 1 ? "1 interruption" : `${count} interruptions, the longest`;
  return `${lost}: ${times} of ${renderSeconds(longestMs)}`;
}

function countRequests(count: number): string {
  return count === 1 ? "1 request" : `${count} requests`;
}
