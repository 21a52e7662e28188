import { type Place, placeKey } from "./address-place.ts";

/** Facts about the other node. */
export interface PeerPorts {
  /** Its hardware addresses; empty until it has reported them. */
  readonly peerMacs: () => readonly string[];
  /** True while it is a member of the same ring. */
  readonly isPeerHere: () => boolean;
}

interface Answered {
  readonly owner: string;
  readonly others: readonly string[];
  /** True if the owner did not answer the last question. */
  readonly isMissed: boolean;
}

/**
 * Machines outside the cluster that answered for an address along with the other node, while that
 * node was a member. After the node is lost, their answers say nothing about it.
 */
export class ThirdMachines {
  readonly #peer: PeerPorts;
  readonly #seen = new Map<string, Answered>();

  constructor(peer: PeerPorts) {
    this.#peer = peer;
  }

  /** Notes the hardware addresses of all hosts that answered one question. */
  note(place: Place, macs: readonly string[]): void {
    // After the loss of the peer, the question will be whether it still answers.
    if (!this.#peer.isPeerHere()) return;
    const key = placeKey(place);
    const known = this.#peer.peerMacs();
    const owner = macs.find((mac) => known.includes(mac));
    const others = macs.filter((mac) => !known.includes(mac));
    const before = this.#seen.get(key);
    this.#seen.delete(key);
    if (owner !== undefined && others.length > 0) {
      this.#seen.set(key, { owner, others, isMissed: false });
    } else if (owner === undefined && before?.isMissed === false) {
      // The peer may have been lost during this question.
      this.#seen.set(key, { ...before, isMissed: true });
    }
  }

  /** The other node's hardware address, if it answered along with this machine; otherwise null. */
  ownerBeside(place: Place, mac: string): string | null {
    const seen = this.#seen.get(placeKey(place));
    const isKnown = seen?.others.includes(mac) === true;
    return isKnown && this.#peer.peerMacs().includes(seen.owner) ? seen.owner : null;
  }
}
