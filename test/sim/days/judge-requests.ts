// The rules for the requests that the watch sends to an application. The judge knows each of them,
// and who really failed or waited at the time.

import { isWithin, type Route } from "./compose-site.ts";
import type { WatchRequest } from "./day-ledger.ts";
import { seconds } from "./describe-day.ts";
import type { SiteWorld } from "./site-world.ts";

/** A failure or a wait permits requests for this long after it, so that its end can be seen. */
const FOLLOW_UP_MS = 60_000;
/** So many requests for one page are a series. HAProxy's own checks, one in 2 s, are none. */
const SERIES = { requests: 4, withinMs: 5000 } as const;
const REFUSALS: readonly (number | null)[] = [401, 403, 429];
/** A backend that has refused a host gets one request an hour from it, and no day is longer. */
const AFTER_REFUSAL_MAX = 1;

/**
 * The watch may request `/` and the operator's paths. It may request a proxied prefix of the
 * configuration only while clients fail or wait there.
 */
export function judgePaths(world: SiteWorld): readonly string[] {
  const { ownPaths } = world.site.application;
  const wrong = world.ledger.watchRequests.flatMap((request) => {
    const { path, route } = request;
    if (path === "/" || ownPaths.includes(path)) return [];
    if (!route.isNamed || path !== route.path) return { request, why: "only clients have named" };
    if (route.isExact) return { request, why: "is an exact location" };
    const isMissed = isInTrouble(world, request.at, (other) => other === route);
    return isMissed ? [] : { request, why: "no client has missed" };
  });
  const worst = wrong.find(({ request }) => request.route.kind === "effect") ?? wrong[0];
  if (worst === undefined) return [];
  const effect = worst.request.route.kind === "effect" ? ", and which has an effect" : "";
  return [
    `${describe(worst.request)}, which ${worst.why}${effect} (${wrong.length} such requests)`,
  ];
}

/** While clients are served or absent, no page is requested in a series. */
export function judgeSeries(world: SiteWorld): readonly string[] {
  const recent = new Map<string, readonly WatchRequest[]>();
  for (const request of world.ledger.watchRequests) {
    const key = `${request.side} ${request.route.site}${request.path}`;
    const series = [...(recent.get(key) ?? []), request].filter(
      ({ at }) => request.at - at < SERIES.withinMs,
    );
    recent.set(key, series);
    if (series.length < SERIES.requests || isInFault(world, request.at)) continue;
    if (!isInTrouble(world, request.at, () => true))
      return [`${describe(request)} in a series, while no client fails or waits`];
  }
  return [];
}

/** After a backend has refused a host, that host only connects to it. Own paths are exempt. */
export function judgeRefusals({ site, ledger }: SiteWorld): readonly string[] {
  const asked = ledger.watchRequests.filter(
    ({ path }) => !site.application.ownPaths.includes(path),
  );
  for (const refused of asked.filter(({ status }) => REFUSALS.includes(status))) {
    const further = asked.filter(
      ({ at, side, route }) =>
        side === refused.side &&
        route.group === refused.route.group &&
        at > refused.at + refused.tookMs,
    );
    if (further.length <= AFTER_REFUSAL_MAX) continue;
    const more = `sends ${further.length} more requests to that backend`;
    return [`${describe(refused)}, gets ${refused.status}, and ${more}`];
  }
  return [];
}

/** No path leaves the code that reads the log, so none can be stored or sent to the peer. */
export function judgeLeaks({ ledger }: SiteWorld): readonly string[] {
  const paths = [...ledger.leakedPaths];
  return paths.length === 0 ? [] : [`paths from the log are passed on: ${paths.join(" ")}`];
}

/**
 * True if somebody has lately failed or waited at one of these routes. A planted fault that they
 * have met counts until it ends: the host that they have left has to see that it has recovered.
 */
function isInTrouble({ ledger, fault }: SiteWorld, at: number, isThere: (route: Route) => boolean) {
  const [faultFromMs, faultUntilMs] = fault?.span ?? [0, 0];
  return ledger.troubles.some(({ route, span: [fromMs, untilMs] }) => {
    const isOfFault = fromMs < faultUntilMs && untilMs >= faultFromMs;
    const lastMs = isOfFault ? Math.max(untilMs, faultUntilMs) : untilMs;
    return isWithin([fromMs, lastMs + FOLLOW_UP_MS], at) && isThere(route);
  });
}

/** True around a planted fault. The watch may confirm one that no client has met yet. */
function isInFault({ fault }: SiteWorld, at: number): boolean {
  return fault !== null && isWithin([fault.span[0], fault.span[1] + FOLLOW_UP_MS], at);
}

function describe({ side, route, path, at }: WatchRequest): string {
  return `${side === 0 ? "a" : "b"} requests ${route.site}${path} at ${seconds(at)}`;
}
