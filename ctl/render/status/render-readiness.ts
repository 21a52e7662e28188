/** The nodes' readiness to take over now, and their differences. */

import {
  type ClusterStatus,
  type ReadinessStatus,
  renderFinding,
} from "../../../agent/core/model/index.ts";
import { counted } from "../listing-parts.ts";
import { renderAge } from "../wall-time.ts";
import { renderDrift } from "./render-drift.ts";

/** One line for each standby node, and one about drift. The problems are among the warnings. */
export function readinessSection(status: ClusterStatus): readonly string[] {
  return [
    ...status.readiness.flatMap((one) => renderNode(one, status.nowWallMs).slice(0, 1)),
    ...renderDrift(status),
  ];
}

/** Readiness and drift, but only where something is wrong: `lbctl mon` has no room for more. */
export function amissSection(status: ClusterStatus): readonly string[] {
  const isAmiss = ({ state, findings }: ReadinessStatus): boolean =>
    findings.length > 0 || (state !== "ready" && state !== "active");
  return [
    ...status.readiness.filter(isAmiss).flatMap((one) => renderNode(one, status.nowWallMs)),
    ...(status.drift.differenceCount === 0 ? [] : renderDrift(status)),
  ];
}

/** All nodes, even those without anything to report. */
export function renderCheck({ readiness, nowWallMs }: ClusterStatus): string {
  if (readiness.length === 0) return "Failover readiness: no resources that should run";
  return readiness
    .flatMap((one): readonly string[] => {
      const lines = renderNode(one, nowWallMs);
      if (lines.length > 0) return lines;
      const checked = renderChecked(one, nowWallMs);
      return [`Failover readiness: ${one.node} is active, nothing found${checked}`];
    })
    .join("\n");
}

function renderChecked({ checkedAtWallMs }: ReadinessStatus, nowWallMs: number): string {
  if (checkedAtWallMs === 0) return ", not checked yet";
  return `, checked ${renderAge(checkedAtWallMs, nowWallMs)}`;
}

function renderNode(one: ReadinessStatus, nowWallMs: number): readonly string[] {
  const words = describeState(one);
  if (words === null) return [];
  const { node, findings, reason } = one;
  const tail = reason === "" ? renderChecked(one, nowWallMs) : `: ${reason}`;
  return [
    `Failover readiness: ${node} ${words}${tail}`,
    ...findings.map((found) => `  * ${found.resource}: ${renderFinding(found)}`),
  ];
}

function describeState({ state, findings }: ReadinessStatus): string | null {
  const count = findings.length;
  const isBlocked = findings.some(({ severity }) => severity === "blocks");
  const warned = count === 0 ? "" : `, with ${counted(count, "warning")}`;
  switch (state) {
    case "ready":
      return `ready${warned}`;
    case "notReady":
      return "NOT READY";
    case "unknown":
      return "unknown";
    case "active":
      if (count === 0) return null;
      return isBlocked ? "is active, but could NOT START AGAIN" : `is active${warned}`;
  }
}
