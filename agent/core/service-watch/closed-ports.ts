/**
 * Ports of servers that were deleted, or run on neither host. Clients that still come there look
 * like those of an unknown program behind a firewall, and no move would help them.
 */
import type { Instant } from "../../../base/index.ts";
import type { PortMeter } from "./client-meters.ts";
import { type ProbeContext, SUBJECTS_MAX } from "./plan-probes.ts";

/** The old server may still answer for this long. */
const ENDED_AFTER_MS = 10_000;

/** A port, and the time at which its server was found gone. */
export interface ClosedPort {
  readonly port: number;
  readonly at: Instant;
}

/** The closed ports after a change of the cluster. */
export function followServers(
  closed: readonly ClosedPort[],
  contexts: { readonly before: ProbeContext | null; readonly next: ProbeContext },
  now: Instant,
): readonly ClosedPort[] {
  const open = listOpen(contexts.next);
  const fresh = [...listOpen(contexts.before)].map((port) => ({ port, at: now }));
  return [...closed, ...fresh].filter(({ port }) => !open.has(port)).slice(-SUBJECTS_MAX);
}

/** Leaves out the ports at which another program has begun to serve, by two readings. */
export function withoutReopened(
  closed: readonly ClosedPort[],
  { before, next }: Readonly<Record<"before" | "next", readonly PortMeter[]>>,
): readonly ClosedPort[] {
  // A first reading may still count the answers of the old server.
  const answering = next.filter(({ ip, port, answered }) =>
    before.some((one) => one.ip === ip && one.port === port && one.answered < answered),
  );
  return closed.filter(({ port, at }) =>
    answering.every((one) => one.port !== port || (one.servedAt ?? at) < at + ENDED_AFTER_MS),
  );
}

function listOpen(context: ProbeContext | null): ReadonlySet<number> {
  const { known = [], servers = [] } = context ?? {};
  const running = known.filter(({ resource }) =>
    servers.some((one) => one.resource === resource && (one.runsHere || one.runsThere)),
  );
  return new Set(running.flatMap(({ listeners }) => listeners.map(({ port }) => port)));
}
