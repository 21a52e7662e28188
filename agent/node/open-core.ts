/** Opens the core of a node and the ports that it acts through. */

import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { runCommand } from "../../linux/child-process.ts";
import type { AddressTable } from "../../linux/kernel-addresses.ts";
import {
  type AgentState,
  awaitsRepair,
  belongsInUnit,
  describeNode,
  describeWatched,
  findPeerClients,
  hasManyResources,
  hasSameStrayContext,
  hasSameWatchContext,
  holdsAddress,
  initialAgent,
  isMoveUnderWay,
  isPartOff,
  isPeerFenced,
  isPeerSteady,
  isSettled,
  isTakeoverNear,
  isUnblocked,
  isUncontested,
  listPeerAddresses,
  listResourceProbes,
  mayRepairHere,
  needsPing,
  planUnitStop,
  restartAttributeOf,
  restingResources,
} from "../core/agent/index.ts";
import {
  listClusterMounts,
  listPrimitives,
  type NodeQuery,
  type OperationReport,
} from "../core/model/index.ts";
import { type Driver, openDriver } from "../driver/index.ts";
import type { Clock } from "../ports/index.ts";
import { areSilent } from "../shell/address-prober.ts";
import {
  type LinkQueries,
  type OpenAddressTable,
  openAddressTable,
  StrayAddresses,
} from "../shell/addresses/index.ts";
import type { ResourceAgentCatalogue } from "../shell/api/index.ts";
import { openClock } from "../shell/clock.ts";
import { Drains } from "../shell/drains/index.ts";
import { openDrillFaults } from "../shell/drill-faults.ts";
import { allowCompaction } from "../shell/engine-settings.ts";
import { Executor } from "../shell/executor/index.ts";
import { Restartable } from "../shell/fault-boundary.ts";
import { keepPeerMark, openFenceDevices } from "../shell/fence-devices.ts";
import { Hints } from "../shell/hints/index.ts";
import { openFileReader } from "../shell/inspector/index.ts";
import { openAttributeWriter } from "../shell/open-requests.ts";
import { openReportParts } from "../shell/report-parts.ts";
import { RunningProbes } from "../shell/service-probes/index.ts";
import { openDeepLooks, openMonitorTrials } from "../shell/trial-calls.ts";
import { UnitStops } from "../shell/unit-stops.ts";
import { keepUnmanagedMark } from "../shell/unmanaged-mark.ts";
import { openWitness } from "../shell/witnesses.ts";
import { packResult } from "../wire/index.ts";
import { answerQuery } from "./answer-queries.ts";
import { BackendKeeper } from "./backend-keeper.ts";
import { ConnectionKeeper } from "./connection-keeper.ts";
import { closeNode } from "./end-node.ts";
import { ForwardingTrials } from "./forwarding-trials.ts";
import { isUnderSystemd, type NodeParts, post, runPart } from "./node-parts.ts";
import { openRehearsals, openTakeovers, tellHeartbeat } from "./open-heartbeat.ts";
import { openInspection } from "./open-inspection.ts";
import { openAddressProber } from "./open-prober.ts";
import { ProcessRecorder } from "./open-recorder.ts";
import { PathKeeper } from "./path-keeper.ts";
import { reloadForDrain } from "./reload-for-drain.ts";
import { SiteKeeper } from "./site-keeper.ts";
import { useClusterFile } from "./use-cluster-file.ts";

/** Interval at which the supervisor's status line is computed. */
const STATUS_EVERY_MS = 500;
const ECHO_WAIT_MS = 100;

/** Opens the table of this host's addresses, whose leases the heartbeat process renews. */
export function openAddresses(parts: NodeParts, link: LinkQueries): OpenAddressTable {
  const log = parts.settings.log.write;
  const problem = "the heartbeat process, which renews addresses, is not running";
  const notYet = { problem, isLate: false };
  return openAddressTable({
    holdLease: (request) => parts.heartbeat?.holdLease(request) ?? Promise.resolve(notYet),
    releaseLease: (ip, nic) => parts.heartbeat?.releaseLease(ip, nic) ?? Promise.resolve(notYet),
    takeAdopted: (ip, nic) => parts.heartbeat?.takeAdopted(ip, nic) === true,
    countRings: () => parts.heartbeat?.countRings() ?? 0,
    routesPath: join(parts.settings.runFolder, "source-routes.json"),
    hasDefaultResource: (ip) =>
      listPrimitives((parts.driver?.state() ?? parts.settings.start).cib).some(
        ({ agent, parameters: { source, destination = "", table = "" } }) =>
          agent.type === "Route" &&
          source === ip &&
          /^default$|\/0$/.test(destination) &&
          table === "",
      ),
    whoHas: async (ip, nic, waitMs, isRoutine) => {
      const mac = await link.whoHas(ip, nic, waitMs, isRoutine);
      const state = parts.driver?.state();
      // A network may go on answering for a peer that was fenced, or that the witness has given up.
      const isOfLost =
        mac !== null && state?.inspections.peerMacs.includes(mac) && needsPing(state);
      return isOfLost && (await areSilent([ip], ECHO_WAIT_MS)) ? null : mac;
    },
    announce: link.announce,
    expect: link.expect,
    noteOwners: link.noteOwners,
    noteCutOff: (ip, isCutOff) => parts.hints?.noteCutOff(ip, isCutOff),
    log,
  });
}

export function openCore(
  parts: NodeParts,
  addresses: OpenAddressTable,
  agents: ResourceAgentCatalogue,
  link: LinkQueries,
): void {
  const { settings, requests } = parts;
  const log = settings.log.write;
  const drains = openDrains(parts, addresses, () => executor);
  const given = keepPaths(parts, operationPorts(parts, addresses, agents));
  const executor: Executor = openRunner(parts, keepBackends(parts, given), addresses);
  parts.unitStops = new UnitStops({
    ...given,
    handle: requests.handle,
    executor,
    planStop: (resource) => askCore(parts, planUnitStop, resource),
    keepsAddresses: async (resource) => {
      const isActive = askCore(parts, (state) => holdsAddress(state, true), resource) === true;
      return isActive && (await parts.sites?.restartsInPlace(resource)) !== false;
    },
    markRestart: (resource, isUnderWay) =>
      given.writeAttributes({ [restartAttributeOf(resource)]: isUnderWay ? "true" : "" }),
    awaitsRepair: (resource) => askCore(parts, awaitsRepair, resource) === true,
  });
  const strays = openStrays(parts, addresses);
  parts.hints = openHostHints(parts, addresses, executor, strays);
  const clock = openClock(() => post(parts, { kind: "timePassed", wallMs: Date.now() }));
  const recorder = new ProcessRecorder({ ...given, folder: settings.logFolder });
  parts.recorder = recorder;
  const driver = openDriver(initialAgent(settings.start, clock.now(), clock.wallMs()), {
    clock: withTurnEnds(clock, parts, strays),
    prober: openAddressProber(parts, addresses, link),
    strays: addresses,
    inspector: { inspectNow: (askId) => parts.inspector?.use((one) => one.inspectNow(askId)) },
    witness: openWitnessOf(parts),
    ...openQueries(parts, given, recorder),
    deepLooks: openDeepLooks({
      ...given,
      onLooked: (lookId, finding) => post(parts, { kind: "deepLooked", lookId, finding }),
    }),
    serviceProbes: {
      focus: (focus) => parts.probes?.use((one) => one.focus(focus)),
      probeOffered: (places) => parts.probes?.use((one) => one.probeOffered(places)),
    },
    monitorTrials: openMonitorTrials({
      ...given,
      onTried: (askId, problem) => post(parts, { kind: "monitorTried", askId, problem }),
    }),
    fenceDevices: openFenceDevices({
      log,
      onEnded: (callId, outcome) =>
        post(parts, { kind: "fenceEnded", callId, outcome, wallMs: Date.now() }),
    }),
    runner: executor,
    disk: settings.disk,
    drillFaults: openDrillFaults({ ...given, hints: () => parts.hints }),
    drains,
    replies: requests,
    heartbeat: { send: (command) => tellHeartbeat(parts, command) },
    takeovers: openTakeovers(parts, given),
    transport: { send: (packet) => parts.transport?.send(packet) },
    log: { write: log },
    lifecycle: {
      exit: () => void closeNode(parts, 0),
      useClusterFile: (order) => void useClusterFile(parts, order),
    },
    recorder,
  });
  parts.driver = driver;
  parts.connections = new ConnectionKeeper({
    ...given,
    state: driver.state,
    send: (packet) => parts.transport?.send(packet),
  });
  setImmediate(() => drains.resume());
  openRehearsals(driver, log);
  prepareChecks(parts, { driver, given, link }, strays);
}

/** The service watch and the inspector. They open at the end of the core's first turn. */
function prepareChecks(
  parts: NodeParts,
  { driver, given, link }: ProbeParts,
  strays: StrayAddresses,
): void {
  const { settings } = parts;
  const { boundary } = settings;
  const shared = { ...given, addresses: boundary.share(given.addresses) };
  parts.probes = new Restartable(boundary, "watch", () =>
    openProbes(parts, { driver, given: shared, link: boundary.share(link) }),
  );
  parts.sites = new SiteKeeper({
    ...shared,
    stateFolder: settings.stateFolder,
    programFolder: settings.programFolder,
    state: driver.state,
    send: (packet) => parts.transport?.send(packet),
    onCompared: (reports) => post(parts, { kind: "sitesCompared", reports }),
  });
  const compareSites = async () => runPart(parts, "drift", () => parts.sites?.compareNow());
  const trials = new ForwardingTrials({
    state: driver.state,
    send: (packet) => parts.transport?.send(packet),
    log: settings.log.write,
  });
  parts.trials = trials;
  parts.inspector = new Restartable(boundary, "inspection", () =>
    openInspection({
      settings,
      ports: { ...shared, compareSites, listNotes: (resource) => listNotes(parts, resource) },
      driver,
      trials,
      operationsEnded: () => parts.operationsEnded,
      listWitnessFaults: () => parts.witness?.listFaults?.() ?? [],
      onInspected: (event) => {
        post(parts, event);
        // An address that appeared while the node was busy has not been checked for being a stray.
        boundary.runVital(() => strays.look());
      },
    }),
  );
}

/** The ports that answer queries, and requests for files. */
function openQueries(
  parts: NodeParts,
  given: ReturnType<typeof operationPorts>,
  recorder: ProcessRecorder,
) {
  const { settings } = parts;
  const ports = { ...given, state: () => parts.driver?.state(), backends: () => parts.backends };
  const answer = (query: NodeQuery) => answerQuery({ ...ports, events: settings.events }, query);
  return {
    files: openFileReader(
      (askId, files) => post(parts, { kind: "filesRead", askId, files }),
      openReportParts({ ...given, ...settings, flush: () => recorder.flush() }),
      settings.events.tell,
      answer,
    ),
    queries: {
      answer: (askId: number, query: NodeQuery) =>
        void answer(query).then((result) =>
          post(parts, { kind: "queryAnswered", askId, reply: packResult(result) }),
        ),
    },
  };
}

/** Opens the keeper of paths, and gives the ports whose resource agents work with it. */
function keepPaths(parts: NodeParts, given: ReturnType<typeof operationPorts>) {
  const keeper = new PathKeeper({ ...given, state: () => parts.driver?.state() });
  parts.paths = keeper;
  const findResourceAgent = async (name: string) => {
    const agent = await given.findResourceAgent(name);
    return agent && keeper.wrap(agent);
  };
  return { ...given, findResourceAgent, network: () => keeper.network() };
}

/** Opens the keeper of backends, and gives the ports whose resource agents work with it. */
function keepBackends(parts: NodeParts, given: ReturnType<typeof operationPorts>) {
  const keeper = new BackendKeeper({
    ...given,
    stateFolder: parts.settings.stateFolder,
    state: () => parts.driver?.state(),
    tellPeer: (orders) => parts.deployments?.sendOrders(orders),
    onChange: () => {
      parts.operationsEnded += 1; // The inspector takes it for an occasion.
    },
  });
  parts.backends = keeper;
  const findResourceAgent = async (name: string) => {
    const agent = await given.findResourceAgent(name);
    return agent && keeper.wrap(agent);
  };
  return { ...given, findResourceAgent };
}

function openDrains(parts: NodeParts, addresses: AddressTable, executor: () => Executor): Drains {
  parts.drains = new Drains({
    addresses,
    runCommand,
    runFolder: parts.settings.runFolder,
    log: parts.settings.log.write,
    peerIps: () => (parts.driver === null ? [] : listPeerAddresses(parts.driver.state())),
    closePools: (id, drain) => reloadForDrain(executor(), parts.driver?.state(), id, drain),
    onChange: (facts) => post(parts, { kind: "drainsMeasured", facts }),
    onPackets: (packets) => post(parts, { kind: "drainPacketsCounted", packets }),
  });
  return parts.drains;
}

async function listNotes(
  { deployments, backends, renewals, settings }: NodeParts,
  resource: string,
) {
  const notes = [deployments, backends].flatMap((part) => part?.listNotes(resource) ?? []);
  const more = settings.boundary.runAsync("renewals", async () => renewals?.listNotes(resource));
  return [...notes, ...((await more) ?? [])];
}

/** Lets other parts act at the end of each turn of the core, when the driver arms its timer. */
function withTurnEnds(clock: Clock, parts: NodeParts, strays: StrayAddresses): Clock {
  let before: AgentState | undefined;
  const noteFenced = keepPeerMark(parts.settings.runFolder, "peer-fenced");
  const noteUnblocked = keepPeerMark(parts.settings.runFolder, "quorum-unblocked");
  const noteUnmanaged = keepUnmanagedMark(parts.settings.runFolder, parts.settings.log.write);
  return {
    ...clock,
    wakeAt: (at) => {
      clock.wakeAt(at);
      noteTurn(parts, clock.now());
      parts.heartbeat?.noteWork();
      const state = parts.driver?.state();
      if (before && state && !hasSameStrayContext(before, state)) strays.lookAgain();
      if (state) noteFenced(isPeerFenced(state) && state.stopping === null, clock.now());
      if (state) noteUnblocked(isUnblocked(state) && state.stopping === null, clock.now());
      if (state) noteUnmanaged(state.unmanagedOnBoth, clock.now());
      before = state;
    },
  };
}

function openHostHints(
  parts: NodeParts,
  addresses: OpenAddressTable,
  executor: Executor,
  strays: StrayAddresses,
): Hints {
  const log = parts.settings.log.write;
  return new Hints({
    addresses,
    onAddressShown: (shown) => strays.noteAdded(shown),
    onHint: (resource) => executor.noteEnd(resource),
    onPorts: (ports) => parts.heartbeat?.send({ kind: "serverPorts", ports }),
    onWaiting: (resource, forMs) => post(parts, { kind: "connectionsWait", resource, forMs }),
    onLinkChanged: (nic, isUp) => {
      log({ level: isUp ? "info" : "warning", event: "linkChanged", fields: { nic, isUp } });
      post(parts, { kind: "nicChanged", nic, isUp });
    },
    log,
  });
}

function openStrays(parts: NodeParts, addresses: OpenAddressTable): StrayAddresses {
  return new StrayAddresses({
    addresses,
    isLeased: addresses.isLeased,
    resources: () =>
      parts.driver === null
        ? null
        : restingResources(parts.driver.state(), Date.now(), "addresses"),
    onSeen: (seen) => post(parts, { kind: "addressSeen", ...seen }),
    log: parts.settings.log.write,
  });
}

function openRunner(
  parts: NodeParts,
  ports: ReturnType<typeof operationPorts>,
  addresses: OpenAddressTable,
): Executor {
  const postReport = gatherReports(parts);
  return new Executor({
    ...ports,
    readPeerAttribute: (name) => parts.driver?.state().peerHistory.attributes[name],
    mayRepair: () => parts.driver === null || mayRepairHere(parts.driver.state()),
    isUncontested: (resource) => askCore(parts, isUncontested, resource) === true,
    report: (report) => {
      parts.operationsEnded += 1;
      addresses.noteOperation();
      postReport(report);
    },
    watch: (resource, watches) => {
      parts.hints?.watch(resource, watches);
      parts.unitStops?.watch(resource, watches);
      for (const { nic } of watches.filter((each) => each.kind === "address")) {
        const isKnown = parts.driver?.state().addressNics.get(resource) === nic;
        if (!isKnown) post(parts, { kind: "addressPlaced", resource, nic });
      }
    },
  });
}

/** With many resources, the reports of one turn of the event loop are one event for the core. */
function gatherReports(parts: NodeParts): (report: OperationReport) => void {
  const gathered: OperationReport[] = [];
  const postAll = (): void =>
    post(parts, { kind: "operationsReported", reports: gathered.splice(0), wallMs: Date.now() });
  return (report) => {
    const isMany = parts.driver !== null && hasManyResources(parts.driver.state());
    if (!isMany && gathered.length === 0) {
      post(parts, { kind: "operationReported", report, wallMs: Date.now() });
    } else if (gathered.push(report) === 1) setImmediate(postAll);
  };
}

/** The parts of this host that an agent may use, and the way to find agents. */
function operationPorts(parts: NodeParts, addresses: AddressTable, agents: ResourceAgentCatalogue) {
  const { settings, requests } = parts;
  const { config, localNode } = settings.start;
  return {
    addresses,
    runCommand,
    findResourceAgent: async (name: string) => {
      const agent = await agents.find(name);
      return typeof agent === "string" ? null : agent;
    },
    log: settings.log.write,
    drains: parts.drains ?? undefined,
    runFolder: settings.runFolder,
    node: localNode,
    peer: config.nodes.find(({ name }) => name !== localNode)?.name ?? "",
    toolsFolder: join(settings.programFolder, "attribute-tools"),
    writeAttributes: openAttributeWriter(requests.handle, localNode),
    usesUnit: (resource: string): boolean =>
      isUnderSystemd(parts) && askCore(parts, belongsInUnit, resource) === true,
    clusterMounts: () => {
      const state = parts.driver?.state();
      return state === undefined ? [] : listClusterMounts(listResourceProbes(state, Date.now()));
    },
    /** Hardware addresses of the other node; empty until it has reported them. */
    peerMacs: () => parts.driver?.state().inspections.peerMacs ?? [],
  };
}

/** The answer of the core to a query about a resource; null before there is a core. */
function askCore<Answer>(
  { driver }: NodeParts,
  query: (state: AgentState, resource: string, now: number) => Answer,
  resource: string,
): Answer | null {
  const state = driver?.state();
  return state === undefined ? null : query(state, resource, Date.now() - state.wallAheadMs);
}

/** The first turn after which this node is settled makes the unit ready. */
function noteTurn(parts: NodeParts, now: number): void {
  parts.coreTurns += 1;
  parts.signs.noteTurn();
  const { driver, supervisor, lookedAt } = parts;
  // A burst ends within milliseconds, with a turn of its own.
  if (driver === null || driver.state().burstEndsAt !== null) return;
  allowCompaction(!isMoveUnderWay(driver.state()) && !isTakeoverNear(driver.state()));
  parts.probes?.follow(!isPartOff(driver.state(), "watch"));
  parts.inspector?.follow(!isPartOff(driver.state(), "inspection"));
  runPart(parts, "status", () => parts.noteChanges(driver.state()));
  parts.deployments?.noteTurn();
  runPart(parts, "renewals", () => parts.renewals?.noteTurn());
  runPart(parts, "backends", () => parts.backends?.noteTurn());
  runPart(parts, "connections", () => parts.connections?.noteTurn());
  runPart(parts, "drift", () => parts.sites?.noteTurn());
  runPart(parts, "paths", () => parts.paths?.noteTurn());
  if (supervisor === null) return;
  const describe = (): string =>
    runPart(parts, "status", () => describeNode(driver.state(), now)) ??
    "running, without a status";
  if (!parts.isReady && parts.unopened.size === 0 && isSettled(driver.state(), now)) {
    parts.isReady = true;
    supervisor.ready(describe());
  }
  if (now - lookedAt < STATUS_EVERY_MS) return;
  const text = describe();
  // Only a stable line is sent: each line costs a process, and a takeover has no time for that.
  if (text === parts.statusSeen) supervisor.status(text);
  parts.lookedAt = now;
  parts.statusSeen = text;
}

interface ProbeParts {
  readonly driver: Driver;
  readonly given: ReturnType<typeof keepPaths>;
  readonly link: LinkQueries;
}

/** Starts the queries of the service watch. They follow the core, and cost its steps nothing. */
function openProbes(parts: NodeParts, { driver, given, link }: ProbeParts) {
  let described = driver.state();
  let service = describeWatched(described, Date.now());
  return new RunningProbes({
    ...given,
    service: () => {
      const state = driver.state();
      const next = hasSameWatchContext(described, state)
        ? service
        : describeWatched(state, Date.now());
      described = state;
      if (!isDeepStrictEqual(next, service)) service = next;
      return service;
    },
    resources: () => restingResources(driver.state(), Date.now(), "others"),
    isPeerSteady: () => isPeerSteady(driver.state()),
    isTakeoverNear: () => isTakeoverNear(driver.state()) || driver.state().burstEndsAt !== null,
    neighbours: link,
    peerClients: () => findPeerClients(driver.state(), Date.now()),
    onOffered: (isServed) => post(parts, { kind: "offeredProbed", isServed }),
    onNews: (news) => post(parts, { kind: "serviceAnswered", ...news }),
  });
}

function openWitnessOf(parts: NodeParts) {
  const { start, stateFolder } = parts.settings;
  parts.witness = openWitness({ ...start, stateFolder }, (askId, answer) =>
    post(parts, { kind: "witnessAnswered", askId, answer }),
  );
  return parts.witness;
}
