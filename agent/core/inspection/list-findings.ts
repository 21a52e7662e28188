/**
 * All problems of a status as one list. `status`, `mon`, `verify` and readiness each show their
 * part of it, so they agree.
 */
import { groupBy, shellWord } from "../../../base/index.ts";
import {
  type ClusterStatus,
  commandOn,
  type DifferenceStatus,
  type DiskFacts,
  type DiskUse,
  type DriftRemedy,
  type Finding,
  findingOf,
  type HostFacts,
  inSentences,
  isAboutClients,
  isAdvisory,
  KEPT_BY,
  mergeFindings,
  type NodeName,
  type NodeStatus,
  type ReadinessStatus,
  type ResourceStatus,
  renderBytes,
  renderFinding,
  sortFindings,
  withoutNumber,
} from "../model/index.ts";
import { type CopyFix, findGoodCopy, findNewCopy, isEditedOn } from "./compare-inspections.ts";

/** With more differences only their number is given: "lbctl drift" lists all. */
const DIFFERENCES_NAMED = 3;

/** A status without its findings. */
export type StatusFacts = Omit<ClusterStatus, "findings" | "warnings">;

/**
 * Lists the settings with which somebody keeps the cluster from acting: they are easily forgotten,
 * and with them nothing, or not everything, fails over.
 */
export function listSwitchedOff(status: StatusFacts): readonly Finding[] {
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
function listDisabled({ resources }: StatusFacts): readonly Finding[] {
  const wanted = resources.filter(({ isOrphan }) => !isOrphan);
  const [first] = wanted;
  const isOff = wanted.every(({ isDisabled, role }) => isDisabled && role === "Stopped");
  if (first === undefined || !isOff) return [];
  const summary = "every resource is disabled";
  const lookAt = `lbctl explain ${first.id}`;
  return [
    findingOf("switched-on", { summary, text: "Every resource is disabled: nothing runs", lookAt }),
  ];
}

function listStandby(nodes: readonly NodeStatus[]): readonly Finding[] {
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
    const text = `${name} is in standby, and ${gone.name} is offline: nothing runs anywhere`;
    return [findingOf("both-standby", { summary: "no node may run resources", text, fix })];
  }
  const text = `${name} is in standby. Nothing can take over if the other node fails`;
  const summary = notReady(name, "the node is in standby");
  return [findingOf("node-standby", { node: name, summary, text, fix })];
}

/** What keeps a node from taking over, in words that follow "is"; null: it is in service. */
export function describeAbsence({
  isOnline,
  isStandby,
  isMaintenance,
  state,
}: NodeStatus): string | null {
  if (!isOnline) return state;
  return isStandby ? "in standby" : isMaintenance ? "in maintenance" : null;
}

function tellMaintenance({ name }: NodeStatus): Finding {
  return findingOf("node-maintenance", {
    node: name,
    summary: notReady(name, "the node is in maintenance"),
    text: `${name} is in maintenance. What runs there is neither recovered nor moved`,
    fix: `lbctl node unmaintenance ${name}`,
  });
}

/**
 * True for a resource that a person took out of the cluster's control. Resources that a lost node
 * may still run, and blocked ones, are unmanaged too, but `resource manage` does not change that.
 */
export function isUnmanagedByOperator(
  { isManaged, isBlocked, nodes: activeOn }: ResourceStatus,
  nodes: readonly NodeStatus[],
): boolean {
  const isLost = (name: string): boolean =>
    nodes.some((node) => node.name === name && !node.isOnline);
  return !isManaged && !isBlocked && (activeOn.length === 0 || !activeOn.every(isLost));
}

/** One finding for all unmanaged resources, and one for all that are in maintenance. */
function listUnmanaged({ nodes, resources }: StatusFacts): readonly Finding[] {
  const isWholeNode = (resource: ResourceStatus): boolean =>
    resource.nodes.some((name) => nodes.some((one) => one.name === name && one.isMaintenance));
  const loose = resources.filter(
    (one) => isUnmanagedByOperator(one, nodes) && !one.isOrphan && !isWholeNode(one),
  );
  const tell = (isMaintenance: boolean): readonly Finding[] => {
    const own = loose.filter(({ isInMaintenance }) => isInMaintenance === isMaintenance);
    const ids = [...new Set(own.map(({ id }) => id))];
    if (ids.length === 0) return [];
    const verb = ids.length === 1 ? "is" : "are";
    const state = isMaintenance ? "in maintenance" : "unmanaged";
    const them = ids.length === 1 ? "It is" : "They are";
    return [
      findingOf("unmanaged-resource", {
        summary: `${state}: ${ids.join(" ")}`,
        text: `${ids.join(", ")} ${verb} ${state}. ${them} neither recovered nor moved`,
        fix: `lbctl resource manage ${ids.join(" ")}`,
      }),
    ];
  };
  return [...tell(false), ...tell(true)];
}

/** All findings. `told`: those that the caller made from other facts, which say more. */
export function listFindings(
  status: StatusFacts,
  told: readonly Finding[] = listSwitchedOff(status),
): readonly Finding[] {
  const isWaiting = told.some(({ code }) => code === "waits-for-peer");
  // A node that waits for the other one has no quorum either, and says how to go on.
  const unserved = listUnserved(status).filter(({ code }) => code !== "no-quorum" || !isWaiting);
  return sortFindings([
    ...told.filter(isAboutClients),
    ...mergeFindings(unserved, told).filter((one) => !isAboutClients(one)),
    ...status.readiness.flatMap((one) => tellReadiness(one, status, told)),
    ...tellDrift(status),
  ]);
}

/** Says that a resource is stopped, and why. */
export function describeStop({ id, why, reason }: ResourceStatus): string {
  return `${id} is stopped${reason === "" ? "" : `: ${why || reason}`}`;
}

/** The warnings of a status that none of these findings was the source of. */
export function listOtherWarnings(
  { warnings }: Pick<ClusterStatus, "warnings">,
  findings: readonly Finding[],
): readonly string[] {
  const made = new Set(findings.flatMap((one) => [one.text, renderFinding(one)]));
  return warnings.filter((warning) => !made.has(warning));
}

/** Lists the resources that do not run, and the conditions that keep them from running anywhere. */
function listUnserved(status: StatusFacts): readonly Finding[] {
  const { resources, nodes, quorum, dc } = status;
  const away = nodes.filter(({ isOnline }) => !isOnline);
  const stopped = resources.filter(({ role, isDisabled }) => role === "Stopped" && !isDisabled);
  const failed = resources.filter(({ isFailed }) => isFailed);
  const blocked = resources.filter(({ isBlocked }) => isBlocked);
  return [
    ...(dc === "" ? [findingOf("no-dc", { text: "no DC" })] : []),
    ...(quorum.isQuorate ? [] : [findingOf("no-quorum", { text: "no quorum" })]),
    ...away.map(({ name }) =>
      findingOf("peer-away", { node: name, text: `offline node: ${name}` }),
    ),
    ...stopped.map((one) =>
      // Clients do not miss a fence device, and it is used whether it is started or not.
      findingOf(one.agent.startsWith("stonith:") ? "stopped-device" : "stopped-resource", {
        resource: one.id,
        summary: `stopped resource: ${one.id}`,
        text: describeStop(one),
        lookAt: `lbctl explain ${one.id}`,
      }),
    ),
    ...failed.map((one) => tellFailed(one, status)),
    ...blocked.map((one) => tellBlocked(one, status)),
  ];
}

function tellFailed(
  { id, isBlocked }: ResourceStatus,
  { failures, pending }: StatusFacts,
): Finding {
  const own = failures.filter(({ resource }) => withoutNumber(resource) === withoutNumber(id));
  const last = own.toSorted((a, b) => a.atWallMs - b.atWallMs).at(-1);
  const how = last === undefined ? "" : ` on ${last.node}: ${last.reason || last.outcome}`;
  const isBusy = pending.length > 0 && !isBlocked;
  return findingOf("failed-resource", {
    node: last?.node ?? "",
    resource: id,
    summary: `failed resource: ${id}`,
    text: inSentences(`${id} failed${how}`, isBusy ? "The cluster is recovering it" : ""),
    ...(isBlocked
      ? { fix: `lbctl resource cleanup ${withoutNumber(id)}` }
      : { lookAt: `lbctl explain ${id}` }),
  });
}

/** A stop that failed blocks a resource, and so does `on-fail=block` or `multiple-active=block`. */
function tellBlocked({ id, nodes }: ResourceStatus, { failures }: StatusFacts): Finding {
  const own = failures.filter(({ resource }) => withoutNumber(resource) === withoutNumber(id));
  const failure = own.find(({ operation }) => operation === "stop") ?? own[0];
  const why =
    failure === undefined
      ? `it was found on ${nodes.join(" and ")}. Stop it where it must not run`
      : `its ${failure.operation} failed on ${failure.node}. Make sure that it is stopped there`;
  return findingOf("blocked-resource", {
    resource: id,
    summary: `blocked resource: ${id}`,
    text: `${id} is blocked: ${why}`,
    fix: `lbctl resource ${failure === undefined ? "refresh" : "cleanup"} ${withoutNumber(id)}`,
  });
}

/** Lists what an online node could not do if it had to, each problem with its own remedy. */
function tellReadiness(
  one: ReadinessStatus,
  status: StatusFacts,
  told: readonly Finding[],
): readonly Finding[] {
  const { node, state, reason, reasonCode, checkedAtWallMs, findings } = one;
  const { nodes, resources } = status;
  const own = nodes.find(({ name }) => name === node);
  if (own?.isOnline === false) return [];
  // Unmanaged and blocked resources are reported as such.
  const loose = resources
    .filter((each) => each.isBlocked || isUnmanagedByOperator(each, nodes))
    .map(({ id }) => withoutNumber(id));
  const problems = findings
    .filter(({ resource, severity }) => severity === "warns" || !loose.includes(resource))
    .flatMap((found) => tellProblem(found, one, status));
  const mode = own?.isStandby ? "standby" : own?.isMaintenance ? "maintenance" : null;
  const isTold = told.some(({ code, node: about }) =>
    mode === null
      ? code === reasonCode
      : code === `both-${mode}` || (code === `node-${mode}` && about === node),
  );
  if (reason === "" || state === "active" || isTold) return problems;
  const lookAt = "lbctl resource check";
  if (state === "notReady") {
    const remedy = mode === null ? { lookAt } : { fix: `lbctl node un${mode} ${node}` };
    const words = {
      summary: notReady(node, reason),
      text: `${node} cannot take over: ${reason}`,
    };
    return [
      findingOf("standby-not-ready", { node, severity: "blocks", ...words, ...remedy }),
      ...problems,
    ];
  }
  if (checkedAtWallMs === 0) return problems;
  const summary = `standby not checked: ${node} (${reason})`;
  const text = `${node} may not be ready to take over: ${reason}`;
  return [findingOf("not-checked", { node, summary, text, lookAt }), ...problems];
}

/** A finding of readiness as one of the cluster; none where another node reports the same. */
function tellProblem(
  finding: Finding,
  { node, state }: ReadinessStatus,
  status: StatusFacts,
): readonly Finding[] {
  const { resource, severity, text: problem, paths = [] } = finding;
  const found = `${resource}: ${problem}`;
  if (finding.code === "revision-missing") {
    const effect =
      state === "active"
        ? "serves older files"
        : "has older files, and takes over only after a failure";
    const summary = `${node} lacks a revision of ${resource}`;
    return [{ ...finding, summary, text: `${node} ${effect}: ${problem}` }];
  }
  // What a server has not read yet is the newer file, and must never be replaced.
  const isNewer = finding.code === "files-unread" || finding.code === "serves-old-certificate";
  const isUnit = status.resources.some(
    (one) => withoutNumber(one.id) === resource && !one.agent.startsWith("ocf:"),
  );
  // A copy from the other node would replace the edit that has the mistake.
  const isEdit =
    !isNewer && !isUnit && severity === "blocks" && isEditedOn(status, { node, resource, paths });
  const copy: CopyFix | null = isEdit
    ? { fix: `on ${node}: lbctl resource deploy ${resource}`, fixKind: "deploy" }
    : isNewer && isUnit
      ? null
      : (isNewer ? findNewCopy : findGoodCopy)(status, { node, resource, paths });
  const next = findNextCommand(finding, node, status);
  const told = (where: string) => ({
    ...partsOf(finding),
    ...(copy === null
      ? { fix: commandOn(where, finding.fix), lookAt: commandOn(where, finding.lookAt) }
      : { fixPaths: [], ...copy, fix: `${copy.fix}${next && `; then ${next}`}`, lookAt: "" }),
  });
  if (severity === "warns") {
    const sharing = status.readiness.filter(({ findings }) =>
      findings.some((one) => one.resource === resource && isSameProblem(one, finding)),
    );
    const isShared = sharing.length > 1;
    const isOnline = (one: ReadinessStatus): boolean =>
      status.nodes.every(({ name, isOnline }) => name !== one.node || isOnline);
    if (isShared && sharing.find(isOnline)?.node !== node) return [];
    const where = isShared ? "both nodes" : node;
    const about = { node: isShared ? "" : node, resource };
    return [
      findingOf("readiness-warning", { ...about, text: `${where}: ${found}`, ...told(where) }),
    ];
  }
  const isRunning = state === "active";
  const remedy = told(node);
  if (["port-closed", "standby-cannot-serve", "waits-for-disk"].includes(finding.code)) {
    const text = `${node} would not serve clients: ${problem}`;
    return [{ ...finding, summary: notReady(node, problem), text, ...remedy }];
  }
  if (isAdvisory(finding)) {
    const text = `${node} would not serve clients: ${problem}`;
    const about = { node, resource, severity, summary: notReady(node, finding.summary) };
    return [findingOf("standby-cannot-serve", { ...about, text, ...remedy })];
  }
  // A witness or a watchdog is not a resource to start, but it can block every start.
  const isResource = status.resources.some(({ id }) => withoutNumber(id) === resource);
  const cannot = isResource
    ? `start ${resource}${isRunning ? " again" : ""}`
    : `take over: ${resource}`;
  return [
    findingOf(isRunning ? "cannot-restart" : "standby-not-ready", {
      ...{ node, resource, severity },
      summary: isRunning ? `could not start again: ${node} (${found})` : notReady(node, found),
      text: inSentences(
        // The words of an exclusion follow the name of their resource.
        finding.code === "forbidden"
          ? `${node} cannot take over: ${resource} ${problem}`
          : `${node} cannot ${cannot}: ${problem}`,
        isEdit ? "Correct the file first" : "",
      ),
      ...remedy,
      ...(remedy.fix + remedy.lookAt === "" && { lookAt: `lbctl resource check ${resource}` }),
    }),
  ];
}

/** The parts of a finding of readiness that the cluster's finding keeps. */
function partsOf({ code, problemId, paths, fixKind, fixPaths }: Finding): Partial<Finding> {
  return {
    check: code,
    ...(problemId && { problemId }),
    ...(paths && { paths }),
    ...(fixKind && { fixKind }),
    ...(fixPaths && { fixPaths }),
  };
}

function isSameProblem(one: Finding, other: Finding): boolean {
  return one === other || (one.problemId !== undefined && one.problemId === other.problemId);
}

/** The command that has to follow a copy of the other node's files; "": none. */
function findNextCommand({ code, resource }: Finding, node: string, { resources }: StatusFacts) {
  // A failure keeps the resource off the node, also once its cause has gone.
  if (code === "forbidden") return `lbctl resource cleanup ${resource} node=${node}`;
  const isLoaded =
    (code === "placeholder-certificate" || code === "certificate-expired") &&
    resources.some(({ id, nodes }) => withoutNumber(id) === resource && nodes.includes(node));
  return isLoaded ? `lbctl resource reload ${resource} ${node}` : "";
}

function notReady(node: string, why: string): string {
  return `standby not ready: ${node}${why === "" ? "" : ` (${why})`}`;
}

/** One host is behind, both have changed the files, or the changed ones must not spread. */
function checkOfRemedy({ node, choices }: DriftRemedy): string {
  if (node !== "") return "files-behind";
  return choices.length > 0 ? "files-contested" : "files-held-back";
}

function tellDrift({ drift }: StatusFacts): readonly Finding[] {
  const summarize = (count: number): string =>
    `${count} ${count === 1 ? "difference" : "differences"} between the nodes`;
  const lookAt = "lbctl drift";
  const ofFiles = (drift.remedies ?? []).map((remedy) => {
    const { node, resource, count, text, fix, fixKind } = remedy;
    const about = { node, resource, check: checkOfRemedy(remedy), ...(fixKind && { fixKind }) };
    return findingOf("drift", { ...about, summary: summarize(count), text, fix, lookAt });
  });
  const ofServers = [...ofFiles, ...tellServed(drift.differences)];
  // These kinds have findings of their own.
  const others = drift.differences.filter(
    ({ kind, changedOn = [] }) =>
      !["runtime", "page", "application"].includes(kind) && changedOn.length === 0,
  );
  const unlisted = ofFiles.length > 0 ? 0 : drift.differenceCount - drift.differences.length;
  const count = others.length + unlisted;
  if (count === 0) return ofServers;
  const summary = summarize(count);
  const named = others.slice(0, DIFFERENCES_NAMED).map(({ kind, name }) => `${kind} ${name}`);
  const more = count > named.length ? ` and ${count - named.length} more` : "";
  const text = `${summary}: ${named.join(", ")}${more}`;
  return [...ofServers, findingOf("drift", { summary, text, lookAt })];
}

/** One finding for each missing socket, and one for all pages of a server that differ. */
function tellServed(differences: readonly DifferenceStatus[]): readonly Finding[] {
  const ofKind = (wanted: string) => differences.filter(({ kind }) => kind === wanted);
  const sockets = ofKind("application").map(({ name, resources: [resource = ""], sides }) => {
    const node = sides.find(({ value }) => value === "")?.node ?? "";
    const summary = `${node} lacks the socket ${name}`;
    const advice = `Install and start the application that ${resource} passes requests to`;
    const other = sides.find((one) => one.node !== node)?.node;
    const lookAt = `on ${other}: ss -xlp src ${shellWord(name)}`;
    return findingOf("drift", {
      node,
      resource,
      summary,
      text: inSentences(summary, advice),
      lookAt,
    });
  });
  const groups = groupBy(ofKind("page"), ({ resources: [resource = ""] }) => resource);
  const pages = [...groups].flatMap(([resource, [first, ...more]]) => {
    if (first === undefined) return [];
    const what = `${first.name}${more.length === 0 ? "" : ` (and ${more.length} more)`}`;
    const summary = `${what} differs between ${first.sides.map(({ node }) => node).join(" and ")}`;
    const text = inSentences(
      `${summary}, but no compared file explains it`,
      "Add the application's folder to deploy_include, and deploy from the host that is right",
      `If it is intended, add page:${first.name} to drift-ignore`,
    );
    return findingOf("drift", { resource, summary, text, lookAt: "lbctl drift --now" });
  });
  return [...sockets, ...pages];
}

// Finds what a host is about to run out of, before a start there fails because of it.

const MIB = 1024 * 1024;
/** Less than one part in this many is a shortage, unless it reaches the absolute amounts below. */
const LITTLE_PART = 20;
/** This much room is enough for days of logs and updates, however large the disk. */
const ROOM_ENOUGH_BYTES = 1024 * MIB;
/** This much memory is enough to start a server, however large the host. */
const MEMORY_ENOUGH_BYTES = 512 * MIB;
const FILES_ENOUGH = 10_000;

/** One finding for each shortage. `named`: uses of disks that are already reported as full. */
export function findShortages(
  node: NodeName,
  { memory, disks }: HostFacts,
  named: readonly DiskUse[],
): readonly Finding[] {
  const others = disks.filter(({ uses }) => !uses.some((use) => named.includes(use)));
  return [
    ...others.flatMap((disk) => tellDisk(node, disk)),
    ...(isLittle(memory.availableBytes, memory.totalBytes, MEMORY_ENOUGH_BYTES)
      ? [tellMemory(node, memory)]
      : []),
  ];
}

function isLittle(left: number, total: number, enough: number): boolean {
  return left < enough && left * LITTLE_PART < total;
}

function tellDisk(node: NodeName, disk: DiskFacts): readonly Finding[] {
  const { folder, totalBytes, freeBytes, fileCountMax, freeFileCount } = disk;
  const isShortOfRoom = isLittle(freeBytes, totalBytes, ROOM_ENOUGH_BYTES);
  if (!isShortOfRoom && !isLittle(freeFileCount, fileCountMax, FILES_ENOUGH)) return [];
  const left = isShortOfRoom
    ? `${renderBytes(freeBytes)} of ${renderBytes(totalBytes)} free`
    : `room for ${freeFileCount} more files`;
  return [
    findingOf("disk-nearly-full", {
      node,
      summary: `disk nearly full: ${folder} on ${node}`,
      text: `The disk of ${folder} on ${node} is nearly full: ${left}. A start there may soon fail`,
      lookAt: `on ${node}: du -xh${isShortOfRoom ? "" : " --inodes"} -d 2 ${folder} | sort -h`,
    }),
  ];
}

function tellMemory(node: NodeName, memory: HostFacts["memory"]): Finding {
  const { availableBytes, totalBytes } = memory;
  const left = `${renderBytes(availableBytes)} of ${renderBytes(totalBytes)} available`;
  return findingOf("short-of-memory", {
    node,
    summary: `short of memory: ${node}`,
    text: `${node} is short of memory: ${left}. A server may fail to start there, or be killed`,
    lookAt: `on ${node}: ps -eo rss,pid,args --sort=-rss | head`,
  });
}
