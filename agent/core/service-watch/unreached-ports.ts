/**
 * Servers that no client has ever reached, although clients try. A firewall that was never opened
 * looks the same on both hosts and has no better past, so no comparison of probes can find it.
 *
 *   untried ──SYNs keep coming, and none is answered──▶ unreached
 *   untried, unreached ──one client gets through──▶ reached, for good
 */
import { groupBy, type Instant } from "../../../base/index.ts";
import type { ResourceId, UnreachedPort } from "../model/index.ts";
import type { PortMeter } from "./client-meters.ts";
import type { ProbeContext } from "./plan-probes.ts";
import type { ProbeResults } from "./server-parts.ts";
import { MISSING, OUTAGE, WINDOW } from "./thresholds.ts";
import { find, type Traffic } from "./traffic.ts";

/** What is known of the ways to the servers. */
export interface Reach {
  /** Servers that a real client has reached on either host. */
  readonly reached: readonly ResourceId[];
  readonly unreached: readonly UnreachedPort[];
  /** Until then the kernel counts SYNs, at a slow pace. */
  readonly countUntilAt: Instant;
}

/** No client was seen yet. */
export const NOTHING_REACHED: Reach = { reached: [], unreached: [], countUntilAt: 0 };

interface Evidence {
  readonly context: ProbeContext;
  /** Null: this host has no address. */
  readonly traffic: Traffic | null;
  readonly results: Iterable<ProbeResults>;
}

/** The same after one more interval. It is the same object once all servers have been reached. */
export function followReach(before: Reach, evidence: Evidence, now: Instant): Reach {
  const { context, traffic } = evidence;
  const open = context.known.filter(({ resource }) => !before.reached.includes(resource));
  if (open.length + before.unreached.length === 0) return before;
  const results = [...evidence.results];
  const reached = [...before.reached];
  const unreached: UnreachedPort[] = [];
  let { countUntilAt } = before;
  for (const { resource, logs = [] } of open) {
    const own = results.filter(({ probe }) => probe.subject.resource === resource);
    const ports = listPorts(traffic, own);
    const answers = traffic && find(traffic.watched, resource, null)?.meter.intervals.length;
    const ways = own.filter(({ probe }) => probe.means.kind === "way");
    const isOpen = ways.some(({ goodAt }) => goodAt !== null);
    // Counters also count this host's monitors, which no firewall keeps out.
    const isProven =
      ports.some(({ answered }) => answered > 0) || (answers && (logs.length > 0 || isOpen));
    if (isProven || context.peerReached?.includes(resource)) {
      reached.push(resource);
      continue;
    }
    const isClosed = ways.length > 0 && ways.every(({ failures }) => failures > 0);
    if (traffic === null || (answers && !isClosed)) continue;
    const tried = ports.filter((one) => now - (one.open?.toAt ?? -Infinity) < WINDOW.pastMs);
    const hasDropped = traffic.drops.meter.intervals.at(-1)?.at === now;
    if (tried.length > 0 || (isClosed && hasDropped)) countUntilAt = now + WINDOW.sparseMs * 2;
    const kept = before.unreached.filter(
      (one) =>
        one.resource === resource &&
        (isClosed || ways.some(({ told }) => told === null) || tried.length > 0) &&
        own.some(({ probe }) => probe.subject.port === one.port),
    );
    const found = tried.filter(isTriedInVain).map(({ port }) => port);
    const all = new Set([...kept.map(({ port }) => port), ...found]);
    unreached.push(...[...all].map((port) => ({ resource, port })));
  }
  return { reached, unreached, countUntilAt };
}

/**
 * The servers at whose first port SYNs get no answer, while no client gets through at any port.
 * This finds a firewall that was closed at night, when no client could be missed. `sinceAt`: the
 * first such SYN. `isProven`: they come from clients that were served before.
 */
export function listShutOut(traffic: Traffic, results: Iterable<ProbeResults>, now: Instant) {
  const mayBeClients = (one: PortMeter) =>
    one.areMany || one.areRetrying || one.isAnyKnown || one.wereServed;
  if (!traffic.ports.some(mayBeClients)) return [];
  const all = [...results].filter(({ probe }) => probe.means.kind === "clients");
  return [...groupBy(all, ({ probe }) => probe.subject.resource)].flatMap(([resource, own]) => {
    const ports = listPorts(traffic, own);
    // Later ports may be those for administrators.
    const { port = 0, open = null, wereServed = false } = ports[0] ?? {};
    if (resource === "" || open === null || now - open.toAt >= WINDOW.sparseMs) return [];
    // Streams and uploads from before go on, so only a new connection speaks against a proof.
    const servedAts = ports.map(({ servedAt, heardAt }) => (wereServed ? servedAt : heardAt));
    if (servedAts.some((at) => (at ?? 0) > open.fromAt)) return [];
    const isLong = open.toAt - open.fromAt >= OUTAGE.idleAfterMs;
    return { resource, port, sinceAt: open.fromAt, isLong, isProven: wereServed };
  });
}

/** The kernel's counts for the ports of one server. */
function listPorts(traffic: Traffic | null, own: readonly ProbeResults[]): readonly PortMeter[] {
  return (traffic?.ports ?? []).filter(({ ip, port }) =>
    own.some(({ probe: { subject } }) => subject.name === ip && subject.port === port),
  );
}

/** One scan is over sooner, and a banned client is not the only one. */
function isTriedInVain({ open, areBanned }: PortMeter): boolean {
  if (open === null || areBanned === true) return false;
  return open.count >= MISSING.answers && open.toAt - open.fromAt >= OUTAGE.idleAfterMs;
}
