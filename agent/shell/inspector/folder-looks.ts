import { constants } from "node:fs";
import { access } from "node:fs/promises";
import {
  checkFolders,
  type DiskSpace,
  readDiskSpace,
} from "../../../resource-agents/host-checks/index.ts";
import { withinMs } from "../clock/index.ts";

/** A disk that answers later than this hangs: a busy one takes milliseconds. */
const ANSWER_MAX_MS = 5000;

/** The result of a check of a folder. */
export interface FolderLook {
  /** Reason why the folder is not writable; "": it is. */
  readonly trouble: string;
  /** Null: unknown, or the file system is read-only. */
  readonly space: DiskSpace | null;
}

/** Ports of the checks; each has a default. */
export interface FolderLookPorts {
  readonly ask?: (folder: string) => Promise<FolderLook>;
  readonly answerMaxMs?: number;
}

interface Round {
  readonly done: FolderLook[];
  readonly end: Promise<void>;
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
