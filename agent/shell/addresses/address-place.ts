import { canonicalIp } from "../hints/index.ts";

/** An address on a NIC of this host, held or not. */
export interface Place {
  readonly ip: string;
  readonly nic: string;
}

/** A key for the place that is the same for all spellings of the address. */
export function placeKey({ ip, nic }: Place): string {
  return `${nic} ${canonicalIp(ip)}`;
}
