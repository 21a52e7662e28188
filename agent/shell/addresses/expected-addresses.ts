import { canonicalIp } from "../hints/index.ts";
import { listOwnAddresses } from "../host-lists.ts";
import { type Place, placeKey } from "./address-place.ts";

/** Shortest time between two questions, in milliseconds: the answers stay valid that long. */
const ASK_AGAIN_AFTER_MS = 500;
const EXPECTED_MAX = 64;

export interface ExpectedPorts {
  /** A monotonic clock in milliseconds. */
  readonly now: () => number;
  /** The addresses that this host has, as the kernel writes them. */
  readonly ownAddresses: () => ReadonlySet<string>;
}

/**
 * Addresses that may have to be held here. Addresses that move together are started one after the
 * other, and each start waits to see whether another host answers. So all of them are probed with
 * the first.
 */
export class ExpectedAddresses {
  readonly #ports: ExpectedPorts;
  readonly #places = new Map<string, Place>();
  #askedAt = Number.NEGATIVE_INFINITY;

  constructor(ports: ExpectedPorts = { now: () => performance.now(), ownAddresses }) {
    this.#ports = ports;
  }

  /** Notes an address; the oldest is forgotten when there are too many. */
  note(place: Place): void {
    const key = placeKey(place);
    this.#places.delete(key);
    const [oldest] = this.#places.keys();
    if (this.#places.size >= EXPECTED_MAX && oldest !== undefined) this.#places.delete(oldest);
    this.#places.set(key, { ip: place.ip, nic: place.nic });
  }

  /**
   * Notes this address, and returns the others that are not on this host. Returns none if they were
   * returned a moment ago.
   */
  takeOthers(place: Place): readonly Place[] {
    this.note(place);
    const now = this.#ports.now();
    if (now - this.#askedAt < ASK_AGAIN_AFTER_MS) return [];
    this.#askedAt = now;
    const own = this.#ports.ownAddresses();
    const others = [...this.#places].filter(([key]) => key !== placeKey(place));
    // A local address never answers, so its silence would prove nothing.
    return others.map(([, other]) => other).filter(({ ip }) => !own.has(canonicalIp(ip)));
  }
}

function ownAddresses(): ReadonlySet<string> {
  return new Set(listOwnAddresses().map(canonicalIp));
}
