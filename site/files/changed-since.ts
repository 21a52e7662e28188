/** Tells by the kernel's change times whether a path was touched after a given moment. */
import { lstatSync } from "node:fs";
import { dirname } from "node:path";
import { isUnnameable } from "../plan/content-layout.ts";

/**
 * A path that is gone has the time of the nearest folder above it. A name that is not UTF-8 cannot
 * be looked up, and counts as old. Any other doubt gives true.
 */
export function hasChangedSince(path: string, wallMs: number): boolean {
  if (isUnnameable(path)) return false;
  try {
    const stat = lstatSync(path, { throwIfNoEntry: false });
    return stat === undefined ? hasChangedSince(dirname(path), wallMs) : stat.ctimeMs >= wallMs;
  } catch {
    return true;
  }
}
