import { closeSync, openSync, readSync } from "node:fs";
import { OCF_STATUS } from "../../base/index.ts";
import { failed, type ResourceAgentResult } from "../contract.ts";
import { statOf } from "../host-checks/index.ts";

/** A path with the name of its parameter. */
export type NamedPath = readonly [name: string, path: string];

/** The files without which a server cannot run. */
export interface NeededFiles {
  readonly binary: NamedPath;
  readonly configs: readonly NamedPath[];
  /** True: a folder of configuration files will do. False by default. */
  readonly mayBeFolders?: boolean;
}

/** Explains in one line which file of a server is missing on this host; null when none is. */
export function explainAbsence({
  binary,
  configs,
  mayBeFolders = false,
}: NeededFiles): string | null {
  for (const named of [binary, ...configs]) {
    const [name, path] = named;
    const stat = statOf(path);
    if (stat === null) return `${name} "${path}": not found`;
    const mayBeFolder = mayBeFolders && named !== binary;
    if (!stat.isFile() && !mayBeFolder) return `${name} "${path}": expected a file`;
  }
  const [name, path] = binary;
  return isScript(path) ? `${name} "${path}": is a script, expected the server binary` : null;
}

/** The same as the result of an action; null when everything is installed. */
export function checkInstalled(needed: NeededFiles): ResourceAgentResult | null {
  const absence = explainAbsence(needed);
  return absence === null ? null : failed(OCF_STATUS.notInstalled, absence);
}

/** Processes are identified by their executable, which for a script would be its shell. */
function isScript(path: string): boolean {
  const buffer = Buffer.alloc(2);
  const file = openSync(path, "r");
  try {
    return readSync(file, buffer, 0, 2, 0) === 2 && buffer.toString("latin1") === "#!";
  } finally {
    closeSync(file);
  }
}
