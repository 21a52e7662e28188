/** The client of a drill. */

import { fetchPage } from "../../resource-agents/web-checks/page.ts";
import { type Answer, type Counted, closeGap, countAnswer, NOTHING_COUNTED } from "./count-gaps.ts";
import { interruptionOf, type ProbeSummary, renderChange } from "./render-probe.ts";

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
      entry.answer = answer;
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

/** The certificate is not checked: it may not list the address. */
async function askOnce(url: URL): Promise<Answer> {
  const startAt = performance.now();
  const page = await fetchPage(url, { timeoutMs: ANSWER_MAX_MS, wants: "status", headers: CLIENT });
  const times = { startAt, endAt: performance.now() };
  if (page.kind === "failed") return { ...times, problem: page.reason };
  return { ...times, problem: page.status < SERVER_ERROR ? null : `status ${page.status}` };
}
