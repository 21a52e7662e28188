/**
 * Tells from the kernel's counts whether clients use a port. A scanner connects once or twice, and
 * clients keep exchanging data.
 */
import type { Instant } from "../../../base/index.ts";

/** A port is in use after data in `readings` readings, if there were also `many` of either. */
const USE = { readings: 3, many: 10 } as const;
const WINDOW = { ms: 1_800_000, readings: 100 } as const;
/** A port stays in use through a night without clients. */
const REMEMBERED_MS = 86_400_000;
/** Fewer replies say nothing about shares. */
const REPLIES_LEAST = 20;

/** The counts of one address and port since the last reading. The last two are packets of data. */
export interface PortCounts {
  readonly place: string;
  readonly connections: number;
  readonly requests: number;
  readonly replies: number;
}

interface Reading {
  readonly at: Instant;
  /** Only the places that have exchanged data. */
  readonly counts: readonly PortCounts[];
}

/** What is known of the clients at the places that the peer lacks. */
export interface PortUse {
  readonly readings: readonly Reading[];
  /** The last time at which each was seen in use. */
  readonly usedAt: ReadonlyMap<string, Instant>;
  /** True if those in use have most of the traffic. */
  readonly haveMostClients: boolean;
  /** True if the last reading had data at one that is not in use yet. */
  readonly isUndecided: boolean;
}

/** The state before the first reading. */
export const NO_PORT_USE: PortUse = {
  readings: [],
  usedAt: new Map(),
  haveMostClients: false,
  isUndecided: false,
};

/** Adds a reading of all ports, which may be empty. `lacking`: the places that the peer lacks. */
export function followPortUse(
  before: PortUse,
  {
    counts,
    lacking,
  }: { readonly counts: readonly PortCounts[]; readonly lacking: readonly string[] },
  now: Instant,
): PortUse {
  if (lacking.length === 0) return NO_PORT_USE;
  const busy = counts.filter(({ requests, replies }) => requests > 0 && replies > 0);
  const readings = [...before.readings, ...(busy.length > 0 ? [{ at: now, counts: busy }] : [])]
    .filter(({ at }) => now - at < WINDOW.ms)
    .slice(-WINDOW.readings);
  const all = readings.flatMap((one) => one.counts);
  const isBusy = (place: string): boolean => busy.some((one) => one.place === place);
  const usedAt = new Map(
    lacking.flatMap((place) => {
      const isSeen = isBusy(place) && isSteady(all.filter((one) => one.place === place));
      const at = isSeen ? now : before.usedAt.get(place);
      return at !== undefined && now - at < REMEMBERED_MS ? [[place, at] as const] : [];
    }),
  );
  return {
    readings,
    usedAt,
    haveMostClients: usedAt.size > 0 && haveMost(all, usedAt, before.haveMostClients),
    isUndecided: lacking.some((place) => isBusy(place) && !usedAt.has(place)),
  };
}

function isSteady(readings: readonly PortCounts[]): boolean {
  const { length } = readings;
  return length >= USE.readings && Math.max(length, sum(readings, "connections")) >= USE.many;
}

/** More than half of the replies to begin with, and a quarter to go on, so that it cannot flap. */
function haveMost(all: readonly PortCounts[], used: PortUse["usedAt"], hadMost: boolean): boolean {
  if (sum(all, "replies") < REPLIES_LEAST) return hadMost;
  const own = all.filter(({ place }) => used.has(place));
  const others = all.filter(({ place }) => !used.has(place));
  // One large transfer has many replies, and is still one client.
  const areFew = sum(others, "connections") > 3 * sum(own, "connections") + USE.many;
  return !areFew && (hadMost ? 3 : 1) * sum(own, "replies") > sum(others, "replies");
}

function sum(all: readonly PortCounts[], kind: "connections" | "replies"): number {
  return all.reduce((total, one) => total + one[kind], 0);
}
