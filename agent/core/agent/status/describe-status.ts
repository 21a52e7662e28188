/** The cluster as this node sees it, for people and programs. */

import {
  compareText,
  groupBy,
  type Instant,
  identifyServer,
  isAddressName,
  messageOf,
  sortedText,
} from "../../../../base/index.ts";
import { decidePresence, describeCoverage, isUndecided } from "../../arbitration/index.ts";
import { findGroupOf, readBoolean } from "../../configuration/index.ts";
import { EARLY_LEVEL_MS } from "../../fencing/index.ts";
import { isProbe } from "../../history/index.ts";
import {
  describeStop,
  listFindings,
  listSwitchedOff,
  type StatusFacts,
} from "../../inspection/index.ts";
import {
  type Cib,
  type ClusterStatus,
  type FailcountStatus,
  type FailureStatus,
  type Finding,
  INFINITY_SCORE,
  isAboutClients,
  isPeerNeverMet,
  type LinkStatus,
  listPrimitives,
  type NodeHistory,
  type NodeStatus,
  type OperationRecord,
  type Primitive,
  type ResourcePlace,
  type ResourceState,
  type ResourceStatus,
  readProperty,
  renderCibVersion,
  renderFinding,
  renderResourceAgentName,
  renderRing,
  type Transition,
  withoutAdvice,
  withoutNumber,
} from "../../model/index.ts";
import { listPrimitivesFor, planOnce } from "../../scheduler/index.ts";
import { actionsUnderWay } from "../../transition/index.ts";
import { hasSucceeded } from "../queries/active.ts";
import { schedulerInput } from "../queries/ask-scheduler.ts";
import {
  cloneOf,
  instanceIds,
  migrationThreshold,
  nodeAttributes,
  propertiesOf,
  viewOf,
} from "../queries/effective-values.ts";
import { isStonithEnabled } from "../queries/fencing-due.ts";
import { listStateful } from "../queries/moving-resources.ts";
import { promiseTimeoutMs } from "../queries/promise-timeout.ts";
import { countVotes, hasPeer, isDcHere, isMeetingOver } from "../queries/ring-members.ts";
import { listFailures, listOperations } from "../queries/shown-history.ts";
import { hasData } from "../queries/stateful-units.ts";
import { hasSpareLevels, listUnfenceable } from "../queries/usable-devices.ts";
import { usesWatchdog } from "../queries/watchdog-wait.ts";
import type { AgentState } from "../state/agent-state.ts";
import { describeClients } from "./describe-clients.ts";
import { describeDownBackends, explainUnmonitored } from "./describe-configuration.ts";
import { describeEarlyTakeover } from "./describe-drains.ts";
import { describeDrift } from "./describe-drift.ts";
import { describeReadiness, findHostTroubles } from "./describe-hosts.ts";
import { withImpacts } from "./describe-impact.ts";
import { networkCoverage } from "./describe-peer.ts";
import {
  describeWatchdogs,
  describeWitness,
  watchdogCoverage,
  witnessCoverage,
} from "./describe-protection.ts";
import { withMissingWays } from "./describe-routing.ts";
import { withSelfTests } from "./describe-self-tests.ts";
import {
  explainSlow,
  explainSlowStarts,
  isNetworkWatched,
  listSlow,
  listWatched,
} from "./describe-service.ts";
import { explainUnserved } from "./describe-serving.ts";
import { findTroubles } from "./describe-warnings.ts";
import { explainStop } from "./find-forbidden.ts";

/**
 * Everything that `lbctl status` shows. Its reasons come from a plan for the present state, which
 * may be newer than the plan under way.
 */
export function describeStatus(state: AgentState, now: Instant): ClusterStatus {
  const { config, local, release } = state.identity;
  const input = schedulerInput(state, now);
  const plan = planOnce(input);
  const found = withKinds(state, describeResources(state, plan), now)
    .map((one) => withCeded(state, one))
    .map((one) => (isMissing(one) ? { ...one, why: explainStop(input, plan, one.id) } : one))
    .map((one) => withSlow(state, one, now));
  const nodes = config.nodes.map((node) => describeNode(state, node.name, now));
  const isFenced = isStonithEnabled(state.cib) && !usesWatchdog(state);
  const pending = describePending(state, plan, now);
  const failures = [
    ...histories(state).flatMap(listFailures),
    ...(pending.length > 0 ? listRetried(state) : []),
  ];
  const isBusy = pending.length > 0;
  const resources = withImpacts(state, { resources: found, failures, isBusy }, now);
  const unserved = explainUnserved(state, resources, isBusy);
  const facts: StatusFacts = {
    clusterName: config.clusterName,
    localNode: local.name,
    release,
    nowWallMs: 0,
    isStarting: false,
    dc: state.dc ?? "",
    isDcHere: isDcHere(state),
    ring: state.ring === null ? "" : renderRing(state.ring.ring),
    transport: config.transport,
    profile: config.profile,
    tokenTimeoutMs: config.tokenTimeoutMs,
    quorum: describeQuorum(state, now),
    cibVersion: renderCibVersion(state.cib.version),
    lastChangeWallMs: state.cib.lastChange.atWallMs,
    lastChangeBy: state.cib.lastChange.by,
    nodes,
    resources,
    failures,
    operations: histories(state).flatMap(listOperations),
    failcounts: listFailcounts(state, now),
    links: describeLinks(state),
    counters: { ...state.heartbeat.counters, eventsDropped: state.droppedEvents },
    pending,
    heartbeatScheduling: state.heartbeat.scheduling,
    isStonithEnabled: isStonithEnabled(state.cib),
    isMaintenance: readProperty(propertiesOf(state, now), "maintenance-mode"),
    resourceCount: countInstances(resources),
    disabledCount: countInstances(resources.filter((resource) => resource.isDisabled)),
    blockedCount: countInstances(resources.filter((resource) => resource.isBlocked)),
    readiness: describeReadiness(state, { nodes, resources, plan }, now).map((one) =>
      withMissingWays(state, one, resources),
    ),
    drift: describeDrift(state),
    fencings: state.fencing.records,
    coverage: coverageOf(state, isFenced, now),
    earlyTakeover: describeEarlyTakeover(state, now),
    watchdogs: describeWatchdogs(state),
    certificates: listCertificates(state),
    oldCertificates: (state.inspections.here?.inspection.resources ?? []).flatMap(
      ({ servedUntil = [] }) => servedUntil,
    ),
    watched: listWatched(state),
    downBackends: describeDownBackends(state),
    clients: describeClients(state, unserved.some(isAboutClients), now),
  };
  const troubles = listTroubles(state, unserved, now);
  const switchedOff = [...listSwitchedOff(facts), ...explainUnmonitored(state.cib, resources)];
  const told = [...troubles, ...findHostTroubles(state), ...switchedOff];
  return {
    ...facts,
    warnings: [...told.map(renderFinding), ...explainStopped(state, resources)],
    findings: listFindings(facts, told),
  };
}

function listTroubles(state: AgentState, unserved: readonly Finding[], now: Instant) {
  // The watch may see the closed port too, but cannot know the cause.
  const isExplained = (one: Finding): boolean =>
    isAboutClients(one) && unserved.some((own) => isAboutClients(own) && own.node === one.node);
  return [
    ...unserved,
    ...findTroubles(state, now).filter((one) => !isExplained(one)),
    ...explainSlow(state, now),
    ...explainSlowStarts(state, now),
  ];
}

/** The readiness of a node, for planned work. A bug in the status refuses that work only. */
export function findReadiness(
  state: AgentState,
  name: string,
  now: Instant,
): ClusterStatus["readiness"][number] | undefined {
  try {
    const found = describeStatus(state, now).readiness.find(({ node }) => node === name);
    return found && withoutAdvice(found);
  } catch (error) {
    const reason = `internal error in the status report: ${messageOf(error)}`;
    return { node: name, state: "notReady", reason, checkedAtWallMs: 0, findings: [] };
  }
}

function coverageOf(state: AgentState, isFenced: boolean, now: Instant) {
  const { config, local } = state.identity;
  const rows = describeCoverage({
    tokenTimeoutMs: config.tokenTimeoutMs,
    isFenced,
    hasSpareLevels: isFenced && hasSpareLevels(state, now),
    earlyLevelMs: EARLY_LEVEL_MS,
    stateful: listStateful(state.cib),
    unfenceable: listUnfenceable(state, now).map(({ node }) => node),
    aloneAfterMs: config.quorum.aloneAfterMs,
    witness: witnessCoverage(state),
    promiseTimeoutMs: readProperty(state.cib.properties, "witness-fail-static")
      ? promiseTimeoutMs(state, now)
      : null,
    resetWaitMs: watchdogCoverage(state),
    ...networkCoverage(state, now),
    ...(local.addresses.length > 1 && {
      secondLink: { isWatched: isNetworkWatched(state, now) },
    }),
  });
  return withSelfTests(state, rows);
}

function listCertificates({ inspections }: AgentState): readonly string[] {
  const facts = (inspections.here?.inspection.resources ?? []).flatMap((one) => one.facts);
  const files = facts.filter(({ kind }) => kind === "certificate").map(({ name }) => name);
  return sortedText(new Set(files));
}

/** A peer that has kept the service after a split brain runs it, although no history says so. */
function withCeded(state: AgentState, resource: ResourceStatus): ResourceStatus {
  const { id, isManaged, isInMaintenance } = resource;
  if (hasPeer(state) || !isMissing(resource) || !state.leftToPeer.includes(id)) return resource;
  const { name: node } = state.identity.peer;
  const places = [{ node, role: "Started", isManaged, isInMaintenance }];
  return { ...resource, role: "Started", nodes: [node], places };
}

/** Marks the addresses, and the units that are servers. */
function withKinds(state: AgentState, all: readonly ResourceStatus[], now: Instant) {
  const primitives = new Map(listPrimitivesFor(viewOf(state, now)).map((one) => [one.id, one]));
  return all.map((one): ResourceStatus => {
    const primitive = primitives.get(one.id) ?? primitives.get(withoutNumber(one.id));
    if (primitive && identifyServer(primitive)?.kind === "unit")
      return { ...one, isServerUnit: true, ...(hasData(state, one.id) && { hasData: true }) };
    const address = primitives.get(one.id)?.parameters["ip"];
    return address !== undefined && isAddressName(one.agent) ? { ...one, address } : one;
  });
}

function withSlow(state: AgentState, resource: ResourceStatus, now: Instant): ResourceStatus {
  const slow = listSlow(state, now).filter((one) => one.resource === resource.id);
  return slow.length === 0 ? resource : { ...resource, slowOn: slow.map(({ node }) => node) };
}

/** Counts all instances of an anonymous clone, as crm_mon does. */
function countInstances(resources: readonly ResourceStatus[]): number {
  return resources.reduce((sum, one) => sum + (one.isUnique ? 1 : one.instancesMax), 0);
}

/** Explains why resources that should run do not; empty while they are on their way. */
function explainStopped(
  state: AgentState,
  resources: readonly ResourceStatus[],
): readonly string[] {
  const isMoving = state.walk !== null || state.isPlanDue || !isMeetingOver(state);
  if (isMoving || state.survey !== "done") return [];
  return resources.filter(isMissing).map(describeStop);
}

function isMissing({ role, isDisabled, isOrphan }: ResourceStatus): boolean {
  return role === "Stopped" && !isDisabled && !isOrphan;
}

/** Histories of the nodes that are known to hold something, in node id order. */
function histories(state: AgentState): readonly NodeHistory[] {
  const both = [state.localHistory, state.peerHistory];
  return state.identity.local.id === 1 ? both : both.toReversed();
}

function describeQuorum(state: AgentState, now: Instant): ClusterStatus["quorum"] {
  const { votesExpected, isTwoNode, waitsForAll } = state.identity.config.quorum;
  const { isQuorate, isWaiting, votesNeeded } = countVotes(state, now);
  const votesPresent = hasPeer(state) ? 2 : 1;
  const votes = { votesExpected, votesPresent, votesNeeded };
  const device = describeWitness(state);
  return { isQuorate, ...votes, isTwoNode, waitsForAll, isWaiting, device };
}

function describeNode(state: AgentState, name: string, now: Instant): NodeStatus {
  const { config, local, release } = state.identity;
  const node = config.nodes.find((entry) => entry.name === name);
  const isLocal = name === local.name;
  const attributes = nodeAttributes(state, name);
  const isStandby = readBoolean(attributes, "standby", false);
  const isMaintenance = readBoolean(attributes, "maintenance", false);
  const isOnline = isLocal || hasPeer(state);
  const mode = isStandby ? "standby" : isMaintenance ? "maintenance" : "online";
  const isPending = isOnline && !isLocal && !isMeetingOver(state) && isDcHere(state);
  return {
    id: node?.id ?? 0,
    name,
    state: isOnline ? (isPending ? "pending" : mode) : absentState(state, now),
    isOnline,
    isStandby,
    isMaintenance,
    attributes,
    release: isLocal ? release : (state.peerFacts?.release ?? ""),
    addresses: node?.addresses ?? [],
    host: isLocal ? state.inspections.hostHere : state.inspections.hostThere,
    // A node that has not been seen may have been away for much longer.
    sinceWallMs: isOnline || !state.wereBothSeen ? 0 : state.meeting.beganAt + state.wallAheadMs,
  };
}

function absentState(state: AgentState, now: Instant): string {
  if (decidePresence(state.arbitration) !== "held") return "OFFLINE";
  const isUnseen = isPeerNeverMet(state.arbitration);
  if (isStonithEnabled(state.cib)) return isUnseen ? "OFFLINE" : "UNCLEAN";
  // Until the wait for it is over, its addresses have not been probed.
  return isUnseen && countVotes(state, now).isWaiting ? "OFFLINE" : "held";
}

function describeResources(state: AgentState, plan: Transition): readonly ResourceStatus[] {
  const entries = listPrimitives(state.cib).flatMap((primitive) =>
    instanceIds(state.cib, primitive).map((id) => ({ id, primitive })),
  );
  const ids = new Set(entries.map(({ id }) => id));
  const others = plan.states
    .filter((entry) => !ids.has(entry.resource) && !isGone(entry))
    .map(({ resource }) => ({ id: resource, primitive: null }));
  const statesOf = byResource(plan.states);
  const decisionsOf = byResource(plan.decisions);
  const historiesOf = byResource(histories(state).flatMap(({ resources }) => resources));
  return [...entries, ...others].map(({ id, primitive }) => {
    const known = { found: statesOf(id)[0], decisions: decisionsOf(id), told: historiesOf(id) };
    return describeResource(state, { id, primitive, ...known });
  });
}

/** Deleted and stopped: a node in standby keeps its history until it takes part again. */
function isGone({ isOrphan, activeOn, failedOn }: ResourceState): boolean {
  return isOrphan && activeOn.length === 0 && failedOn.length === 0;
}

/** Looks entries up by their resource, without a search for each of hundreds. */
function byResource<Entry extends { readonly resource: string | null }>(
  entries: readonly Entry[],
): (id: string) => readonly Entry[] {
  const lists = groupBy(entries, ({ resource }) => resource ?? "");
  return (id) => lists.get(id) ?? [];
}

/** The facts about one resource from the configuration, the plan and both nodes. */
interface KnownResource {
  readonly id: string;
  readonly primitive: Primitive | null;
  readonly found: ResourceState | undefined;
  readonly decisions: Transition["decisions"];
  readonly told: NodeHistory["resources"];
}

function describeResource(state: AgentState, known: KnownResource): ResourceStatus {
  const { id, primitive, found, decisions, told } = known;
  return {
    id,
    group: findGroupOf(state.cib, primitive?.id ?? id)?.id ?? "",
    ...describeClone(state.cib, primitive?.id ?? id),
    agent: resourceAgentOf(known),
    role: found?.role ?? "Stopped",
    nodes: found?.activeOn ?? [],
    places: placesOf(found),
    isManaged: (found?.unmanagedFor ?? null) === null,
    isInMaintenance: found?.unmanagedFor === "maintenance",
    isDisabled: found?.isDisabled ?? false,
    isBlocked: found?.isBlocked ?? false,
    isFailed: (found?.failedOn.length ?? 0) > 0,
    isFailureIgnored: found?.isFailureIgnored ?? false,
    lockedTo: found?.lockedTo ?? "",
    isOrphan: found?.isOrphan ?? primitive === null,
    reason: [...new Set(decisions.map(({ reason }) => reason))].join("; "),
    why: [...new Set(decisions.flatMap(({ why = [] }) => why))].join("; "),
    repairs: told.reduce((sum, one) => sum + one.repairs, 0),
  };
}

/**
 * Finds the agent of a resource; if that is no longer configured, the agent that it was run with.
 */
function resourceAgentOf({ primitive, told }: KnownResource): string {
  const known = told.map(({ lastCall, probedWith }) => (lastCall ?? probedWith)?.agent);
  const agent = primitive?.agent ?? known.find((each) => each !== undefined);
  return agent === undefined ? "" : renderResourceAgentName(agent);
}

function describeClone(
  cib: Cib,
  primitive: string,
): Pick<ResourceStatus, "clone" | "isUnique" | "isPromotable" | "instancesMax"> {
  const facts = cloneOf(cib, primitive);
  return {
    clone: facts?.clone.id ?? "",
    isUnique: facts?.isUnique ?? false,
    isPromotable: facts?.isPromotable ?? false,
    instancesMax: facts?.instancesMax ?? 1,
  };
}

function placesOf(found: ResourceState | undefined): readonly ResourcePlace[] {
  if (found === undefined) return [];
  const { roles = {}, unmanagedOn, inMaintenanceOn } = found;
  return Object.entries(roles)
    .flatMap(([role, nodes]) => nodes.map((node) => ({ node, role })))
    .map(({ node, role }) => {
      const isManaged = !unmanagedOn.includes(node);
      return { node, role, isManaged, isInMaintenance: inMaintenanceOn.includes(node) };
    })
    .sort((a, b) => compareText(a.node, b.node));
}

/** What this node has forgotten for another attempt is the best reason until that one has ended. */
function listRetried(state: AgentState): readonly FailureStatus[] {
  const { retries, localHistory } = state;
  const started = histories(state)
    .flatMap(({ resources }) => resources)
    .filter(({ records }) => records.some((one) => one.operation === "start" && hasSucceeded(one)));
  const ended = new Set([...started, ...listFailures(localHistory)].map((one) => one.resource));
  return retries.flatMap(({ resource, forgotten }) => (ended.has(resource) ? [] : forgotten));
}

function listFailcounts(state: AgentState, now: Instant): readonly FailcountStatus[] {
  return histories(state).flatMap(({ node, failcounts }) =>
    sortedText(new Set(failcounts.map((entry) => entry.resource))).map((resource) => {
      const own = failcounts.filter((entry) => entry.resource === resource);
      const total = own.reduce((sum, entry) => sum + entry.count, 0);
      const count = Math.min(total, INFINITY_SCORE);
      const lastFailureWallMs = Math.max(...own.map((entry) => entry.lastFailureAtWallMs));
      return {
        resource,
        node,
        count,
        migrationThreshold: migrationThreshold(state, resource, now),
        lastFailureWallMs,
      };
    }),
  );
}

function describeLinks(state: AgentState): readonly LinkStatus[] {
  const { local, peer } = state.identity;
  return local.addresses.map((localAddress, link) => ({
    link,
    localAddress,
    peerAddress: peer.addresses[link] ?? "",
    isUp: state.heartbeat.linksUp[link] ?? false,
  }));
}

function describePending(state: AgentState, plan: Transition, now: Instant): readonly string[] {
  const survey = state.survey === "done" ? [] : ["probing the resources of this node"];
  const meeting = isMeetingOver(state) ? [] : [`agreeing with ${state.identity.peer.name}`];
  const drop = state.isDropping ? ["stopping what the other node keeps"] : [];
  const asking = isUndecided(state.arbitration, now) ? ["probing the addresses"] : [];
  const running = state.walk === null ? [] : actionsUnderWay(state.walk);
  const actions = running.flatMap(({ node, task }) =>
    task.kind === "operation" ? [describeRun(task.order, node)] : [],
  );
  const isPlanned = state.isPlanDue || plan.actions.length > 0;
  const planned = plan.decisions
    .filter((decision) => decision.what !== "leave" && !decision.isBlocked && isPlanned)
    .map(({ what, resource }) => `${what}${resource === null ? "" : ` of ${resource}`} is due`);
  const commit = state.openCommit === null ? [] : ["a change of the configuration is being saved"];
  const stopping = state.stopping === null ? [] : ["this node is stopping"];
  const begun = new Set([...actions, ...histories(state).flatMap(listRunning)]);
  const preparing = [...survey, ...meeting, ...drop, ...asking];
  return [...preparing, ...begun, ...new Set(planned), ...commit, ...stopping];
}

/** Lists the operations under way on a node; both nodes know them, not only the DC. */
function listRunning({ node, resources }: NodeHistory): readonly string[] {
  return resources.flatMap(({ resource, records }) =>
    records
      .filter(({ outcome }) => outcome.kind === "pending")
      .map((record) => describeRun({ ...record, resource }, node)),
  );
}

function describeRun(
  run: Pick<OperationRecord, "operation" | "intervalMs"> & { readonly resource: string },
  node: string,
): string {
  const { operation, intervalMs, resource } = run;
  return `${isProbe({ operation, intervalMs }) ? "probe" : operation} of ${resource} on ${node}`;
}
