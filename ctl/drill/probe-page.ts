/** Requests a page until it is told to stop, and sums up the interruptions. */
import { askAgainAndAgain } from "./ask-page.ts";
import { closeGap } from "./count-gaps.ts";
import { interruptionOf, type ProbeSummary, renderChange } from "./render-probe.ts";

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
  const page = askAgainAndAgain({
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
