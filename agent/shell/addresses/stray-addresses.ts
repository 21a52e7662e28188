import type { AddressTable } from "../../../resource-agents/contract.ts";
import { messageOf } from "../../core/base/index.ts";
import type { OperationOrder, ResourceId } from "../../core/model/index.ts";
import { canonicalIp } from "../hints/index.ts";
import type { WriteLog } from "../log/index.ts";
import type { Place } from "./address-place.ts";

/** An address that this host has although no resource holds it here. */
export interface SeenAddress extends Place {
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
  noteAdded(place: Place): void {
    if (!this.#ports.isLeased(place)) this.look();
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
      const found = await this.#ports.addresses.list();
      // The resources are read afterwards: a start that has begun meanwhile is the cause of what
      // was found.
      const resources = this.#ports.resources();
      this.#isOpen = resources === null;
      for (const { resource, agent, parameters } of resources ?? []) {
        const ip = canonicalIp(parameters["ip"] ?? "");
        const seen = agent.type === "IPaddr2" ? found.find((one) => one.ip === ip) : undefined;
        if (seen === undefined || this.#ports.isLeased(seen)) continue;
        this.#isOpen = true;
        this.#ports.onSeen({ resource, ip, nic: seen.nic });
      }
    }
  }
}
