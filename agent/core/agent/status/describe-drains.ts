/** Connection draining, as people see it. */
import type { Instant } from "../../../../base/index.ts";
import {
  type DrainReport,
  EARLY_TAKEOVER_OBSTACLES,
  type EarlyTakeoverStatus,
  type Finding,
  findingOf,
  GUEST_MS,
  isGuest,
} from "../../model/index.ts";
import { drainReportOf, listHeldIds } from "../queries/drains.ts";
import { findEarlyTakeoverObstacle } from "../queries/early-takeover.ts";
import type { AgentState } from "../state/agent-state.ts";

/** A finding for each node that drains. */
export function explainDrains(state: AgentState, now: Instant): readonly Finding[] {
  return state.identity.config.nodes.flatMap(({ name: node }) => {
    const report = drainReportOf(state, node);
    // The drain of an address that has come back is about to end, and its clients are served.
    const held = listHeldIds(state, node === state.identity.local.name ? "local" : "peer");
    if (report.draining.every((resource) => held.includes(resource))) return [];
    const summary = `${node} is draining: ${describeLeft(report, now)}`;
    const pools = report.poolsReason ? `. Pooled connections stay: ${report.poolsReason}` : "";
    const text = `${summary}${pools}. To reset them now: lbctl node end-drain ${node}`;
    return [findingOf("draining", { node, summary, text })];
  });
}

/** Whether a silent owner would be replaced early; null with any profile but `guest`. */
export function describeEarlyTakeover(state: AgentState, now: Instant): EarlyTakeoverStatus | null {
  if (!isGuest(state.identity.config.tokenTimeoutMs)) return null;
  const obstacle = findEarlyTakeoverObstacle(state, now);
  if (obstacle === null) return { obstacle: "", reason: "" };
  const wait = state.isWaitExtended
    ? `; a node is lost only after ${GUEST_MS.extendedWait} ms`
    : "";
  return { obstacle, reason: EARLY_TAKEOVER_OBSTACLES[obstacle] + wait };
}

/** Such as `3 connections left, for up to 15 min`. The time is rounded up, so it seldom changes. */
export function describeLeft({ connections, endsAt }: DrainReport, now: Instant): string {
  const seconds = 5 * Math.max(1, Math.ceil((endsAt - now) / 5000));
  const time = seconds > 60 ? `${Math.ceil(seconds / 60)} min` : `${seconds} s`;
  const noun = connections === 1 ? "connection" : "connections";
  return `${connections} ${noun} left, for up to ${time}`;
}
