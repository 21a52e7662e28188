/** Checks what every node needs of its host: a state folder, and node names that resolve. */
import type { AddressTable } from "../../../resource-agents/contract.ts";
import { type HostsLine, readHostsLines } from "../../../resource-agents/host-checks/index.ts";
import type { DiskFacts, DiskUse, HostInspection, NodeName } from "../../core/model/index.ts";
import { listOwnAddresses } from "../host/index.ts";
import { type FolderLook, type FolderLookPorts, FolderLooks } from "./folder-looks.ts";

/** The parts of a host that are checked. */
export interface HostPlan {
  /** The folder that the configuration is kept in. */
  readonly stateFolder: string;
  /** The folder of the agent's own log. */
  readonly logFolder: string;
  /** Says what is wrong with the files that the agent starts from. */
  readonly checkFiles?: () => Pick<HostInspection, "clusterFiles" | "cibFile">;
  /** The nodes of the cluster, by name. */
  readonly nodes: readonly NodeName[];
  /** The addresses of this node that tokens are sent from. */
  readonly ownAddresses: readonly string[];
}

/** The findings, and the disks that they were found on. */
export interface HostLook {
  readonly host: HostInspection;
  readonly disks: readonly DiskFacts[];
}

/** Returns a function that checks the host. It waits at most a few seconds for a disk. */
export function openHostLooks(
  { stateFolder, logFolder, checkFiles, nodes }: HostPlan,
  ports: FolderLookPorts & { readonly addresses?: Pick<AddressTable, "list"> } = {},
): () => Promise<HostLook> {
  const folders: readonly (readonly [DiskUse, string])[] = [
    ["root", "/"],
    ["state", stateFolder],
    ["log", logFolder],
  ];
  const looks = new FolderLooks(
    folders.map(([, folder]) => folder),
    ports,
  );
  return async () => {
    const found = await looks.look();
    const troubleOf = (use: DiskUse): string =>
      found[folders.findIndex(([one]) => one === use)]?.trouble ?? "";
    return {
      host: {
        stateFolder: troubleOf("state"),
        logFolder: troubleOf("log"),
        // Reading a file on a hung disk would block the whole agent.
        ...(looks.hasAnswered ? checkFiles?.() : {}),
        // Asks no name service, which might hang: the hosts file takes precedence anyway.
        names: readNames(readHostsLines(), nodes),
        addresses: await listAddresses(ports.addresses),
      },
      disks: groupByDisk(folders, found),
    };
  };
}

/** Node.js leaves out an interface whose cable is out, so it is asked only if `ip` fails. */
async function listAddresses(table?: Pick<AddressTable, "list">): Promise<readonly string[]> {
  const shown = await table?.list().catch(() => undefined);
  return (shown?.map(({ ip }) => ip) ?? listOwnAddresses()).sort();
}

/** Folders of one file system are one disk. */
function groupByDisk(
  folders: readonly (readonly [DiskUse, string])[],
  looks: readonly FolderLook[],
): readonly DiskFacts[] {
  const disks = new Map<number, DiskFacts>();
  for (const [index, [use, folder]] of folders.entries()) {
    const space = looks[index]?.space ?? null;
    if (space === null) continue;
    const { device, ...counts } = space;
    const known = disks.get(device) ?? { folder, uses: [], ...counts };
    disks.set(device, { ...known, uses: [...known.uses, use] });
  }
  return [...disks.values()];
}

/** Reads the addresses of these names from the hosts file; a name that is not in it is left out. */
export function readNames(
  lines: readonly HostsLine[],
  nodes: readonly NodeName[],
): HostInspection["names"] {
  return nodes.flatMap((node) => {
    // Programs take the first line that has the name.
    const line = lines.find(({ names }) => names.includes(node.toLowerCase()));
    return line === undefined ? [] : [{ node, ip: line.ip }];
  });
}
