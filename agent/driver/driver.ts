/**
 * The event loop around the pure core: one event at a time, effects in list order, one timer.
 * Synchronous: an adapter may be asynchronous inside, and ends every path in `post`.
 */

import { assert, assertNever, type Instant, type Step } from "../../base/index.ts";
import { type AgentState, agentDeadline, stepAgent } from "../core/agent/index.ts";
import type { AgentEffect, AgentEvent } from "../core/model/index.ts";
import type {
  AddressProber,
  Clock,
  ConnectionCounter,
  DeepLooks,
  Disk,
  DrillFaults,
  FenceDevices,
  FileReader,
  Heartbeat,
  InspectorPort,
  Lifecycle,
  LogSink,
  MonitorTrials,
  OperationRunner,
  Replies,
  ServiceQuestions,
  StrayRemover,
  Transport,
  WitnessStore,
} from "../ports/index.ts";

export interface DriverPorts {
  readonly clock: Clock;
  readonly heartbeat: Heartbeat;
  readonly transport: Transport;
  readonly runner: OperationRunner;
  readonly disk: Disk;
  readonly prober: AddressProber;
  readonly strays: StrayRemover;
  readonly files: FileReader;
  readonly deepLooks: DeepLooks;
  readonly serviceQuestions: ServiceQuestions;
  readonly monitorTrials: MonitorTrials;
  readonly fenceDevices: FenceDevices;
  readonly drillFaults: DrillFaults;
  readonly connections: ConnectionCounter;
  readonly inspector: InspectorPort;
  readonly witness: WitnessStore;
  readonly replies: Replies;
  readonly log: LogSink;
  readonly lifecycle: Lifecycle;
  readonly recorder: StepRecorder;
}

/** Most events that may wait at once: more means that the node cannot keep up, and it ends. */
export const EVENTS_MAX = 10_000;

/** The event loop of one node. */
export interface Driver {
  /** Takes an event; it is stepped at once, or after the one that is being stepped. */
  post(event: AgentEvent): void;
  /** The state between two steps, for checks. */
  state(): AgentState;
}

/** Records the core's inputs and decisions. Both calls return at once. */
export interface StepRecorder {
  /** Called before the step, so that an event that crashes the process is recorded too. */
  begin(state: AgentState, event: AgentEvent, now: Instant): void;
  /** The step has ended; its effects come next. */
  end(step: Step<AgentState, AgentEffect>): void;
}

/** A driver over a core that has just started. The first event arms the timer. */
export function openDriver(initial: AgentState, ports: DriverPorts): Driver {
  const queue: AgentEvent[] = [];
  let state = initial;
  let isStepping = false;

  function post(event: AgentEvent): void {
    assert(
      queue.length < EVENTS_MAX,
      `event queue: ${queue.length} waiting, at most ${EVENTS_MAX}`,
    );
    queue.push(event);
    if (isStepping) return;
    isStepping = true;
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      const now = ports.clock.now();
      ports.recorder.begin(state, next, now);
      const step = stepAgent(state, next, now);
      ports.recorder.end(step);
      state = step.state;
      for (const effect of step.effects) performEffect(effect, { ports, post });
    }
    isStepping = false;
    ports.clock.wakeAt(agentDeadline(state, ports.clock.now()));
  }

  return { post, state: () => state };
}

interface EffectContext {
  readonly ports: DriverPorts;
  readonly post: (event: AgentEvent) => void;
}

function performEffect(effect: AgentEffect, context: EffectContext): void {
  const { ports } = context;
  switch (effect.kind) {
    case "sendPacket":
      ports.transport.send(effect.packet);
      break;
    case "advertise":
    case "peerSilent":
    case "keepAddresses":
    case "boundLeases":
    case "watchdog":
    case "leave":
    case "muteTokens":
      ports.heartbeat.send(effect);
      break;
    case "writeCib":
    case "writeUnshared":
    case "setAsideCib":
    case "dropSetAside":
    case "writeRingSeq":
      write(effect, context);
      break;
    case "runOperation":
    case "cancelOperation":
    case "monitorNow":
    case "announceAgain":
      operate(effect, ports.runner);
      break;
    case "removeStray":
      ports.strays.removeStray(effect);
      break;
    case "probeAddresses":
      ports.prober.probe(effect);
      break;
    case "askWitness":
      ports.witness.ask(effect);
      break;
    case "readFiles":
      ports.files.read(effect.askId, effect.names);
      break;
    case "focusWatch":
      ports.serviceQuestions.focus(effect.focus);
      break;
    case "fence":
      ports.fenceDevices.fence(effect.callId, effect.order);
      break;
    case "strike":
      ports.drillFaults.strike(effect);
      break;
    case "countConnections":
    case "inspectNow":
    case "lookDeep":
    case "tryMonitor":
      check(effect, ports);
      break;
    case "reply":
      ports.replies.reply(effect.requestId, effect.reply);
      break;
    case "log":
      ports.log.write(effect);
      break;
    case "useClusterFile":
      ports.lifecycle.useClusterFile(effect);
      break;
    case "exit":
      ports.lifecycle.exit();
      break;
    default:
      assertNever(effect);
  }
}

type CheckEffect = AgentEffect & {
  readonly kind: "countConnections" | "inspectNow" | "lookDeep" | "tryMonitor";
};

function check(effect: CheckEffect, ports: DriverPorts): void {
  if (effect.kind === "countConnections") ports.connections.count(effect.ips);
  else if (effect.kind === "inspectNow") ports.inspector.inspectNow(effect.askId);
  else if (effect.kind === "lookDeep") ports.deepLooks.look(effect.lookId, effect.order);
  else ports.monitorTrials.tryOnce(effect.askId, effect.order);
}

type RunnerEffect = AgentEffect & {
  readonly kind: "runOperation" | "cancelOperation" | "monitorNow" | "announceAgain";
};

function operate(effect: RunnerEffect, runner: OperationRunner): void {
  switch (effect.kind) {
    case "runOperation":
      runner.run(effect.orderId, effect.order);
      break;
    case "cancelOperation":
      runner.cancel(effect.resource, effect.operation, effect.intervalMs);
      break;
    case "monitorNow":
      runner.monitorNow(effect.resource);
      break;
    case "announceAgain":
      runner.announceAgain(effect.resources, effect.isRepeat);
      break;
    default:
      assertNever(effect);
  }
}

type DiskEffect = AgentEffect & {
  readonly kind: "writeCib" | "writeUnshared" | "setAsideCib" | "dropSetAside" | "writeRingSeq";
};

function write(effect: DiskEffect, { ports, post }: EffectContext): void {
  const note = (problem: string | null): void => noteDisk(ports, problem);
  switch (effect.kind) {
    case "writeCib": {
      const { writeId } = effect;
      ports.disk.writeCib(effect, (problem) => post({ kind: "cibWritten", writeId, problem }));
      break;
    }
    case "writeUnshared":
      ports.disk.writeUnshared(effect.changes, note);
      break;
    case "setAsideCib":
      ports.disk.setAside(effect, effect.label, note);
      break;
    case "dropSetAside":
      ports.disk.dropSetAside(effect.name, note);
      break;
    case "writeRingSeq":
      ports.disk.writeRingSeq(effect.seq, note);
      break;
    default:
      assertNever(effect);
  }
}

function noteDisk(ports: DriverPorts, problem: string | null): void {
  if (problem === null) return;
  ports.log.write({ kind: "log", level: "error", event: "cibWriteFailed", fields: { problem } });
}
