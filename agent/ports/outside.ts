import type {
  AgentEffect,
  ApiReply,
  FenceOrder,
  HeartbeatCommand,
  MessagePacket,
  OperationOrder,
} from "../core/model/index.ts";

/** The heartbeat process: takes commands; its reports come back as events. */
export interface Heartbeat {
  send(command: HeartbeatCommand): void;
}

/**
 * Sends one message packet to the peer. May lose, delay, repeat or reorder; reports nothing back.
 */
export interface Transport {
  send(packet: MessagePacket): void;
}

/** Asks the service network who has an address; ends in one `addressesProbed` event a probe. */
export interface AddressProber {
  probe(order: AgentEffect & { readonly kind: "probeAddresses" }): void;
}

/** Takes an address that somebody else has added off this host; no event follows. */
export interface StrayRemover {
  removeStray(address: AgentEffect & { readonly kind: "removeStray" }): void;
}

/** Reads text files of this host; ends in one `filesRead` event a question. */
export interface FileReader {
  read(askId: number, names: readonly string[]): void;
}

/**
 * Finds out which deep checks of a monitor fail on this host, without taking part in its
 * operations; ends in one `deepLooked` event a look, within the timeout of the order.
 */
export interface DeepLooks {
  look(lookId: number, order: OperationOrder): void;
}

/** Runs a monitor once; ends in one `monitorTried` event a trial, in bounded time. */
export interface MonitorTrials {
  tryOnce(askId: number, order: OperationOrder): void;
}

/** Tells devices what to do to a node; each call ends in one `fenceEnded` event, in time. */
export interface FenceDevices {
  fence(callId: number, order: FenceOrder): void;
}

/** Lets something fail on this host, for a drill. Reports nothing back: the failure is seen. */
export interface DrillFaults {
  strike(order: AgentEffect & { readonly kind: "strike" }): void;
}

/** Looks at what resources need; each look ends in one `inspected` event with the last `askId`. */
export interface InspectorPort {
  inspectNow(askId: number): void;
}

/** Answers clients of the API. An answer to a client that has gone is dropped. */
export interface Replies {
  reply(requestId: number, reply: ApiReply): void;
}

/** Writes one line of the log; never blocks, never throws. */
export interface LogSink {
  write(line: Extract<AgentEffect, { readonly kind: "log" }>): void;
}

/** Ends the process cleanly, once everything that was sent has left. */
export interface Lifecycle {
  exit(): void;
}

/**
 * The store that both nodes reach. Carries a question out as a whole or not at all, and ends in one
 * `witnessAnswered` event a question, within its limit.
 */
export interface WitnessStore {
  ask(order: AgentEffect & { readonly kind: "askWitness" }): void;
}
