/**
 * Hands the list of the resources that both hosts know to be unmanaged to the next agent. The file
 * is in the run folder, so it ends with the boot, as those resources do.
 */
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isSameContent, messageOf } from "../../base/index.ts";
import { openJsonFile, setAsideIfNewer } from "../../linux/json-file.ts";
import { openUnmanaged } from "../../migrations/index.ts";
import type { ResourceId } from "../core/model/index.ts";
import type { WriteLog } from "./event-log.ts";

const FILE = "unmanaged.json";
/** A plain list, which does not name its format. */
const FORMAT = 1;
const RETRY_MS = 10_000;

type Unmanaged = readonly ResourceId[] | null;

/** The list that the previous agent has left; null: none. */
export function readUnmanagedMark(runFolder: string, log?: WriteLog): Unmanaged {
  const path = join(runFolder, FILE);
  const problem = setAsideIfNewer(path, FORMAT);
  if (problem !== null) log?.({ level: "warning", event: "unmanagedUnsaved", fields: { problem } });
  const opened = openJsonFile(path, openUnmanaged);
  return opened?.kind === "opened" ? opened.value : null;
}

/** Returns a function to call after each turn of the core. It writes a list that has changed. */
export function keepUnmanagedMark(
  runFolder: string,
  log: WriteLog,
): (ids: Unmanaged, now: number) => void {
  const path = join(runFolder, FILE);
  let written: Unmanaged = null;
  let retryAt = 0;
  return (ids, now) => {
    if (isSameContent(ids, written) || now < retryAt) return;
    try {
      writeFileSync(`${path}.new`, JSON.stringify(ids), { mode: 0o644 });
      renameSync(`${path}.new`, path);
      written = ids;
    } catch (error) {
      retryAt = now + RETRY_MS;
      log({ level: "warning", event: "unmanagedUnsaved", fields: { problem: messageOf(error) } });
    }
  };
}
