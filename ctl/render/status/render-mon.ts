/** `lbctl mon`, in the form of `crm_mon`. */

import { ratePair } from "../../../agent/core/inspection/index.ts";
import { type ClusterStatus, isAboutClients } from "../../../agent/core/model/index.ts";
import { counted, joinSections, titled } from "../listing-parts.ts";
import { isActive, renderResource, renderResourceList } from "../render-resources.ts";
import { amissSection } from "./render-readiness.ts";
import {
  causesOf,
  clusterSummary,
  failedActions,
  migrationSummary,
  nodeAttributes,
  nodeList,
  nodeState,
  operationHistory,
  pendingActions,
  resourceSection,
  type Thresholds,
} from "./status-sections.ts";

/** Parts to show; the letters are the options of crm_mon. */
export interface MonOptions {
  /** `-r`: inactive resources too. */
  readonly withInactive: boolean;
  /** `-o`: the operation history. */
  readonly withOperations: boolean;
  /** `-f`: failcounts. */
  readonly withFailcounts: boolean;
  /** `-n`: resources by node. */
  readonly isByNode: boolean;
  /** `-A`: node attributes. */
  readonly withAttributes: boolean;
  /** `-t`: when operations ran and for how long; shows the history too. */
  readonly withTiming: boolean;
  readonly thresholds: Thresholds;
}

export function renderMon(status: ClusterStatus, options: MonOptions): string {
  return joinSections([
    titled("WARNINGS:", status.warnings),
    clusterSummary(status, false),
    ...Object.values(chosenParts(status, options)),
    pendingActions(status),
    failedActions(status, false),
    amissSection(status),
  ]);
}

/** The nodes, the resources, and the parts that the options add. */
export function chosenParts(status: ClusterStatus, options: MonOptions) {
  const { withTiming, thresholds, isByNode, withInactive } = options;
  const withHistory = options.withOperations || withTiming;
  return {
    nodes: isByNode ? byNode(status) : nodeList(status, false),
    resources: isByNode
      ? inactiveSection(status, withInactive)
      : resourceSection(status, withInactive),
    attributes: options.withAttributes ? nodeAttributes(status, false) : [],
    operations: withHistory ? operationHistory(status, { withTiming, thresholds }) : [],
    failcounts: options.withFailcounts && !withHistory ? migrationSummary(status, false) : [],
  };
}

/**
 * One line for monitoring systems: `CLUSTER OK: 2 nodes online, 2 resource instances configured`.
 */
export function renderMonLine(status: ClusterStatus): { line: string; isOk: boolean } {
  const findings = causesOf(status).filter(({ affects }) => affects !== "nothing");
  // Clients come first, and with the time since when they are not served.
  const troubles = [
    ...findings.filter(isAboutClients).map(({ text }) => text),
    ...findings.filter((one) => !isAboutClients(one)).map(({ summary }) => summary),
  ];
  // A part that is degraded while clients are served is told, and is no alarm.
  const degraded = status.findings.find(({ code }) => code === "service-degraded");
  const note = degraded === undefined ? "" : `; degraded: ${degraded.summary}`;
  if (troubles.length > 0) {
    return { line: `CLUSTER WARN: ${troubles.join(", ")}${note}`, isOk: false };
  }
  const instances = counted(status.resourceCount, "resource instance");
  const counts = `${status.nodes.length} nodes online, ${instances} configured`;
  return { line: `CLUSTER OK: ${counts}${note}`, isOk: true };
}

/** The exit statuses of a Nagios plug-in. */
const NAGIOS_STATUS = { OK: 0, WARN: 1, CRITICAL: 2, UNKNOWN: 3 } as const;

/** The same line, with CRITICAL for an outage, and UNKNOWN where this node cannot tell. */
export function renderRatedLine(status: ClusterStatus): { line: string; exitCode: number } {
  const { level, basis, summary } = ratePair(status);
  if (level === "not-served") {
    const line = `CLUSTER CRITICAL: clients are not served: ${summary}`;
    return { line, exitCode: NAGIOS_STATUS.CRITICAL };
  }
  // A move is over before anybody could look at it.
  if (level === "unknown" && basis !== "under-way") {
    const line = `CLUSTER UNKNOWN: clients may not be served: ${summary}`;
    return { line, exitCode: NAGIOS_STATUS.UNKNOWN };
  }
  const { line, isOk } = renderMonLine(status);
  return { line, exitCode: isOk ? NAGIOS_STATUS.OK : NAGIOS_STATUS.WARN };
}

function byNode(status: ClusterStatus): readonly string[] {
  const nodes = status.nodes.flatMap((node) => [
    `  * Node ${node.name}: ${nodeState(status, node)}:`,
    "    * Resources:",
    ...status.resources
      .filter((resource) => resource.nodes.includes(node.name))
      .map(
        (resource) =>
          `      * ${renderResource(status, resource, { onNode: node.name, withNode: false })}`,
      ),
  ]);
  return ["Node List:", ...nodes];
}

function inactiveSection(status: ClusterStatus, isShown: boolean): readonly string[] {
  const inactive = status.resources.filter((resource) => !isActive(resource));
  const lines =
    inactive.length === 0
      ? ["  * No inactive resources"]
      : renderResourceList(status, inactive, "  ");
  return isShown ? ["Inactive Resources:", ...lines] : [];
}
