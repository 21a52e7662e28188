/**
 * The party that waits for the end of a request: a local client, the peer on behalf of its client,
 * or none, because the ring with that peer has ended.
 */
export interface Asker {
  readonly from: "here" | "peer" | "gone";
  readonly requestId: number;
}

/** The ring has ended: a peer that asked does not wait any more. */
export function withoutPeer(asker: Asker): Asker {
  return asker.from === "peer" ? { ...asker, from: "gone" } : asker;
}
