/**
 * A cheap test whether any path of a scan has changed. `stat` prints the stamps that the scan has
 * seen, so the agent keeps one digest, and neither holds the list nor waits for a disk.
 */
import { createHash } from "node:crypto";
import type { BigIntStats } from "node:fs";
import { join } from "node:path";
import { replaceFile } from "./site-store.ts";

/** A stamp that `stat` never prints: the path has to be scanned again. */
export const UNSTABLE = "unstable";
const SECOND_NS = 1_000_000_000n;
const PRINT_DIGEST = `xargs -0r stat --printf '%i %.9Z\\n' -- <"$0" 2>/dev/null | sha256sum`;

/** Stamps by path; null: it is absent. Writable folders change all the time, and are kept apart. */
export type WatchedPaths = Readonly<Record<"site" | "writable", Map<string, string | null>>>;

/** Changes with a file's contents, owner, mode and label, and with the names in a folder. */
export function stampOf({ ino, ctimeNs }: BigIntStats): string {
  return `${ino} ${ctimeNs / SECOND_NS}.${String(ctimeNs % SECOND_NS).padStart(9, "0")}`;
}

/** A command, and the start of its output for as long as nothing changes. */
export interface Watch {
  readonly words: readonly [string, ...string[]];
  readonly expected: string;
}

/** Writes the list of one group's paths into the site's folder. Null: it has none. */
export function writeWatch(
  folder: string,
  watched: WatchedPaths,
  group: keyof WatchedPaths,
): Watch | null {
  if (watched[group].size === 0) return null;
  const list = join(folder, `watched-${group}`);
  replaceFile(list, [...watched[group].keys()].join("\0"));
  const hash = createHash("sha256");
  for (const stamp of watched[group].values()) if (stamp !== null) hash.update(`${stamp}\n`);
  return { words: ["sh", "-c", `LC_ALL=C ${PRINT_DIGEST}`, list], expected: hash.digest("hex") };
}
