import type {
  AgentEffect,
  ApiReply,
  FenceOrder,
  HeartbeatCommand,
  MessagePacket,
  OperationRequest,
  WatchFocus,
} from "../core/model/index.ts";
import type { Clock } from "./clock.ts";
import type { Disk } from "./disk.ts";
import type { OperationRunner } from "./operation-runner.ts";

/** The ports on which the driver performs the effects of the core. */
export interface OutsidePorts {
  readonly clock: Clock;
  /** The heartbeat process: takes commands; its reports come back as events. */
  readonly heartbeat: { send(command: HeartbeatCommand): void };
  readonly transport: Transport;
  readonly runner: OperationRunner;
  readonly disk: Disk;
  readonly prober: AddressProber;
  /** Removes an address that somebody else has added to this host; no event follows. */
  readonly strays: { removeStray(address: AgentEffect & { readonly kind: "removeStray" }): void };
  readonly files: FileReader;
  readonly deepLooks: DeepLooks;
  readonly serviceProbes: ServiceProbes;
  readonly monitorTrials: MonitorTrials;
  readonly fenceDevices: FenceDevices;
  readonly drillFaults: DrillFaults;
  /** Counts open connections. Each call ends in one `connectionsCounted` event. */
  readonly connections: { count(ips: readonly string[]): void };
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
 * The store that both nodes reach. A question is carried out atomically, and ends in one
 * `witnessAnswered` event within its time limit.
 */
export interface WitnessStore {
  ask(order: AgentEffect & { readonly kind: "askWitness" }): void;
}
