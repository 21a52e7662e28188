/**
 * A macvlan interface that has the same MAC address on both hosts. A switch sends clients to the
 * port on which it last saw that address, so the standby must send nothing from it.
 */
import { readdirSync, writeFileSync } from "node:fs";
import { readInterfaces } from "./local-addresses.ts";
import { readText } from "./read-files.ts";

/** Hundreds of addresses are probed at once in a takeover, and share one look. */
const FRESH_MS = 1000;
/** Without these the kernel answers ARP there for the host's own address, and asks for routers. */
const QUIET = [
  { family: "ipv4", name: "arp_ignore", loud: "0", quiet: "1" },
  { family: "ipv6", name: "router_solicitations", loud: "-1", quiet: "0" },
] as const;

/** The fixed address, and the interface below it, on which this host has an address of its own. */
export interface FixedMac {
  readonly mac: string;
  readonly parent: string;
}

const known = new Map<string, { readonly found: FixedMac | null; readonly atMs: number }>();

/** Null for any other interface. Requests for the link of a fixed one go out on its parent. */
export function findFixedMac(nic: string): FixedMac | null {
  const [last, atMs] = [known.get(nic), performance.now()];
  if (last !== undefined && atMs - last.atMs < FRESH_MS) return last.found;
  // Without a free descriptor nothing can be read, not even about the loopback interface.
  if (last !== undefined && readText("/sys/class/net/lo/ifindex") === "") return last.found;
  const found = readFixedMac(nic);
  known.set(nic, { found, atMs });
  return found;
}

/** Stops the kernel from sending on such an interface. Returns the settings that were refused. */
export function quietFixedMac(nic: string): readonly string[] {
  if (findFixedMac(nic) === null) return [];
  return QUIET.flatMap(({ family, name, loud, quiet }) => {
    const setting = `net/${family}/conf/${nic}/${name}`;
    try {
      if (readText(`/proc/sys/${setting}`).trim() === loud)
        writeFileSync(`/proc/sys/${setting}`, quiet);
      return [];
    } catch {
      return `${setting}=${quiet}`;
    }
  });
}

function readFixedMac(nic: string): FixedMac | null {
  const read = (of: string, name: string) => readText(`/sys/class/net/${of}/${name}`).trim();
  // VLANs, bonds and bridges have a device type. Teams and ipvlan share the MAC address below them.
  if (read(nic, "iflink") === read(nic, "ifindex") || read(nic, "uevent").includes("DEVTYPE="))
    return null;
  const parent = listEntries(nic)
    .find((name) => name.startsWith("lower_"))
    ?.slice("lower_".length);
  const mac = read(nic, "address");
  if (parent === undefined || mac === read(parent, "address")) return null;
  const hasOwn = readInterfaces()[parent]?.some(({ address }) => !address.startsWith("fe80:"));
  return hasOwn ? { mac, parent } : null;
}

function listEntries(nic: string): readonly string[] {
  try {
    return readdirSync(`/sys/class/net/${nic}`);
  } catch {
    return []; // The interface has just been removed.
  }
}
