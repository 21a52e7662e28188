/**
 * Decides whether the timeout of a page is a failure. Long polls and slow reports time out on a
 * healthy site, and a log has no durations. So a timeout counts only in these cases:
 *
 * - The operator has named the path.
 * - It is the root of a site, and has answered promptly before.
 * - The other host answers the same request while this one waits.
 * - The server finishes no request, and several of its proxied prefixes wait.
 */
import type { Instant } from "../../../base/index.ts";
import type { ProbeContext } from "./plan-probes.ts";
import type { Prober, Turn } from "./prober-state.ts";
import { PASSING, TIMEOUT } from "./thresholds.ts";
import { find, judge } from "./traffic.ts";

/**
 * True for a page whose timeout proves nothing. `isOfBody`: only its body is late, which counts
 * below the root only if the other host gets that body.
 */
export function mayWait(prober: Prober, page: Turn, isOfBody = false): boolean {
  const { context } = prober;
  const { key, means } = page.probe;
  if (means.kind !== "page" || context === null || means.isChosen) return false;
  const worksThere = context.peerPages?.[key] === "works";
  if (isOfBody && means.path !== "/") return !worksThere;
  // The other host may be quick for a bad reason, such as an error page.
  if (isSlow(page)) return true;
  const failsOnlyHere = page.failures > 0 && worksThere;
  return !(isExpectedAtOnce(prober, page) || failsOnlyHere || context.peerPrompt?.includes(key));
}

/** True if this host has reason to expect a prompt answer. The other host then expects one too. */
export function isExpectedAtOnce(prober: Prober, page: Turn): boolean {
  const { means } = page.probe;
  if (means.kind !== "page") return false;
  if (means.path === "/" && page.usualMs !== null) return !isSlow(page);
  return isWaiting(page) && isWholeServerWaiting(prober, page.probe.subject.resource);
}

function isSlow({ usualMs }: Turn): boolean {
  return 2 * (usualMs ?? 0) >= TIMEOUT.pageMs;
}

/** True if the last request for a page was accepted, and has got no answer. */
export function isWaiting({ hasWaited, bad }: Turn): boolean {
  return hasWaited || bad?.outcome === "stalled" || bad?.outcome === "waiting";
}

/** One prefix may be a long poll. A proxied root that answers shows that the application works. */
function isWholeServerWaiting({ traffic, turns }: Prober, resource: string): boolean {
  if (traffic === null || judge(find(traffic.watched, resource, null)) === "served") return false;
  const proxied = [...turns.values()].flatMap((turn) => {
    const { subject, means } = turn.probe;
    const isProxied = subject.resource === resource && means.kind === "page" && means.group;
    return isProxied ? { turn, path: means.path } : [];
  });
  const waiting = new Set(proxied.flatMap(({ turn, path }) => (isWaiting(turn) ? path : [])));
  return (
    waiting.size > 1 &&
    proxied.every(({ turn, path }) => waiting.has(path) || turn.usualMs === null)
  );
}

/**
 * True if the other host has answered a request for a page while this host's request was waiting.
 * The message that ends a long poll would have ended both.
 */
export function passesThere(context: ProbeContext | null, { probe }: Turn): boolean {
  return context?.peerPassing?.includes(probe.key) === true;
}

/** The other side of `passesThere`. */
export function passesHere(context: ProbeContext | null, page: Turn, now: Instant): boolean {
  const there = context?.peerPages?.[page.probe.key] ?? "works";
  return there !== "works" && now - page.passedAt < PASSING.forMs;
}

/** True if a page waits on one host only, so that the two have to request it at the same time. */
export function isToBeCompared(context: ProbeContext | null, page: Turn, now: Instant): boolean {
  const { probe, hasWaited, failures, usualMs, askedAt } = page;
  if (now - askedAt < PASSING.ms) return false;
  if (hasWaited) return passesThere(context, page);
  const isQuickHere = failures === 0 && (usualMs ?? Infinity) < PASSING.ms;
  return isQuickHere && context?.peerPages?.[probe.key] === "wanted";
}
