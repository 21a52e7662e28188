/** Connection draining: old connections finish on a host after it has released their address. */
import type { PoolState } from "../../../base/index.ts";
import type { ResourceId } from "./names.ts";

/** The interface on which a host has an address, or would have it. */
export interface AddressLink {
  readonly nic: string;
  /** Its hardware address. */
  readonly mac: string;
}

/** An address with its place on this host, and the time that its old connections get. */
export interface LinkedAddress extends AddressLink {
  readonly resource: ResourceId;
  readonly ip: string;
  readonly limitMs: number;
}

/** Whether the packets that the peer would forward for an address have reached this host. */
export interface ForwardingTrial {
  readonly resource: ResourceId;
  readonly arrives: boolean;
}

/** An address that drains on this host. */
export interface MeasuredDrain {
  readonly resource: ResourceId;
  readonly connections: number;
  readonly ageMs: number;
  readonly limitMs: number;
  /** The part of the limit that even a shutdown grants. */
  readonly leastMs: number;
  /** True if this host's servers are to close their idle connections. */
  readonly closesPools: boolean;
  /** True if the peer has taken the address over while this host was paused or cut off. */
  readonly followsTakeover?: true;
  /** Why it cannot go on; "": it can. */
  readonly problem: string;
}

/** What the kernel of this host does for old connections. */
export interface DrainFacts {
  readonly draining: readonly MeasuredDrain[];
  /** The addresses here whose old connections reach the peer, unless there is a problem. */
  readonly forwarding: readonly { readonly resource: ResourceId; readonly problem: string }[];
  /** Ports from which this host has connections to backends, at an address that leaves. */
  readonly ports: readonly number[];
  readonly pools: readonly PoolState[];
}

/** The packets for an address, since its counter was created. */
export interface PacketCount {
  readonly resource: ResourceId;
  readonly packets: number;
}

/** One reading of this host's counters. An address whose counter could not be read is absent. */
export interface DrainPackets {
  readonly forwarded: readonly PacketCount[];
  /** Counted ahead of this host's firewall. */
  readonly arrived: readonly PacketCount[];
  /** Time since the reading began. */
  readonly ageMs: number;
}

/** What a node tells its peer. In messages, `endsAt` counts from the moment of sending. */
export interface DrainReport {
  readonly draining: readonly ResourceId[];
  readonly forwarding: readonly ResourceId[];
  readonly ports: readonly number[];
  readonly connections: number;
  readonly endsAt: number;
  /** The connections that were cut since this host began to drain, and the failure that did it. */
  readonly cut: number;
  readonly problem: string;
  /** True if that failure was only that the other host had stopped forwarding. */
  readonly wasUnforwarded?: boolean;
  /** Absent while there is no count. */
  readonly forwarded?: readonly PacketCount[];
  /** Why pooled connections stay on this host, if they do. */
  readonly poolsReason?: string;
  /** Addresses that the sender has taken over, and whose connections it keeps for a drain. */
  readonly awaitsDrain?: readonly ResourceId[];
  /** True while the receiver drains and is silent. Its own clock may not show that pause. */
  readonly isPeerSilent?: boolean;
}

/** An order of the core about drains. */
export type DrainOrder =
  /** Ends after `expiresInMs` in the kernel, unless the peer is back by then. */
  | {
      readonly what: "forwardToSilent";
      readonly addresses: readonly (LinkedAddress & { readonly peerMac: string })[];
      readonly expiresInMs: number;
    }
  /** The silent peer is back, so that forwarding lasts like any other. */
  | { readonly what: "keepForwarding"; readonly resources: readonly ResourceId[] }
  /** This host has lost the addresses, and drains them even if it has no connection. */
  | { readonly what: "drainLost"; readonly addresses: readonly LinkedAddress[] }
  | {
      readonly what: "end";
      readonly resources: readonly ResourceId[];
      readonly resets: boolean;
      /** The failure to report to the operator; "": none. */
      readonly problem: string;
    }
  | {
      readonly what: "stopForwarding";
      readonly resources: readonly ResourceId[];
      /** Those of them that this host does not have any more. */
      readonly released: readonly ResourceId[];
    }
  | { readonly what: "reservePorts"; readonly ports: readonly number[] }
  | {
      readonly what: "closePools";
      readonly servers: readonly ResourceId[];
      readonly endsAnyway: boolean;
      /** Time until the drain's deadline. */
      readonly leftMs: number;
    };
