/** `lbctl status`: the verdict, `pcs status`, and what is wrong; and the parts of `pcs status`. */

import {
  type ClusterStatus,
  type FindingStake,
  renderFinding,
} from "../../../agent/core/model/index.ts";
import { bullet, joinSections, titled } from "../listing.ts";
import { renderResourceList } from "../render-resources.ts";
import type { ShownLine, Tone } from "../shown-line.ts";
import { findingsOf } from "./findings-of.ts";
import { renderCoverage } from "./render-coverage.ts";
import { hostsSection } from "./render-hosts.ts";
import { readinessSection } from "./render-readiness.ts";
import { renderTiming } from "./render-timing.ts";
import { renderVerdict } from "./render-verdict.ts";
import {
  clusterSummary,
  failedActions,
  migrationSummary,
  nodeAttributes,
  nodeList,
  pendingActions,
  resourceSection,
} from "./status-sections.ts";

/** The state of the agent on this host: whether it runs, and whether it starts with the host. */
export interface DaemonState {
  readonly isActive: boolean;
  readonly isEnabled: boolean;
}

const TONES: Readonly<Partial<Record<FindingStake, Tone>>> = {
  service: "bad",
  failover: "warning",
};

/** The whole status. `--full` adds ids, attributes, failcounts, links, counters and arithmetic. */
export function renderStatus(
  status: ClusterStatus,
  options: {
    readonly isFull: boolean;
    readonly daemon: DaemonState;
    readonly hidesInactive?: boolean;
  },
): readonly ShownLine[] {
  const { isFull, daemon, hidesInactive = false } = options;
  const sections = joinSections([
    [`Cluster name: ${status.clusterName}`, ...clusterSummary(status, isFull)],
    nodeList(status, isFull),
    isFull ? hostsSection(status) : [],
    isFull ? nodeAttributes(status, isFull) : [],
    resourceSection(status, !hidesInactive),
    pendingActions(status),
    isFull ? migrationSummary(status, isFull) : [],
    failedActions(status, isFull),
    readinessSection(status),
    ...(isFull ? fullSections(status) : []),
    ["Daemon Status:", `  lb-agent: ${renderDaemon(daemon)}`],
  ]);
  const warnings = listWarnings(status);
  return [
    renderVerdict(status),
    ...["", ...sections.split("\n")].map((text) => ({ text })),
    ...(warnings.length === 0 ? [] : [{ text: "" }, { text: "WARNINGS:" }, ...warnings]),
  ];
}

/** `pcs status resources`. */
export function renderStatusResources(status: ClusterStatus): string {
  if (status.resources.length === 0) return "NO resources configured";
  return renderResourceList(status, status.resources, "  ").join("\n");
}

/** `pcs status cluster` and `pcs cluster status`. */
export function renderStatusCluster(status: ClusterStatus): string {
  const lines = [...clusterSummary(status, false), ...nodeList(status, false)];
  return ["Cluster Status:", ...lines.map((line) => (line === "" ? "" : ` ${line}`))].join("\n");
}

/** `pcs status nodes`. */
export function renderStatusNodes(status: ClusterStatus): string {
  const isBusy = (name: string): boolean =>
    status.resources.some(({ nodes }) => nodes.includes(name));
  const names = (has: (node: ClusterStatus["nodes"][number]) => boolean): string =>
    status.nodes
      .filter(has)
      .map(({ name }) => ` ${name}`)
      .join("");
  return [
    "Cluster Nodes:",
    ` Online:${names(({ state }) => state === "online")}`,
    ` Standby:${names(({ name, state }) => state === "standby" && !isBusy(name))}`,
    ` Standby with resource(s) running:${names(
      ({ name, state }) => state === "standby" && isBusy(name),
    )}`,
    ` Maintenance:${names(({ state }) => state === "maintenance")}`,
    ` Pending:${names(({ state }) => state === "pending")}`,
    ` Held:${names(({ state }) => state === "held")}`,
    ` Offline:${names(({ state }) => state === "OFFLINE" || state === "UNCLEAN")}`,
  ].join("\n");
}

/**
 * The warnings: one for each finding, and before them any that no finding covers, as an agent of an
 * older release may send. They are printed last, where people look first.
 */
export function listWarnings(status: ClusterStatus): readonly ShownLine[] {
  const findings = findingsOf(status);
  const rendered = findings.map(renderFinding);
  const others = status.warnings.filter((text) => !rendered.some((one) => one.startsWith(text)));
  return [
    ...others.map((text) => ({ text })),
    ...findings.map(({ text, affects, fix, lookAt }): ShownLine => {
      const tone = TONES[affects];
      const command = fix === "" ? (lookAt === "" ? "" : `look at: ${lookAt}`) : `to fix: ${fix}`;
      return {
        text,
        ...(tone === undefined ? {} : { tone }),
        ...(command === "" ? {} : { command }),
      };
    }),
  ];
}

function fullSections(status: ClusterStatus): readonly (readonly string[])[] {
  const { resources, links, counters, coverage = [] } = status;
  const reasons = resources.filter(({ reason }) => reason !== "");
  const repaired = resources.filter(({ repairs }) => repairs > 0);
  return [
    titled(
      "Placement:",
      reasons.map(({ id, reason }) => `  * ${id}: ${reason}`),
    ),
    titled(
      "Repairs in Place:",
      repaired.map(({ id, repairs }) => `  * ${id}: ${repairs}`),
    ),
    [
      "Links:",
      ...links.map(({ link, localAddress, peerAddress, isUp }) => {
        return `  * Link ${link}: ${localAddress} -> ${peerAddress}: ${isUp ? "up" : "DOWN"}`;
      }),
    ],
    [
      "Heartbeat:",
      `  * Ring: ${status.ring === "" ? "none" : status.ring}`,
      `  * Transport: ${status.transport}`,
      `  * Scheduling: ${status.heartbeatScheduling || "unknown"}`,
      `  * CIB version: ${status.cibVersion}`,
    ],
    [
      "Packets and Events:",
      ...Object.entries(counters)
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([name, count]) => `  * ${name}: ${count}`),
    ],
    [`Timing (profile ${status.profile}):`, `  * ${renderTiming(status.tokenTimeoutMs)}`],
    titled("Failures:", renderCoverage(coverage).map(bullet)),
  ];
}

function renderDaemon({ isActive, isEnabled }: DaemonState): string {
  return `${isActive ? "active" : "inactive"}/${isEnabled ? "enabled" : "disabled"}`;
}
