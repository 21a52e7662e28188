import { isLinkLocal, messageOf } from "../../../base/index.ts";
import type { AddressTable } from "../../../resource-agents/contract.ts";
import { isAddressAgent, type OperationRequest, type ResourceId } from "../../core/model/index.ts";
import { type AddedAddress, canonicalIp, type ShownAddress } from "../hints/index.ts";
import type { WriteLog } from "../log/index.ts";
import type { Place } from "./address-place.ts";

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
