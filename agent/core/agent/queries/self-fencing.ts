/**
 * A host that cannot stop its resources is reset by its watchdog. If this is enabled and there is
 * no fence device, the other node waits until a lost one has surely been reset
 * (docs/decisions/0030).
 */

import type { Instant } from "../../../../base/index.ts";
import { readBoolean, readDurationMs, readText } from "../../configuration/index.ts";
import { listDevices } from "../../fencing/index.ts";
import type { Cib } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { hasPeer } from "./ring-members.ts";

/** The property that switches it on, and says how long the other node waits. */
export const WAIT_PROPERTY = "stonith-watchdog-timeout";

/** The value of that property that means twice the watchdog's timeout. */
const AUTOMATIC = "-1";

/** True when the hosts fence themselves by watchdog: `cluster.yaml` and the CIB ask for it. */
export function usesWatchdog({ identity, cib }: Pick<AgentState, "identity" | "cib">): boolean {
  return identity.config.watchdog !== undefined && wantsWatchdog(cib);
}

export function isStonithEnabled({ properties }: Cib): boolean {
  return readBoolean(properties, "stonith-enabled", true);
}

/** True when the properties ask for watchdogs, and there is no fence device. */
export function wantsWatchdog(cib: Cib): boolean {
  const isOff = readText(cib.properties, WAIT_PROPERTY) !== AUTOMATIC && askedWaitMs(cib) === 0;
  return !isOff && isStonithEnabled(cib) && listDevices(cib).length === 0;
}

/**
 * Time from a peer's last sign of life until it has surely been reset; null: unknown, because it
 * has no working watchdog. For a peer that was never seen, this host's watchdog is assumed.
 */
export function resetWaitMs(
  state: Pick<AgentState, "cib" | "identity" | "selfFencing" | "wereBothSeen">,
): number | null {
  const { cib, identity, selfFencing, wereBothSeen } = state;
  const { here, there } = selfFencing;
  const timeoutMs = (wereBothSeen ? there : here)?.timeoutMs ?? 0;
  const isAutomatic = readText(cib.properties, WAIT_PROPERTY) === AUTOMATIC;
  if (timeoutMs === 0) return wereBothSeen || isAutomatic ? null : askedWaitMs(cib);
  const askedMs = isAutomatic ? 2 * timeoutMs : askedWaitMs(cib);
  return Math.max(askedMs, leastWaitMs(timeoutMs, identity.config.tokenTimeoutMs));
}

/**
 * The shortest safe wait. A host that loses the witness first tries to stop its resources, and only
 * then starves its watchdog.
 */
export function leastWaitMs(timeoutMs: number, tokenTimeoutMs: number): number {
  return timeoutMs + 2 * noticeMs(tokenTimeoutMs);
}

/**
 * Largest difference between the times at which two nodes notice that they are apart, including the
 * last feeding.
 */
export function noticeMs(tokenTimeoutMs: number): number {
  return 2 * tokenTimeoutMs + 1000;
}

/** The wait in `stonith-watchdog-timeout`; 0: none is given, or it follows from the watchdog. */
export function askedWaitMs(cib: Cib): number {
  return readDurationMs(cib.properties, WAIT_PROPERTY, 0);
}

/** True while a lost peer may still run what it could not stop: nothing of it may start here. */
export function mayPeerStillRun(state: AgentState, now: Instant): boolean {
  if (!usesWatchdog(state) || hasPeer(state) || isKnownOff(state)) return false;
  const untilAt = peerRunsUntilAt(state);
  return untilAt === null || now < untilAt;
}

/** Time until which a lost peer may still run resources; null: until an operator confirms. */
export function peerRunsUntilAt(state: AgentState): Instant | null {
  const waitMs = resetWaitMs(state);
  if (waitMs === null) return null;
  const { heardUntil, peerResetsSince } = state.selfFencing;
  return (peerResetsSince ?? heardUntil) + waitMs;
}

/** End of the wait for a lost peer's reset; null: there is no wait, or it has no end. */
export function selfFencingDeadline(state: AgentState, now: Instant): Instant | null {
  return mayPeerStillRun(state, now) ? peerRunsUntilAt(state) : null;
}

/** True for a peer that is known to be off, and has given no sign of life since. */
function isKnownOff({ arbitration, selfFencing, wasUnblocked }: AgentState): boolean {
  const { offSince, reason } = arbitration;
  if (offSince !== null && selfFencing.heardUntil <= offSince) return true;
  return reason === "started" && wasUnblocked;
}
