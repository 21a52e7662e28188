/** Waiting for the network, and for the kernel's table. */
import { type AddressTable, LateAnswerError } from "../../linux/kernel-addresses.ts";
import type { ResourceAgentContext, ResourceAgentResult } from "../contract.ts";
import type { Place } from "./place.ts";

// NetworkManager removes all addresses of an interface while it reactivates a connection. That is
// no failure of the resource: the interface counts as down until its network is back.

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

// A tool that answers late has not failed: an action is repeated until its own timeout.

const AGAIN_AFTER_MS = 200;
const OUTDATED = "not added: the cluster has changed while this operation waited";

/**
 * Calls `act` until it gets its answers; it must be safe to repeat. Rejects with the last late
 * answer when the time is over. A repetition adds no address once the reason for it may have gone:
 * the other node may have taken over during the stall.
 */
export async function untilAnswered(
  context: ResourceAgentContext,
  act: (context: ResourceAgentContext) => Promise<ResourceAgentResult>,
): Promise<ResourceAgentResult> {
  const { addresses } = context;
  const endsAt = performance.now() + context.timeoutMs;
  const rings = addresses.countRings?.();
  const hold: AddressTable["hold"] = async (request, options) => {
    const isOutdated = addresses.countRings?.() !== rings || context.isChangeWaiting?.() === true;
    return isOutdated ? OUTDATED : await addresses.hold(request, options);
  };
  // A probe only renews an address that is here.
  const again = context.isProbe ? context : { ...context, addresses: { ...addresses, hold } };
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await act(isFirst ? context : again);
    } catch (error) {
      if (!(error instanceof LateAnswerError)) throw error;
      if (isFirst) context.log(`${error.message}; trying again until the timeout`);
      await context.wait(AGAIN_AFTER_MS);
      if (context.signal.aborted || performance.now() + AGAIN_AFTER_MS >= endsAt) throw error;
    }
  }
}
