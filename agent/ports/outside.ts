/** The interfaces to all that is outside of the core. */

import type { Instant } from "../../base/index.ts";
import type {
  AgentEffect,
  ApiReply,
  Cib,
  CibNotes,
  DrainOrder,
  FenceOrder,
  HeardNotice,
  HeartbeatCommand,
  HoldNotice,
  KernelAnswer,
  KernelTask,
  LeaseRequest,
  MessagePacket,
  NodeQuery,
  OperationReport,
  OperationRequest,
  PeerExemptions,
  ResourceId,
  StoredPromises,
  UnsharedChange,
  WatchFocus,
} from "../core/model/index.ts";

/** The ports on which the driver performs the effects of the core. */
export interface OutsidePorts {
  readonly clock: Clock;
  /** The heartbeat process: takes commands; its reports come back as events. */
  readonly heartbeat: { send(command: HeartbeatCommand): void };
  /** Ends in the command `takeoverPrepared`, unless a later call overtakes it. */
  readonly takeovers: { prepare(order: AgentEffect & { readonly kind: "prepareTakeover" }): void };
  readonly transport: Transport;
  readonly runner: OperationRunner;
  readonly disk: Disk;
  readonly prober: AddressProber;
  /** Removes an address that somebody else has added to this host; no event follows. */
  readonly strays: { removeStray(address: AgentEffect & { readonly kind: "removeStray" }): void };
  readonly files: FileReader;
  /** Each call ends in one `queryAnswered` event, in bounded time. */
  readonly queries: { answer(askId: number, query: NodeQuery): void };
  readonly deepLooks: DeepLooks;
  readonly serviceProbes: ServiceProbes;
  readonly monitorTrials: MonitorTrials;
  readonly fenceDevices: FenceDevices;
  readonly drillFaults: DrillFaults;
  /** Each change of a drain, ordered or not, ends in a `drainsMeasured` event. */
  readonly drains: { carryOut(order: DrainOrder): void };
  /** Inspects what resources need. Each run ends in one `inspected` event with the last `askId`. */
  readonly inspector: { inspectNow(askId: number): void };
  readonly witness: WitnessStore;
  readonly replies: Replies;
  /** Writes one line of the log; never blocks, never throws. */
  readonly log: { write(line: AgentEffect & { readonly kind: "log" }): void };
  readonly lifecycle: Lifecycle;
}

/**
 * Sends one message packet to the peer. May lose, delay, repeat or reorder; reports nothing back.
 */
export interface Transport {
  send(packet: MessagePacket): void;
}

/** Asks the service network who has an address. Each probe ends in one `addressesProbed` event. */
export interface AddressProber {
  probe(order: AgentEffect & { readonly kind: "probeAddresses" }): void;
}

/** The service network as the heartbeat process uses it, for a takeover ahead of the agent. */
export interface AheadLink extends AddressProber {
  announce(request: LeaseRequest): void;
}

/** Reads text files of this host. Each call ends in one `filesRead` event. */
export interface FileReader {
  read(askId: number, names: readonly string[]): void;
}

/**
 * Finds out which deep checks of a monitor fail on this host, apart from the resource's own
 * operations. Each call ends in one `deepLooked` event, within the timeout of the order.
 */
export interface DeepLooks {
  look(lookId: number, order: OperationRequest): void;
}

/**
 * Reads what clients get and sends the probes of the service watch, for what `describeWatched` of
 * the core lists. Changes, and all answers about suspects, come as `serviceAnswered` events.
 */
export interface ServiceProbes {
  focus(focus: WatchFocus): void;
  /** Ends in one `offeredProbed` event, unless the watch is switched off. */
  probeOffered(places: OfferedPlaces): void;
}

/** See effect `probeOffered`. */
export interface OfferedPlaces {
  readonly ips: readonly string[];
  readonly hosts: readonly string[];
}

/** Runs a monitor once. Each call ends in one `monitorTried` event, in bounded time. */
export interface MonitorTrials {
  tryOnce(askId: number, order: OperationRequest): void;
}

/** Sends commands to fence devices. Each call ends in one `fenceEnded` event, in bounded time. */
export interface FenceDevices {
  fence(callId: number, order: FenceOrder): void;
}

/** Causes a failure on this host, for a drill. No event follows: the cluster has to detect it. */
export interface DrillFaults {
  strike(order: AgentEffect & { readonly kind: "strike" }): void;
}

/** Answers clients of the API. An answer to a client that has gone is dropped. */
export interface Replies {
  reply(requestId: number, reply: ApiReply): void;
}

/** Ends the process cleanly, once everything that was sent has left. */
interface Lifecycle {
  exit(): void;
  /** Ends in one `clusterFileUsed` event. Then the agent restarts, if the file is a new one. */
  useClusterFile(order: AgentEffect & { readonly kind: "useClusterFile" }): void;
}

/**
 * The store that both nodes reach. A query is carried out atomically, and ends in one
 * `witnessAnswered` event within its time limit.
 */
export interface WitnessStore {
  ask(order: AgentEffect & { readonly kind: "askWitness" }): void;
}

/** This node's monotonic clock, and the one timer of the driver. */
export interface Clock {
  now(): Instant;
  /** Wall-clock milliseconds since 1970: for people to read, and for rules on dates. */
  wallMs(): number;
  /** Calls the driver once at this instant, replacing any earlier request. Null cancels it. */
  wakeAt(at: Instant | null): void;
}

/** A configuration that lost against the peer's, with the local changes that were lost with it. */
export interface LostCib {
  readonly cib: Cib;
  readonly lost: readonly UnsharedChange[];
}

/** A configuration with the notes that are stored beside it. */
export interface NotedCib {
  readonly cib: Cib;
  readonly notes: CibNotes;
}

/** The CIB's place on disk. Every call ends in its callback; failures are values. */
export interface Disk {
  /**
   * Writes the CIB durably: temporary file, fsync, rename, fsync of the folder. The previous
   * content, if it differs, is kept as an older generation. Calls `done(null)` only after all of
   * that, or `done` with a one-line problem.
   */
  writeCib(noted: NotedCib, done: (problem: string | null) => void): void;
  /** Remembers the changes of the CIB that no other node has. */
  writeUnshared(changes: readonly UnsharedChange[], done: (problem: string | null) => void): void;
  /** Stores a configuration that lost, with the reason (`label`) in its file name. */
  setAside(copy: LostCib, label: string, done: (problem: string | null) => void): void;
  /** Removes such a copy, by its name as it was listed. */
  dropSetAside(name: string, done: (problem: string | null) => void): void;
  /** Stores the promises about the witness durably. Storing none needs no free space. */
  writePromises(promises: StoredPromises, done: (problem: string | null) => void): void;
  /** Stores what the peer may hold without a lease. Storing nothing needs no free space. */
  writePeerMark(mark: PeerExemptions, done: (problem: string | null) => void): void;
  /** Stores the ring that this node leaves with a goodbye. */
  writeLeftRing(ring: number, done: (problem: string | null) => void): void;
  /** Remembers the highest ring sequence number seen. */
  writeRingSeq(seq: number, done: (problem: string | null) => void): void;
}

/** The addresses of this host, as the heartbeat process holds them. */
export interface KernelAddresses {
  /** Carries out a task after all earlier ones, and answers later, exactly once. */
  tell(task: KernelTask, talk: KernelTalk): void;
}

/** The callbacks of one task. */
export interface KernelTalk {
  /** Called right before the task goes to the kernel. Returns a reason to refuse it, or null. */
  refuse(): string | null;
  answer(writtenAt: Instant, answer: KernelAnswer): void;
}

/** Notices of what each host holds, on the links of the addresses. All calls return at once. */
export interface HoldNotices {
  /** Sends each once. They may get lost. */
  say(notices: readonly HoldNotice[]): void;
  /**
   * Answers later with those that the peer has said within the last second, since the first such
   * call. A call is dropped while the one before is open.
   */
  listen(listenFor: readonly HoldNotice[], answer: (heard: readonly HeardNotice[]) => void): void;
  /** Nothing is heard until the next call of `listen`. */
  stop(): void;
}

/** The watchdog of this host. All calls return at once; their results are reported. */
export interface Watchdog {
  /** Opens the device if necessary, and restarts its countdown. */
  feed(): void;
  /** Closes the device and leaves it running. Linux counts that as one last feeding. */
  starve(): void;
  /** Stops it, so that it will not reset the host; does nothing if it is not open. */
  stop(): void;
}

export type { OperationReport };

/**
 * Runs operations of resource agents. Operations of one resource run one at a time in the order in
 * which they were given; those of different resources run in parallel. A change of state or role
 * cancels the recurring monitors of its resource and ends one that is running. Every order ends in
 * a report, failures of spawning included; nothing is thrown.
 */
export interface OperationRunner {
  run(orderId: number, order: OperationRequest): void;
  /** Ends a recurring operation: no report follows. Unknown ones are ignored. */
  cancel(resource: ResourceId, operation: string, intervalMs: number): void;
  /** Runs the resource's quickest recurring monitor at once; ignored when it has none. */
  monitorNow(resource: ResourceId): void;
  /** Announces the addresses that are started here again; see the effect of that name. */
  announceAgain(resources: readonly ResourceId[], isRepeat?: boolean): void;
}
