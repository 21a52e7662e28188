import { isIP } from "node:net";

import type { AddressRequest, KernelAddress } from "../../../resource-agents/contract.ts";
import { parseShownNics } from "../../../resource-agents/index.ts";
import type { ShownAddress } from "../hints/index.ts";

/** A NIC's name or a label in a line for `ip -batch`: no space, quote, comment or line end. */
export const NIC_NAME = /^[A-Za-z0-9_.:@-]{1,15}$/;

export interface Shown {
  readonly nics: readonly { readonly name: string; readonly isUp: boolean }[];
  readonly addresses: readonly KernelAddress[];
}

/** Parses one answer of `ip -json address show`. Null when it is not what `ip` writes. */
export function parseShown(text: string): Shown | null {
  const nics = parseShownNics(text);
  if (nics === null) return null;
  return { nics, addresses: nics.flatMap(({ addresses }) => addresses) };
}

/**
 * Reason why the request must not reach `ip`, which exits its batch on a word that it cannot parse;
 * null: it may.
 */
export function findBadWord(request: AddressRequest): string | null {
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
export function replaceLine(request: AddressRequest): string {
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
export function deleteLine({ ip, prefixLength, nic }: ShownAddress): string {
  return `address del ${ip}/${prefixLength} dev ${nic}`;
}
