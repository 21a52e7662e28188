import { readInterfaces } from "../../linux/host-checks/index.ts";
import { readText } from "../../linux/host-checks/read-files.ts";

/** The ids of a process's children; none if it has ended, or if the kernel does not list them. */
export function childrenOf(pid: number): readonly number[] {
  return (readText(`/proc/${pid}/task/${pid}/children`).match(/\d+/g) ?? []).map(Number);
}

/** The IP addresses of this host. Node.js leaves out an interface whose cable is unplugged. */
export function listOwnAddresses(interfaces = readInterfaces()): string[] {
  return Object.values(interfaces).flatMap((nic = []) => nic.map(({ address }) => address));
}

/** The age of process 1, so that a container has its own boot; 0: unknown. */
export function readBootedMsAgo(): number {
  const stat = readText("/proc/1/stat");
  const startTicks = Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19]);
  return Math.round(1000 * Number.parseFloat(readText("/proc/uptime")) - 10 * startTicks) || 0;
}
