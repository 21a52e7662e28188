import type { LeaseRequest } from "./heartbeat-protocol.ts";

/** Kernel lifetime of an address that stays until somebody removes it. */
export const FOREVER_SEC = 0xff_ff_ff_ff;

/** An address on an interface. */
export interface AddressPlace {
  /** The same however the address is spelled. */
  readonly name: string;
  /** The address in its one canonical form. */
  readonly address: string;
  readonly ip: string;
  readonly nic: string;
}

/** The kernel's answer to a task. */
export type KernelAnswer =
  /**
   * The prefix lengths with which the address was shown, and the reason why the first failed line
   * failed. A task that renews shows the address as it was before.
   */
  | {
      readonly kind: "answered";
      readonly prefixLengths: readonly number[];
      readonly problem: string | null;
    }
  /** It is not known whether the task was carried out. */
  | { readonly kind: "unanswered"; readonly reason: string }
  /** The task was refused: nothing was carried out. */
  | { readonly kind: "refused"; readonly reason: string };

/** A task for the kernel; each is answered once, and tasks for the same place in order. */
export type KernelTask =
  /** Add the address or set its lifetime, then show it. `isFresh`: by a new child process. */
  | {
      readonly kind: "add";
      readonly request: LeaseRequest;
      readonly lifetimeSec: number;
      readonly isFresh: boolean;
    }
  /** Show the address, then set its lifetime. */
  | { readonly kind: "renew"; readonly request: LeaseRequest; readonly lifetimeSec: number }
  | { readonly kind: "show"; readonly place: AddressPlace }
  /** Delete the address with each of these prefix lengths, then show it. */
  | {
      readonly kind: "remove";
      readonly place: AddressPlace;
      readonly prefixLengths: readonly number[];
    };
