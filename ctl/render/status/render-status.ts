/** `lbctl status`: the verdict, `pcs status`, and what is wrong; and the parts of `pcs status`. */

import { listOtherWarnings } from "../../../agent/core/inspection/index.ts";
import {
  type ClientStatus,
  type ClusterStatus,
  commandOf,
  type DiskFacts,
  type FindingStake,
  type HostFacts,
  type NicFacts,
  renderBytes,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { bullet, counted, joinSections, titled } from "../listing-parts.ts";
import { renderResourceList } from "../render-resources.ts";
import type { ShownLine, Tone } from "../shown-line.ts";
import { readinessSection } from "./render-readiness.ts";
import { siteSection } from "./render-site.ts";
import { renderVerdict } from "./render-verdict.ts";
import {
  causesOf,
  clusterSummary,
  failedActions,
  migrationSummary,
  nodeAttributes,
  nodeList,
  pendingActions,
  renderCoverage,
  renderEarlyTakeover,
  renderTiming,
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
    /** Scripts expect the first line of pcs, so the verdict follows the sections. */
    readonly isPcs?: boolean;
    /** The section of the backends, which are no part of the status. */
    readonly backends?: readonly string[];
  },
): readonly ShownLine[] {
  const { isFull, daemon, hidesInactive = false, isPcs = false } = options;
  const sections = joinSections([
    [`Cluster name: ${status.clusterName}`, ...clusterSummary(status, isFull, !isPcs)],
    nodeList(status, isFull),
    isFull ? hostsSection(status) : [],
    isFull ? nodeAttributes(status, isFull) : [],
    resourceSection(status, !hidesInactive),
    pendingActions(status),
    isFull ? migrationSummary(status, isFull) : [],
    [...failedActions(status, isFull), ...(isPcs ? [] : adviseCleanup(status))],
    readinessSection(status),
    isPcs ? [] : siteSection(status.resources, isFull),
    options.backends ?? [],
    ...(isFull ? fullSections(status) : []),
    ["Daemon Status:", `  lb-agent: ${renderDaemon(daemon)}`],
  ]);
  const verdict = renderVerdict(status).map((line) => ({ ...line, isSummary: true }));
  const page = sections.split("\n").map((text) => ({ text }));
  return [
    ...(isPcs ? [...page, { text: "" }, ...verdict] : [...verdict, { text: "" }, ...page]),
    ...warningsSection(status, isPcs ? "pcs" : "lbctl"),
  ];
}

/** `--brief`: the verdict, the failed actions and the warnings. */
export function renderBrief(status: ClusterStatus): readonly ShownLine[] {
  const failed = [...failedActions(status, false), ...adviseCleanup(status)];
  return [
    ...renderVerdict(status),
    ...(failed.length === 0 ? [] : ["", ...failed].map((text) => ({ text }))),
    ...warningsSection(status, "lbctl"),
  ];
}

function warningsSection(status: ClusterStatus, program: string): readonly ShownLine[] {
  const warnings = listWarnings(status, program);
  return warnings.length === 0 ? [] : [{ text: "" }, { text: "WARNINGS:" }, ...warnings];
}

function adviseCleanup({ failures }: ClusterStatus): readonly string[] {
  const ids = [...new Set(failures.map(({ resource }) => withoutNumber(resource)))];
  const words = ["lbctl resource cleanup", ...(ids.length === 1 ? ids : [])];
  return ids.length === 0 ? [] : [`  Once the cause is fixed, run: ${words.join(" ")}`];
}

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
 * The warnings: one for each cause, and before them any that no finding covers. They are
 * printed last, where people look first.
 */
export function listWarnings(status: ClusterStatus, program = "lbctl"): readonly ShownLine[] {
  return [
    ...listOtherWarnings(status, status.findings).map((text) => ({ text })),
    ...causesOf(status).map((finding): ShownLine => {
      const [{ text }, tone, found] = [finding, TONES[finding.affects], commandOf(finding)];
      // Only the first word of the command is ours for certain: the others may be a user's.
      const command = found?.command.replace(/^lbctl(?= )/, program);
      return {
        text,
        ...(tone === undefined ? {} : { tone }),
        ...(found === null ? {} : { command: `${found.label}: ${command}` }),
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
    titled("Clients:", status.clients ? [bullet(renderClients(status.clients, status))] : []),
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
    [
      `Timing (profile ${status.profile}):`,
      ...[renderTiming(status), ...renderEarlyTakeover(status)].map(bullet),
    ],
    titled("Failures:", renderCoverage(coverage).map(bullet)),
  ];
}

function renderClients(clients: ClientStatus, { findings }: ClusterStatus): string {
  const { node, level, condition, good, bad, unrecorded } = clients;
  if (condition === "unreached") return `${node}: none has ever got through`;
  // A page that breaks off is logged as a good answer, and a request that hangs is not logged.
  const isInDoubt = findings.some(
    ({ code }) => code === "clients-not-served" || code === "clients-shut-out",
  );
  const uncounted = isInDoubt
    ? "a probe fails in a way that the counts may not show"
    : "no request is arriving now";
  const why =
    unrecorded.length === 0
      ? uncounted
      : `there is no usable access log of ${unrecorded.join(", ")}`;
  const words = {
    served: "served",
    maintenance: "planned maintenance",
    degraded: `served, but a part ${condition === "partial" ? "FAILS" : "is degraded"}`,
    failing: "FAILING",
    unknown: `unknown, because ${why}`,
  }[level];
  const numbers = good + bad === 0 ? "" : ` (last minute: ${good} good answers, ${bad} errors)`;
  return `${node}: ${words}${numbers}`;
}

function renderDaemon({ isActive, isEnabled }: DaemonState): string {
  return `${isActive ? "active" : "inactive"}/${isEnabled ? "enabled" : "disabled"}`;
}

const MBPS_OF_GBPS = 1000;

/** Load and usage of the hosts, in two lines each. A host without these facts is left out. */
export function hostsSection({ nodes }: ClusterStatus): readonly string[] {
  const lines = nodes.flatMap(({ name, host }) => (host === null ? [] : renderHost(name, host)));
  return titled("Hosts:", lines);
}

function renderHost(name: string, host: HostFacts): readonly string[] {
  const { memory, loadHundredths, processorCount, disks, nics } = host;
  const facts = [
    `memory ${renderUsed(memory.totalBytes, memory.availableBytes)}`,
    `load ${(loadHundredths / 100).toFixed(2)} on ${counted(processorCount, "processor")}`,
  ];
  const things = [...disks.map(renderDisk), ...nics.map(renderNic)];
  const second = things.length === 0 ? [] : [`    ${things.join(", ")}`];
  return [`  * ${name}: ${facts.join(", ")}`, ...second];
}

function renderDisk({ folder, totalBytes, freeBytes }: DiskFacts): string {
  return `disk ${folder} ${renderUsed(totalBytes, freeBytes)}`;
}

function renderNic({ name, isUp, speedMbps }: NicFacts): string {
  if (!isUp) return `${name} DOWN`;
  if (speedMbps === 0) return `${name} up`;
  const isFast = speedMbps >= MBPS_OF_GBPS;
  const speed = isFast ? `${speedMbps / MBPS_OF_GBPS} Gbit/s` : `${speedMbps} Mbit/s`;
  return `${name} up (${speed})`;
}

function renderUsed(totalBytes: number, leftBytes: number): string {
  const part = totalBytes === 0 ? 0 : 1 - leftBytes / totalBytes;
  return `${Math.round(part * 100)}% of ${renderBytes(totalBytes)} used`;
}
