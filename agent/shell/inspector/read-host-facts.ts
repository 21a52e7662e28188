import { readFile } from "node:fs/promises";
import { isIP } from "node:net";
import { availableParallelism, loadavg } from "node:os";
import { compareText } from "../../../base/index.ts";
import type { AddressTable } from "../../../resource-agents/contract.ts";
import {
  isInSubnet,
  readInterfaces,
  readMemory,
} from "../../../resource-agents/host-checks/index.ts";
import type { DiskFacts, HostFacts, NicFacts } from "../../core/model/index.ts";

/** The facts that are asked for, with the disks, which were just checked. */
export interface FactsWanted {
  readonly disks: readonly DiskFacts[];
  /** The addresses of heartbeats and of resources, whether they are on this node now or not. */
  readonly addresses: readonly string[];
  /** Interfaces that resources name. */
  readonly nics: readonly string[];
}

/** Reads how busy the host is, from /proc and /sys, without starting a program. */
export async function readHostFacts(
  { disks, addresses, nics }: FactsWanted,
  table: Pick<AddressTable, "nics">,
): Promise<HostFacts> {
  const { totalBytes, availableBytes } = await readMemory();
  const [oneMinute = 0] = loadavg();
  const names = new Set([...nics, ...findNics(addresses)]);
  return {
    memory: { totalBytes, availableBytes },
    loadHundredths: Math.round(oneMinute * 100),
    processorCount: availableParallelism(),
    disks,
    nics: await readNics(names, table),
  };
}

/** The interfaces whose network has one of the addresses. */
function findNics(addresses: readonly string[]): readonly string[] {
  const ips = addresses.flatMap((address) => address.split("%", 1)).filter((ip) => isIP(ip) !== 0);
  return Object.entries(readInterfaces()).flatMap(([name, found = []]) => {
    const networks = found.filter(({ internal }) => !internal);
    return networks.some(({ cidr }) => ips.some((ip) => isInSubnet(ip, cidr))) ? [name] : [];
  });
}

async function readNics(
  names: ReadonlySet<string>,
  table: Pick<AddressTable, "nics">,
): Promise<readonly NicFacts[]> {
  // The `ip` that is kept running may have ended: facts are for people, and can wait.
  const known = await table.nics().catch(() => []);
  const wanted = known
    .filter(({ name }) => names.has(name))
    .toSorted((a, b) => compareText(a.name, b.name));
  return await Promise.all(
    wanted.map(async ({ name, isUp }) => ({ name, isUp, speedMbps: await readSpeed(name) })),
  );
}

/** Drivers of virtual interfaces have no speed, or say -1; one that is down refuses to be read. */
async function readSpeed(nic: string): Promise<number> {
  const speed = Number(await readFile(`/sys/class/net/${nic}/speed`, "utf8").catch(() => ""));
  return Number.isInteger(speed) && speed > 0 ? speed : 0;
}
