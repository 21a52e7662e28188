/** Actions of a transition in words. */

import type { Action } from "../../../agent/core/model/index.ts";
import { OCF_STATUS } from "../../../base/index.ts";
import type { Happening } from "../../what-if/index.ts";
import { renderReadable } from "../wall-time.ts";

/**
 * Exit statuses in the words of the OCF resource agent API 1.1, except for 5: agents return it for
 * everything that keeps a resource from running on one host, not only for a missing program.
 */
const STATUS_WORDS: Readonly<Record<number, string>> = {
  [OCF_STATUS.ok]: "ok",
  [OCF_STATUS.error]: "error",
  [OCF_STATUS.invalidParameter]: "invalid parameter",
  [OCF_STATUS.unimplemented]: "unimplemented",
  [OCF_STATUS.insufficientPrivileges]: "insufficient privileges",
  [OCF_STATUS.notInstalled]: "cannot run here",
  [OCF_STATUS.notConfigured]: "not configured",
  [OCF_STATUS.notRunning]: "not running",
  [OCF_STATUS.promoted]: "promoted",
  [OCF_STATUS.failedPromoted]: "promoted and failed",
};

/** `7 (not running)`. */
export function renderExitStatus(status: number): string {
  const words = STATUS_WORDS[status];
  return words === undefined ? String(status) : `${status} (${words})`;
}

/** `stop web on ip1`, `monitor web on ip2 every 10s`, `fence ip2 (reboot)`. */
export function renderAction({ node, task }: Action): string {
  switch (task.kind) {
    case "operation": {
      const { operation, resource, intervalMs } = task.order;
      if (intervalMs > 0) {
        return `${operation} ${resource} on ${node} every ${renderReadable(intervalMs)}`;
      }
      return `${operation === "monitor" ? "probe" : operation} ${resource} on ${node}`;
    }
    case "cancel": {
      const every = renderReadable(task.intervalMs);
      return `end the ${task.operation} of ${task.resource} on ${node} every ${every}`;
    }
    case "clearFailcount":
      return `forget the failures of ${task.resource} on ${node}`;
    case "deleteHistory":
      return task.isByDc === true
        ? `forget that ${task.resource} was kept for ${node}`
        : `forget what ${node} did with ${task.resource}`;
    case "fence":
      if (task.method === "on") return `let ${node} in again (unfence)`;
      return `fence ${node} (${task.method}${renderDelay(task.delayMs)})`;
    case "shutdown":
      return `let ${node} leave`;
    case "point":
      return `wait for ${task.name}`;
  }
}

function renderDelay(delayMs: number | undefined): string {
  return delayMs === undefined || delayMs === 0 ? "" : `, after ${renderReadable(delayMs)}`;
}

export function renderHappening({ action, outcome, status, skippedFor }: Happening): string {
  const words = renderAction(action);
  switch (outcome) {
    case "done":
      return words;
    case "failed":
      return `${words}: fails with status ${renderExitStatus(status ?? 1)}`;
    case "skipped":
      return skippedFor === "planEnded"
        ? `${words}: does not start, because an earlier result ended the plan`
        : `${words}: does not start, because an action it depends on did not complete`;
  }
}
