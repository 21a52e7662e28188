import { networkInterfaces } from "node:os";

/** Virtual links to containers: they come and go, and lead to no other host. */
const OF_CONTAINERS = /^veth/;
const MACS_MAX = 256;

/**
 * The hardware addresses of this host in lower case, sorted. All of them, because Linux answers for
 * an address on whichever interface the request arrives.
 */
export function listOwnMacs(): readonly string[] {
  const nics = Object.entries(networkInterfaces()).filter(([name]) => !OF_CONTAINERS.test(name));
  const macs = nics.flatMap(
    ([, addresses]) => addresses?.map(({ mac }) => mac.toLowerCase()) ?? [],
  );
  const real = macs.filter((mac) => mac !== "00:00:00:00:00:00");
  return [...new Set(real)].sort().slice(0, MACS_MAX);
}
