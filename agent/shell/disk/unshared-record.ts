/** Changes that no other node has, in a file of their own. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { UnsharedChange } from "../../core/model/index.ts";
import { decodeUnshared, openRecord, sealRecord, UNSHARED_KIND } from "../../wire/index.ts";

/** The file of changes that may still reach the other node. */
export const UNSHARED_FILE = "unshared-changes.json";

/** The text of that file. */
export function sealUnshared(changes: readonly UnsharedChange[]): string {
  return sealRecord(UNSHARED_KIND, changes);
}

/** Reads the changes in that file; none if it cannot be read, because they are only informative. */
export function readUnshared(folder: string): readonly UnsharedChange[] {
  try {
    const opened = openRecord(UNSHARED_KIND, readFileSync(join(folder, UNSHARED_FILE), "utf8"));
    return opened.kind === "good" ? decodeUnshared(opened.content) : [];
  } catch {
    return [];
  }
}
