import { isIP } from "node:net";
import { messageOf } from "../../../base/index.ts";
import {
  type AddressRequest,
  type AddressTable,
  type KernelAddress,
  LateAnswerError,
} from "../../../linux/kernel-addresses.ts";
import { keepSecondaries } from "../../../linux/network/ip-command.ts";
import { parseShownNics } from "../../../linux/network/shown-nics.ts";
import type { WriteLog } from "../event-log.ts";
import type { LeaseTrouble } from "../heartbeat-process/index.ts";
import { canonicalIp, type ShownAddress } from "../hints/index.ts";
import { type Place, placeKey } from "./address-place.ts";
import { type BatchAnswer, IpQueries } from "./ip-queries.ts";
import { SourceRoutes } from "./source-routes.ts";

/** No lease runs out within this time. */
const STALL_MS = 250;

export interface AddressTablePorts {
  /** Has the heartbeat process hold and renew the address; null, or why it does not. */
  readonly holdLease: (request: AddressRequest) => Promise<LeaseTrouble | null>;
  /** Ends the renewal and removes the address; null, or why that is not sure. */
  readonly releaseLease: (ip: string, nic: string) => Promise<LeaseTrouble | null>;
  /** True once for an address that the heartbeat process renews without having been asked. */
  readonly takeAdopted?: (ip: string, nic: string) => boolean;
  readonly countRings?: () => number;
  /** File for the routes whose source is a leased address. */
  readonly routesPath?: string;
  /** True when a resource adds a default route with this source. */
  readonly hasDefaultResource?: (source: string) => boolean;
  readonly whoHas: AddressTable["whoHas"];
  readonly announce: AddressTable["announce"];
  readonly expect?: (place: Place) => void;
  readonly noteOwners?: (place: Place, macs: readonly string[]) => void;
  readonly noteCutOff?: NonNullable<AddressTable["noteCutOff"]>;
  readonly log: WriteLog;
}

/** The table, with the calls that only the daemon uses. */
export interface OpenAddressTable extends AddressTable {
  readonly isLeased: (place: Place) => boolean;
  /** Gives `ip` the order to remove an address, and waits for nothing. */
  readonly removeStray: (address: ShownAddress) => void;
  /** An operation of any resource has ended: it may have changed routes. */
  readonly noteOperation: () => void;
  /** Ends the `ip` child. Leases stay with the heartbeat process, addresses with the kernel. */
  readonly close: () => void;
}

/**
 * The daemon's `AddressTable`: reads and changes through one warm `ip` child, so that reading the
 * addresses costs no fork. `list` and `nics` reject when `ip` does not answer.
 */
export function openAddressTable(ports: AddressTablePorts): OpenAddressTable {
  const batch = new IpQueries(ports.log);
  const table = new Table(ports, batch);
  return {
    list: async () => (await table.show()).addresses,
    nics: async () => (await table.show()).nics,
    hold: (request, { lease }) =>
      settled(() => (lease ? table.holdLease(request) : table.holdForGood(request))),
    release: (address) =>
      settled(() => table.routes.release(address.ip, () => table.release(address))),
    noteOperation: () => table.routes.lookSoon(),
    ...(ports.countRings === undefined ? {} : { countRings: ports.countRings }),
    whoHas: ports.whoHas,
    announce: ports.announce,
    ...(ports.expect === undefined ? {} : { expect: ports.expect }),
    ...(ports.noteOwners === undefined ? {} : { noteOwners: ports.noteOwners }),
    ...(ports.noteCutOff === undefined ? {} : { noteCutOff: ports.noteCutOff }),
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
  readonly #batch: IpQueries;
  /** Addresses whose renewal was asked for and not surely ended, as `nic ip`. */
  readonly #leased = new Set<string>();
  /** Reads all addresses. Readings are shared, because hundreds of operations may ask at once. */
  readonly show = shareReadings(() => this.#show());
  readonly routes: SourceRoutes;

  constructor(ports: AddressTablePorts, batch: IpQueries) {
    this.#ports = ports;
    this.#batch = batch;
    this.routes = new SourceRoutes({
      list: this.show,
      listLeased: () => [...this.#leased].map((key) => key.slice(key.indexOf(" ") + 1)),
      hasDefaultResource: ports.hasDefaultResource ?? (() => false),
      path: ports.routesPath ?? null,
      log: ports.log,
    });
  }

  async #show(): Promise<Shown> {
    return this.#read(await this.#batch.ask(null));
  }

  #read({ shown: text, problem }: BatchAnswer): Shown {
    const shown = parseShown(text);
    if (shown === null) throw new Error(`ip address show: ${problem || "not understood"}`);
    this.routes.noteAddresses(shown.addresses);
    return shown;
  }

  async holdLease(request: AddressRequest): Promise<string | null> {
    const badWord = findBadWord(request);
    if (badWord !== null) return badWord;
    keepSecondaries(request);
    this.#leased.add(placeKey(request));
    const askedAtMs = performance.now();
    const trouble = await this.#ports.holdLease(request);
    if (trouble?.isLate === true) throw new LateAnswerError(trouble.problem);
    if (trouble !== null) return trouble.problem;
    // The kernel has shown it to the heartbeat process, so its lease has run out during a stall.
    const hasStalled = performance.now() - askedAtMs > STALL_MS;
    if (hasStalled && findAll(await this.show(), request).length === 0) {
      throw new LateAnswerError(`${nameOf(request)}: gone again`);
    }
    this.routes.noteHeld(request.ip);
    return null;
  }

  async holdForGood(request: AddressRequest): Promise<string | null> {
    const badWord = findBadWord(request);
    if (badWord !== null) return badWord;
    keepSecondaries(request);
    // A continued renewal would give the permanent address a lifetime again.
    const trouble = await this.#endLease(request);
    if (trouble?.isLate === true) throw new LateAnswerError(trouble.problem);
    if (trouble !== null) return trouble.problem;
    const { shown, problem } = await this.#batch.ask(replaceLine(request));
    const found = findAll(this.#read({ shown, problem }), request);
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
    const trouble = await this.#endLease(address);
    let left = findAll(await this.show(), address);
    let problem = "";
    // The address is removed with every prefix length: "stopped" means that this host no longer
    // answers for it.
    for (const each of left) {
      const answer = await this.#batch.ask(deleteLine(each));
      problem = answer.problem;
      left = findAll(this.#read(answer), address);
    }
    if (left.length > 0) return `${nameOf(address)}: still there${problem && `: ${problem}`}`;
    if (trouble?.isLate === false) return trouble.problem;
    // The renewal has ended and the address is gone, whichever `ip` has seen that.
    this.#leased.delete(placeKey(address));
    return null;
  }

  /** The lease counts as active until the heartbeat process confirms its end. */
  async #endLease(address: Place): Promise<LeaseTrouble | null> {
    const key = placeKey(address);
    if (this.#ports.takeAdopted?.(address.ip, address.nic)) this.#leased.add(key);
    if (!this.#leased.has(key)) return null;
    const trouble = await this.#ports.releaseLease(address.ip, address.nic);
    if (trouble === null) this.#leased.delete(key);
    return trouble;
  }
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
    if (error instanceof LateAnswerError) throw error;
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

/** A NIC's name or a label in a line for `ip -batch`: no space, quote, comment or line end. */
export const NIC_NAME = /^[A-Za-z0-9_.:@-]{1,15}$/;

interface Shown {
  readonly nics: readonly { readonly name: string; readonly isUp: boolean }[];
  readonly addresses: readonly KernelAddress[];
}

/** Parses one answer of `ip -json address show`. Null when it is not what `ip` writes. */
function parseShown(text: string): Shown | null {
  const nics = parseShownNics(text);
  if (nics === null) return null;
  return { nics, addresses: nics.flatMap(({ addresses }) => addresses) };
}

/**
 * Reason why the request must not reach `ip`, which exits its batch on a word that it cannot parse;
 * null: it may.
 */
function findBadWord(request: AddressRequest): string | null {
  const { ip, prefixLength, nic, broadcast, label } = request;
  const family = isIP(ip);
  if (family === 0) return `address "${ip}": not an IP address`;
  const lengthMax = family === 4 ? 32 : 128;
  if (!Number.isInteger(prefixLength) || prefixLength < 0 || prefixLength > lengthMax) {
    return `address ${ip}: prefix length ${prefixLength}, expected 0 to ${lengthMax}`;
  }
  if (!NIC_NAME.test(nic)) return `NIC "${nic}": not an interface name`;
  if (broadcast !== null && isIP(broadcast) !== 4) return `broadcast "${broadcast}": not IPv4`;
  if (label !== null && !NIC_NAME.test(label)) return `label "${label}": not a label`;
  return null;
}

/** The line for `ip -batch` that makes the address permanent on its NIC, whatever it was before. */
function replaceLine(request: AddressRequest): string {
  const isV6 = request.ip.includes(":");
  const words = ["address", "replace", `${request.ip}/${request.prefixLength}`];
  if (request.broadcast !== null && !isV6) words.push("broadcast", request.broadcast);
  if (request.label !== null && !isV6) words.push("label", request.label);
  words.push("dev", request.nic);
  // The link was asked already; the kernel's own duplicate detection would take more than a second.
  if (isV6) words.push("nodad");
  if (request.hasPrefixRoute === false) words.push("noprefixroute");
  const isSource = !isV6 || request.isPreferredSource !== false;
  words.push("valid_lft", "forever", "preferred_lft", isSource ? "forever" : "0");
  return words.join(" ");
}

/** The line for `ip -batch` that removes the address, as the kernel itself showed it. */
function deleteLine({ ip, prefixLength, nic }: ShownAddress): string {
  return `address del ${ip}/${prefixLength} dev ${nic}`;
}
