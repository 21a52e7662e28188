/** Finds what a host is about to run out of, before a start there fails because of it. */
import {
  type DiskFacts,
  type DiskUse,
  type Finding,
  findingOf,
  type HostFacts,
  type NodeName,
  renderBytes,
} from "../model/index.ts";

const MIB = 1024 * 1024;
/** Less than one part in this many is a shortage, unless it reaches the absolute amounts below. */
const LITTLE_PART = 20;
/** This much room is enough for days of logs and updates, however large the disk. */
const ROOM_ENOUGH_BYTES = 1024 * MIB;
/** This much memory is enough to start a server, however large the host. */
const MEMORY_ENOUGH_BYTES = 512 * MIB;
const FILES_ENOUGH = 10_000;

/** One finding for each shortage. `named`: uses of disks that are already reported as full. */
export function findShortages(
  node: NodeName,
  { memory, disks }: HostFacts,
  named: readonly DiskUse[],
): readonly Finding[] {
  const others = disks.filter(({ uses }) => !uses.some((use) => named.includes(use)));
  return [
    ...others.flatMap((disk) => tellDisk(node, disk)),
    ...(isLittle(memory.availableBytes, memory.totalBytes, MEMORY_ENOUGH_BYTES)
      ? [tellMemory(node, memory)]
      : []),
  ];
}

function isLittle(left: number, total: number, enough: number): boolean {
  return left < enough && left * LITTLE_PART < total;
}

function tellDisk(node: NodeName, disk: DiskFacts): readonly Finding[] {
  const { folder, totalBytes, freeBytes, fileCountMax, freeFileCount } = disk;
  const isShortOfRoom = isLittle(freeBytes, totalBytes, ROOM_ENOUGH_BYTES);
  if (!isShortOfRoom && !isLittle(freeFileCount, fileCountMax, FILES_ENOUGH)) return [];
  const left = isShortOfRoom
    ? `${renderBytes(freeBytes)} of ${renderBytes(totalBytes)} free`
    : `room for ${freeFileCount} more files`;
  return [
    findingOf("disk-nearly-full", {
      node,
      summary: `disk nearly full: ${folder} on ${node}`,
      text: `The disk of ${folder} on ${node} is nearly full: ${left}. A start there may soon fail`,
      lookAt: `on ${node}: du -xh${isShortOfRoom ? "" : " --inodes"} -d 2 ${folder} | sort -h`,
    }),
  ];
}

function tellMemory(node: NodeName, memory: HostFacts["memory"]): Finding {
  const { availableBytes, totalBytes } = memory;
  const left = `${renderBytes(availableBytes)} of ${renderBytes(totalBytes)} available`;
  return findingOf("short-of-memory", {
    node,
    summary: `short of memory: ${node}`,
    text: `${node} is short of memory: ${left}. A server may fail to start there, or be killed`,
    lookAt: `on ${node}: ps -eo rss,pid,args --sort=-rss | head`,
  });
}
