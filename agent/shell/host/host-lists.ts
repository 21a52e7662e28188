import { readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";

/** The ids of a process's children; none if it has ended, or if the kernel does not list them. */
export function childrenOf(pid: number): readonly number[] {
  try {
    const text = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8");
    return (text.match(/\d+/g) ?? []).map(Number);
  } catch {
    return [];
  }
}

/** The IP addresses of this host. Node.js leaves out an interface whose cable is unplugged. */
export function listOwnAddresses(): string[] {
  return Object.values(networkInterfaces()).flatMap((nic = []) =>
    nic.map(({ address }) => address),
  );
}
