/** The inputs and outputs of the guard. agent/driver/heartbeat-driver.ts connects them to ports. */
import type { Instant } from "../../../base/index.ts";
import type {
  AddressPlace,
  AgentEffect,
  Echo,
  Grant,
  GuardFactsChange,
  HeardNotice,
  HeartbeatReport,
  HoldNotice,
  KeepingTerms,
  KernelAnswer,
  KernelTask,
  LeaseRequest,
  OwnershipRecord,
  OwnersView,
  PeerGuardView,
  ProbeAnswer,
  RingId,
  WatchdogFeeding,
} from "../model/index.ts";

/**
 * The request id for an address that the heartbeat process takes over without waiting for the agent
 * (profile `instant`, docs/develop/ownership.md#instant). The agent's own request ids start at 1.
 */
export const AHEAD_REQUEST_ID = 0;
/** The request id for an address that a guard without an agent restores by itself. */
export const RESTORE_REQUEST_ID = -1;

/** Everything that the guard reacts to. */
export type GuardEvent =
  /** The process has woken up, for a timer or any other reason, so periodic work can be done. */
  | { readonly kind: "timePassed" }
  | LeaseRequested
  | { readonly kind: "releaseRequested"; readonly requestId: number; readonly place: AddressPlace }
  /**
   * Addresses that were taken over without waiting for the agent must be removed, unless the agent
   * has requested them since.
   */
  | { readonly kind: "aheadEnded" }
  | KernelAnswered
  /** The agent has answered a ping. `ping` is null if it is busy and has not read the ping yet. */
  | { readonly kind: "agentAnswered"; readonly ping: number | null }
  /** All pending input has been read, as effect `readAll` requested. */
  | { readonly kind: "allRead" }
  | RingChanged
  /**
   * `isPeerHeard` is true while the peer is a ring member whose heartbeat tokens arrive in time.
   */
  | { readonly kind: "hearingChanged"; readonly isPeerHeard: boolean }
  | { readonly kind: "waitChanged"; readonly isWaitExtended: boolean }
  /**
   * The peer has echoed the token that this node sent at `sentAt`. The peer claims no takeover, and
   * has no addresses other than `holds`.
   */
  | { readonly kind: "peerHoldsBack"; readonly sentAt: Instant; readonly holds: readonly string[] }
  /** `isPeerLate` is true while the peer is not a ring member, or its next token is overdue. */
  | { readonly kind: "latenessChanged"; readonly isPeerLate: boolean }
  /** The agent has sent what it knows about who owns the addresses. */
  | { readonly kind: "ownersViewed"; readonly view: OwnersView }
  /** The peer's hold notices that had been received by `queriedAt`; answers `exchangeNotices`. */
  | {
      readonly kind: "noticesHeard";
      readonly heard: readonly HeardNotice[];
      readonly queriedAt: Instant;
    }
  /** The agent has sent a new, complete list of the unmanaged addresses. */
  | { readonly kind: "unmanagedChanged"; readonly addresses: readonly string[] }
  /** With a witness, the agent has sent for how long after `at` this host may hold addresses. */
  | { readonly kind: "granted"; readonly grant: Grant; readonly at: Instant }
  /** The peer has confirmed that it received one of this node's tokens, and claims no takeover. */
  | { readonly kind: "echoed"; readonly echo: Echo }
  /** The agent has instructed the guard to feed, starve or stop the host's watchdog. */
  | { readonly kind: "feedingChanged"; readonly feeding: WatchdogFeeding }
  /** The agent has sent the rules that the guard is to follow if the agent fails. */
  | { readonly kind: "termsReceived"; readonly terms: KeepingTerms }
  /** At start-up, the ownership record of this host's previous guard was found. */
  | { readonly kind: "recordFound"; readonly record: OwnershipRecord }
  | { readonly kind: "peerChanged"; readonly peer: PeerGuardView }
  /** `isDown` is true while all TCP ports of this host's servers are closed. */
  | { readonly kind: "serverChanged"; readonly isDown: boolean }
  /** The ARP or NDP probe that effect `probeAddresses` started has finished. */
  | {
      readonly kind: "addressesProbed";
      readonly probeId: number;
      readonly answers: readonly ProbeAnswer[];
    }
  | ShutdownEvent;

/** A request to add an address to this host, and to keep renewing it. */
export interface LeaseRequested {
  readonly kind: "leaseRequested";
  readonly requestId: number;
  readonly place: AddressPlace;
  readonly request: LeaseRequest;
  /** The ring that the agent knew when it made the request, or null if it knew none yet. */
  readonly requestedIn: RingId | null;
  readonly requestedAt: Instant;
}

/** This node is in a new ring, or `hasGivenWay` has changed. */
export interface RingChanged {
  readonly kind: "ringChanged";
  readonly ring: RingId;
  /** True if this node must yield its addresses: the peer cannot hear it, and is taking over. */
  readonly hasGivenWay: boolean;
  /** True if the peer has formed a ring without this node, and so may have taken over. */
  readonly isEvicted: boolean;
  /** The peer's addresses if its last token reported that its agent has failed, otherwise null. */
  readonly unwellPeerHolds?: readonly string[] | null;
  /** The peer's addresses if its last token claimed no takeover, otherwise empty. */
  readonly peerOnlyHolds?: readonly string[];
}

/** The outcome of a kernel task. The task may have been refused before it reached the kernel. */
export interface KernelAnswered {
  readonly kind: "kernelAnswered";
  readonly taskId: number;
  /** When the task was written to `ip`. A lifetime that the task sets cannot start any earlier. */
  readonly writtenAt: Instant;
  readonly answer: KernelAnswer;
}

/** The events with which the agent ends, or this process is told to end. */
export type ShutdownEvent =
  /**
   * The agent is stopping, and has stopped all managed resources. Remaining addresses stay
   * permanently. `isUnbound` means that it could not record its clean shutdown on disk.
   */
  | { readonly kind: "leaveRequested"; readonly isUnbound?: boolean }
  /** The agent is being restarted on purpose. The addresses wait `holdForSec` for the new agent. */
  | { readonly kind: "restartFollows"; readonly holdForSec: number }
  /** A new guard has started on this host. It needs the UDP ports, and will adopt the addresses. */
  | { readonly kind: "replaced" }
  /** The pipe from the agent was closed, which means that the agent has exited or crashed. */
  | { readonly kind: "inputEnded" }
  /** This process has received a signal to terminate. */
  | { readonly kind: "terminated" };

/** The reports to the agent that the guard produces. */
export type GuardReport = Extract<
  HeartbeatReport,
  {
    readonly kind:
      | "ping"
      | "adopted"
      | "decided"
      | "rightInherited"
      | "rightRecorded"
      | "rankInherited"
      | "rightsLost"
      | "rightExpired"
      | "staying"
      | "leaseHeld"
      | "leaseReleased"
      | "leaseLost"
      | "ownersChanged"
      | "paused";
  }
>;

/** An action for the driver to perform. The effects of one step are performed in order. */
export type GuardEffect =
  | { readonly kind: "runKernelTask"; readonly taskId: number; readonly task: KernelTask }
  | { readonly kind: "report"; readonly report: GuardReport }
  /** Broadcast the notices in `send`, and find out which of `listenFor` the peer has sent. */
  | {
      readonly kind: "exchangeNotices";
      readonly send: readonly HoldNotice[];
      readonly listenFor: readonly HoldNotice[];
    }
  | { readonly kind: "stopNotices" }
  | (AgentEffect & { readonly kind: "probeAddresses" })
  /** Send gratuitous ARP, or its IPv6 equivalent, so that neighbours send traffic to this host. */
  | { readonly kind: "announce"; readonly request: LeaseRequest }
  /** Restart the watchdog's timeout. */
  | { readonly kind: "feedWatchdog" }
  /** Close the watchdog device but leave its timer running, so that it will reset the host. */
  | { readonly kind: "starveWatchdog" }
  | { readonly kind: "stopWatchdog" }
  /** Read all input that is waiting in pipes and sockets, then post the event `allRead`. */
  | { readonly kind: "readAll" }
  /** Inform the peer that the agent has failed. `holds` lists addresses that may still be here. */
  | { readonly kind: "agentUnwell"; readonly holds: readonly string[] }
  | { readonly kind: "agentWell" }
  | GuardFactsChange
  /** Send the last heartbeat tokens, with the state `as`, and then end the process. */
  | {
      readonly kind: "leave";
      readonly as: "leaving" | "unwell";
      readonly holds: readonly string[];
    };

/** The effect that sends a report to the agent. */
export function reportToAgent(report: GuardReport): GuardEffect {
  return { kind: "report", report };
}
