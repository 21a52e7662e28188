/**
 * Clients are evidence by themselves. If nearly all proxied requests of a server fail for a while,
 * that is worth a warning even if all probes pass: they have no login, and no URL with an id.
 * Nothing moves, because nothing shows that the other host would do better.
 */
import type { Instant } from "../../../base/index.ts";
import type { ResourceId } from "../model/index.ts";
import { FAILING_CLIENTS, MISSING, SHARE } from "./thresholds.ts";
import type { ProxiedRequests, TrafficSample } from "./traffic.ts";

/** The length of the last window, after which an interval is forgotten. */
const KEPT_MS = 60_000;
/** The counts in a warning are renewed this often. */
const RENEWED_MS = 10_000;
/** Cancelled requests beside this many seconds of successes are normal for their part. */
const CALM_MS = 10_000;
/** A part's past is halved at this many requests, so that it follows the site. */
const PAST_MAX = 2000;
const NONE: ProxiedRequests = { good: 0, errors: 0, cancelled: 0 };

/** The counts behind a warning. */
export interface FailedRequests {
  readonly failed: number;
  readonly good: number;
  readonly seconds: number;
  readonly countedAt: Instant;
}

/** The recent proxied requests of one server. */
export interface ProxiedHistory {
  readonly resource: ResourceId;
  readonly intervals: readonly (ProxiedRequests & { readonly at: Instant })[];
  /** By part: the requests that have finished, and those that were cancelled while all was well. */
  readonly pasts: ReadonlyMap<string, Pick<ProxiedRequests, "good" | "cancelled">>;
  /** Null: the server's clients do not fail. */
  readonly warning: FailedRequests | null;
}

/** The history of a server after one more interval; `known` undefined: the first. */
export function addProxied(
  known: ProxiedHistory | undefined,
  { resource, parts }: TrafficSample["servers"][number],
  now: Instant,
): ProxiedHistory {
  const earlier = (known?.intervals ?? []).filter(({ at }) => now - at < KEPT_MS);
  const calm = sum(earlier.filter(({ at }) => now - at < CALM_MS));
  const pasts = new Map(known?.pasts);
  const counted = parts.map(({ name, proxied = NONE }): ProxiedRequests => {
    const past = pasts.get(name) ?? { good: 0, cancelled: 0 };
    const isCalm = calm.good > calm.cancelled;
    const good = past.good + proxied.good;
    const cancelled = past.cancelled + (isCalm ? proxied.cancelled : 0);
    const divisor = good + cancelled > PAST_MAX ? 2 : 1;
    pasts.set(name, {
      good: Math.ceil(good / divisor),
      cancelled: Math.floor(cancelled / divisor),
    });
    const usuallyFinish = past.good >= MISSING.answers && past.good > 2 * past.cancelled;
    return { ...proxied, cancelled: usuallyFinish ? proxied.cancelled : 0 };
  });
  const fresh = sum(counted);
  const isEmpty = fresh.good + fresh.redirected + fresh.errors + fresh.cancelled === 0;
  const intervals = isEmpty ? earlier : [...earlier, { ...fresh, at: now }];
  const [before, found] = [known?.warning, findFailure(intervals, now)];
  const isCurrent = found && before && now - before.countedAt < RENEWED_MS;
  return { resource, intervals, pasts, warning: isCurrent ? before : found };
}

function findFailure(intervals: ProxiedHistory["intervals"], now: Instant): FailedRequests | null {
  for (const { ms, failed: least, hasCancelled } of FAILING_CLIENTS.windows) {
    const failedOf = (one: ProxiedRequests) => one.errors + (hasCancelled ? one.cancelled : 0);
    const recent = intervals.filter(({ at }) => now - at < ms);
    const total = sum(recent);
    const [failed, good] = [failedOf(total), total.good + total.redirected];
    if (failed < least || FAILING_CLIENTS.timesGood * total.good >= failed) continue;
    // Redirects to a login or to HTTPS go on in an outage, so they excuse only a small share.
    if (100 * failed < SHARE.large * (failed + good)) continue;
    const times = recent.flatMap((one) => (failedOf(one) > 0 ? one.at : []));
    const isSpread =
      times.length >= FAILING_CLIENTS.moments &&
      (times.at(-1) ?? 0) - (times[0] ?? 0) >= FAILING_CLIENTS.overMs;
    if (isSpread) return { failed, good, seconds: ms / 1000, countedAt: now };
  }
  return null;
}

function sum(all: readonly ProxiedRequests[]) {
  const total = { good: 0, redirected: 0, errors: 0, cancelled: 0 };
  for (const { good, redirected = 0, errors, cancelled } of all) {
    total.good += good;
    total.redirected += redirected;
    total.errors += errors;
    total.cancelled += cancelled;
  }
  return total;
}
