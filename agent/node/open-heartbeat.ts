/** The node and its heartbeat process: starts it, takes its reports, and passes commands on. */

import { join } from "node:path";
import { assert, type Instant, messageOf } from "../../base/index.ts";
import {
  type AgentState,
  foreseeLoss,
  isKnownAsNode,
  isWorkUnderWay,
  stepAgent,
} from "../core/agent/index.ts";
import { resourcesNamedIn } from "../core/configuration/index.ts";
import {
  type AgentEffect,
  type HeartbeatCommand,
  type HeartbeatReport,
  isInstant,
  type NodeHistory,
  type OperationRequest,
  type Resource,
  renderResourceAgentName,
  withContents,
  withoutNumber,
} from "../core/model/index.ts";
import type { Driver } from "../driver/index.ts";
import type { OutsidePorts } from "../ports/index.ts";
import { untilBeatMs } from "../shell/clock.ts";
import type { WriteLog } from "../shell/event-log.ts";
import { type ActionPorts, type ExecutorPorts, queryContext } from "../shell/executor/index.ts";
import {
  type Heartbeat,
  markWatchdog,
  startHeartbeat,
  stopLeftWatchdog,
} from "../shell/heartbeat-process/index.ts";
import { type MessageTransport, openTransport } from "../shell/message-transport.ts";
import { watchOwnAddress } from "../shell/own-address.ts";
import { isSupervised } from "../shell/supervisor.ts";
import { EXIT_UNUSABLE_HOST, failNode } from "./end-node.ts";
import { type NodeParts, post } from "./node-parts.ts";

export function openHeartbeat(parts: NodeParts): Heartbeat {
  const { start, files, disk, programFolder, runFolder, environment } = parts.settings;
  stopLeftWatchdog(runFolder, start.config);
  const ringSeq = disk.readRingSeq();
  const heartbeat = startHeartbeat({
    scriptPath: join(programFolder, "lb-heartbeat.cjs"),
    isEager: isInstant(start.config),
    onReport: (report) => takeReport(parts, report),
    isWell: () => turnsCore(parts),
  });
  heartbeat.send({
    kind: "configure",
    config: start.config,
    localNode: start.localNode,
    ...files.authkeys,
    ringSeqFloor: ringSeq.kind === "found" ? ringSeq.seq : 0,
    isSupervised: isSupervised(environment),
    facts: {
      state: "joining",
      configHash: start.configHash,
      cibVersion: start.cib.version,
      holds: [],
      release: start.release,
      stance: "idle",
    },
    runFolder,
  });
  return heartbeat;
}

/** True when the core's loop completes a turn for an event, which is what a ping checks. */
function turnsCore(parts: NodeParts): boolean {
  const turns = parts.coreTurns;
  parts.signs.noteHeard();
  post(parts, { kind: "timePassed", wallMs: Date.now() });
  return parts.coreTurns > turns;
}

function takeReport(parts: NodeParts, report: HeartbeatReport): void {
  parts.signs.noteHeard();
  if (report.kind === "relayed") {
    parts.transport?.takeRelayed(Buffer.from(report.sealed, "base64"));
    return;
  }
  if (report.kind === "fatal") failNode(parts, report.text, EXIT_UNUSABLE_HOST);
  if (report.kind === "linksOpened") parts.unopened.delete("tokens");
  if (report.kind === "ready") parts.transport = openMessages(parts, report.incarnation);
  if (report.kind === "ready") checkOwnAddress(parts);
  if (report.kind === "watchdog") {
    markWatchdog(parts.settings.runFolder, parts.settings.start.config, report.facts);
  }
  if (report.kind === "linkChanged") parts.transport?.noteLink(report.link, report.isUp);
  post(parts, { kind: "heartbeat", report });
}

/** Begins before the first ring, in which the core could start something. */
function checkOwnAddress(parts: NodeParts): void {
  const { config, localNode } = parts.settings.start;
  watchOwnAddress(config.nodes.find(({ name }) => name === localNode)?.addresses ?? [], {
    isNeeded: () => parts.driver === null || !isKnownAsNode(parts.driver.state()),
    onChange: (isForeign) => post(parts, { kind: "ownAddressChecked", isForeign }),
  });
}

function openMessages(parts: NodeParts, incarnation: string): MessageTransport {
  const { config, localNode } = parts.settings.start;
  const local = config.nodes.find((node) => node.name === localNode);
  const peer = config.nodes.find((node) => node.name !== localNode);
  assert(local !== undefined && peer !== undefined, `two nodes, one of them ${localNode}`);
  return openTransport({
    config,
    local,
    peer,
    incarnation,
    authkeys: parts.settings.files.authkeys,
    onPacket: (packet) => {
      const isTaken =
        parts.deployments?.take(packet) ||
        parts.settings.boundary.run("drift", () => parts.sites?.channel.take(packet)) ||
        parts.settings.boundary.run("inspection", () => parts.trials?.take(packet)) ||
        parts.settings.boundary.run("connections", () => parts.connections?.channel.take(packet));
      if (isTaken !== true) post(parts, { kind: "packetReceived", packet });
    },
    relay: (link, bytes) =>
      parts.heartbeat?.send({ kind: "relay", link, sealed: Buffer.from(bytes).toString("base64") }),
    onOpened: () => parts.unopened.delete("messages"),
    onProblem: (line) => failNode(parts, line, EXIT_UNUSABLE_HOST),
    onWarning: (text) =>
      parts.settings.log.write({ level: "warning", event: "heartbeatWarning", fields: { text } }),
  });
}

export function tellHeartbeat(parts: NodeParts, command: HeartbeatCommand): void {
  // The heartbeat process heeds only the first goodbye.
  if (command.kind !== "leave" || command.isUnbound) parts.heartbeat?.send(command);
  if (command.kind === "leave") void parts.heartbeat?.leave();
}

/** Longest wait for a resource agent to say which address it would hold. */
const FORESEE_MAX_MS = 1000;

/** Turns the starts that the core has prepared into the addresses that they would hold. */
export function openTakeovers(
  parts: NodeParts,
  ports: ActionPorts & Pick<ExecutorPorts, "findResourceAgent">,
): OutsidePorts["takeovers"] {
  let latest: unknown;
  const foresee = async (order: OperationRequest) => {
    const agent = await ports.findResourceAgent(renderResourceAgentName(order.agent));
    const context = queryContext(order, ports, AbortSignal.timeout(FORESEE_MAX_MS));
    return (await agent?.foreseeHold?.(context)) ?? [];
  };
  return {
    prepare: (order) => {
      latest = order;
      // What cannot be foreseen is left to the start itself, which reports the problem.
      void Promise.all(order.starts.map((start) => foresee(start).catch(() => []))).then((all) => {
        if (latest !== order) return;
        parts.heartbeat?.send({ kind: "takeoverPrepared", ring: order.ring, requests: all.flat() });
      });
    },
  };
}

// Milliseconds count in a takeover, and a standby may not have seen one for months: its code would
// be compiled just then. The core is pure, so the loss of the peer can be stepped through in
// advance.

/** V8 discards compiled code that has not run for some minutes. */
const REHEARSE_EVERY_MS = 10_000;
/** The first one comes as soon as the pair is at rest: a host often fails just after the other. */
const FIRST_TRIED_EVERY_MS = 500;
/** More resources would run the same code, and block this process: 200 take a third of a second. */
const RESOURCES_MAX = 4;

/** Rehearses for as long as the process runs; a failure in a rehearsal is only logged. */
export function openRehearsals(driver: Driver, log: WriteLog): void {
  let everyMs = FIRST_TRIED_EVERY_MS;
  const rehearse = (): void => {
    try {
      const effects = rehearseTakeover(driver.state(), Math.floor(performance.now()));
      if (effects !== null) everyMs = REHEARSE_EVERY_MS;
    } catch (error) {
      // Even a broken invariant: it affects a throwaway state, not the state of this node.
      const reason = messageOf(error);
      log({ level: "error", event: "rehearsalFailed", fields: { reason } });
      everyMs = REHEARSE_EVERY_MS;
    }
    rehearseLater();
  };
  const rehearseLater = (): void => {
    setTimeout(rehearse, untilBeatMs(everyMs)).unref();
  };
  rehearseLater();
}

/**
 * Steps through a crash of the peer as if it came now; null: the pair is not at rest. The effects
 * are for tests only. The active host may have none, because it has nothing to take over.
 */
export function rehearseTakeover(state: AgentState, now: Instant): readonly AgentEffect[] | null {
  if (state.ring?.hasPeer !== true || isWorkUnderWay(state)) return null;
  return foreseeLoss(withFewResources(state), now, stepAgent);
}

/** Reduces the state to the first few resources, and the first few members of each group. */
function withFewResources(state: AgentState): AgentState {
  const { cib, localHistory, peerHistory } = state;
  const few = cib.resources.slice(0, RESOURCES_MAX).map((resource): Resource => {
    if (resource.kind !== "group") return resource;
    return { ...resource, members: resource.members.slice(0, RESOURCES_MAX) };
  });
  const ids = new Set(few.flatMap(withContents).map(({ id }) => id));
  if (ids.size === cib.resources.flatMap(withContents).length) return state;
  const constraints = cib.constraints.filter((constraint) =>
    resourcesNamedIn(constraint).every((id) => ids.has(id)),
  );
  const historyOf = (history: NodeHistory): NodeHistory => {
    const resources = history.resources.filter((one) => ids.has(withoutNumber(one.resource)));
    return { ...history, resources };
  };
  return {
    ...state,
    cib: { ...cib, resources: few, constraints },
    localHistory: historyOf(localHistory),
    peerHistory: historyOf(peerHistory),
  };
}
