/** Tells by the kernel's change times whether a path was touched after a given moment. */
import { lstatSync } from "node:fs";
import { dirname } from "node:path";
import { isUnnameable } from "../plan/content-layout.ts";
import { lstatOf } from "./real-paths.ts";
import { walk } from "./walk.ts";

/** A larger tree counts as changed. */
const ENTRIES_MAX = 20_000;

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

/** The same for anything in a tree. One that does not exist has not changed. */
export function hasChangedBelow(top: string, wallMs: number): boolean {
  let hasChanged = false;
  const noteChange = (): "stop" => {
    hasChanged = true;
    return "stop";
  };
  walk(top, {
    entriesMax: ENTRIES_MAX,
    onUnread: noteChange,
    visit: (_path, held) => {
      const stat = lstatOf(held);
      if (stat !== null && stat.ctimeMs >= wallMs) return noteChange();
      return stat?.isDirectory() ? "enter" : "pass";
    },
  });
  return hasChanged;
}
