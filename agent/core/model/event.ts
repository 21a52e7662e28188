import type { Instant, SiteReport } from "../../../base/index.ts";
import type { SetAsideCopy, UnsharedChange } from "./configuration/change.ts";
import type { Cib, CibNotes } from "./configuration/cib.ts";
import type { DrainFacts, DrainOrder, DrainPackets } from "./drain.ts";
import type { FenceOrder, FenceOutcome } from "./fence-order.ts";
import type {
  HeartbeatCommand,
  HeartbeatReport,
  KeepingTerms,
  OwnersView,
} from "./heartbeat/heartbeat-protocol.ts";
import type { Grant } from "./heartbeat/hold-right.ts";
import type { MessagePacket } from "./heartbeat/packet.ts";
import type { RingId } from "./heartbeat/ring.ts";
import type { WatchdogFeeding } from "./heartbeat/watchdog.ts";
import type {
  PeerExemptions,
  StoredPromises,
  WitnessAnswer,
  WitnessQuery,
} from "./heartbeat/witness-record.ts";
import type { OperationOutcome } from "./history.ts";
import type { ResourceId } from "./names.ts";
import type { NodeQuery } from "./node-query.ts";
import type { OptionalPart } from "./optional-part.ts";
import type { ApiReply, ApiRequest, QueryReply } from "./request.ts";
import type { ClientReport, ServiceAnswer, WatchFocus } from "./service-evidence.ts";
import type { LogEventName } from "./status/cluster-event.ts";
import type { DeepFinding, HostFacts, Inspection, ShownFile } from "./status/inspection.ts";
import type { OperationRequest } from "./transition.ts";

/** The end of one run of an operation. Recurring ones report the first result and every change. */
export interface OperationReport {
  /** The id given with the order. All reports of one recurring operation carry the same. */
  readonly orderId: number;
  readonly outcome: OperationOutcome;
  readonly ranForMs: number;
  /**
   * One line of the agent's own words, at most 512 characters; "" when there was nothing to say.
   */
  readonly reason: string;
  /** True when the agent's `repair` fixed the failure at once; `outcome` is then a success. */
  readonly wasRepaired: boolean;
  /**
   * For a recurring monitor that fails, or that found something to repair: the time since the
   * resource was last known to work.
   */
  readonly lastGoodMsAgo?: number;
  /** True for a start that was skipped because a start in its `behind` list did not succeed. */
  readonly wasHeldBack?: true;
  /** True for a monitor that got no answer from a server that waits for a disk. */
  readonly waitsForDisk?: true;
  /** True for a monitor that failed while this agent had no file descriptor or memory left. */
  readonly wasShort?: true;
  /** True for a stop that did not run: after a failed one, nothing is left of the resource. */
  readonly wasProved?: true;
  /**
   * Parameters of the agent that need a restart when they change; absent: all of them do, because
   * the agent cannot reload, or because it is not known which ones do.
   */
  readonly restartParameters?: readonly string[];
  /**
   * For a monitor whose server works while its deep checks fail: the ones that fail. A recurring
   * monitor reports such a result each time, not only when it has changed.
   */
  readonly deep?: DeepFinding;
}

/** An address to ask the service network about. `nic` is "" when the CIB does not name one. */
export interface ProbeTarget {
  readonly ip: string;
  readonly nic: string;
  /** True for a host's own address, which answers whatever resources run there. */
  readonly isHost?: true;
}

/**
 * The answer for an address. `answeredBy` is a hardware address, or the probed address itself for
 * an `isHost` target; null: no answer came. Silence counts only when this node `couldAsk`: its own
 * link was up, and the request went out.
 */
export interface ProbeAnswer {
  readonly ip: string;
  readonly answeredBy: string | null;
  readonly couldAsk: boolean;
  /** Pings have gone to an address that answered and to the `hosts` of the order, all in vain. */
  readonly isSilentOverIp?: boolean;
}

/** Whether any third machine on the link has answered, of those that this host knows. */
export type NeighboursFound = "answered" | "silent";

/**
 * Whom this host reaches on the link of an address.
 *
 * - `clients`: the gateway has answered, or any neighbour where there is no gateway, or a client
 *   has connected.
 * - `nobody`: requests went out, and no machine has answered.
 * - `unknown`: only another neighbour has answered, or there was nobody to probe.
 */
export type Reach = "clients" | "unknown" | "nobody";

/**
 * All events of the agent. `now` is passed separately; `wallMs`, in milliseconds since 1970, is for
 * people to read, and for rules on dates.
 */
export type AgentEvent =
  | { readonly kind: "heartbeat"; readonly report: HeartbeatReport }
  | {
      readonly kind: "packetReceived";
      readonly packet: MessagePacket;
      /** The agent has just resumed, and may not know yet that the packet's ring has ended. */
      readonly isAfterPause?: true;
    }
  | {
      readonly kind: "operationReported";
      readonly report: OperationReport;
      readonly wallMs: number;
    }
  /** Operations that have ended together, such as those of a group of addresses. */
  | {
      readonly kind: "operationsReported";
      readonly reports: readonly OperationReport[];
      readonly wallMs: number;
    }
  | { readonly kind: "cibWritten"; readonly writeId: number; readonly problem: string | null }
  | {
      readonly kind: "addressesProbed";
      readonly probeId: number;
      readonly answers: readonly ProbeAnswer[];
      /** Absent: no neighbour was probed, or none is known. */
      readonly neighbours?: NeighboursFound;
      /** Absent: the order named no link, or an address has answered. */
      readonly reach?: Reach;
      /** Absent: the order had no `clientsOf`. */
      readonly hasNewClients?: boolean;
    }
  /** This host has the address of a resource, and the agent has not asked for it. */
  | {
      readonly kind: "addressSeen";
      readonly resource: ResourceId;
      readonly ip: string;
      readonly prefixLength: number;
      readonly nic: string;
    }
  | { readonly kind: "witnessAnswered"; readonly askId: number; readonly answer: WitnessAnswer }
  | { readonly kind: "promisesWritten"; readonly problem: string | null }
  | { readonly kind: "peerMarkWritten"; readonly problem: string | null }
  | { readonly kind: "leftRingWritten"; readonly ring: number; readonly problem: string | null }
  | { readonly kind: "nicChanged"; readonly nic: string; readonly isUp: boolean }
  /** `isForeign`: this host has another address in the place of its node's, as a copy has. */
  | { readonly kind: "ownAddressChecked"; readonly isForeign: boolean }
  /** A resource that was found active here has its address on this interface. */
  | { readonly kind: "addressPlaced"; readonly resource: ResourceId; readonly nic: string }
  /**
   * This node has checked whether its resources could run here. `askId`: the last request for such
   * a check that had arrived when it began; 0: none.
   */
  | {
      readonly kind: "inspected";
      readonly inspection: Inspection;
      /** Absent while the facts that were last reported still hold. */
      readonly hostFacts?: HostFacts;
      readonly wallMs: number;
      readonly askId: number;
    }
  | { readonly kind: "sitesCompared"; readonly reports: readonly SiteReport[] }
  | { readonly kind: "filesRead"; readonly askId: number; readonly files: readonly ShownFile[] }
  | { readonly kind: "queryAnswered"; readonly askId: number; readonly reply: QueryReply }
  /** The requested deep checks that fail; null: that could not be found out. */
  | { readonly kind: "deepLooked"; readonly lookId: number; readonly finding: DeepFinding | null }
  /**
   * Connections that the kernel has accepted wait for a server of this node to take them; `forMs`
   * is the longest wait. Reported each second while it lasts; 0: the wait is over.
   */
  | { readonly kind: "connectionsWait"; readonly resource: ResourceId; readonly forMs: number }
  /** The result of effect `probeOffered`; null: there was nothing to probe. */
  | { readonly kind: "offeredProbed"; readonly isServed: boolean | null }
  /** New evidence of the service watch. */
  | {
      readonly kind: "serviceAnswered";
      readonly answers: readonly ServiceAnswer[];
      /** Absent: unchanged. Null: nothing is watched. */
      readonly clients?: ClientReport | null;
    }
  /** A monitor was run for a requested change; "": it works, or that cannot be found out. */
  | { readonly kind: "monitorTried"; readonly askId: number; readonly problem: string }
  /** `restarts`: the agent does not use that file yet. */
  | {
      readonly kind: "clusterFileUsed";
      readonly askId: number;
      readonly problem: string;
      readonly restarts: boolean;
      /** The result of a step of a key rotation. */
      readonly notes?: readonly string[];
    }
  /** An optional part has thrown an exception outside the core. `stack` is for the log. */
  | {
      readonly kind: "partFailed";
      readonly wasShort?: true;
      readonly part: OptionalPart;
      readonly problem: string;
      readonly stack: string;
    }
  | { readonly kind: "drainsMeasured"; readonly facts: DrainFacts }
  | { readonly kind: "drainPacketsCounted"; readonly packets: DrainPackets }
  /** A fence device has finished its action on a node. */
  | {
      readonly kind: "fenceEnded";
      readonly callId: number;
      readonly outcome: FenceOutcome;
      readonly wallMs: number;
    }
  /** Configurations that were set aside and are still on this disk. */
  | { readonly kind: "setAsideListed"; readonly copies: readonly SetAsideCopy[] }
  | { readonly kind: "requested"; readonly requestId: number; readonly request: ApiRequest }
  /** A deadline, or a sign of life that was asked for. */
  | { readonly kind: "timePassed"; readonly wallMs: number };

/** All effects of the agent, as data; performed in list order. */
export type AgentEffect =
  | { readonly kind: "sendPacket"; readonly packet: MessagePacket }
  | Extract<HeartbeatCommand, { readonly kind: "advertise" }>
  /** Ends the wait for a suspected peer; see `HeartbeatCommand`. */
  | { readonly kind: "peerSilent" }
  /** Tell the heartbeat process the addresses that these starts would hold; see there. */
  | {
      readonly kind: "prepareTakeover";
      readonly ring: RingId;
      readonly starts: readonly OperationRequest[];
    }
  /** The full list of addresses that stay here without an agent; see `HeartbeatCommand`. */
  | { readonly kind: "keepAddresses"; readonly ips: readonly string[] }
  /** Time that leases last without a further command; see `HeartbeatCommand`. */
  | { readonly kind: "grantRight"; readonly grant: Grant }
  | { readonly kind: "keepOnTerms"; readonly terms: KeepingTerms }
  | { readonly kind: "viewOwners"; readonly view: OwnersView }
  /** Feed, starve or stop the watchdog of this host from now on. */
  | { readonly kind: "watchdog"; readonly feeding: WatchdogFeeding }
  | { readonly kind: "leave"; readonly isUnbound?: true }
  /** Drop all tokens from and to the peer for this long; see `HeartbeatCommand`. */
  | { readonly kind: "muteTokens"; readonly forMs: number }
  /** Fail on purpose, for a drill: the servers of these resources, this agent, or its host. */
  | {
      readonly kind: "strike";
      readonly what: "servers" | "agent" | "host";
      readonly resources: readonly ResourceId[];
    }
  | {
      readonly kind: "writeCib";
      readonly writeId: number;
      readonly cib: Cib;
      readonly notes: CibNotes;
    }
  /** The full list of changes to remember across a restart; replaces the list written before. */
  | { readonly kind: "writeUnshared"; readonly changes: readonly UnsharedChange[] }
  | {
      readonly kind: "setAsideCib";
      readonly cib: Cib;
      readonly label: string;
      readonly lost: readonly UnsharedChange[];
    }
  /** Delete a copy that was set aside, once none of its changes is missing. */
  | { readonly kind: "dropSetAside"; readonly name: string }
  | { readonly kind: "writePromises"; readonly promises: StoredPromises }
  | { readonly kind: "writePeerMark"; readonly mark: PeerExemptions }
  /** Stores that this node leaves this ring with a goodbye. */
  | { readonly kind: "writeLeftRing"; readonly ring: number }
  | { readonly kind: "writeRingSeq"; readonly seq: number }
  | { readonly kind: "runOperation"; readonly orderId: number; readonly order: OperationRequest }
  | {
      readonly kind: "cancelOperation";
      readonly resource: ResourceId;
      readonly operation: string;
      readonly intervalMs: number;
    }
  /** Run the quickest recurring monitor at once, or once more when it is running. */
  | { readonly kind: "monitorNow"; readonly resource: ResourceId }
  | {
      readonly kind: "announceAgain";
      readonly resources: readonly ResourceId[];
      /** One packet of each kind, and only for an address that its start has announced. */
      readonly isRepeat?: true;
    }
  /** Take an address off this host now; the stop that follows finds out whether it has gone. */
  | {
      readonly kind: "removeStray";
      readonly ip: string;
      readonly prefixLength: number;
      readonly nic: string;
    }
  | {
      readonly kind: "probeAddresses";
      readonly probeId: number;
      readonly targets: readonly ProbeTarget[];
      readonly waitMs: number;
      /** Number of requests for each address in that time. */
      readonly requests: number;
      /** Addresses of the peer that are pinged if there is an answer by ARP or NDP. */
      readonly hosts?: readonly string[];
      /** The neighbours on the links of these addresses are probed at the same time. */
      readonly neighboursOf?: readonly ProbeTarget[];
      /** The peer has been silent since the previous probe, so late answers to that one count. */
      readonly isRepeated?: boolean;
      /** Find out whether a client has reached one of these addresses since a recent probe. */
      readonly clientsOf?: readonly ProbeTarget[];
    }
  /** Ask the store that both nodes reach; after `limitMs` the answer is `failed`. */
  | {
      readonly kind: "askWitness";
      readonly askId: number;
      readonly query: WitnessQuery;
      readonly limitMs: number;
    }
  | { readonly kind: "readFiles"; readonly askId: number; readonly names: readonly string[] }
  | { readonly kind: "answerQuery"; readonly askId: number; readonly query: NodeQuery }
  /** Find out which deep checks of this monitor fail here, within its timeout. */
  | { readonly kind: "lookDeep"; readonly lookId: number; readonly order: OperationRequest }
  /** Request the main pages at these addresses of the peer, or at `hosts` if there are any. */
  | {
      readonly kind: "probeOffered";
      readonly ips: readonly string[];
      readonly hosts: readonly string[];
    }
  /** Send the probes of the service watch at this pace from now on. */
  | { readonly kind: "focusWatch"; readonly focus: WatchFocus }
  /** Run this monitor once, beside the operations of its resource. */
  | { readonly kind: "tryMonitor"; readonly askId: number; readonly order: OperationRequest }
  /** Run a fence device against a node. */
  | { readonly kind: "fence"; readonly callId: number; readonly order: FenceOrder }
  | {
      readonly kind: "useClusterFile";
      readonly askId: number;
      readonly text: string;
      readonly isTrial: boolean;
      readonly witnessCa?: string;
      readonly keyStep?: string;
    }
  | { readonly kind: "drain"; readonly order: DrainOrder }
  /** Check what resources need, as soon as this node is idle. */
  | { readonly kind: "inspectNow"; readonly askId: number }
  | { readonly kind: "reply"; readonly requestId: number; readonly reply: ApiReply }
  | {
      readonly kind: "log";
      readonly level: "info" | "warning" | "error";
      readonly event: LogEventName;
      readonly fields: Readonly<Record<string, string | number | boolean>>;
    }
  /** The agent has left cleanly: end the process with status 0. */
  | { readonly kind: "exit" };

/** Time at which something is due, on this node's clock; null: nothing is. */
export type Deadline = Instant | null;
