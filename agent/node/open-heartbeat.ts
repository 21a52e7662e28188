/** The node and its heartbeat process: starts it, takes its reports, and passes commands on. */

import { join } from "node:path";
import { assert } from "../../base/index.ts";
import { findLeftRing } from "../core/agent/index.ts";
import type { HeartbeatCommand, HeartbeatReport } from "../core/model/index.ts";
import {
  type Heartbeat,
  markWatchdog,
  startHeartbeat,
  stopLeftWatchdog,
} from "../shell/heartbeat-process/index.ts";
import { isSupervised } from "../shell/supervisor/index.ts";
import { type MessageTransport, openTransport } from "../shell/transport/index.ts";
import { EXIT_UNUSABLE_HOST, failNode } from "./end-node.ts";
import { type NodeParts, post } from "./node-parts.ts";

export function openHeartbeat(parts: NodeParts): Heartbeat {
  const { start, files, disk, programFolder, runFolder, environment } = parts.settings;
  stopLeftWatchdog(runFolder, start.config);
  const ringSeq = disk.readRingSeq();
  const heartbeat = startHeartbeat({
    scriptPath: join(programFolder, "lb-heartbeat.cjs"),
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
    },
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
  if (report.kind === "watchdog") {
    markWatchdog(parts.settings.runFolder, parts.settings.start.config, report.facts);
  }
  if (report.kind === "linkChanged") parts.transport?.noteLink(report.link, report.isUp);
  post(parts, { kind: "heartbeat", report });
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
      const isTaken = parts.deployments?.take(packet) || parts.connections?.channel.take(packet);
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
  if (command.kind !== "leave") parts.heartbeat?.send(command);
  // A goodbye that has to be on the disk first is said when the node closes.
  else if (parts.driver === null || findLeftRing(parts.driver.state()) === null) {
    void parts.heartbeat?.leave();
  }
}
