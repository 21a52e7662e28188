/**
 * A host that cannot stop what it runs is reset by its watchdog. Where this is asked for, and no
 * fence device is there, the other node waits until a lost one has surely been reset
 * (docs/decisions/0030).
 */
import type { Instant } from "../../base/index.ts";
import { readBoolean, readDurationMs, readText } from "../../configuration/index.ts";
import { listDevices } from "../../fencing/index.ts";
import type { Cib, WatchdogFacts } from "../../model/index.ts";
import { log, nothing, perform } from "../effects.ts";
import { hasPeer } from "../ring/ring-part.ts";
import type { AgentState, AgentStep } from "../state.ts";

/** The property that switches it on, and says how long the other node waits. */
export const WAIT_PROPERTY = "stonith-watchdog-timeout";

/** Its value for twice the timeout of the watchdog. */
const AUTOMATIC = "-1";

/** The heartbeat process says what has become of the watchdog. */
export function acceptWatchdog(state: AgentState, facts: WatchdogFacts): AgentStep {
  const noted = { ...state, selfFencing: { ...state.selfFencing, here: facts } };
  const { timeoutMs, problem } = facts;
  const line = log(problem === "" ? "info" : "warning", "watchdogChanged", { timeoutMs, problem });
  return perform(noted, line);
}

/** This host cannot stop what it runs, or a person wants it: its watchdog is no longer fed. */
export function resetThisHost(state: AgentState, client: string): AgentStep {
  if (!usesWatchdog(state) || state.selfFencing.isResetting) return nothing(state);
  const resetting = { ...state, selfFencing: { ...state.selfFencing, isResetting: true } };
  const timeoutMs = state.selfFencing.here?.timeoutMs ?? 0;
  return perform(resetting, log("error", "hostResets", { client, timeoutMs }));
}

/** True where both hosts reset themselves when they must: `cluster.yaml` and the CIB ask for it. */
export function usesWatchdog({ identity, cib }: Pick<AgentState, "identity" | "cib">): boolean {
  return identity.config.watchdog !== undefined && wantsWatchdog(cib);
}

/** True unless the property `stonith-enabled` switches fencing off. */
export function isStonithEnabled({ properties }: Cib): boolean {
  return readBoolean(properties, "stonith-enabled", true);
}

/** True where the properties ask for it, and no fence device does more. */
export function wantsWatchdog(cib: Cib): boolean {
  const isOff = readText(cib.properties, WAIT_PROPERTY) !== AUTOMATIC && askedWaitMs(cib) === 0;
  return !isOff && isStonithEnabled(cib) && listDevices(cib).length === 0;
}

/**
 * Time after its last sign by which a peer has surely been reset, if it had to be; null: not known,
 * because it has no watchdog that works. For a peer that was never seen, this host's own watchdog
 * counts.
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
 * The shortest wait: a host that has lost the witness lets go first, before its watchdog is
 * starved.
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
  if (!usesWatchdog(state) || hasPeer(state) || isOverruled(state)) return false;
  const untilAt = peerRunsUntilAt(state);
  return untilAt === null || now < untilAt;
}

/**
 * Time until which a lost peer may run what it could not stop; null: until a person says otherwise.
 */
export function peerRunsUntilAt(state: AgentState): Instant | null {
  const waitMs = resetWaitMs(state);
  if (waitMs === null) return null;
  const { heardUntil, peerResetsSince } = state.selfFencing;
  return (peerResetsSince ?? heardUntil) + waitMs;
}

/** Time at which a lost peer may be passed; null: nothing is waited for, or the wait has no end. */
export function selfFencingDeadline(state: AgentState, now: Instant): Instant | null {
  return mayPeerStillRun(state, now) ? peerRunsUntilAt(state) : null;
}

/** A person has said that a peer which was never heard is off. */
function isOverruled({ arbitration, wasUnblocked }: AgentState): boolean {
  return arbitration.reason === "started" && wasUnblocked;
}
