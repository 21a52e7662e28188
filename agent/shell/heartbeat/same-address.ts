import { isIPv6 } from "node:net";

import type { AddressPlace } from "../../core/model/index.ts";

/** An address on an interface, under one name however the address is spelled. */
export function placeOf(ip: string, nic: string): AddressPlace {
  const address = canonicalAddress(ip);
  return { name: `${address} ${nic}`, address, ip, nic };
}

/** Compares texts of addresses: IPv6 has many spellings, and the URL parser normalises them. */
export function isSameAddress(a: string, b: string): boolean {
  return a === b || canonicalAddress(a) === canonicalAddress(b);
}

/** The one form of an address that the kernel and Node.js write; IPv6 without its zone. */
export function canonicalAddress(ip: string): string {
  return isIPv6(ip) ? new URL(`http://[${ip.replace(/%.*/, "")}]/`).hostname.slice(1, -1) : ip;
}
