/** Two hosts of which one receives the other's frames share an address for at most this long. */
export const TWO_OWNERS_MAX_MS = 3000;

/**
 * "I hold this", said on the link of the address. It is sealed with the key of the cluster, so no
 * other machine is taken for the peer. A host recognises only the notices that it listens for.
 */
export interface HoldNotice {
  readonly nic: string;
  /** One address; several, sorted and joined by spaces; or "": more than are named one by one. */
  readonly addresses: string;
  /** The sender has started an address since the nodes last agreed on the owners. */
  readonly tookOver: boolean;
}

/** A notice of the peer, and how long before the question it came last. */
export interface HeardNotice extends HoldNotice {
  readonly agoMs: number;
}

/** What decides which of two owners stays. */
export interface OwnerRank {
  readonly nodeId: number;
  /** Higher for a later takeover, on a scale that both nodes share. */
  readonly recency: number;
}

/**
 * The one tie-break between two owners: the one that took over last stays, because the network
 * believes its announcement. Among equals the lower id stays (docs/decisions/0005).
 */
export function staysBefore(a: OwnerRank, b: OwnerRank): boolean {
  return a.recency === b.recency ? a.nodeId < b.nodeId : a.recency > b.recency;
}
