/**
 * Failed monitors that a restart would only make worse: the server waits for its disk, or this
 * agent lacks the means to look at it. With `auto-recovery` the resource counts as degraded, and is
 * left running (docs/develop/watch-and-rating.md#a-hanging-disk).
 */

import type { Instant } from "../../../../base/index.ts";
import { degradedStatus } from "../../history/index.ts";
import {
  INFINITY_SCORE,
  type OperationReport,
  type ResourceId,
  readProperty,
} from "../../model/index.ts";
import {
  isAutoRecovering,
  isForEveryNode,
  migrationThreshold,
  propertiesOf,
} from "../queries/effective-values.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";

/** The report as it counts. It keeps `waitsForDisk` or `wasShort` only if that excuses it. */
export function excuseFailure(
  state: AgentState,
  report: OperationReport,
  now: Instant,
): OperationReport {
  const order = state.orders.get(report.orderId)?.order;
  const { waitsForDisk, wasShort, ...plain } = report;
  if (!(waitsForDisk || wasShort) || order === undefined) return report;
  if (order.onFail !== "restart" || !isAutoRecovering(state, now)) return plain;
  const { deep: _, ...shallow } = plain;
  const outcome = { kind: "exited", status: degradedStatus(order.expectedStatus) } as const;
  const reason = `not checked: ${report.reason}`;
  if (!waitsForDisk) return { ...shallow, outcome, reason, wasShort: true };
  return mayWait(state, order.resource, now) ? { ...shallow, outcome, waitsForDisk } : plain;
}

/** False where only a failure can bring the service to the other node. */
function mayWait(state: AgentState, resource: ResourceId, now: Instant): boolean {
  if (!hasPeer(state)) return true;
  if (isForEveryNode(state.cib, resource)) return true;
  const counted = state.localHistory.failcounts.filter((one) => one.resource === resource);
  const count = counted.reduce((sum, one) => sum + one.count, 1);
  const wouldMove = count >= (migrationThreshold(state, resource, now) || INFINITY_SCORE);
  return !wouldMove && !readProperty(propertiesOf(state, now), "stonith-enabled");
}
