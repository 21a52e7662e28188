import { DRAIN_NIC, isObject } from "../../base/index.ts";
import { parseJsonRecords } from "../json-records.ts";
import type { KernelAddress } from "../kernel-addresses.ts";

/** The kernel's number for a lifetime without end, in seconds. */
const FOREVER_SECONDS = 4294967295;

/** A NIC with its addresses, as `ip -json address show` prints it. */
export interface ShownNic {
  readonly name: string;
  readonly isUp: boolean;
  readonly addresses: readonly KernelAddress[];
}

/** Parses `ip -json address show`. Null when the text is not what `ip` writes. */
export function parseShownNics(text: string): ShownNic[] | null {
  const nics = parseJsonRecords(text);
  if (nics === null) return null;
  return nics.flatMap((nic) => {
    const name = nic["ifname"];
    // An address that drains has been released.
    if (typeof name !== "string" || name === DRAIN_NIC) return [];
    const flags = Array.isArray(nic["flags"]) ? nic["flags"] : [];
    const isUp = flags.includes("UP") && flags.includes("LOWER_UP");
    const shown = Array.isArray(nic["addr_info"]) ? nic["addr_info"].filter(isObject) : [];
    return [{ name, isUp, addresses: shown.flatMap((address) => parseAddress(address, name)) }];
  });
}

function parseAddress(shown: Record<string, unknown>, nic: string): KernelAddress[] {
  const { local, prefixlen, valid_life_time: seconds } = shown;
  if (typeof local !== "string" || typeof prefixlen !== "number") return [];
  const isEnding = typeof seconds === "number" && seconds < FOREVER_SECONDS;
  return [
    { ip: local, prefixLength: prefixlen, nic, remainingMs: isEnding ? seconds * 1000 : null },
  ];
}
