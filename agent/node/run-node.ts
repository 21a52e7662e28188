/**
 * The composition of a node: the core, its driver and all real ports. The ports find the driver
 * through `post`. They are opened before it, and report from later turns of the event loop only, so
 * no event arrives before the driver exists.
 */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "../../base/index.ts";
import { type AgentState, looksTheSame } from "../core/agent/index.ts";
import type { MessagePacket } from "../core/model/index.ts";
import { openLinkQueries } from "../shell/addresses/index.ts";
import { openApiServer, openResourceAgentCatalogue, StatusWatch } from "../shell/api/index.ts";
import { readBootedMsAgo } from "../shell/host-lists.ts";
import { keepInMemory } from "../shell/memory/index.ts";
import { openRequests } from "../shell/open-requests.ts";
import { raisePriority } from "../shell/priority.ts";
import { SignsOfLife, Supervisor } from "../shell/supervisor.ts";
import { openAnswers, openReaderAnswers } from "./answer-requests.ts";
import type { BackendKeeper } from "./backend-keeper.ts";
import { DeploymentRelay } from "./deployment-relay.ts";
import { EXIT_UNUSABLE_HOST, endNode, failNode } from "./end-node.ts";
import { type NodeParts, type NodeSettings, post } from "./node-parts.ts";
import { openAlerts } from "./open-alerts.ts";
import { openAddresses, openCore } from "./open-core.ts";
import { openHeartbeat } from "./open-heartbeat.ts";
import { NO_NETWORK } from "./path-keeper.ts";
import { RenewalKeeper } from "./renewal-keeper.ts";

/** Opens everything and runs until the agent leaves; ends the process. */
export function runNode(settings: NodeSettings): void {
  const countResources = (): number => parts.driver?.state().localHistory.resources.length ?? 0;
  const watch = new StatusWatch(settings.events.isBusy, countResources);
  const parts: NodeParts = {
    settings,
    requests: openRequests((event) => post(parts, event)),
    driver: null,
    recorder: null,
    heartbeat: null,
    transport: null,
    hints: null,
    unitStops: null,
    inspector: null,
    probes: null,
    supervisor: null,
    api: null,
    deployments: null,
    renewals: null,
    backends: null,
    connections: null,
    drains: null,
    trials: null,
    sites: null,
    paths: null,
    witness: null,
    signs: new SignsOfLife(() => performance.now()),
    noteChanges: openChangeNotes(watch, settings.events.count),
    unopened: new Set(["tokens", "messages"]),
    isReady: false,
    lookedAt: 0,
    statusSeen: "",
    coreTurns: 0,
    operationsEnded: 0,
    isEnding: false,
  };
  settings.boundary.connect({
    report: (event) => post(parts, event),
    onFatal: (error) =>
      failNode(parts, (error instanceof Error && error.stack) || messageOf(error)),
  });
  for (const signal of ["SIGTERM", "SIGINT"] as const) process.on(signal, () => endNode(parts));
  serve(parts, watch).catch((error: unknown) => failNode(parts, messageOf(error)));
}

/** The order matters: another agent is noticed before a port or an address is touched. */
async function serve(parts: NodeParts, watch: StatusWatch): Promise<void> {
  const { settings, requests } = parts;
  const { runFolder, release, log, events } = settings;
  const countServed = () => parts.probes?.use((one) => one.countServed());
  events.connect({ ...requests, state: () => parts.driver?.state(), countServed });
  const link = openLinkQueries(log.write, {
    peerMacs: () => parts.driver?.state().inspections.peerMacs ?? [],
    isPeerHere: () => parts.driver?.state().ring?.hasPeer === true,
  });
  const addresses = openAddresses(parts, link);
  const network = () => parts.paths?.network() ?? NO_NETWORK;
  const agents = openResourceAgentCatalogue({ addresses, runFolder, network });
  openCore(parts, addresses, agents, link);
  const alerts = openAlerts(parts);
  const handle = openAnswers(parts, alerts);
  const socketPath = join(runFolder, "agent.sock");
  const api = await openApiServer({
    socketPath,
    release,
    agents,
    handle,
    readEvents: events.read,
    countEvents: events.count,
    watch,
    testAlerts: alerts.test,
    boundary: settings.boundary,
    readers: { handle: openReaderAnswers(handle, agents), log: log.write },
  });
  if (typeof api === "string") {
    failNode(parts, api, EXIT_UNUSABLE_HOST);
    return;
  }
  parts.api = api;
  const state = () => parts.driver?.state();
  const send = (packet: MessagePacket) => parts.transport?.send(packet);
  const backends = (use: (keeper: BackendKeeper) => void): void => {
    settings.boundary.run("backends", () => parts.backends && use(parts.backends));
  };
  const onProbing = (isOn: boolean) => parts.probes?.use((one) => one.noteOwnRequests(isOn));
  const relayed = { state, send, backends, onProbing };
  parts.deployments = new DeploymentRelay({ ...settings, ...requests, ...relayed });
  await parts.deployments.open();
  parts.renewals = new RenewalKeeper({ ...settings, state });
  writeFileSync(join(runFolder, "agent.pid"), `${process.pid}\n`);
  log.write({
    level: "info",
    event: "agentStarted",
    fields: { release, pid: process.pid, bootedMsAgo: readBootedMsAgo() },
  });
  parts.heartbeat = openHeartbeat(parts);
  parts.supervisor = new Supervisor({
    environment: settings.environment,
    isWell: () => parts.signs.isWell(),
    log: log.write,
  });
  keepInMemory({
    ...settings,
    unit: settings.environment["LB_AGENT_UNIT"] ?? "",
    daemons: [process.pid, parts.heartbeat.pid ?? []].flat(),
  });
  await raisePriority(); // Last: a restarted agent must renew its addresses first.
}

/**
 * Wakes the clients that watch the status when it may have changed. Call it at the end of each turn
 * of the core. A turn comes once a second even on an idle node, so new events are noticed too.
 */
export function openChangeNotes(
  watch: Pick<StatusWatch, "isWatched" | "noteChange">,
  countEvents: () => number,
): (state: AgentState) => void {
  let seen: { readonly state: AgentState; readonly eventCount: number } | null = null;
  return (state) => {
    if (!watch.isWatched) return;
    const eventCount = countEvents();
    const isSame =
      seen !== null && eventCount === seen.eventCount && looksTheSame(state, seen.state);
    seen = { state, eventCount };
    if (!isSame) watch.noteChange();
  };
}
