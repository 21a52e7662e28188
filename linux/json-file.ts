/** Opens the files in which lb-cluster stores JSON. */
import { existsSync, renameSync } from "node:fs";
import { basename } from "node:path";
import { asObject, messageOf, parseJson, refuseNewerFormat } from "../base/index.ts";
import { readText } from "./host-checks/read-files.ts";

/** Passes the parsed file to `open`, as undefined if it is unreadable. Null: it does not exist. */
export function openJsonFile<Result>(
  path: string,
  open: (path: string, stored: unknown) => Result,
): Result | null {
  const text = readText(path);
  return text === "" && !existsSync(path) ? null : open(path, parseJson(text));
}

/**
 * Renames a record of the run folder whose format is above `known`, and returns the line that says
 * so; null: its format is known. Such a record describes what this host holds now. If it stayed in
 * place without being updated, the release that wrote it would trust it again after an upgrade.
 */
export function setAsideIfNewer(path: string, known: number): string | null {
  const { format } = asObject(parseJson(readText(path)));
  const aside = `${path}.format-${format}`;
  const cure = `it is kept as ${basename(aside)}, and nothing has to be done`;
  const line = refuseNewerFormat(path, format, known, cure);
  if (line === null) return null;
  try {
    renameSync(path, aside);
    return line;
  } catch (error) {
    return refuseNewerFormat(path, format, known, `move it away (${messageOf(error)})`);
  }
}
