/**
 * The folders above the deployed ones. They may be all that protects a key, so a missing one is
 * created as it is on the source host. An existing one belongs to its host, and is never changed.
 */

import * as fs from "node:fs";
import { dirname } from "node:path";
import { byPath, type FileEntry } from "../../agent/core/deployment/index.ts";
import { isWithin } from "../../base/index.ts";
import { listParents, statOf } from "../../resource-agents/host-checks/index.ts";
import { readText } from "./read-changes.ts";
import type { RevisionStore } from "./revision-store.ts";
import { Stopped } from "./stopped.ts";

const OTHERS_READ = 0o004;
const OTHERS_SEARCH = 0o001;
/** The agent's unit forbids the bits that set a user or a group. */
export const MODE_BITS = 0o1777;

/** The access to an outermost entry. Links on its path become plain folders and files in a copy. */
export function describeTop(
  top: string,
  nameOf: (stat: fs.Stats) => string,
): Pick<FileEntry, "mode" | "parents"> {
  const parents = describeParents(top, nameOf);
  const gate = findGate(top);
  const isForRoot = gate?.uid === 0 && (gate.gid === 0 || (gate.mode & 0o010) === 0);
  const mode = fs.statSync(top).mode & (isForRoot ? 0o700 : MODE_BITS);
  return dirname(top) === "/etc" ? { mode } : { mode, parents };
}

/** The access to the folders above a path, from the top. */
export function describeParents(top: string, nameOf: (stat: fs.Stats) => string) {
  return listParents(top).map((path) => {
    const stat = findGate(path) ?? fs.statSync(path);
    return { path, mode: stat.mode & MODE_BITS, owner: nameOf(stat) };
  });
}

/** The closed folder into which a link leads, unless its target is closed itself. */
function findGate(path: string): fs.Stats | undefined {
  if ((fs.statSync(path).mode & 0o007) === 0) return undefined;
  const from = fs.realpathSync(dirname(path));
  return listParents(fs.realpathSync(path))
    .filter((folder) => !isWithin(from, folder))
    .map((folder) => fs.statSync(folder))
    .findLast(({ mode }) => (mode & OTHERS_SEARCH) === 0);
}

/** The folders that this host lacks above these files, outermost first. */
export function listMissingParents(
  store: RevisionStore,
  files: readonly FileEntry[],
): readonly FileEntry[] {
  const all = byPath(files);
  const tops = files.filter(({ path }) => !all.has(dirname(path)));
  const missing = tops.flatMap((top) =>
    listParents(top.path)
      .filter((path) => !fs.existsSync(path))
      .map((path): FileEntry => {
        const known = top.parents?.find((one) => one.path === path);
        const { mode, owner } = known ?? guessAccess(store, files, path);
        return { path, kind: "folder", content: "", label: "", mode, owner };
      }),
  );
  return [...byPath(missing).values()];
}

/** For revisions of release 0.3.0: servers read keys as root, so a folder of keys is closed. */
function guessAccess(store: RevisionStore, files: readonly FileEntry[], folder: string) {
  const below = files.filter(({ path, kind }) => kind === "file" && isWithin(path, folder));
  const has = (word: string) => (one: FileEntry) => readText(store, one).includes(word);
  const isForKeys = below.every(has("-----BEGIN ")) && below.some(has("PRIVATE KEY"));
  const owner = `${process.geteuid?.()}:${process.getegid?.()}`;
  return { mode: isForKeys ? 0o700 : 0o755, owner };
}

/** Throws if all users could read a new file here, while a folder hides it on the source host. */
export function checkExposure(files: readonly FileEntry[]): void {
  const all = byPath(files);
  for (const { path: top, parents = [] } of files) {
    const gate = parents.findLast(({ mode }) => (mode & OTHERS_SEARCH) === 0);
    if (gate === undefined) continue;
    const isOpen = (path: string): boolean =>
      (((all.get(path) ?? statOf(path))?.mode ??
        parents.find((one) => one.path === path)?.mode ??
        0) &
        OTHERS_SEARCH) !==
      0;
    const exposed = files
      .filter(
        ({ path, kind, mode }) => kind === "file" && mode & OTHERS_READ && isWithin(path, top),
      )
      .find(({ path }) => !fs.existsSync(path) && listParents(path).every(isOpen));
    if (exposed === undefined || findGate(gate.path) !== undefined) continue;
    throw new Stopped(
      "failed",
      `all users could read "${exposed.path}". First give ${gate.path} the mode ` +
        `${gate.mode.toString(8)} and the owner ${gate.owner}, as on the source host`,
    );
  }
}
