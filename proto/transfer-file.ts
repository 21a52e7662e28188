/** How much `lb-deploy` has sent or received, for the progress line of `lbctl`. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { asObject, parseJson } from "../base/index.ts";
import { readRunFile } from "./guard-files.ts";

const TRANSFER_FILE = "transfer.json";

/** The sums since the process `pid` started. */
export interface Transfer {
  readonly pid: number;
  readonly files: number;
  readonly bytes: number;
}

let own: Transfer = { pid: process.pid, files: 0, bytes: 0 };

/** Adds to the sums of this process. */
export function countTransfer(runFolder: string, more: Omit<Transfer, "pid">): void {
  own = { ...own, files: own.files + more.files, bytes: own.bytes + more.bytes };
  try {
    writeFileSync(join(runFolder, TRANSFER_FILE), JSON.stringify(own), { mode: 0o600 });
  } catch {
    // The progress line then has no figures, and the deployment goes on.
  }
}

/** Null: nothing was transferred yet, or the file is being written. */
export function readTransfer(runFolder: string): Transfer | null {
  const { pid, files, bytes } = asObject(parseJson(readRunFile(runFolder, TRANSFER_FILE)));
  const isWhole = typeof pid === "number" && typeof files === "number" && typeof bytes === "number";
  return isWhole ? { pid, files, bytes } : null;
}
