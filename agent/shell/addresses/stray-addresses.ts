import type { AddressTable } from "../../../resource-agents/contract.ts";
import { messageOf } from "../../core/base/index.ts";
import { isAddressAgent, type OperationOrder, type ResourceId } from "../../core/model/index.ts";
import { type AddedAddress, canonicalIp, type ShownAddress } from "../hints/index.ts";
import type { WriteLog } from "../log/index.ts";
import type { Place } from "./address-place.ts";

/** An address that this host has although no resource holds it here. */
export interface SeenAddress extends ShownAddress {
  readonly resource: ResourceId;
}

/** Ports that the search works with. */
export interface StrayPorts {
  readonly addresses: Pick<AddressTable, "list">;
  /** True for what this agent itself has asked for. */
  readonly isLeased: (place: Place) => boolean;
  /** A probe of each that does not move now; null while it is not known what runs here. */
  readonly resources: () => readonly OperationOrder[] | null;
  readonly onSeen: (seen: SeenAddress) => void;
  readonly log: WriteLog;
}

/** Finds addresses of the cluster that somebody else has put on this host. */
export class StrayAddresses {
  readonly #ports: StrayPorts;
  #isLooking = false;
  #isLookDue = false;
  /** The last look has found one, or could not tell. */
  #isOpen = false;

  constructor(ports: StrayPorts) {
    this.#ports = ports;
  }

  /** The kernel has told of an address. Renewals are told too, several times a second. */
  noteAdded(shown: AddedAddress): void {
    if (this.#ports.isLeased(shown)) return;
    // Two hosts may answer meanwhile. Only a renewal can be late news of what this agent has ended.
    if (shown.isPermanent) this.#tellAmong([shown]);
    this.look();
  }

  /** Looks again if an address may have been left here: there is more to judge it by now. */
  lookAgain(): void {
    if (this.#isOpen) this.look();
  }

  /** Looks at all addresses of this host; a look that is asked for meanwhile follows. */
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

  /** Reads the resources only now: a start that has begun meanwhile is the cause of a find. */
  #tellAmong(found: readonly ShownAddress[]): void {
    const resources = this.#ports.resources();
    this.#isOpen = resources === null;
    for (const { resource, agent, parameters } of resources ?? []) {
      const ip = canonicalIp(parameters["ip"] ?? "");
      const seen = isAddressAgent(agent) ? found.find((one) => one.ip === ip) : undefined;
      if (seen === undefined || this.#ports.isLeased(seen)) continue;
      this.#isOpen = true;
      this.#ports.onSeen({ resource, ip, prefixLength: seen.prefixLength, nic: seen.nic });
    }
  }
}
