/** Reads a file that a configuration names, without blocking the agent. */
import type { Stats } from "node:fs";
import { open, readFile, readlink } from "node:fs/promises";
import { O_PATH, openGateLister, openResolver } from "./real-paths.ts";

const READABLE_BY_ALL = 0o004;

/**
 * Passes the file to `act`, which may read it. Null: another user's link leads to something that is
 * not open to all, or the name is that of a pipe or a device. Those are never opened.
 */
export async function withNamedFile<Result>(
  path: string,
  act: (stat: Stats, read: () => Promise<Buffer>) => Promise<Result>,
): Promise<Result | null> {
  const file = await open(path, O_PATH);
  try {
    const handle = `/proc/self/fd/${file.fd}`;
    const [name, stat] = [await readlink(handle), await file.stat()];
    // The kernel marks the name of a file that has just been replaced.
    const place = stat.nlink === 0 ? name.replace(/ \(deleted\)$/, "") : name;
    const isAllowed =
      place === path ||
      place === openResolver()(path).real ||
      ((stat.mode & READABLE_BY_ALL) !== 0 && openGateLister()(place).length === 0);
    const isSpecial = !stat.isFile() && !stat.isDirectory() && place !== "/dev/null";
    return isAllowed && !isSpecial ? await act(stat, () => readFile(handle)) : null;
  } finally {
    await file.close();
  }
}
