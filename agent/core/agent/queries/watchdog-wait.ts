/**
 * Self-fencing: a host that cannot stop its resources is reset by its watchdog. If that is enabled
 * and there is no fence device, a takeover waits until a lost peer has certainly been reset
 * (docs/develop/witness-and-fencing.md#watchdogs).
 */

import type { Instant } from "../../../../base/index.ts";
import { listDevices } from "../../fencing/index.ts";
import { type Cib, isPeerNeverMet, readProperty } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { isStonithEnabled } from "./fencing-due.ts";
import { hasPeer } from "./ring-members.ts";

/** The cluster property that enables self-fencing, and sets how long a takeover waits for it. */
export const WAIT_PROPERTY = "stonith-watchdog-timeout";

/** True if the hosts fence themselves by watchdog. Both `cluster.yaml` and the CIB must say so. */
export function usesWatchdog({ identity, cib }: Pick<AgentState, "identity" | "cib">): boolean {
  return identity.config.watchdog !== undefined && wantsWatchdog(cib);
}

/** True if the cluster properties enable self-fencing, and there is no fence device. */
export function wantsWatchdog(cib: Cib): boolean {
  const isOff = readProperty(cib.properties, WAIT_PROPERTY) === 0;
  return !isOff && isStonithEnabled(cib) && listDevices(cib).length === 0;
}

/** True if fencing is enabled with neither a device nor watchdogs. Nothing is taken over then. */
export function lacksDevice(state: AgentState): boolean {
  const { cib } = state;
  return isStonithEnabled(cib) && listDevices(cib).length === 0 && !usesWatchdog(state);
}

/**
 * Time from the peer's last sign of life until it has certainly been reset; null if that is unknown
 * because it has no working watchdog. A peer that was never met is assumed to have the same
 * watchdog as this host.
 */
export function resetWaitMs(
  state: Pick<AgentState, "cib" | "identity" | "selfFencing" | "wereBothSeen">,
): number | null {
  const { cib, identity, selfFencing, wereBothSeen } = state;
  const { here, there } = selfFencing;
  const timeoutMs = (wereBothSeen ? there : here)?.timeoutMs ?? 0;
  const isAutomatic = readProperty(cib.properties, WAIT_PROPERTY) === "auto";
  if (timeoutMs === 0) return wereBothSeen || isAutomatic ? null : configuredWaitMs(cib);
  const wantedMs = isAutomatic ? 2 * timeoutMs : configuredWaitMs(cib);
  return Math.max(wantedMs, leastWaitMs(timeoutMs, identity.config.tokenTimeoutMs));
}

/**
 * The shortest safe wait for a watchdog with the timeout `timeoutMs`. A host that loses the witness
 * first tries to stop its resources, and only then stops feeding its watchdog.
 */
export function leastWaitMs(timeoutMs: number, tokenTimeoutMs: number): number {
  return timeoutMs + 2 * noticeSkewMs(tokenTimeoutMs);
}

/**
 * Greatest difference between the times at which the two nodes notice that they have lost each
 * other. It includes the time since the watchdog was last fed.
 */
export function noticeSkewMs(tokenTimeoutMs: number): number {
  return 2 * tokenTimeoutMs + 1000;
}

/** The wait that `stonith-watchdog-timeout` sets; 0 if the property is unset or automatic. */
export function configuredWaitMs(cib: Cib): number {
  const waitMs = readProperty(cib.properties, WAIT_PROPERTY);
  return waitMs === "auto" ? 0 : waitMs;
}

/** True while a lost peer may not have been reset yet, so its resources must not start here. */
export function mayPeerStillRun(state: AgentState, now: Instant): boolean {
  if (!usesWatchdog(state) || hasPeer(state) || isKnownOff(state)) return false;
  const untilAt = peerRunsUntilAt(state);
  return untilAt === null || now < untilAt;
}

/** When a lost peer has certainly been reset; null if only an operator can confirm that. */
export function peerRunsUntilAt(state: AgentState): Instant | null {
  const waitMs = resetWaitMs(state);
  if (waitMs === null) return null;
  const { heardUntil, peerResetsSince } = state.selfFencing;
  return (peerResetsSince ?? heardUntil) + waitMs;
}

/** End of the wait for a lost peer's reset; null if there is no wait, or it has no end. */
export function selfFencingDeadline(state: AgentState, now: Instant): Instant | null {
  return mayPeerStillRun(state, now) ? peerRunsUntilAt(state) : null;
}

/** True for a peer that is known to be off, and has given no sign of life since. */
function isKnownOff({ arbitration, selfFencing, wasUnblocked }: AgentState): boolean {
  const { offSince } = arbitration;
  if (offSince !== null && selfFencing.heardUntil <= offSince) return true;
  return isPeerNeverMet(arbitration) && wasUnblocked;
}
