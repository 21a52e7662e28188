/** Reads of files that may be missing or unreadable, such as those of a process that has ended. */
import { readdirSync, readFileSync, readlinkSync, type Stats, statSync } from "node:fs";

/** The text of a file; "" when it cannot be read. */
export function readText(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

/** The names in a folder; empty when it cannot be read. */
export function listFolder(path: string): string[] {
  try {
    return readdirSync(path);
  } catch {
    return [];
  }
}

/** The target of a symbolic link; null when the path is missing or is not a link. */
export function readLink(path: string): string | null {
  try {
    return readlinkSync(path);
  } catch {
    return null;
  }
}

/** Null for a path that leads nowhere, whatever the reason, such as a file in place of a folder. */
export function statOf(path: string): Stats | null {
  try {
    return statSync(path);
  } catch {
    return null;
  }
}
