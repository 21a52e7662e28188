import { type FileHandle, link, open, rename, unlink } from "node:fs/promises";
import { dirname } from "node:path";
import { codeOf } from "../../../base/index.ts";

/** Suffix of files that are being written; after a crash they are leftovers. */
export const TEMPORARY_SUFFIX = ".writing";
const FILE_MODE = 0o600;

/**
 * Writes a file that replaces `path` at once and survives a loss of power: temporary file, fsync,
 * `beforeRename`, rename, fsync of the folder. On failure the old file stays; rejects.
 */
export async function replaceFile(
  path: string,
  text: string,
  beforeRename?: () => Promise<void>,
): Promise<void> {
  const temporary = await writeTemporary(path, text);
  try {
    await beforeRename?.();
    await rename(temporary, path);
  } catch (error) {
    await unlink(temporary).catch(() => {}); // The first failure is the one to tell.
    throw error;
  }
  await syncFolder(dirname(path));
}

/** Writes a new file durably. False when there is one of that name: it is left alone. */
export async function createFile(path: string, text: string): Promise<boolean> {
  const temporary = await writeTemporary(path, text);
  try {
    await link(temporary, path);
  } catch (error) {
    if (codeOf(error) === "EEXIST") return false;
    throw error;
  } finally {
    await unlink(temporary).catch(() => {}); // A leftover is cleaned at the next start.
  }
  await syncFolder(dirname(path));
  return true;
}

/** Makes renames, links and removals in the folder durable. */
async function syncFolder(folder: string): Promise<void> {
  const handle = await open(folder, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

async function writeTemporary(target: string, text: string): Promise<string> {
  const path = `${target}${TEMPORARY_SUFFIX}`;
  let handle: FileHandle | null = null;
  try {
    handle = await open(path, "w", FILE_MODE);
    await handle.writeFile(text);
    await handle.sync();
    await handle.close();
    return path;
  } catch (error) {
    await handle?.close().catch(() => {}); // The first failure is the one to tell.
    await unlink(path).catch(() => {});
    throw error;
  }
}
