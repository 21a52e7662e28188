/**
 * The last state of each path that both hosts had. The comparison is its only writer. A deployment
 * adds a patch file, which the next comparison merges, so the two need no lock.
 */

import { rmSync } from "node:fs";
import { join } from "node:path";
import {
  type FileEntry,
  type KeyedEntry,
  REVISION_FILES_MAX,
} from "../../agent/core/deployment/index.ts";
import { listFolder } from "../../linux/host-checks/index.ts";
import { openCommonPatch, openCommonState } from "../../migrations/index.ts";
import { PATCH_NAME, readStored, siteFolder, writeStored } from "./site-store.ts";

const COMMON_FILE = "common";
/** Nothing merges them while comparisons fail. */
const PATCHES_MAX = 30;

/** What both hosts have had, by real path; see `Shared`. */
export interface CommonState {
  readonly common: ReadonlyMap<string, KeyedEntry>;
  readonly removed: ReadonlySet<string>;
}

/** The same as JSON. */
export interface StoredCommon {
  readonly files: readonly (readonly [string, KeyedEntry])[];
  readonly removed: readonly string[];
}

interface Stored extends StoredCommon {
  /** The installation on the other host. A replaced host has lost files, and not removed them. */
  readonly peerId: string;
}

type Patch = readonly (readonly [string, KeyedEntry | null])[];

/** Empty if nothing is known. With `peerId`, only what that installation had. */
export function readCommonState(
  stateFolder: string,
  resource: string,
  peerId?: string,
): CommonState {
  const folder = siteFolder(stateFolder, resource);
  // The patches come first: one that is removed meanwhile has been merged.
  const patches = listPatches(folder).flatMap(
    (name) => readStored(join(folder, name), openCommonPatch) ?? [],
  );
  const stored = readStored(join(folder, COMMON_FILE), openCommonState);
  const { common, removed } = fromStored(
    peerId === undefined || peerId === stored?.peerId ? stored : null,
  );
  for (const [path, state] of patches) {
    removed.delete(path);
    if (state === null) common.delete(path);
    else common.set(path, toCommon(state, common.get(path)));
  }
  return { common, removed };
}

export function fromStored(stored: StoredCommon | null) {
  return { common: new Map(stored?.files), removed: new Set(stored?.removed) };
}

export function toStored({ common, removed }: CommonState): StoredCommon {
  return { files: [...common], removed: [...removed].slice(-REVISION_FILES_MAX) };
}

/** Notes the files that a deployment has made the same on both hosts. */
export function recordCommonState(
  stateFolder: string,
  resource: string,
  entries: readonly FileEntry[],
  removed: readonly string[],
): void {
  const folder = siteFolder(stateFolder, resource);
  const patch: Patch = [
    ...removed.map((path) => [path, null] as const),
    ...entries.map((entry) => [entry.path, toCommon(entry)] as const),
  ];
  const number = Math.max(Date.now(), numberOf(listPatches(folder).at(-1) ?? "") + 1);
  writeStored(join(folder, `deployed-${number}`), patch);
  for (const name of listPatches(folder).slice(0, -PATCHES_MAX))
    rmSync(join(folder, name), { force: true });
}

/** Replaces the common state, and removes the patches that are older than the compared scans. */
export function writeCommonState(folder: string, stored: Stored, merged: readonly string[]): void {
  writeStored(join(folder, COMMON_FILE), { format: 1, ...stored });
  for (const name of merged) rmSync(join(folder, name), { force: true });
}

/** The names of the patch files in a site's folder, oldest first. */
function listPatches(folder: string): readonly string[] {
  const names = listFolder(folder).filter((name) => PATCH_NAME.test(name));
  return names.sort((a, b) => numberOf(a) - numberOf(b));
}

/** Drops all other members. A copy has lost its time of writing, so the `former` state tells. */
export function toCommon(entry: KeyedEntry, former?: KeyedEntry): KeyedEntry {
  const { kind, content, mode, owner, label } = entry;
  const undated = entry.undated ?? (former?.content === content ? former.undated : undefined);
  // Only deployments read ACLs.
  const named = entry.sharedAcl ?? former?.sharedAcl;
  // An empty list is needed only in a patch, where it replaces the former one.
  const sharedAcl = former !== undefined && named?.length === 0 ? undefined : named;
  const more = { ...(undated && { undated }), ...(sharedAcl && { sharedAcl }) };
  return { kind, content, mode, owner, label, ...more };
}

function numberOf(name: string): number {
  return Number(PATCH_NAME.exec(name)?.[1] ?? 0);
}
