/** The ways in which a node ends: it leaves, is restarted, or fails. */

import { spawn } from "node:child_process";
import { unlinkSync } from "node:fs";
import { join } from "node:path";
import { messageOf, visibleLine } from "../../base/index.ts";
import { runCommand } from "../../linux/child-process.ts";
import { describeResult, isDone } from "../../linux/command-result.ts";
import { describeNode, isWorkUnderWay } from "../core/agent/index.ts";
import { endTools } from "../shell/end-tools.ts";
import { takePeerMark } from "../shell/fence-devices.ts";
import { endsInRestart } from "../shell/unit-job.ts";
import type { NodeParts } from "./node-parts.ts";

/** Longest time for the goodbye and the last lines of the log, in milliseconds. */
const EXIT_MAX_MS = 5000;

/**
 * Time for which the addresses outlive an agent that is being restarted. The new agent is up in
 * half a second, on a slow machine in a few; if none comes, the peer takes the service over after
 * this time.
 */
const RESTART_HOLD_SEC = 10;

/** A port or the socket is taken, or the heartbeat process cannot run: a restart would not help. */
export const EXIT_UNUSABLE_HOST = 3;

/** Handles a signal: a stop or, under systemd, perhaps the first half of a restart. */
export function endNode(parts: NodeParts): void {
  endsInRestart({
    environment: parts.settings.environment,
    isBusy: () =>
      parts.unitStops?.isBusy === true ||
      (parts.driver !== null && isWorkUnderWay(parts.driver.state())),
    isStopping: () => parts.driver !== null && parts.driver.state().stopping !== null,
  })
    .then((isRestart) => (isRestart ? restart(parts) : leave(parts)))
    .catch((error: unknown) => failNode(parts, messageOf(error)));
}

/** Has systemd restart this agent. Without systemd it starts its successor as its last act. */
export async function restartItself(parts: NodeParts): Promise<void> {
  const unit = parts.settings.environment["LB_AGENT_UNIT"] ?? "";
  if (unit !== "") {
    const result = await runCommand("systemctl", ["restart", "--no-block", unit], {
      timeoutMs: EXIT_MAX_MS,
    });
    if (isDone(result)) return;
    const fields = { reason: `systemctl restart ${unit}: ${describeResult(result)}` };
    parts.settings.log.write({ level: "error", event: "restartFailed", fields });
    return;
  }
  const words = [...process.execArgv, ...process.argv.slice(1)];
  const options = { detached: true, stdio: "inherit" } as const;
  process.once("exit", () => spawn(process.execPath, words, options));
  await restart(parts);
}

/** Everything stays as it is for the next agent, which finds it by its probes. */
async function restart(parts: NodeParts): Promise<void> {
  if (parts.isEnding) return;
  parts.settings.log.write({ level: "info", event: "restarting", fields: {} });
  await closeNode(parts, 0, RESTART_HOLD_SEC);
}

/** This node's resources move away first, then it says goodbye. */
function leave(parts: NodeParts): void {
  const command = { kind: "stopNode", isWholeCluster: false } as const;
  const by = "signal";
  void parts.requests.handle({ kind: "command", command, by, atWallMs: Date.now() });
}

/** Ends the process after a fatal error, with one clear line. */
export function failNode(parts: NodeParts, line: string, status = 1): void {
  if (parts.isEnding) return;
  process.stderr.write(`lb-agent: ${visibleLine(line)}\n`);
  parts.settings.log.write({ level: "error", event: "agentFailed", fields: { line } });
  parts.recorder?.fail(line);
  void closeNode(parts, status);
}

/**
 * Closes the ports one after the other, and ends the process. After a failure the pipe to the
 * heartbeat process is cut, and that process offers the addresses to the peer.
 */
export async function closeNode(
  parts: NodeParts,
  status: number,
  holdForSec?: number,
): Promise<void> {
  if (parts.isEnding) return;
  parts.isEnding = true;
  // The guard must know at once that the core has failed, so this comes before any waiting.
  if (status !== 0) parts.heartbeat?.abandon();
  setTimeout(() => process.exit(status), EXIT_MAX_MS).unref();
  const isLeaving = status === 0 && holdForSec === undefined;
  const { boundary } = parts.settings;
  const line = boundary.run("status", () => describeEnd(parts, status, holdForSec));
  await parts.supervisor?.stopping(line ?? "ending");
  if (status === 0) await parts.heartbeat?.leave(holdForSec);
  // A node that was stopped does not hear its peer come back.
  if (isLeaving) {
    takePeerMark(parts.settings.runFolder, "peer-fenced");
    takePeerMark(parts.settings.runFolder, "quorum-unblocked");
  }
  parts.transport?.close();
  parts.deployments?.close();
  parts.hints?.close();
  parts.paths?.close();
  await Promise.all([
    parts.inspector?.close(),
    parts.probes?.close(),
    parts.api?.close(),
    isLeaving ? parts.drains?.close() : parts.drains?.untilIdle(),
    parts.unitStops?.close(isLeaving),
    boundary.runAsync("renewals", async () => parts.renewals?.close(holdForSec !== undefined)),
    boundary.runAsync("connections", async () => parts.connections?.close(isLeaving)),
  ]);
  if (parts.api !== null) removePidFile(parts.settings.runFolder);
  await parts.settings.disk.close();
  await Promise.all([parts.recorder?.close(status !== 0), parts.settings.events.close()]);
  await parts.settings.log.close();
  if (status === 0) endTools();
  process.exit(status);
}

function describeEnd({ driver }: NodeParts, status: number, holdForSec?: number): string {
  if (status !== 0) return `ended with status ${status}; the journal says why`;
  if (holdForSec !== undefined) return "restarting, its resources stay";
  return driver === null ? "ended during start-up" : describeNode(driver.state(), 0);
}

function removePidFile(runFolder: string): void {
  try {
    unlinkSync(join(runFolder, "agent.pid"));
  } catch {
    // Gone already: somebody cleaned the folder.
  }
}
