import type { AddressRequest, AddressTable, Watch } from "../../../resource-agents/contract.ts";
import type { ResourceId } from "../../core/model/index.ts";

type AnnounceOptions = Parameters<AddressTable["announce"]>[1];
type AddressWatch = Extract<Watch, { kind: "address" }>;

/** Options for an address that was started before this agent: its own are not known. */
const AGAIN: AnnounceOptions = { count: 5, intervalMs: 200 };

/** Remembers what each resource announced, so that it can be announced again after a doubt. */
export class Announcements {
  readonly #addresses: AddressTable;
  readonly #announced = new Map<
    ResourceId,
    Map<string, { readonly request: AddressRequest; readonly options: AnnounceOptions }>
  >();
  readonly #watched = new Map<ResourceId, readonly AddressWatch[]>();
  readonly #repeats = new Map<ResourceId, AbortController>();

  constructor(addresses: AddressTable) {
    this.#addresses = addresses;
  }

  /** The table for the agent of `resource`: the same, but its announcements are remembered. */
  tableOf(resource: ResourceId): AddressTable {
    const table = this.#addresses;
    return {
      list: () => table.list(),
      nics: () => table.nics(),
      hold: (request, options) => table.hold(request, options),
      whoHas: (ip, nic, waitMs) => table.whoHas(ip, nic, waitMs),
      countRings: () => table.countRings?.() ?? 0,
      expect: (place) => table.expect?.(place),
      noteOwners: (place, macs) => table.noteOwners?.(place, macs),
      noteCutOff: (ip, isCutOff) => table.noteCutOff?.(ip, isCutOff),
      release: (address) => {
        this.#announced.get(resource)?.delete(keyOf(address));
        return table.release(address);
      },
      announce: (request, options) => {
        const announced = this.#announced.get(resource) ?? new Map();
        this.#announced.set(resource, announced.set(keyOf(request), { request, options }));
        this.#announce(resource, request, options);
      },
    };
  }

  /** Notes the addresses that a started resource watches: it may never have announced them. */
  setWatches(resource: ResourceId, watches: readonly Watch[]): void {
    const addresses = watches.flatMap((watch) => (watch.kind === "address" ? [watch] : []));
    if (addresses.length > 0) this.#watched.set(resource, addresses);
    else this.#watched.delete(resource);
  }

  /** True for a resource that watches an address. */
  isWatched(resource: ResourceId): boolean {
    return this.#watched.has(resource);
  }

  /**
   * Forgets a resource that is being started, stopped or handed over, and ends its repeats. The
   * source of a handover still holds the address, and would call the clients back.
   */
  forget(resource: ResourceId): void {
    this.#repeats.get(resource)?.abort();
    this.#repeats.delete(resource);
    this.#announced.delete(resource);
    this.#watched.delete(resource);
  }

  /** Announces again all addresses of the resources that are here. Rejects as `list` does. */
  async announceAgain(resources: readonly ResourceId[], isRepeat = false): Promise<void> {
    const there = await this.#addresses.list();
    for (const resource of resources) {
      const said = new Map(this.#announced.get(resource));
      for (const watch of isRepeat ? [] : (this.#watched.get(resource) ?? [])) {
        const found = there.find((each) => keyOf(each) === keyOf(watch));
        if (found === undefined || said.has(keyOf(watch))) continue;
        const { ip, prefixLength, nic } = found;
        const request = { ip, prefixLength, nic, broadcast: null, label: null };
        said.set(keyOf(watch), { request, options: AGAIN });
      }
      for (const [key, { request, options }] of said) {
        // Only addresses that are here: announcing another host's address would divert its traffic.
        if (!there.some((each) => keyOf(each) === key)) continue;
        this.#announce(resource, request, isRepeat ? { ...options, count: 1 } : options);
      }
    }
  }

  #announce(resource: ResourceId, request: AddressRequest, options: AnnounceOptions): void {
    const repeats = this.#repeats.get(resource) ?? new AbortController();
    this.#repeats.set(resource, repeats);
    this.#addresses.announce(request, { ...options, signal: repeats.signal });
  }
}

function keyOf(address: { readonly ip: string; readonly nic: string }): string {
  return `${address.nic} ${address.ip}`;
}
