/**
 * NetworkManager removes all addresses of an interface while it reactivates a connection. That is
 * no failure of the resource: the interface counts as down until its network is back.
 */

import type { ResourceAgentContext } from "../contract.ts";
import type { Place } from "./place.ts";

/**
 * Longest wait for the network. Longer than a token timeout, so that a node that has lost its peer
 * too releases the address first. With a second link it is the outage before a failure is reported.
 */
const GAP_MAX_MS = 5000;
const LOOK_AGAIN_MS = 50;

/** By address: when the wait for its network ends. Monitor and repair share one wait. */
const gapsEndAt = new Map<string, number>();

/** Looks until the address has a place again, or the wait is over. Returns the last look. */
export async function awaitNetwork<Look extends { readonly place: Place }>(
  context: ResourceAgentContext,
  { ip, first, look }: { readonly ip: string; readonly first: Look; look(): Promise<Look> },
): Promise<Look> {
  let last = first;
  const endsAt =
    gapsEndAt.get(ip) ?? performance.now() + Math.min(GAP_MAX_MS, context.timeoutMs / 2);
  const isWaiting = (): boolean =>
    last.place.kind !== "place" && !context.signal.aborted && performance.now() < endsAt;
  if (context.isSupervised && isWaiting()) {
    gapsEndAt.set(ip, endsAt);
    context.addresses.noteCutOff?.(ip, true);
    try {
      while (isWaiting()) {
        await context.wait(LOOK_AGAIN_MS);
        last = await look();
      }
    } finally {
      context.addresses.noteCutOff?.(ip, false);
    }
  }
  if (last.place.kind === "place") gapsEndAt.delete(ip);
  return last;
}
