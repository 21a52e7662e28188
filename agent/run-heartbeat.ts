/**
 * Sockets, pipes and timer of the running heartbeat process. The two state machines of the driver
 * make the decisions.
 */
import { randomBytes } from "node:crypto";
import { ADDRESSES_OF_SECOND } from "./core/guard/index.ts";
import { isPeerMissed } from "./core/membership/index.ts";
import {
  type ClusterNode,
  type HeartbeatCommand,
  type HeartbeatReport,
  isInstant,
} from "./core/model/index.ts";
import { HeartbeatDriver, type HeartbeatPorts } from "./driver/index.ts";
import {
  ArpNotices,
  hostMonotonicMs,
  LeaseBatch,
  type LinkAddresses,
  openAheadLink,
  openKernelAddresses,
  openOutput,
  openUdpLinks,
  PacketTally,
  PeerNeighbours,
  placeOf,
  REALTIME_COMMAND,
  RecordFile,
  type Scheduling,
  timeOfDay,
  type UdpLinks,
  UnattendedWatch,
  WatchdogFeeder,
} from "./shell/heartbeat/index.ts";
import {
  AUTHKEY_BYTES_MIN,
  createOpener,
  createTokenCodec,
  encodeHeartbeatLine,
  isMessagePacket,
  type Opener,
  type TokenCodec,
} from "./wire/index.ts";

/** Pings from one report of the counters to the next. */
const COUNTERS_EVERY_PINGS = 2;

/** The process ends after this time even if a farewell cannot be sent. */
const LEAVE_TIMEOUT_MS = 2000;

/** The command that says which node this is, and in which cluster. */
export type Configure = Extract<HeartbeatCommand, { readonly kind: "configure" }>;

/** The process as its entry point drives it. */
export interface RunningHeartbeat {
  perform(command: HeartbeatCommand): void;
  end(how: "inputEnded" | "terminated" | "replaced"): void;
}

interface Running {
  readonly record: RecordFile;
  readonly codec: TokenCodec;
  readonly openMessage: Opener;
  readonly localId: number;
  readonly incarnation: string;
  readonly batch: LeaseBatch;
  readonly neighbours: PeerNeighbours;
  readonly notices: ArpNotices;
  readonly tally: PacketTally;
  readonly links: UdpLinks;
  readonly watchdog: WatchdogFeeder;
  readonly driver: HeartbeatDriver;
}

/**
 * Opens the sockets and starts the driver. Null: the configuration is bad, and the process ends.
 */
export function runHeartbeat(
  configure: Configure,
  scheduling: Scheduling,
): RunningHeartbeat | null {
  const { config, localNode } = configure;
  const local = config.nodes.find(({ name }) => name === localNode);
  const peer = config.nodes.find(({ name }) => name !== localNode);
  const problem = checkConfigure(configure);
  if (local === undefined || peer === undefined || problem !== null) {
    fatal(problem ?? `node "${localNode}": not one of the two in the configuration`);
    return null;
  }
  const incarnation = randomBytes(8).toString("hex");
  const names = local.addresses.map((address) => `${address} port ${config.port}`);
  const realtime = scheduling.isRealtime ? REALTIME_COMMAND : [];
  const batch = new LeaseBatch(realtime);
  const sender = { incarnation, nodeId: local.id };
  const keys = { ...configure, clusterName: config.clusterName };
  const ids = { localId: local.id, peerId: peer.id };
  const record = new RecordFile(configure.runFolder, (text) => report({ kind: "warning", text }));
  const running: Running = {
    record,
    codec: createTokenCodec(keys, sender),
    openMessage: createOpener({ ...keys, packetKind: "message" }),
    localId: local.id,
    incarnation,
    batch,
    neighbours: new PeerNeighbours(batch, peer.addresses),
    notices: new ArpNotices(batch, {
      ...configure,
      ...ids,
      port: config.port,
      onWarning: (text) => report({ kind: "warning", text }),
    }),
    tally: new PacketTally(peer.addresses),
    watchdog: new WatchdogFeeder(config.watchdog, {
      report: (facts) => report({ kind: "watchdog", facts }),
      launcher: realtime,
    }),
    links: openLinks(configure, { local, peer, record }, (packet, from) =>
      (isMessagePacket(packet) ? receiveMessage : receiveToken)(running, packet, from),
    ),
    get driver() {
      return driver;
    },
  };
  report({ kind: "ready", scheduling: scheduling.text, links: names, incarnation });
  for (const decision of record.found?.unlogged ?? []) report(decision);
  const settings = {
    ...ids,
    nodes: config.nodes,
    linkCount: local.addresses.length,
    tokenTimeoutMs: config.tokenTimeoutMs,
    isInstant: isInstant(config),
    incarnation,
    ringSeqFloor: configure.ringSeqFloor,
    facts: configure.facts,
    isSupervised: configure.isSupervised,
    hasWitness: config.witness !== undefined,
    addressesOfSecond: ADDRESSES_OF_SECOND,
  };
  const driver = new HeartbeatDriver(settings, openPorts(running));
  return operate(running);
}

function operate({ driver, record }: Running): RunningHeartbeat {
  return {
    perform: (command) => {
      if (command.kind !== "serverPorts") return driver.perform(command);
      record.serverPorts = command.ports;
      record.store();
    },
    end: (how) => driver.end(how),
  };
}

function checkConfigure({ authkeyHex, config }: Configure): string | null {
  const bytes = Buffer.from(authkeyHex, "hex").length;
  if (bytes < AUTHKEY_BYTES_MIN) {
    return `authkey: ${bytes} bytes; expected at least ${AUTHKEY_BYTES_MIN}`;
  }
  const isMulticast = config.transport === "udp";
  if (isMulticast && config.multicastGroup === null) {
    return "transport udp: no multicast group; expected one";
  }
  return null;
}

function openLinks(
  { config }: Configure,
  {
    local,
    peer,
    record,
  }: { readonly record: RecordFile; readonly local: ClusterNode; readonly peer: ClusterNode },
  onPacket: (packet: Uint8Array, from: string) => void,
): UdpLinks {
  const pairs = local.addresses.flatMap((address, index): readonly LinkAddresses[] => {
    const other = peer.addresses[index];
    return other === undefined ? [] : [{ local: address, peer: other }];
  });
  return openUdpLinks({
    links: pairs,
    port: config.port,
    multicastGroup: config.transport === "udp" ? config.multicastGroup : null,
    onPacket,
    onOpened: () => {
      record.register(); // Only now: the port is the lock between two guards that start together.
      report({ kind: "linksOpened" });
    },
    onWarning: (text) => report({ kind: "warning", text }),
    onFatal: fatal,
  });
}

/** Only what has a good seal reaches the agent's pipe, which a stranger could otherwise fill. */
function receiveMessage(running: Running, packet: Uint8Array, from: string): void {
  const opened = running.openMessage(packet);
  if (opened.kind === "refused") running.tally.noteRefused(opened, from);
  else if (opened.from !== running.localId) {
    report({ kind: "relayed", sealed: Buffer.from(packet).toString("base64") });
  }
}

function receiveToken(running: Running, packet: Uint8Array, from: string): void {
  const opened = running.codec.open(packet);
  if (opened.kind === "refused") {
    running.tally.noteRefused(opened, from);
    return;
  }
  // Multicast may bring back what this process sent itself.
  if (opened.token.incarnation === running.incarnation) return;
  running.tally.noteAccepted();
  running.driver.receive(opened.token);
}

function openPorts(running: Running): HeartbeatPorts {
  const { batch, codec, links, neighbours, notices, tally, watchdog, record } = running;
  const unattended = new UnattendedWatch({
    record,
    onServer: (isDown) => running.driver.noteServer(isDown),
    onStopped: () => running.driver.end("terminated"),
    onIrreplaceable: () => running.driver.end("replaced"),
  });
  return {
    record,
    noteAgent: (agent) => unattended.follow(agent),
    now: nowMs,
    wakeAt: openTimer(() => running.driver.wake()),
    instantOf: (atMs) => nowMs() - Math.round(hostMonotonicMs() - atMs),
    afterInput: (then) => setImmediate(then),
    sendToken: (token) => {
      links.send(token.link, codec.seal(token));
      tally.noteSent();
      if (token.link === 0 && isPeerMissed(running.driver.membership)) neighbours.keep();
    },
    relay: (link, sealed) => {
      links.send(link, Buffer.from(sealed, "base64"));
    },
    noteRefused: (cause) => tally.noteRefused({ cause }),
    report: (line) => {
      if (line.kind === "decided") {
        const dated = { ...line, decidedAt: timeOfDay(0) };
        unattended.noteDecision(dated);
        return report(dated);
      }
      report(line.kind === "paused" ? { ...line, beganAt: timeOfDay(line.gapMs) } : line);
      if (line.kind === "ringChanged") neighbours.learn();
      if (line.kind === "peerVoice" && line.voice === "heard") neighbours.askAgain();
      if (line.kind === "ping" && line.ping % COUNTERS_EVERY_PINGS === 0) {
        for (const each of tally.reports()) report(withMeasures(each, running.driver));
      }
    },
    placeOf,
    kernel: openKernelAddresses(batch),
    notices,
    link: openAheadLink(batch, (probeId, answers) => running.driver.noteProbed(probeId, answers)),
    watchdog,
    beginFarewell: () => setTimeout(() => process.exit(0), LEAVE_TIMEOUT_MS),
    finish: () => finish(running),
  };
}

/** The counters, with what the driver has measured. */
function withMeasures(line: HeartbeatReport, driver: HeartbeatDriver): HeartbeatReport {
  if (line.kind !== "counters") return line;
  return { ...line, counters: { ...line.counters, ...driver.measures() } };
}

/** The single timer that serves all deadlines. */
function openTimer(wake: () => void): HeartbeatPorts["wakeAt"] {
  let timer: NodeJS.Timeout | null = null;
  let wakesAt: number | null = null;
  const ring = (): void => {
    wakesAt = null;
    wake();
  };
  return (at) => {
    if (at === wakesAt) return;
    if (timer !== null) clearTimeout(timer);
    wakesAt = at;
    timer = at === null ? null : setTimeout(ring, Math.max(1, at - nowMs()));
  };
}

function finish({ links, batch }: Running): void {
  // The delay lets the last packets leave before the sockets close.
  setTimeout(() => {
    links.close();
    batch.close();
    exitAfterReports(0);
  }, 5);
}

function nowMs(): number {
  return Math.floor(performance.now());
}

// Reports of the heartbeat process to the agent.

/** Limit of unread output. Beyond it, periodic reports are dropped. */
const OUTPUT_BYTES_MAX = 1024 * 1024;

/** The same for relayed messages: they are sent again, and must not keep a ping waiting. */
const RELAYED_BYTES_MAX = 64 * 1024;

const output = openOutput();

/** Sends a report. Periodic reports are dropped while the agent is not reading. */
export function report(line: HeartbeatReport): void {
  const isDispensable = ["counters", "peerFacts", "packetsRefused", "decided"].includes(line.kind);
  if (isDispensable && output.writableLength > OUTPUT_BYTES_MAX) return;
  if (line.kind === "relayed" && output.writableLength > RELAYED_BYTES_MAX) return;
  if (line.kind === "leaseHeld" || line.kind === "leaseReleased") {
    // The answers for a group go in one write, so that the agent takes them in one turn.
    output.cork();
    process.nextTick(() => output.uncork());
  }
  output.write(encodeHeartbeatLine(line));
}

/** Reports a fatal error to the agent, and ends the process. */
export function fatal(text: string): void {
  report({ kind: "fatal", text });
  exitAfterReports(1);
  setTimeout(() => process.exit(1), 500).unref();
}

/** Ends the process once the last report is out. */
function exitAfterReports(status: number): void {
  output.end(() => process.exit(status));
}
