/**
 * A stop or restart that somebody else asks of a server's unit, and that is held up until the agent
 * releases it:
 *
 *   noted ──▶ aside (or refused) ──▶ released ──▶ the job has ended ──▶ started, unless it runs
 */
import type { Instant } from "../../../base/index.ts";

/** Longest wait for systemd: its default limits for a stop and a start together. */
const JOB_MAX_MS = 180_000;

/** A unit whose stop has been noted. */
export interface NotedStop {
  /** This agent has found its server running, or has waited for that in vain. */
  readonly isKnown: boolean;
  readonly isUnitActive: boolean;
  /** The cluster's server still runs in the unit. */
  readonly isServerRunning: boolean;
  /** How the cluster would stop it; null: it leaves the resource alone. */
  readonly plan: "aside" | "inPlace" | null;
}

/** Whether a noted stop is a planned one. `wait`: a new agent has not found its server yet. */
export function decideUnitStop(stop: NotedStop): "wait" | "release" | "aside" | "inPlace" {
  if (!stop.isKnown && stop.isUnitActive) return "wait";
  // systemd also restarts a server that has crashed: that is a failure, for the monitor.
  return (stop.isServerRunning ? stop.plan : null) ?? "release";
}

/** A stop that has been released. `killsAt`: null until the unit is seen to stop. */
export interface UnitStop {
  readonly releasedAt: Instant;
  readonly lingerMaxMs: number;
  readonly killsAt: Instant | null;
}

/** One look at the unit; null: systemd has not answered. */
export type UnitLook = { readonly hasJob: boolean; readonly activeState: string } | null;

/**
 * Follows systemd's job. A server that has closed its ports ends only with its last connection, and
 * the new one waits for that, so it is killed when its time is over. `stopped`: the job has left
 * the unit stopped. `over`: the unit runs again, or nothing is known.
 */
export function stepUnitStop(state: UnitStop, look: UnitLook, now: Instant) {
  const end = (next: "wait" | "kill" | "stopped" | "over", after = state) => ({
    state: after,
    next,
  });
  if (look?.hasJob === false && look.activeState !== "deactivating") {
    return end(look.activeState === "active" ? "over" : "stopped");
  }
  if (now >= state.releasedAt + JOB_MAX_MS) return end("over");
  if (look?.activeState !== "deactivating") return end("wait");
  const killsAt = state.killsAt ?? now + state.lingerMaxMs;
  return end(now >= killsAt ? "kill" : "wait", { ...state, killsAt });
}
