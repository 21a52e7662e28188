import { accessSync, constants, existsSync } from "node:fs";
import { join } from "node:path";
import { PATH_DEFAULT } from "./child-process.ts";

/** The path of a command that is found in PATH, or null; costs no fork. */
export function findProgram(name: string): string | null {
  const folders = (process.env["PATH"] ?? PATH_DEFAULT).split(":");
  for (const folder of folders) {
    const path = join(folder, name);
    // An exception costs more than all the looks.
    if (!existsSync(path)) continue;
    try {
      accessSync(path, constants.X_OK);
      return path;
    } catch {
      // It may not be run.
    }
  }
  return null;
}
