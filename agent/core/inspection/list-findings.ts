/**
 * All problems of a status as one list. `status`, `mon`, `verify` and readiness each show their
 * part of it, so they agree.
 */
import {
  type ClusterFinding,
  type ClusterStatus,
  type FindingStake,
  findingOf,
  KEPT_BY,
  type NodeStatus,
  type ReadinessStatus,
  type ResourceStatus,
  splitRemedy,
  withoutNumber,
} from "../model/index.ts";
import { findGoodCopy } from "./copy-command.ts";

/** Readiness reasons for a node that was taken out of service, and the commands to undo it. */
const IN_STANDBY = "the node is in standby";
const IN_MAINTENANCE = "the node is in maintenance";
const TAKES_BACK: ReadonlyMap<string, string> = new Map([
  [IN_STANDBY, "unstandby"],
  [IN_MAINTENANCE, "unmaintenance"],
]);

/** With more differences only their number is given: "lbctl drift" lists all. */
const DIFFERENCES_NAMED = 3;

/** A status without its findings. */
export type StatusFacts = Omit<ClusterStatus, "findings" | "warnings">;

/**
 * Lists the settings with which somebody keeps the cluster from acting: they are easily forgotten,
 * and with them nothing, or not everything, fails over.
 */
export function listSwitchedOff(status: StatusFacts): readonly ClusterFinding[] {
  if (status.isMaintenance) {
    const what = KEPT_BY.maintenance;
    const text = `${what}: nothing is started, stopped or recovered, and nothing fails over`;
    const fix = "lbctl property set maintenance-mode=false";
    return [findingOf("switched-on", { summary: what, text, fix })];
  }
  return [
    ...listStandby(status.nodes),
    ...status.nodes.filter(({ isMaintenance }) => isMaintenance).map(tellMaintenance),
    ...listUnmanaged(status),
    ...listDisabled(status),
  ];
}

/** One resource may be left disabled for long; with all of them disabled no client is served. */
function listDisabled({ resources }: StatusFacts): readonly ClusterFinding[] {
  const wanted = resources.filter(({ isOrphan }) => !isOrphan);
  const [first] = wanted;
  const isOff = wanted.every(({ isDisabled, role }) => isDisabled && role === "Stopped");
  if (first === undefined || !isOff) return [];
  const summary = "every resource is disabled";
  const lookAt = `lbctl explain ${first.id}`;
  return [findingOf("switched-on", { summary, text: `${summary}: nothing runs`, lookAt })];
}

function listStandby(nodes: readonly NodeStatus[]): readonly ClusterFinding[] {
  // A node that is leaving is in standby until it has left.
  const standby = nodes
    .filter(({ isStandby, attributes }) => isStandby && attributes["shutdown"] === undefined)
    .map(({ name }) => name);
  const [name, other] = standby;
  if (name === undefined) return [];
  const fix = `lbctl node unstandby ${name}`;
  if (other !== undefined) {
    const text = `${standby.join(" and ")} are in standby: nothing runs anywhere`;
    return [findingOf("both-standby", { summary: "all nodes are in standby", text, fix })];
  }
  const gone = nodes.find((node) => node.name !== name && node.state === "OFFLINE");
  if (gone !== undefined) {
    const text = `node ${name} is in standby, and ${gone.name} is offline: nothing runs anywhere`;
    return [findingOf("both-standby", { summary: "no node may run resources", text, fix })];
  }
  const text = `node ${name} is in standby: nothing can take over if the other node fails`;
  // In the words of readiness, which names it as well.
  return [findingOf("node-standby", { summary: notReady(name, IN_STANDBY), text, fix })];
}

function tellMaintenance({ name }: NodeStatus): ClusterFinding {
  return findingOf("node-maintenance", {
    summary: notReady(name, IN_MAINTENANCE),
    text: `node ${name} is in maintenance: what runs there is neither recovered nor moved`,
    fix: `lbctl node unmaintenance ${name}`,
  });
}

/**
 * True for a resource that a person took out of the cluster's control. Resources that a lost node
 * may still run are unmanaged too, but no command changes that.
 */
export function isUnmanagedByOperator(
  { isManaged, nodes: activeOn }: ResourceStatus,
  nodes: readonly NodeStatus[],
): boolean {
  const isLost = (name: string): boolean =>
    nodes.some((node) => node.name === name && !node.isOnline);
  return !isManaged && (activeOn.length === 0 || !activeOn.every(isLost));
}

/** One finding for all unmanaged resources, and one for all that are in maintenance. */
function listUnmanaged({ nodes, resources }: StatusFacts): readonly ClusterFinding[] {
  const isWholeNode = (resource: ResourceStatus): boolean =>
    resource.nodes.some((name) => nodes.some((one) => one.name === name && one.isMaintenance));
  const loose = resources.filter(
    (one) => isUnmanagedByOperator(one, nodes) && !one.isOrphan && !isWholeNode(one),
  );
  const tell = (isMaintenance: boolean): readonly ClusterFinding[] => {
    const own = loose.filter(({ isInMaintenance }) => isInMaintenance === isMaintenance);
    const ids = [...new Set(own.map(({ id }) => id))];
    if (ids.length === 0) return [];
    const [noun, verb] = ids.length === 1 ? ["resource", "is"] : ["resources", "are"];
    const state = isMaintenance ? "in maintenance" : "unmanaged";
    const them = ids.length === 1 ? "it is" : "they are";
    return [
      findingOf("unmanaged-resource", {
        summary: `${state}: ${ids.join(" ")}`,
        text: `${noun} ${ids.join(", ")} ${verb} ${state}: ${them} neither recovered nor moved`,
        fix: `lbctl resource manage ${ids.join(" ")}`,
      }),
    ];
  };
  return [...tell(false), ...tell(true)];
}

/**
 * All findings. `told`: findings that the caller made from other facts. Findings with the same
 * summary are the same problem and are listed once.
 */
export function listFindings(
  status: StatusFacts,
  told: readonly ClusterFinding[] = listSwitchedOff(status),
): readonly ClusterFinding[] {
  const reasons = new Set(told.map(({ summary }) => summary));
  const isWaiting = told.some(({ code }) => code === "waits-for-peer");
  const isAllStandby = told.some(({ code }) => code === "both-standby");
  const all = [
    // A node that waits for the other one has no quorum either, and says how to go on.
    ...listUnserved(status).filter(({ code }) => code !== "no-quorum" || !isWaiting),
    ...told,
    ...status.readiness.flatMap((one) => {
      const isTold = reasons.has(one.reason) || (isAllStandby && one.reason === IN_STANDBY);
      return tellReadiness(isTold ? { ...one, reason: "" } : one, status);
    }),
    ...tellDrift(status),
  ];
  // The first finding decides the position; a later one replaces it if the first has only a
  // summary.
  const first = new Map<string, ClusterFinding>();
  for (const one of all) {
    const known = first.get(one.summary);
    if (known === undefined || known.text === known.summary) first.set(one.summary, one);
  }
  const isOf = (stake: FindingStake) => (one: ClusterFinding) => one.affects === stake;
  const each = [...first.values()];
  return (["service", "failover", "nothing"] as const).flatMap((stake) => each.filter(isOf(stake)));
}

/** Lists the resources that do not run, and the conditions that keep them from running anywhere. */
function listUnserved(status: StatusFacts): readonly ClusterFinding[] {
  const { resources, nodes, quorum, dc } = status;
  const away = nodes.filter(({ isOnline }) => !isOnline);
  const stopped = resources.filter(({ role, isDisabled }) => role === "Stopped" && !isDisabled);
  const failed = resources.filter(({ isFailed }) => isFailed);
  const blocked = resources.filter(({ isBlocked }) => isBlocked);
  return [
    ...(dc === "" ? [findingOf("no-dc", { text: "no DC" })] : []),
    ...(quorum.isQuorate ? [] : [findingOf("no-quorum", { text: "no quorum" })]),
    ...away.map(({ name }) => findingOf("peer-away", { text: `offline node: ${name}` })),
    ...stopped.map(({ id, reason, agent }) =>
      // Clients do not miss a fence device, and it is used whether it is started or not.
      findingOf(agent.startsWith("stonith:") ? "stopped-device" : "stopped-resource", {
        summary: `stopped resource: ${id}`,
        text: `resource ${id} is stopped${reason.replace(/^(?:stays stopped: )?(?=.)/, ": ")}`,
        lookAt: `lbctl explain ${id}`,
      }),
    ),
    ...failed.map(({ id }) =>
      findingOf("failed-resource", { text: `failed resource: ${id}`, lookAt: "lbctl status" }),
    ),
    ...blocked.map(({ id }) =>
      findingOf("blocked-resource", {
        summary: `blocked resource: ${id}`,
        text: `resource ${id} is blocked: a stop failed, so the cluster leaves it alone`,
        lookAt: "lbctl status",
      }),
    ),
  ];
}

/** Lists what an online node could not do if it had to, each problem with its own remedy. */
function tellReadiness(one: ReadinessStatus, status: StatusFacts): readonly ClusterFinding[] {
  const { node, state, reason, checkedAtWallMs, findings } = one;
  const { nodes, resources } = status;
  if (nodes.some(({ name, isOnline }) => name === node && !isOnline)) return [];
  // Unmanaged resources are reported as such.
  const loose = resources
    .filter((each) => isUnmanagedByOperator(each, nodes))
    .map(({ id }) => withoutNumber(id));
  const problems = findings
    .filter(({ resource, severity }) => severity === "warns" || !loose.includes(resource))
    .map((found) => tellProblem(found, one, status));
  if (reason === "" || state === "active") return problems;
  const lookAt = "lbctl resource check";
  if (state === "notReady") {
    const command = TAKES_BACK.get(reason);
    const remedy = command === undefined ? { lookAt } : { fix: `lbctl node ${command} ${node}` };
    const text = notReady(node, reason);
    return [findingOf("standby-not-ready", { text, ...remedy }), ...problems];
  }
  if (checkedAtWallMs === 0) return problems;
  const text = `standby not checked: ${node} (${reason})`;
  return [findingOf("not-checked", { text, lookAt }), ...problems];
}

function tellProblem(
  { resource, severity, problem, remedy }: ReadinessStatus["findings"][number],
  { node, state }: ReadinessStatus,
  status: StatusFacts,
): ClusterFinding {
  const found = `${resource}: ${problem}`;
  const copy = findGoodCopy(status, { node, resource, problem });
  const told = (where: string) =>
    copy === "" ? splitRemedy(remedy, where) : { fix: copy, lookAt: "" };
  if (severity === "warns") {
    const { readiness } = status;
    const isShared =
      readiness.length > 1 &&
      readiness.every(({ findings }) =>
        findings.some((one) => one.resource === resource && one.problem === problem),
      );
    const where = isShared ? "both nodes" : node;
    return findingOf("readiness-warning", { text: `${where}: ${found}`, ...told(where) });
  }
  const isRunning = state === "active";
  const { fix, lookAt } = told(node);
  // A witness or a watchdog is not a resource to start, but it can block every start.
  const isResource = status.resources.some(({ id }) => withoutNumber(id) === resource);
  const cannot = isResource
    ? `start ${resource}${isRunning ? " again" : ""}`
    : `take over: ${resource}`;
  return findingOf(isRunning ? "cannot-restart" : "standby-not-ready", {
    summary: isRunning ? `could not start again: ${node} (${found})` : notReady(node, found),
    text: `${node} could not ${cannot}: ${problem}`,
    fix,
    lookAt: fix + lookAt === "" ? `lbctl resource check ${resource}` : lookAt,
  });
}

function notReady(node: string, why: string): string {
  return `standby not ready: ${node}${why === "" ? "" : ` (${why})`}`;
}

function tellDrift({ drift }: StatusFacts): readonly ClusterFinding[] {
  const { differences, differenceCount } = drift;
  if (differenceCount === 0) return [];
  const noun = differenceCount === 1 ? "difference" : "differences";
  const summary = `${differenceCount} ${noun} between the nodes`;
  const named = differences.slice(0, DIFFERENCES_NAMED).map(({ kind, name }) => `${kind} ${name}`);
  const more = differenceCount > named.length ? ` and ${differenceCount - named.length} more` : "";
  const text = `${summary}: ${named.join(", ")}${more}`;
  return [findingOf("drift", { summary, text, lookAt: "lbctl drift" })];
}
