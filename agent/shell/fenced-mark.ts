/** Tells the next agent that the peer was fenced, or confirmed to be off, however this one ends. */
import { rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const NAME = "peer-fenced";
/** After a longer time without an agent, the peer may have come back unheard. */
const COUNTS_MS = 30_000;

/** The mark is written again after this time, so that it is fresh when the agent is killed. */
const RENEWED_AFTER_MS = 5000;

/** Keeps the mark, in a folder that a reboot clears, for as long as it is told that it is true. */
export function keepFencedMark(runFolder: string): (isFenced: boolean, now: number) => void {
  const path = join(runFolder, NAME);
  let writtenAt: number | null = null;
  return (isFenced, now) => {
    const isFresh = writtenAt !== null && now - writtenAt < RENEWED_AFTER_MS;
    if (isFenced ? isFresh : writtenAt === null) return;
    try {
      if (isFenced) writeFileSync(path, "");
      else rmSync(path, { force: true });
      writtenAt = isFenced ? now : null;
    } catch {
      // The next turn tries again. Without the mark an agent waits for its peer, as after a boot.
    }
  };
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
