import { messageOf } from "../../../base/index.ts";
import type {
  AddressRequest,
  AddressTable,
  KernelAddress,
} from "../../../resource-agents/contract.ts";
import { canonicalIp, type ShownAddress } from "../hints/index.ts";
import type { WriteLog } from "../log/index.ts";
import { type Place, placeKey } from "./address-place.ts";
import { IpBatch } from "./ip-batch.ts";
import { deleteLine, findBadWord, parseShown, replaceLine, type Shown } from "./shown-addresses.ts";

export interface AddressTablePorts {
  /** Has the heartbeat process hold and renew the address; null, or why it does not. */
  readonly holdLease: (request: AddressRequest) => Promise<string | null>;
  /** Ends the renewal and removes the address; null, or why it may still be renewed. */
  readonly releaseLease: (ip: string, nic: string) => Promise<string | null>;
  readonly whoHas: AddressTable["whoHas"];
  readonly announce: AddressTable["announce"];
  readonly expect?: (place: Place) => void;
  readonly noteOwners?: (place: Place, macs: readonly string[]) => void;
  readonly noteRival?: NonNullable<AddressTable["noteRival"]>;
  readonly log: WriteLog;
}

/** The table, with the calls that only the daemon uses. */
export interface OpenAddressTable extends AddressTable {
  /** True for an address whose renewal this agent has asked for. */
  readonly isLeased: (place: Place) => boolean;
  /** Gives `ip` the order to remove an address, and waits for nothing. */
  readonly removeStray: (address: ShownAddress) => void;
  /** Ends the `ip` child. Leases stay with the heartbeat process, addresses with the kernel. */
  readonly close: () => void;
}

/**
 * The daemon's `AddressTable`: reads and changes through one warm `ip` child, so that reading the
 * addresses costs no fork. `list` and `nics` reject when `ip` does not answer.
 */
export function openAddressTable(ports: AddressTablePorts): OpenAddressTable {
  const batch = new IpBatch(ports.log);
  const table = new Table(ports, batch);
  return {
    list: async () => (await table.show()).addresses,
    nics: async () => (await table.show()).nics,
    hold: (request, { lease }) =>
      settled(() => (lease ? table.holdLease(request) : table.holdForGood(request))),
    release: (address) => settled(() => table.release(address)),
    whoHas: ports.whoHas,
    announce: ports.announce,
    ...(ports.expect === undefined ? {} : { expect: ports.expect }),
    ...(ports.noteOwners === undefined ? {} : { noteOwners: ports.noteOwners }),
    ...(ports.noteRival === undefined ? {} : { noteRival: ports.noteRival }),
    isLeased: (place) => table.isLeased(place),
    removeStray: (address) => {
      // The stop of its resource follows, and reports an address that is still there.
      batch.ask(deleteLine(address)).catch(() => {});
    },
    close: () => batch.close(),
  };
}

class Table {
  readonly #ports: AddressTablePorts;
  readonly #batch: IpBatch;
  /** Addresses whose renewal was asked for and not surely ended, as `nic ip`. */
  readonly #leased = new Set<string>();
  /** Reads all addresses. Readings are shared, because hundreds of operations may ask at once. */
  readonly show = shareReadings(() => this.#show());

  constructor(ports: AddressTablePorts, batch: IpBatch) {
    this.#ports = ports;
    this.#batch = batch;
  }

  async #show(): Promise<Shown> {
    const { shown, problem } = await this.#batch.ask(null);
    return read(shown, problem);
  }

  async holdLease(request: AddressRequest): Promise<string | null> {
    const badWord = findBadWord(request);
    if (badWord !== null) return badWord;
    this.#leased.add(placeKey(request));
    const problem = await this.#ports.holdLease(request);
    if (problem !== null) return problem;
    return findAll(await this.show(), request).length > 0 ? null : `${nameOf(request)}: not there`;
  }

  async holdForGood(request: AddressRequest): Promise<string | null> {
    const badWord = findBadWord(request);
    if (badWord !== null) return badWord;
    // A continued renewal would give the permanent address a lifetime again.
    const leaseProblem = await this.#endLease(request);
    if (leaseProblem !== null) return leaseProblem;
    const { shown, problem } = await this.#batch.ask(replaceLine(request));
    const found = findAll(read(shown, problem), request);
    const isHeld = found.some(
      ({ prefixLength, remainingMs }) =>
        prefixLength === request.prefixLength && remainingMs === null,
    );
    // The addresses that the kernel shows decide, not the messages of `ip`.
    return isHeld ? null : `${nameOf(request)}: ${problem === "" ? "not there" : problem}`;
  }

  isLeased(place: Place): boolean {
    // Fast path: the kernel reports every renewal, and already spells the address as the keys do.
    return this.#leased.has(`${place.nic} ${place.ip}`) || this.#leased.has(placeKey(place));
  }

  async release(address: Place): Promise<string | null> {
    const leaseProblem = await this.#endLease(address);
    let left = findAll(await this.show(), address);
    let problem = "";
    // The address is removed with every prefix length: "stopped" means that this host no longer
    // answers for it.
    for (const each of left) {
      const answer = await this.#batch.ask(deleteLine(each));
      problem = answer.problem;
      left = findAll(read(answer.shown, answer.problem), address);
    }
    if (left.length > 0) return `${nameOf(address)}: still there${problem && `: ${problem}`}`;
    return leaseProblem;
  }

  /** The lease counts as active until the heartbeat process confirms its end. */
  async #endLease(address: Place): Promise<string | null> {
    const key = placeKey(address);
    if (!this.#leased.has(key)) return null;
    const problem = await this.#ports.releaseLease(address.ip, address.nic);
    if (problem === null) this.#leased.delete(key);
    return problem;
  }
}

function read(text: string, problem: string): Shown {
  const shown = parseShown(text);
  if (shown === null) throw new Error(`ip address show: ${problem || "not understood"}`);
  return shown;
}

function findAll(shown: Shown, place: Place): readonly KernelAddress[] {
  const ip = canonicalIp(place.ip);
  // The kernel's spelling is canonical already.
  return shown.addresses.filter((each) => each.ip === ip && each.nic === place.nic);
}

function nameOf(place: Place): string {
  return `address ${place.ip} on ${place.nic}`;
}

async function settled(run: () => Promise<string | null>): Promise<string | null> {
  try {
    return await run();
  } catch (error) {
    return messageOf(error);
  }
}

/**
 * Lets many callers share few readings. No caller gets a reading that began before something it
 * already knows. Callers in the same tick share one reading, because no news can arrive between
 * them. Callers that come while it is under way share the next one.
 */
export function shareReadings<Value>(read: () => Promise<Value>): () => Promise<Value> {
  let current: { readonly reading: Promise<Value>; isFresh: boolean } | null = null;
  let next: Promise<Value> | null = null;
  const begin = (): Promise<Value> => {
    const begun = { reading: read(), isFresh: true };
    current = begun;
    next = null;
    process.nextTick(() => {
      begun.isFresh = false;
    });
    const end = (): void => {
      if (next === null) current = null;
    };
    begun.reading.then(end, end);
    return begun.reading;
  };
  return () => {
    if (current === null) return begin();
    if (current.isFresh) return current.reading;
    next ??= current.reading.then(begin, begin);
    return next;
  };
}
