/**
 * The event loop around the pure core: one event at a time, effects in list order, one timer.
 * Synchronous: an adapter may be asynchronous inside, and ends every path in `post`.
 */

import { assert, type Instant, type Step } from "../../base/index.ts";
import { type AgentState, agentDeadline, stepAgent } from "../core/agent/index.ts";
import type { AgentEffect, AgentEvent, HeartbeatCommand } from "../core/model/index.ts";
import type { OutsidePorts } from "../ports/index.ts";
import { PauseMarker } from "./pause-marker.ts";

interface DriverPorts extends OutsidePorts {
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
  const pauseMarker = new PauseMarker(initial.identity.config.tokenTimeoutMs);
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
      const marked = pauseMarker.mark(next, now);
      ports.recorder.begin(state, marked, now);
      const step = stepAgent(state, marked, now);
      ports.recorder.end(step);
      state = step.state;
      for (const effect of step.effects) performerOf(effect.kind)(effect, ports, post);
    }
    isStepping = false;
    ports.clock.wakeAt(agentDeadline(state, ports.clock.now()));
  }

  return { post, state: () => state };
}

type EffectKind = AgentEffect["kind"];

type Perform<Kind extends EffectKind> = (
  effect: AgentEffect & { readonly kind: Kind },
  ports: DriverPorts,
  post: Driver["post"],
) => void;

const PERFORM: { readonly [Kind in EffectKind]: Perform<Kind> } = {
  sendPacket: ({ packet }, { transport }) => transport.send(packet),
  advertise: tellHeartbeat,
  peerSilent: tellHeartbeat,
  prepareTakeover: (effect, { takeovers }) => takeovers.prepare(effect),
  keepAddresses: tellHeartbeat,
  grantRight: tellHeartbeat,
  keepOnTerms: tellHeartbeat,
  viewOwners: tellHeartbeat,
  watchdog: tellHeartbeat,
  leave: tellHeartbeat,
  muteTokens: tellHeartbeat,
  writeCib: (effect, { disk }, post) =>
    disk.writeCib(effect, (problem) =>
      post({ kind: "cibWritten", writeId: effect.writeId, problem }),
    ),
  writePeerMark: ({ mark }, { disk }, post) =>
    disk.writePeerMark(mark, (problem) => post({ kind: "peerMarkWritten", problem })),
  writeLeftRing: ({ ring }, { disk }, post) =>
    disk.writeLeftRing(ring, (problem) => post({ kind: "leftRingWritten", ring, problem })),
  writeUnshared: ({ changes }, { disk, log }) => disk.writeUnshared(changes, logFailure(log)),
  setAsideCib: (effect, { disk, log }) => disk.setAside(effect, effect.label, logFailure(log)),
  dropSetAside: ({ name }, { disk, log }) => disk.dropSetAside(name, logFailure(log)),
  writeRingSeq: ({ seq }, { disk, log }) => disk.writeRingSeq(seq, logFailure(log)),
  writePromises: ({ promises }, { disk }, post) =>
    disk.writePromises(promises, (problem) => post({ kind: "promisesWritten", problem })),
  runOperation: ({ orderId, order }, { runner }) => runner.run(orderId, order),
  cancelOperation: ({ resource, operation, intervalMs }, { runner }) =>
    runner.cancel(resource, operation, intervalMs),
  monitorNow: ({ resource }, { runner }) => runner.monitorNow(resource),
  announceAgain: ({ resources, isRepeat }, { runner }) => runner.announceAgain(resources, isRepeat),
  removeStray: (effect, { strays }) => strays.removeStray(effect),
  probeAddresses: (effect, { prober }) => prober.probe(effect),
  askWitness: (effect, { witness }) => witness.ask(effect),
  readFiles: ({ askId, names }, { files }) => files.read(askId, names),
  answerQuery: ({ askId, query }, { queries }) => queries.answer(askId, query),
  probeOffered: (places, { serviceProbes }) => serviceProbes.probeOffered(places),
  focusWatch: ({ focus }, { serviceProbes }) => serviceProbes.focus(focus),
  fence: ({ callId, order }, { fenceDevices }) => fenceDevices.fence(callId, order),
  strike: (effect, { drillFaults }) => drillFaults.strike(effect),
  drain: ({ order }, { drains }) => drains.carryOut(order),
  inspectNow: ({ askId }, { inspector }) => inspector.inspectNow(askId),
  lookDeep: ({ lookId, order }, { deepLooks }) => deepLooks.look(lookId, order),
  tryMonitor: ({ askId, order }, { monitorTrials }) => monitorTrials.tryOnce(askId, order),
  reply: ({ requestId, reply }, { replies }) => replies.reply(requestId, reply),
  log: (effect, { log }) => log.write(effect),
  useClusterFile: (effect, { lifecycle }) => lifecycle.useClusterFile(effect),
  exit: (_effect, { lifecycle }) => lifecycle.exit(),
};

function performerOf<Kind extends EffectKind>(kind: Kind): Perform<Kind> {
  return PERFORM[kind];
}

function tellHeartbeat(command: HeartbeatCommand, { heartbeat }: DriverPorts): void {
  heartbeat.send(command);
}

/** The end of a write that the core does not wait for. */
function logFailure(log: DriverPorts["log"]): (problem: string | null) => void {
  return (problem) => {
    if (problem === null) return;
    log.write({ kind: "log", level: "error", event: "cibWriteFailed", fields: { problem } });
  };
}
