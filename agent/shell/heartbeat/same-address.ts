import { canonicalAddress } from "../../../base/index.ts";

import type { AddressPlace } from "../../core/model/index.ts";

/** An address on an interface, under one name however the address is spelled. */
export function placeOf(ip: string, nic: string): AddressPlace {
  const address = canonicalAddress(ip);
  return { name: `${address} ${nic}`, address, ip, nic };
}
