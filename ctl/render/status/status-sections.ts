/** The sections that `status` and `mon` share. Each is a list of lines, title first. */
import { isProbe } from "../../../agent/core/history/index.ts";
import { mergeCauses } from "../../../agent/core/inspection/index.ts";
import { wordsOf } from "../../../agent/core/journal/index.ts";
import {
  type ClusterStatus,
  type Coverage,
  EARLY_TAKEOVER_MS,
  type FailcountStatus,
  type FailureStatus,
  type FencingRecord,
  type Finding,
  INFINITY_SCORE,
  INSTANT_MS,
  isInstant,
  type NodeStatus,
  type OperationStatus,
  SEVERAL_FAILURES,
  TOKENS_PER_TIMEOUT,
  type WatchdogsStatus,
  WITHOUT_END_MS,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { OCF_STATUS, visibleLine } from "../../../base/index.ts";
import { bullet, counted, inParentheses, titled } from "../listing-parts.ts";
import { isActive, renderResourceList } from "../render-resources.ts";
import { renderReadable, renderWallTime } from "../wall-time.ts";

/** Attributes that are shown as the state of a node, not as attributes. */
const STATE_ATTRIBUTES = ["standby", "maintenance", "shutdown"];

/**
 * The DC, the time of the last change, and the number of nodes and resources. As in pcs, that is a
 * change of the configuration; with `hasLaterChange`, a later one of another kind follows it.
 */
export function clusterSummary(
  status: ClusterStatus,
  isFull: boolean,
  hasLaterChange = false,
): readonly string[] {
  const parts = summaryParts(status, isFull);
  const changed = [...parts.changed, ...(hasLaterChange ? renderLaterChange(status) : [])];
  return ["Cluster Summary:", ...Object.values({ ...parts, changed }).flat()];
}

/** The lines of the summary, by what they tell. */
export function summaryParts(status: ClusterStatus, isFull: boolean) {
  const { nodes, resourceCount, disabledCount, blockedCount } = status;
  const counts = [
    ...(disabledCount > 0 ? [`${disabledCount} DISABLED`] : []),
    ...(blockedCount > 0 ? [`${blockedCount} BLOCKED from further action due to failure`] : []),
  ];
  return {
    stack: ["  * Stack: lb-cluster"],
    dc: [`  * Current DC: ${renderDc(status, isFull)}`],
    updated: [`  * Last updated: ${renderWallTime(status.nowWallMs)}`],
    changed: renderLastChange(status),
    counts: [
      `  * ${counted(nodes.length, "node")} configured`,
      `  * ${counted(resourceCount, "resource instance")} configured${inParentheses(counts)}`,
    ],
    maintenance: maintenanceNotice(status),
  };
}

function renderDc(status: ClusterStatus, isFull: boolean): string {
  if (status.dc === "") return "NONE";
  const node = status.nodes.find(({ name }) => name === status.dc);
  const id = isFull && node !== undefined ? ` (${node.id})` : "";
  const releases = new Set(
    status.nodes.map(({ release }) => release).filter((each) => each !== ""),
  );
  const mixed = releases.size > 1 ? "MIXED-VERSION " : "";
  const quorum = status.quorum.isQuorate ? "with quorum" : "WITHOUT quorum";
  const release = node?.release || status.release;
  return `${status.dc}${id} (version ${release}) - ${mixed}partition ${quorum}`;
}

function renderLastChange({ lastChangeWallMs, lastChangeBy }: ClusterStatus): readonly string[] {
  if (lastChangeWallMs === 0) return [];
  const by = lastChangeBy === "" ? "" : ` by ${lastChangeBy}`;
  return [`  * Last change:  ${renderWallTime(lastChangeWallMs)}${by}`];
}

function renderLaterChange({ latestChange: last, lastChangeWallMs }: ClusterStatus) {
  if (!last || last.code === "cibCommitted" || last.atWallMs < lastChangeWallMs) return [];
  const words = visibleLine(wordsOf(last) ?? "");
  return [`  * Later change: ${renderWallTime(last.atWallMs)}, ${words}`];
}

function maintenanceNotice({ isMaintenance }: ClusterStatus): readonly string[] {
  if (!isMaintenance) return [];
  return [
    "",
    "              *** Resource management is DISABLED ***",
    "  The cluster will not attempt to start, stop or recover services",
  ];
}

/** The nodes: one line for each in an unusual state, then the online and offline ones. */
export function nodeList(status: ClusterStatus, isFull: boolean): readonly string[] {
  if (isFull) {
    return [
      "Node List:",
      ...status.nodes.map((node) => {
        const release = node.release === "" ? "" : `, release ${node.release}`;
        return `  * Node ${node.name} (${node.id}): ${nodeState(status, node)}${release}`;
      }),
    ];
  }
  const names = (state: string): string =>
    status.nodes
      .filter((node) => node.state === state)
      .map(({ name }) => name)
      .join(" ");
  const special = status.nodes.filter(({ state }) => state !== "online" && state !== "OFFLINE");
  return [
    "Node List:",
    ...special.map((node) => `  * Node ${node.name}: ${nodeState(status, node)}`),
    ...(names("online") === "" ? [] : [`  * Online: [ ${names("online")} ]`]),
    ...(names("OFFLINE") === "" ? [] : [`  * OFFLINE: [ ${names("OFFLINE")} ]`]),
  ];
}

/** The state of a node, in the words of crm_mon. */
export function nodeState({ resources }: ClusterStatus, { name, state }: NodeStatus): string {
  if (state === "held") return "held (lost, not taken over)";
  if (state === "UNCLEAN") return "UNCLEAN (offline)";
  const isBusy = resources.some(({ nodes }) => nodes.includes(name));
  return state === "standby" && isBusy ? "standby (with active resources)" : state;
}

export function resourceSection(status: ClusterStatus, withInactive: boolean): readonly string[] {
  const shown = withInactive ? status.resources : status.resources.filter(isActive);
  const title = withInactive ? "Full List of Resources:" : "Active Resources:";
  const none = withInactive ? "  * No resources" : "  * No active resources";
  return [title, ...(shown.length === 0 ? [none] : renderResourceList(status, shown, "  "))];
}

export function nodeAttributes(status: ClusterStatus, isFull: boolean): readonly string[] {
  const lines = status.nodes.flatMap((node) => {
    const attributes = Object.entries(node.attributes)
      .filter(([name]) => !STATE_ATTRIBUTES.includes(name))
      .sort(([a], [b]) => (a < b ? -1 : 1));
    return titled(
      `  * Node: ${nodeTitle(node, isFull)}:`,
      attributes.map(([name, value]) => `    * ${name.padEnd(32)}\t: ${value.padEnd(10)}`),
    );
  });
  return titled("Node Attributes:", lines);
}

function nodeTitle({ name, id }: NodeStatus, isFull: boolean): string {
  return isFull ? `${name} (${id})` : name;
}

/** Failcounts that are not zero, by node. */
export function migrationSummary(status: ClusterStatus, isFull: boolean): readonly string[] {
  const lines = status.nodes.flatMap((node) => {
    const counts = status.failcounts.filter((each) => each.node === node.name && each.count > 0);
    return titled(
      `  * Node: ${nodeTitle(node, isFull)}:`,
      counts.map((count) => `    * ${count.resource}: ${renderFailcount(count)}`),
    );
  });
  return ["Migration Summary:", ...lines];
}

function renderFailcount(failcount: FailcountStatus): string {
  const { migrationThreshold, count, lastFailureWallMs } = failcount;
  const last =
    lastFailureWallMs === 0 ? "" : ` last-failure='${renderWallTime(lastFailureWallMs)}'`;
  const threshold = `migration-threshold=${migrationThreshold}`;
  return count === 0 ? threshold : `${threshold} fail-count=${renderCount(count)}${last}`;
}

export function renderCount(count: number): string {
  return count >= INFINITY_SCORE ? "INFINITY" : String(count);
}

/** Failures that were not cleaned up. Empty when there are none. */
export function failedActions(status: ClusterStatus, isFull: boolean): readonly string[] {
  const render = isFull ? renderFailureFully : renderFailure;
  return titled("Failed Resource Actions:", status.failures.map(render).map(bullet));
}

function renderFailure(failure: FailureStatus): string {
  const { resource, operation, intervalMs, node, outcome, status, reason } = failure;
  const { atWallMs, ranForMs } = failure;
  const interval = intervalMs === 0 ? "" : `${renderReadable(intervalMs)}-interval `;
  // Below 0: the operation never exited, so there is no status.
  const ended = status < 0 ? `could not be executed (${outcome})` : `returned '${outcome}'`;
  const because = reason === "" ? "" : ` (${reason})`;
  // The words "not installed" would send people to the package manager, whatever the reason is.
  const isHost = status === OCF_STATUS.notInstalled && reason !== "";
  const words = isHost ? `cannot run there: ${reason} (status 5)` : `${ended}${because}`;
  const at = atWallMs === 0 ? "" : ` at ${renderWallTime(atWallMs)}`;
  const after = ranForMs === 0 ? "" : ` after ${renderReadable(ranForMs)}`;
  return `${resource} ${interval}${operation} on ${node} ${words}${at}${after}`;
}

function renderFailureFully(failure: FailureStatus): string {
  const { resource, operation, intervalMs, node, outcome, status, callId, reason } = failure;
  const state = status < 0 ? outcome : "complete";
  const because = reason === "" ? "" : `, exitreason='${reason}'`;
  return (
    `${resource}_${operation}_${intervalMs} on ${node} '${outcome}' (${status}): call=${callId}, ` +
    `status='${state}'${because}, last-rc-change='${renderWallTime(failure.atWallMs)}', ` +
    `queued=0ms, exec=${failure.ranForMs}ms`
  );
}

/** Migration thresholds by resource. The status has them only for resources that have failed. */
export type Thresholds = ReadonlyMap<string, number>;

/** The operation history, by node and resource. `withTiming` adds when and how long. */
export function operationHistory(
  status: ClusterStatus,
  options: { readonly withTiming: boolean; readonly thresholds: Thresholds },
): readonly string[] {
  const lines = status.nodes.flatMap((node) => {
    const own = status.operations.filter((operation) => operation.node === node.name);
    const onNode = own.filter((operation) => isShown(operation, own));
    const ids = [...new Set(onNode.map(({ resource }) => resource))];
    if (ids.length === 0) return [];
    return [
      `  * Node: ${node.name}:`,
      ...ids.flatMap((id) => [
        `    * ${id}: ${renderThreshold(status, { resource: id, node: node.name }, options)}:`,
        ...onNode
          .filter(({ resource }) => resource === id)
          .toSorted((a, b) => a.callId - b.callId)
          .map((operation) => `      * ${renderOperation(operation, options.withTiming)}`),
      ]),
    ];
  });
  return ["Operations:", ...lines];
}

/**
 * True for an operation that crm_mon lists: every recurring or failed operation, and the last
 * one-time operation of each resource. A probe that found nothing is never listed.
 */
export function isShown(operation: OperationStatus, all: readonly OperationStatus[]): boolean {
  const { resource, intervalMs, callId, status } = operation;
  if (intervalMs !== 0) return true;
  if (isProbe(operation) && status === OCF_STATUS.notRunning) return false;
  if (status !== 0) return true;
  return !all.some(
    (each) => each.resource === resource && each.intervalMs === 0 && each.callId > callId,
  );
}

function renderThreshold(
  { failcounts }: ClusterStatus,
  where: { readonly resource: string; readonly node: string },
  { thresholds }: { readonly thresholds: Thresholds },
): string {
  const found = failcounts.find(
    ({ resource, node }) => resource === where.resource && node === where.node,
  );
  if (found !== undefined) return renderFailcount(found);
  return `migration-threshold=${thresholds.get(where.resource) ?? INFINITY_SCORE}`;
}

function renderOperation(operation: OperationStatus, withTiming: boolean): string {
  const { callId, intervalMs, atWallMs, ranForMs, status, outcome } = operation;
  const name = isProbe(operation) ? "probe" : operation.operation;
  const details = [
    ...(intervalMs === 0 ? [] : [`interval="${intervalMs}ms"`]),
    ...(withTiming
      ? [
          `last-rc-change="${renderWallTime(atWallMs)}" exec-time="${ranForMs}ms"`,
          `queue-time="0ms" rc=${status} (${outcome})`,
        ]
      : []),
  ];
  const suffix = details.length === 0 ? "" : `: ${details.join(" ")}`;
  return `(${callId}) ${name}${suffix}`;
}

/** Actions under way. Empty when the cluster is stable. */
export function pendingActions({ pending }: ClusterStatus): readonly string[] {
  return titled("Pending Actions:", pending.map(bullet));
}

/** Operations that make a resource active where it is. */
const STARTS = ["start", "promote", "migrate_from"];

/** Time of the last start of a resource on one of these nodes; 0: it is not known. */
export function startedAtMs(
  { operations, resources }: Pick<ClusterStatus, "operations" | "resources">,
  id: string,
  nodes: readonly string[],
): number {
  const starts = operations
    .filter((one) => withoutNumber(one.resource) === withoutNumber(id))
    .filter((one) => nodes.includes(one.node) && one.status === 0)
    .filter((one) => STARTS.includes(one.operation));
  if (starts.length > 0) return Math.max(...starts.map(({ atWallMs }) => atWallMs));
  // The history begins again with each restart of an agent, and with a cleanup.
  const places = resources.flatMap((one) => (one.id === id ? one.places : []));
  const kept = places.filter(({ node }) => nodes.includes(node));
  return Math.max(0, ...kept.map(({ startedWallMs = 0 }) => startedWallMs));
}

/** The findings of a status for people: one for each cause. */
export function causesOf(status: ClusterStatus): readonly Finding[] {
  return mergeCauses(status, status.findings);
}

// The kinds of failure, how the current settings cope with each, and the timing behind that.

/** One line for each failure: whether it is covered, by what, and the worst case. */
export function renderCoverage(coverage: readonly Coverage[]): readonly string[] {
  const width = Math.max(...coverage.map(({ failure }) => failure.length));
  return coverage.map((one) => {
    const { failure, isCovered, by } = one;
    const mark = isCovered ? "covered" : "NOT COVERED";
    const worst = [renderOwners(one), renderOutage(one)].filter((text) => text !== "");
    return `${failure.padEnd(width)}  ${mark}: ${[by, ...worst].join("; ")}`;
  });
}

function renderOwners({ twoOwnersMs }: Coverage): string {
  if (twoOwnersMs === 0) return "";
  return twoOwnersMs === WITHOUT_END_MS
    ? "split brain until it is repaired"
    : `split brain for at most ${twoOwnersMs} ms`;
}

function renderOutage({ failure, outageMs, waitsForDevice, isCovered }: Coverage): string {
  if (failure === SEVERAL_FAILURES) return "no limit on the outage";
  if (outageMs === WITHOUT_END_MS) {
    return isCovered ? "no service until both are back" : "no service until an operator steps in";
  }
  if (outageMs === 0 && !waitsForDevice) return "";
  const device = waitsForDevice ? ", plus fencing time" : "";
  return `outage at most ${outageMs} ms${device}, plus resource start time`;
}

/** One sentence for the timing of a cluster. */
export function renderTiming(timing: { profile: string; tokenTimeoutMs: number }): string {
  const { tokenTimeoutMs } = timing;
  if (isInstant(timing)) {
    return (
      `a heartbeat every ${INSTANT_MS.token} ms; a node is lost after ${tokenTimeoutMs} ms ` +
      "without one, or after about 30 ms if its addresses are silent too"
    );
  }
  const { calm, restless } = TOKENS_PER_TIMEOUT;
  return (
    `a heartbeat every ${tokenTimeoutMs / calm} ms, ${tokenTimeoutMs / restless} ms while ` +
    `something is wrong; a node is lost after ${tokenTimeoutMs} ms without one`
  );
}

/** Whether a silent owner is replaced before the token timeout, or why not. Only for `guest`. */
export function renderEarlyTakeover({ earlyTakeover }: ClusterStatus): readonly string[] {
  if (!earlyTakeover) return [];
  if (earlyTakeover.obstacle !== "") return [`no early takeover: ${earlyTakeover.reason}`];
  const { takeOver, expiry } = EARLY_TAKEOVER_MS;
  return [
    `early takeover after ${takeOver} ms, if the addresses are silent and the gateway answers; ` +
      `a host that is back within ${expiry} ms keeps its open connections`,
  ];
}

// Fencings and watchdogs, as `lbctl stonith` shows them.

/** One fencing as a line of `pcs stonith history`. */
export function renderFencing(record: FencingRecord): string {
  const { target, method, isOk, by, client, endedAtWallMs, reason } = record;
  const how = isOk ? "successful" : `failed (${reason})`;
  const at = `${isOk ? "completed" : "last-failed"}='${renderWallTime(endedAtWallMs)}'`;
  return `${method} of ${target} ${how}: by=${by.join(",")}, client=${client}, ${at}`;
}

/** One line for each host, and one on when a lost node is taken over. */
export function renderWatchdogs({ waitMs, nodes }: WatchdogsStatus): string {
  const lines = nodes.map(({ node, timeoutMs, problem }) => {
    const works = `resets the host ${timeoutMs / 1000} s after it was last fed`;
    const parts = [...(timeoutMs > 0 ? [works] : []), ...(problem === "" ? [] : [problem])];
    return `  * ${node}: ${parts.length === 0 ? "not fed" : parts.join("; ")}`;
  });
  const takeover =
    waitMs === WITHOUT_END_MS
      ? "A lost node is not taken over until an operator confirms that it is off"
      : `A lost node is taken over after ${waitMs / 1000} s`;
  return ["Watchdogs:", ...lines, takeover].join("\n");
}
