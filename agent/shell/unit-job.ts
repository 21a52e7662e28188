/** Asks systemd what it is doing to this unit. The signal is the same for a restart and a stop. */

import { setTimeout as pause } from "node:timers/promises";
import { runCommand } from "../../linux/child-process.ts";

const ASK_MAX_MS = 2000;
/** Longest wait for operations under way before a restart, and the poll interval. */
const WAIT_MAX_MS = 5000;
const POLL_MS = 20;

/** The environment as the unit sets it. */
export type UnitEnvironment = Readonly<Record<string, string | undefined>>;

/** Facts that decide, besides systemd, between a stop and a restart. */
export interface EndingAgent {
  readonly environment: UnitEnvironment;
  /** True while operations run, or are about to. */
  readonly isBusy: () => boolean;
  /** True once this node leaves, whoever asked for it: then it goes on leaving. */
  readonly isStopping: () => boolean;
}

/**
 * True when the signal that has come is the first half of a restart. By then all starts and stops
 * under way have ended, so that the next agent knows what it finds, or the time to wait for them is
 * over.
 */
export async function endsInRestart(agent: EndingAgent): Promise<boolean> {
  const isRestart = async (): Promise<boolean> =>
    !agent.isStopping() && (await isBeingRestarted(agent.environment));
  if (!(await isRestart())) return false;
  const latestAt = performance.now() + WAIT_MAX_MS;
  while (agent.isBusy() && performance.now() < latestAt) await pause(POLL_MS);
  // A stop that took the place of the restart meanwhile sends no second signal.
  return isRestart();
}

/**
 * True while systemd restarts this unit: it has said that it will start it again. False
 * for everything else, and when systemd does not say.
 */
export async function isBeingRestarted(environment: UnitEnvironment): Promise<boolean> {
  const unit = environment["LB_AGENT_UNIT"] ?? "";
  if (unit === "") return false;
  const words = ["list-jobs", "--no-legend", "--no-pager", "--plain", unit];
  const jobs = await runCommand("systemctl", words, { timeoutMs: ASK_MAX_MS });
  return jobs.kind === "exited" && jobs.status === 0 && hasRestartJob(jobs.stdout, unit);
}

/** Reads lines such as `1234 lb-agent.service restart running`. */
export function hasRestartJob(jobs: string, unit: string): boolean {
  return jobs.split("\n").some((line) => {
    const [, name, type] = line.trim().split(/\s+/);
    return name === unit && type === "restart";
  });
}
