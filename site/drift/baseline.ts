/**
 * The last state of each path that both hosts had. The comparison is its only writer. A deployment
 * adds a patch file, which the next comparison merges, so the two need no lock.
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { listFolder } from "../../resource-agents/host-checks/index.ts";
import { PATCH_NAME, readStored, siteFolder, writeStored } from "./site-store.ts";

const COMMON_FILE = "common";
/** Nothing merges them while the peer runs an older release. */
const PATCHES_MAX = 30;

/** A file, link or folder, as far as it is copied and compared. */
export interface FileState {
  readonly kind: "file" | "link" | "folder";
  /** The SHA-256 of a file, the target of a link. */
  readonly content: string;
  readonly mode: number;
  /** `user:group` by name, because the numbers differ between hosts. */
  readonly owner: string;
  /** The SELinux type; "": the host has none. */
  readonly label: string;
}

interface Stored {
  /** The installation on the other host. A replaced host has lost files, and not removed them. */
  readonly peerId: string;
  readonly files: readonly (readonly [string, FileState])[];
}

type Patch = readonly (readonly [string, FileState | null])[];

/** Undefined stands for a path that is absent. */
export function isSameState(a: FileState | undefined, b: FileState | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  if (a.kind !== b.kind || a.content !== b.content) return false;
  const isSameLabel = a.label === b.label || a.label === "" || b.label === "";
  return a.kind === "link" || (a.mode === b.mode && a.owner === b.owner && isSameLabel);
}

/** The host that has changed a path since both had `common`. */
export function whoChanged(
  here: FileState | undefined,
  there: FileState | undefined,
  common: FileState | undefined,
): "same" | "here" | "there" | "both" {
  if (isSameState(here, there)) return "same";
  if (isSameState(there, common)) return "here";
  return isSameState(here, common) ? "there" : "both";
}

/** By real path; empty if nothing is known. With `peerId`, only what that installation had. */
export function readCommonState(
  stateFolder: string,
  resource: string,
  peerId?: string,
): Map<string, FileState> {
  const folder = siteFolder(stateFolder, resource);
  // The patches come first: one that is removed meanwhile has been merged.
  const patches = listPatches(folder).flatMap(
    (name) => readStored<Patch>(join(folder, name)) ?? [],
  );
  const stored = readStored<Stored>(join(folder, COMMON_FILE));
  const files = new Map(peerId === undefined || peerId === stored?.peerId ? stored?.files : []);
  for (const [path, state] of patches) {
    if (state === null) files.delete(path);
    else files.set(path, state);
  }
  return files;
}

/** Notes the files that a deployment has made the same on both hosts. */
export function recordCommonState(
  stateFolder: string,
  resource: string,
  entries: readonly (FileState & { readonly path: string })[],
  removed: readonly string[],
): void {
  const folder = siteFolder(stateFolder, resource);
  const patch: Patch = [
    ...removed.map((path) => [path, null] as const),
    ...entries.map((entry) => [entry.path, toFileState(entry)] as const),
  ];
  const number = Math.max(Date.now(), numberOf(listPatches(folder).at(-1) ?? "") + 1);
  writeStored(join(folder, `deployed-${number}`), patch);
  for (const name of listPatches(folder).slice(0, -PATCHES_MAX))
    rmSync(join(folder, name), { force: true });
}

/** Replaces the common state, and removes the patches that are older than the compared scans. */
export function writeCommonState(folder: string, stored: Stored, merged: readonly string[]): void {
  writeStored(join(folder, COMMON_FILE), stored);
  for (const name of merged) rmSync(join(folder, name), { force: true });
}

/** The names of the patch files in a site's folder, oldest first. */
function listPatches(folder: string): readonly string[] {
  const names = listFolder(folder).filter((name) => PATCH_NAME.test(name));
  return names.sort((a, b) => numberOf(a) - numberOf(b));
}

/** Drops all other members. */
export function toFileState({ kind, content, mode, owner, label }: FileState): FileState {
  return { kind, content, mode, owner, label };
}

function numberOf(name: string): number {
  return Number(PATCH_NAME.exec(name)?.[1] ?? 0);
}
