import type { NodeName, ResourceId } from "../names.ts";

/**
 * The witness as `cluster.yaml` names it: the same on both nodes. Secrets are in files of their
 * own, which each host reads.
 */
export interface WitnessConfig {
  /**
   * `gateway`, the weak form, keeps no records: it only shows whether a node reaches the gateway,
   * so both nodes serve when both reach it.
   */
  readonly model: "etcd" | "gateway";
  /**
   * Addresses of one store, such as `https://192.0.2.30:2379`, or of gateways; at least one.
   */
  readonly hosts: readonly string[];
  /** CA certificates that must have signed the store's certificate, or null for the system's. */
  readonly caFile: string | null;
  /** The client certificate of this host, or null if it uses none. */
  readonly certFile: string | null;
  readonly keyFile: string | null;
  readonly user: string | null;
  readonly passwordFile: string | null;
}

/**
 * The right that the witness grants a node while its peer is silent. `lease`: the node holds
 * resources, and has released them once the lease has gone unrenewed for long enough. `sole`: the
 * node holds resources with no time limit.
 */
export type WitnessRight = "none" | "lease" | "sole";

/** The store's record of one node. Each write differs from the one before. */
export interface WitnessRecord {
  /** The node that wrote the record. A node that takes over also writes its peer's record. */
  readonly by: NodeName;
  /** The incarnation (random id) of the writer's heartbeat process. */
  readonly life: string;
  /** A number that grows with each query of the writer, so that a renewal changes the record. */
  readonly count: number;
  /** Sequence number of the ring that the writer was in. */
  readonly ring: number;
  readonly right: WitnessRight;
  /** Set if the node accepts that `witness-promise-timeout` ends its right `sole`. */
  readonly canExpire?: true;
}

/** The records of both nodes in one answer of the store. A missing record is null. */
export interface WitnessRecords {
  readonly own: WitnessRecord | null;
  readonly peer: WitnessRecord | null;
}

/**
 * An atomic compare-and-set: writes only if the store holds the expected records. The answer always
 * has the records as they are afterwards. A record missing from `expected` is not compared, and one
 * missing from `write` is not changed.
 */
export interface WitnessQuery {
  readonly expected: Partial<WitnessRecords>;
  readonly write: {
    readonly own?: WitnessRecord;
    readonly peer?: WitnessRecord;
  };
}

/** Size of the store's data, and the size at which it refuses every write of every user. */
export interface WitnessSpace {
  readonly usedBytes: number;
  readonly quotaBytes: number;
}

/** Result of a query. After `failed` it is not known whether anything was written. */
export type WitnessAnswer =
  | {
      readonly kind: "answered";
      readonly wasWritten: boolean;
      readonly records: WitnessRecords;
      /** Absent if the store's size and quota are unknown. */
      readonly space?: WitnessSpace;
    }
  | { readonly kind: "failed"; readonly problem: string };

/**
 * Promises not to take over by the witness, as one node stores them
 * (docs/develop/witness-and-fencing.md#the-witness).
 */
export interface StoredPromises {
  /** This node has made the promise to its peer. */
  readonly isGiven: boolean;
  /** This node relies on the peer's promise, and needs no lease. */
  readonly isHeld: boolean;
}

/** One node's side of the exchange of promises; sent whenever it changes. */
export interface PromiseReport {
  /** The witness does not answer the sender. */
  readonly isSilent: boolean;
  /** Number of the sender's request for a promise; null releases the receiver from its promise. */
  readonly request: number | null;
  /** The sender's promise is on its disk. */
  readonly isBound: boolean;
  /** The number of the receiver's request that this promise grants, or null if there is none. */
  readonly granted: number | null;
}

/**
 * What a lost peer may keep without a witness lease, according to the last configuration that both
 * nodes had. The agent's state and its effects call this `peerMark`.
 */
export interface PeerExemptions {
  /** The unmanaged resources that the peer holds. */
  readonly ids: readonly ResourceId[];
  /**
   * `off`: fencing exempts nothing. `alone`: the peer may keep everything, because only fencing
   * decides. `backed`: the peer may keep everything once it has fenced this node.
   */
  readonly fencing: "off" | "backed" | "alone";
  /** True if the stored file was unreadable. Every resource then counts as exempt. */
  readonly isDamaged?: true;
}
