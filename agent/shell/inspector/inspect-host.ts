/** Checks what every node needs of its host: a state folder, and node names that resolve. */
import { constants } from "node:fs";
import { access, readFile } from "node:fs/promises";
import { isIP } from "node:net";
import { availableParallelism, loadavg } from "node:os";
import { compareText } from "../../../base/index.ts";
import {
  checkFolders,
  type DiskSpace,
  type HostsLine,
  isInSubnet,
  readDiskSpace,
  readHostsLines,
  readInterfaces,
  readMemory,
} from "../../../linux/host-checks/index.ts";
import type { AddressTable } from "../../../linux/kernel-addresses.ts";
import type {
  DiskFacts,
  DiskUse,
  HostFacts,
  HostInspection,
  NicFacts,
  NodeName,
} from "../../core/model/index.ts";
import { withinMs } from "../clock.ts";
import { listOwnAddresses } from "../host-lists.ts";

export interface HostPlan {
  /** The folder that the configuration is kept in. */
  readonly stateFolder: string;
  /** The folder of the agent's own log. */
  readonly logFolder: string;
  /** Says what is wrong with the files that the agent starts from. */
  readonly checkFiles?: () => Pick<
    HostInspection,
    | "clusterFiles"
    | "filesAmiss"
    | "cibFile"
    | "bootGap"
    | "isOldFileEdited"
    | "configWrittenAtWallMs"
    | "hasSecondKey"
  >;
  /** Gives the results of the self-test, and the failures that these folders do not explain. */
  readonly listFaults?: (
    folders: Pick<HostInspection, "stateFolder" | "logFolder">,
  ) => Pick<HostInspection, "selfTest" | "malfunctions" | "witnessFaults">;
  readonly nodes: readonly NodeName[];
  /** The addresses of this node that tokens are sent from. */
  readonly ownAddresses: readonly string[];
}

/** The findings, and the disks that they were found on. */
export interface HostLook {
  readonly host: HostInspection;
  readonly disks: readonly DiskFacts[];
}

/** A disk that answers later than this hangs: a busy one takes milliseconds. */
const ANSWER_MAX_MS = 5000;

export interface FolderLook {
  /** Reason why the folder is not writable; "": it is. */
  readonly trouble: string;
  /** Null: unknown, or the file system is read-only. */
  readonly space: DiskSpace | null;
}

/** Ports of the checks; each has a default. */
interface FolderLookPorts {
  readonly ask?: (folder: string) => Promise<FolderLook>;
  readonly answerMaxMs?: number;
}

interface Round {
  readonly done: FolderLook[];
  readonly end: Promise<void>;
}

/** Returns a function that checks the host. It waits at most a few seconds for a disk. */
export function openHostLooks(
  { stateFolder, logFolder, checkFiles, listFaults, nodes }: HostPlan,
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
    const troubles = { stateFolder: troubleOf("state"), logFolder: troubleOf("log") };
    return {
      host: {
        ...troubles,
        ...listFaults?.(troubles),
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

/**
 * Checks folders one after the other. If a disk hangs, as on an unreachable file server, its folder
 * is reported and waited for only once. That folder and those after it are skipped until it
 * answers, so that it blocks only one thread of this process.
 */
export class FolderLooks {
  readonly #folders: readonly string[];
  readonly #ask: (folder: string) => Promise<FolderLook>;
  readonly #answerMaxMs: number;
  #round: Round | null = null;

  constructor(folders: readonly string[], ports: FolderLookPorts = {}) {
    this.#folders = folders;
    this.#ask = ports.ask ?? lookAt;
    this.#answerMaxMs = ports.answerMaxMs ?? ANSWER_MAX_MS;
  }

  /** False while a disk hangs. */
  get hasAnswered(): boolean {
    return this.#round === null;
  }

  /** Returns one result for each folder, in their order. */
  async look(): Promise<readonly FolderLook[]> {
    const isNew = this.#round === null;
    const round = this.#round ?? this.#begin();
    if (isNew) await withinMs(round.end, this.#answerMaxMs);
    const { done } = round;
    const [hanging, unknown] = [this.#describeHanging(done.length), { trouble: "", space: null }];
    return this.#folders.map(
      (_folder, index) => done[index] ?? (index === done.length ? hanging : unknown),
    );
  }

  #begin(): Round {
    const done: FolderLook[] = [];
    const askAll = async (): Promise<void> => {
      for (const folder of this.#folders) done.push(await this.#ask(folder));
      this.#round = null;
    };
    const round = { done, end: askAll() };
    this.#round = round;
    return round;
  }

  #describeHanging(index: number): FolderLook {
    const trouble = `folder "${this.#folders[index]}": its disk does not answer`;
    return { trouble, space: null };
  }
}

async function lookAt(folder: string): Promise<FolderLook> {
  const [finding] = await checkFolders([folder]);
  const space = (await isWritable(folder)) ? await readDiskSpace(folder) : null;
  return { trouble: finding?.problem ?? "", space };
}

/** A system that is read-only by design is full all the time, which is no problem. */
async function isWritable(folder: string): Promise<boolean> {
  try {
    await access(folder, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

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
