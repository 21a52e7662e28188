/** The addresses of this host, and the interface through which they are held and released. */

/** An address as the kernel shows it. `remainingMs` is null when it does not expire. */
export interface KernelAddress {
  readonly ip: string;
  readonly prefixLength: number;
  readonly nic: string;
  readonly remainingMs: number | null;
}

/** An address that this node wants to hold. */
export interface AddressRequest {
  readonly ip: string;
  readonly prefixLength: number;
  readonly nic: string;
  /** Broadcast address for IPv4, or null. */
  readonly broadcast: string | null;
  /** Interface label such as `eth0:vip`, or null. */
  readonly label: string | null;
  /** False: no route to the prefix is made for this address (`noprefixroute`). True by default. */
  readonly hasPrefixRoute?: boolean;
  /** False: IPv6 only, never chosen as a source address (`preferred_lft 0`). True by default. */
  readonly isPreferredSource?: boolean;
  /** Metric of the address, which a routing daemon passes on. Absent: none. */
  readonly metric?: number;
}

/** A tool or the heartbeat process has not answered in time. Asking again may work. */
export class LateAnswerError extends Error {}

/** This host cannot send an ARP or NDP request for an address until `program` is installed. */
export class CannotProbeError extends Error {
  readonly program: string;

  constructor(nic: string, program: string) {
    super(`cannot ask who has it on ${nic}: no datagram gets there, and ${program} is missing`);
    this.program = program;
  }
}

/**
 * The kernel's addresses, through long-lived `ip` children in the daemon, through single `ip`
 * commands when an agent runs as an OCF executable. All promises settle; failures are values. Only
 * an answer that is late is neither success nor failure: then they reject with `LateAnswerError`.
 */
export interface AddressTable {
  /**
   * All addresses of this host (both families). Rejects when the kernel's table cannot be read: an
   * empty answer would look like "not running", and a stop would be called certain without proof.
   */
  list(): Promise<readonly KernelAddress[]>;
  /** Names of this host's network interfaces that exist, with their state. */
  nics(): Promise<readonly { readonly name: string; readonly isUp: boolean }[]>;
  /**
   * Adds or refreshes the address; verified before it resolves. With `lease`, the address gets a
   * kernel lifetime and is renewed by the heartbeat process until `release`; otherwise it is
   * permanent. Resolves to null on success, to a reason otherwise.
   */
  hold(request: AddressRequest, options: { readonly lease: boolean }): Promise<string | null>;
  /** Ends the renewal, removes the address, and verifies that it is gone. Null on success. */
  release(address: {
    readonly ip: string;
    readonly prefixLength: number;
    readonly nic: string;
  }): Promise<string | null>;
  /**
   * Asks the link who has the address, waiting at most `waitMs`. Resolves to the answering MAC, or
   * null. `isRoutine`: no start depends on the answer, so a single request will do.
   */
  whoHas(ip: string, nic: string, waitMs: number, isRoutine?: boolean): Promise<string | null>;
  /**
   * Announces that this host may have to hold the address. It may then be probed together with
   * other addresses, so that many that move together do not wait for each other.
   */
  expect?(place: { readonly ip: string; readonly nic: string }): void;
  /** True for an address whose renewal this agent has asked for, and not surely ended. */
  isLeased?(place: { readonly ip: string; readonly nic: string }): boolean;
  /** Number of rings so far: what was decided in an earlier one may be outdated. */
  countRings?(): number;
  /** Reports the hardware addresses of all other hosts that just answered one probe for it. */
  noteOwners?(place: { readonly ip: string; readonly nic: string }, macs: readonly string[]): void;
  /** Reports that the interface of a held address has lost its network, or that this is over. */
  noteCutOff?(ip: string, isCutOff: boolean): void;
  /**
   * Sends gratuitous ARP or an unsolicited neighbour advertisement at once, and repeats it in the
   * background, until the address is gone or `signal` aborts.
   */
  announce(
    request: AddressRequest,
    options: { readonly count: number; readonly intervalMs: number; readonly signal?: AbortSignal },
  ): void;
}
