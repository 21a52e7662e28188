import { isLinkLocal, messageOf } from "../../../base/index.ts";
import type { AddressTable } from "../../../linux/kernel-addresses.ts";
import { isAddressAgent, type OperationRequest, type ResourceId } from "../../core/model/index.ts";
import type { WriteLog } from "../event-log.ts";
import { type AddedAddress, canonicalIp, type ShownAddress } from "../hints/index.ts";
import { listOwnAddresses } from "../host-lists.ts";
import { type Place, placeKey } from "./address-place.ts";

/** An address that this host has although no resource holds it here. */
export interface SeenAddress extends ShownAddress {
  readonly resource: ResourceId;
}

export interface StrayPorts {
  readonly addresses: Pick<AddressTable, "list">;
  /** True for an address that this agent itself has leased. */
  readonly isLeased: (place: Place) => boolean;
  /** A probe for each resource that is not moving; null while this node's state is unknown. */
  readonly resources: () => readonly OperationRequest[] | null;
  readonly onSeen: (seen: SeenAddress) => void;
  readonly log: WriteLog;
}

/** Finds addresses of the cluster that somebody else has put on this host. */
export class StrayAddresses {
  readonly #ports: StrayPorts;
  #isLooking = false;
  #isLookDue = false;
  /** True if the last scan found a stray, or could not decide. */
  #isOpen = false;

  constructor(ports: StrayPorts) {
    this.#ports = ports;
  }

  /** Takes an address event of the kernel. Renewals cause events too, several a second. */
  noteAdded(shown: AddedAddress): void {
    if (this.#ports.isLeased(shown)) return;
    // A permanent address is reported at once, because two hosts may be answering for it. A leased
    // one may be a late renewal event for an address that this agent has just removed.
    if (shown.isPermanent) this.#tellAmong([shown]);
    this.look();
  }

  /** Scans again if a stray may be left. Call it when there are new facts to judge by. */
  lookAgain(): void {
    if (this.#isOpen) this.look();
  }

  /** Scans all addresses of this host. A scan that is requested meanwhile runs afterwards. */
  look(): void {
    this.#isLookDue = true;
    if (this.#isLooking) return;
    this.#isLooking = true;
    this.#lookWhileDue()
      .catch((error: unknown) => {
        const reason = messageOf(error);
        this.#ports.log({ level: "warning", event: "ipCommandFailed", fields: { reason } });
      })
      .finally(() => {
        this.#isLooking = false;
      });
  }

  async #lookWhileDue(): Promise<void> {
    while (this.#isLookDue) {
      this.#isLookDue = false;
      this.#tellAmong(await this.#ports.addresses.list());
    }
  }

  /** Reads the resources after the addresses: a start that began meanwhile explains an address. */
  #tellAmong(found: readonly ShownAddress[]): void {
    const resources = this.#ports.resources();
    this.#isOpen = resources === null;
    for (const { resource, agent, parameters } of resources ?? []) {
      const ip = canonicalIp(parameters["ip"] ?? "");
      const nic = isLinkLocal(ip) ? parameters["nic"] : undefined;
      const isIt = (one: ShownAddress): boolean => one.ip === ip && one.nic === (nic ?? one.nic);
      const seen = isAddressAgent(agent) ? found.find(isIt) : undefined;
      if (seen === undefined || this.#ports.isLeased(seen)) continue;
      this.#isOpen = true;
      this.#ports.onSeen({ resource, ip, prefixLength: seen.prefixLength, nic: seen.nic });
    }
  }
}

/** Shortest time between two queries, in milliseconds: the answers stay valid that long. */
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
