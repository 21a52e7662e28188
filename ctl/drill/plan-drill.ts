/** The plan of a drill: its steps, its cost, and whether it may run now. */

import {
  type Cib,
  type ClusterStatus,
  type DrillScenario,
  HOST_CRASH,
  isAddressAgent,
  WITHOUT_END_MS,
  withoutNumber,
} from "../../agent/core/model/index.ts";
import { listPrimitivesFor, viewFromStatus } from "../../agent/core/scheduler/index.ts";

/** Allowance for detecting, planning and announcing on a busy host. */
const MARGIN_MS = 1000;
/** Longest time that a fence device may take by default. */
const FENCING_MAX_MS = 60_000;

/** A drill that may begin. */
export interface DrillPlan {
  readonly scenario: DrillScenario;
  /** The active node, on which the failure is caused. */
  readonly node: string;
  /** The passive node, which measures. */
  readonly from: string;
  /** Longest expected outage, from the current settings and the last start and stop times. */
  readonly promisedMs: number;
  /** True if the service ends up on the other node and has to move back. */
  readonly movesService: boolean;
}

/** The plan of the drill, or all reasons why it cannot begin now. */
export function planDrill(
  scenario: DrillScenario,
  status: ClusterStatus,
): DrillPlan | readonly string[] {
  const { localNode: from, nodes, tokenTimeoutMs } = status;
  const node = nodes.find(({ name }) => name !== from)?.name ?? "";
  const problems = listProblems(scenario, status);
  if (problems.length > 0) return problems;
  const [startMs, stopMs] = [lastTotalMs(status, "start"), lastTotalMs(status, "stop")];
  const crash = status.coverage?.find(({ failure }) => failure === HOST_CRASH);
  const noticedMs = crash?.outageMs ?? tokenTimeoutMs;
  const fencedMs = crash?.waitsForDevice === true ? FENCING_MAX_MS : 0;
  const promises: Readonly<Record<DrillScenario, number>> = {
    switchover: stopMs + startMs + MARGIN_MS,
    "server-killed": stopMs + startMs + MARGIN_MS,
    "agent-killed": 0,
    "heartbeat-cut": 0,
    "host-crash": noticedMs + fencedMs + startMs + MARGIN_MS,
  };
  const movesService = scenario === "switchover" || scenario === "host-crash";
  return { scenario, node, from, promisedMs: promises[scenario], movesService };
}

/** The page at the first address of the cluster; null: it has none. */
export function firstPage(status: ClusterStatus, cib: Cib): URL | null {
  const [ip] = status.resources.flatMap(({ id, nodes: [node] }) => {
    if (node === undefined) return [];
    const found = listPrimitivesFor(viewFromStatus(cib, status, node)).find((one) => one.id === id);
    return found !== undefined && isAddressAgent(found.agent) ? (found.parameters["ip"] ?? []) : [];
  });
  if (ip === undefined) return null;
  return new URL(`http://${ip.includes(":") ? `[${ip}]` : ip}/`);
}

function listProblems(scenario: DrillScenario, status: ClusterStatus): readonly string[] {
  const { localNode, nodes, pending, readiness, findings } = status;
  const away = nodes.find(({ isOnline }) => !isOnline);
  if (away !== undefined) return [`${away.name} is ${away.state}: expected both nodes online`];
  const [underWay] = pending;
  if (underWay !== undefined)
    return [`the cluster is busy: ${underWay}; try again when it is done`];
  const serving = findings.filter(({ affects }) => affects === "service").map(({ text }) => text);
  if (serving.length > 0) return serving;
  const own = readiness.find(({ node }) => node === localNode);
  if (own === undefined) return ["no resource is meant to run, so there is no failover to try"];
  if (own.state !== "ready") {
    const blocking = own.findings.filter(({ severity }) => severity === "blocks");
    const why = blocking.map(({ resource, text }) => `${resource}: ${text}`);
    const reason = own.reason === "" ? why.join("; ") : own.reason;
    return [`${localNode} could not take over now: ${reason || "it has not been checked"}`];
  }
  const failed = status.failcounts.map(({ resource }) => resource);
  if (scenario === "server-killed" && failed.length > 0) {
    const names = [...new Set(failed)].join(", ");
    return [
      `${names}: already has failures, which the drill would clear; first run: lbctl resource ` +
        "cleanup",
    ];
  }
  if (scenario === "heartbeat-cut" && status.isStonithEnabled) {
    return [
      "fencing is on: a node that is not heard would be reset; expected stonith-enabled=false",
    ];
  }
  const isOpen = status.coverage?.some(
    ({ failure, outageMs }) => failure === HOST_CRASH && outageMs === WITHOUT_END_MS,
  );
  return scenario === "host-crash" && isOpen === true
    ? ["after a host crash clients would wait for an operator; look at: lbctl status --full"]
    : [];
}

/** The time that this operation takes for all active resources in a row, going by past runs. */
function lastTotalMs(status: ClusterStatus, wanted: string): number {
  const active = activeIds(status);
  const longest = new Map<string, number>();
  for (const { operation, resource, outcome, ranForMs } of status.operations) {
    const id = withoutNumber(resource);
    const isMeant = operation === wanted && outcome !== "pending" && active.has(id);
    if (isMeant) longest.set(id, Math.max(longest.get(id) ?? 0, ranForMs));
  }
  return [...longest.values()].reduce((sum, ms) => sum + ms, 0);
}

function activeIds({ resources }: ClusterStatus): ReadonlySet<string> {
  return new Set(resources.filter(({ nodes }) => nodes.length > 0).map(({ id }) => id));
}
