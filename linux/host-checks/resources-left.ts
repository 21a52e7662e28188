/** The disk space and the memory that this host has left. */
import { constants } from "node:fs";
import { access, stat, statfs } from "node:fs/promises";
import { dirname } from "node:path";
import { codeOf, type Obstacle, shellWord } from "../../base/index.ts";
import { ONLY_SHOWS } from "../obstacles.ts";

/** Free space below which a disk is full: a PID file has to fit. */
const FREE_MIN_BYTES = 1024 * 1024;
const FULL = "disk full";

/** A file system, as `statfs` counts it. Some have no count of files: both counts are 0. */
export interface DiskSpace {
  /** The same for all folders of one file system. */
  readonly device: number;
  readonly totalBytes: number;
  /** Space that programs without root privileges may still use. */
  readonly freeBytes: number;
  readonly fileCountMax: number;
  readonly freeFileCount: number;
}

/** The free space where the folder is, or where it would be made. Null when it cannot be read. */
export async function readDiskSpace(folder: string): Promise<DiskSpace | null> {
  try {
    const found = await existingPart(folder);
    const { blocks, bavail, bsize, files, ffree } = await statfs(found);
    return {
      device: (await stat(found)).dev,
      totalBytes: blocks * bsize,
      freeBytes: bavail * bsize,
      fileCountMax: files,
      freeFileCount: files === 0 ? 0 : ffree,
    };
  } catch {
    return null;
  }
}

/**
 * A finding for each folder that a server could not write to: full, or mounted read-only. With
 * `whenFull` "warns", for logs: a server starts without room for them, but not without the files.
 */
export async function checkFolders(
  folders: Iterable<string>,
  whenFull: Obstacle["severity"] = "blocks",
): Promise<Obstacle[]> {
  const findings: Obstacle[] = [];
  // One after the other: a disk that hangs then blocks only one thread of this process.
  for (const folder of new Set(folders)) {
    const found = await explainFolder(folder);
    if (found === null) continue;
    const remedy = `df ${found.lacksInodes ? "-i" : "-h"} ${shellWord(await existingPart(folder))}`;
    const severity = found.isFull ? whenFull : "blocks";
    findings.push({
      severity,
      problem: `folder "${folder}": ${found.text}`,
      remedy,
      ...ONLY_SHOWS,
    });
  }
  return findings;
}

interface FolderProblem {
  readonly text: string;
  readonly isFull?: true;
  readonly lacksInodes?: true;
}

async function explainFolder(folder: string): Promise<FolderProblem | null> {
  try {
    await access(await existingPart(folder), constants.W_OK);
  } catch (error) {
    const isReadOnly = codeOf(error) === "EROFS";
    return { text: isReadOnly ? "on a file system that is read-only" : "cannot be written to" };
  }
  const space = await readDiskSpace(folder);
  if (space === null) return null;
  if (space.freeBytes < FREE_MIN_BYTES) {
    const text = `${FULL}, ${space.freeBytes} bytes free, expected ${FREE_MIN_BYTES} or more`;
    return { text, isFull: true };
  }
  const hasNoInode = space.fileCountMax > 0 && space.freeFileCount === 0;
  return hasNoInode ? { text: "no inode free, expected one or more", lacksInodes: true } : null;
}

async function existingPart(path: string): Promise<string> {
  for (let folder = path; ; folder = dirname(folder)) {
    try {
      await access(folder, constants.F_OK);
      return folder;
    } catch {
      if (dirname(folder) === folder) return folder;
    }
  }
}

/** The memory of a host; sizes in bytes. */
export interface MemoryFacts {
  readonly totalBytes: number;
  /** Memory that programs could still get: this includes caches that can be dropped. */
  readonly availableBytes: number;
  readonly freeSwapBytes: number;
}

/**
 * Reads /proc/meminfo. Of systeminformation only the part for memory is loaded, when it is first
 * needed: the whole takes three times as long and as much memory, and most of its other functions
 * start programs.
 */
export async function readMemory(): Promise<MemoryFacts> {
  const { mem } = await import("systeminformation/lib/memory.js");
  const { total, available, swapfree } = await mem();
  return { totalBytes: total, availableBytes: available, freeSwapBytes: swapfree };
}
