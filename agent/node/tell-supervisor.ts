/** Reports the node's readiness and status to the supervisor. */
import { describeNode, isSettled } from "../core/agent/index.ts";
import type { NodeParts } from "./node-parts.ts";

/** Interval at which the supervisor's status line is computed. */
const STATUS_EVERY_MS = 500;

/** The first turn after which this node is settled makes the unit ready. */
export function noteTurn(parts: NodeParts, now: number): void {
  parts.coreTurns += 1;
  parts.signs.noteTurn();
  const { driver, supervisor, lookedAt } = parts;
  if (driver !== null) parts.noteChanges(driver.state());
  if (driver === null || supervisor === null) return;
  if (!parts.isReady && parts.unopened.size === 0 && isSettled(driver.state(), now)) {
    parts.isReady = true;
    supervisor.ready(describeNode(driver.state(), now));
  }
  if (now - lookedAt < STATUS_EVERY_MS) return;
  const text = describeNode(driver.state(), now);
  // Only a stable line is sent: each line costs a process, and a takeover has no time for that.
  if (text === parts.statusSeen) supervisor.status(text);
  parts.lookedAt = now;
  parts.statusSeen = text;
}
