/** Tells the agent that follows a restart that the peer was fenced, or confirmed to be off. */
import { rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const NAME = "peer-fenced";
/** After a longer time without an agent, the peer may have come back unheard. */
const COUNTS_MS = 30_000;

/** Leaves the mark in a folder that a reboot clears. */
export function leaveFencedMark(runFolder: string): void {
  try {
    writeFileSync(join(runFolder, NAME), "");
  } catch {
    // The next agent waits for its peer, as after a boot.
  }
}

/** Removes the mark, and says whether it was left just now. */
export function takeFencedMark(runFolder: string): boolean {
  const path = join(runFolder, NAME);
  try {
    const { mtimeMs } = statSync(path);
    rmSync(path);
    return Math.abs(Date.now() - mtimeMs) < COUNTS_MS;
  } catch {
    return false; // There is none, or it would outlast what it says.
  }
}
