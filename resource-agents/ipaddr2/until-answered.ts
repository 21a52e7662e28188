/** A tool that answers late has not failed: an action is repeated until its own timeout. */

import {
  type AddressTable,
  LateAnswerError,
  type ResourceAgentContext,
  type ResourceAgentResult,
} from "../contract.ts";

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
