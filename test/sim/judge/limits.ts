// The documented time limits, repeated here so that a change of the product cannot move them.

import { listPrimitives } from "../../../agent/core/model/index.ts";
import type { Simulation } from "../simulation.ts";
import type { Host } from "../world/host.ts";

/** Two owners of which one hears the other: docs/reference/split-brain-and-outages.md. */
export const TWO_OWNERS_MAX_MS = 3000;
/**
 * An address that no guard renews: docs/develop/processes.md#a-restart-of-the-agent-moves-nothing.
 */
export const HELD_FOR_AGENT_MAX_MS = 12_000;
/**
 * Time that a fence device has before a witness decides in its place:
 * docs/develop/witness-and-fencing.md#fencing.
 */
export const FENCING_FIRST_MS = 5000;
/** Longest pause between two attempts to fence: docs/reference/fencing.md. */
export const FENCING_RETRY_MS = 60_000;
/** Longest backoff for a resource that is stopped on both hosts: docs/reference/failures.md. */
export const RECOVERY_BACKOFF_MS = 30_000;
/** The wait for a retry that has to move a running resource, on the same page. */
export const MOVING_RETRY_MS = 60_000;
/** The longest wait for a provider that is not working well: docs/recipes/clouds.md. */
export const PROVIDER_WAIT_MS = 90_000;
/** The `witness-promise-timeout` of the runs that set one. */
export const PROMISE_TIMEOUT_MS = 20_000;
/** `stonith-watchdog-timeout` of the simulated clusters. */
export const WATCHDOG_WAIT_MS = 12_000;

/** Longest outage after the last fault, repair or command: docs/reference/failures.md. */
export function outageMaxMs({ tokenTimeoutMs, witness, fenceDevice, config }: Simulation): number {
  const waitsMs = [
    15_000 + 4 * tokenTimeoutMs,
    witness === null ? 0 : 5000,
    fenceDevice.isInForce ? 5000 : 0,
    config.watchdog === undefined ? 0 : Math.max(WATCHDOG_WAIT_MS, 7000 + 4 * tokenTimeoutMs),
  ];
  return waitsMs.reduce((sum, ms) => sum + ms);
}

/**
 * How long an answer of the witness counts, and how long its lease runs:
 * docs/develop/witness-and-fencing.md#the-witness.
 */
export function witnessTimes(tokenTimeoutMs: number): Record<"holdMs" | "leaseMs", number> {
  const holdMs = Math.max(1500, 1.5 * tokenTimeoutMs);
  const addressGoneMs = 1000 * Math.ceil(tokenTimeoutMs / 2000) + 1250;
  return { holdMs, leaseMs: 100 * Math.ceil((1.01 * (holdMs + addressGoneMs)) / 100) };
}

/**
 * Time for a member to fall silent after a device has reported it off:
 * docs/develop/witness-and-fencing.md#fencing.
 */
export function fallsSilentMs(tokenTimeoutMs: number): number {
  return 4 * tokenTimeoutMs + 2000;
}

/** True when the options let this host's promise time out: docs/reference/witness.md. */
export function mayPromiseEnd({ network, fenceDevice, config }: Simulation, host: Host): boolean {
  const { cib } = host.disk.content;
  if (cib?.properties["witness-promise-timeout"] !== `${PROMISE_TIMEOUT_MS / 1000}s`) return false;
  if (!network.path.hasArp || fenceDevice.isInForce || config.watchdog !== undefined) return false;
  return listPrimitives(cib).every(
    ({ id, meta }) => id !== "db" || meta["target-role"] === "Stopped",
  );
}
