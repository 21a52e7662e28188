import { openSync, readSync } from "node:fs";

/** Enough for the counters, and for the first routes: the default route is listed first. */
const BYTES = Buffer.allocUnsafe(16_384);
const files = new Map<string, number>();

/** The beginning of a file in /proc that is read each second. It stays open; "": it is missing. */
export function readKernelFile(path: string): string {
  try {
    const file = files.get(path) ?? openSync(path, "r");
    files.set(path, file);
    return BYTES.toString("latin1", 0, readSync(file, BYTES, 0, BYTES.length, 0));
  } catch {
    return "";
  }
}
