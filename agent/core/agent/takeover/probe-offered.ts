/**
 * Probes the service at the addresses that the peer's guard offers. A standby that is itself unfit
 * accepts the offer only if these probes show that clients fail on the peer too.
 */

import type { Instant } from "../../../../base/index.ts";
import { lacksArpEvidence } from "../queries/addresses-elsewhere.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { dropEvent, perform, withoutEffects } from "../updates/effects.ts";

const PROBE_GAP_MS = 900;
/** If a probe has no result after this time, the next one is sent anyway. */
const PROBE_MAX_MS = 30_000;
/** Number of consecutive failed probes after which the peer counts as failing its clients. */
const FAILURES_NEEDED = 3;

/** Sends the next probe of the offered addresses when it is due. */
export function probeOffered(state: AgentState, now: Instant): AgentStep {
  const { offeredService: known, peerFacts, identity } = state;
  if (now < (known?.nextAt ?? now)) return withoutEffects(state);
  const offeredService = { failures: 0, isServed: false, ...known, nextAt: now + PROBE_MAX_MS };
  // If the hosts share no segment, this host may have no route to the offered addresses, so the
  // probe also gets the peer's own addresses.
  const hosts = lacksArpEvidence(state, now) ? identity.peer.addresses : [];
  const order = { kind: "probeOffered", ips: peerFacts?.holds ?? [], hosts } as const;
  return perform({ ...state, offeredService }, order);
}

/** Notes the result of a probe. `isServed` is null if there was no service to probe. */
export function acceptOfferedProbe(
  state: AgentState,
  isServed: boolean | null,
  now: Instant,
): AgentStep {
  if (state.offeredService === null) return dropEvent(state);
  const failures = isServed === false ? state.offeredService.failures + 1 : 0;
  const offeredService = { failures, isServed: isServed === true, nextAt: now + PROBE_GAP_MS };
  return withoutEffects({ ...state, offeredService });
}

/** True if this node's probes of the peer keep failing, or its guard reports its server down. */
export function isOfferedFailing({ offeredService, peerFacts }: AgentState): boolean {
  return peerFacts?.signal === "serverDown" || (offeredService?.failures ?? 0) >= FAILURES_NEEDED;
}
