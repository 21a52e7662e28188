/** Puts kept copies back in their places on this host. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { byPath, type FileEntry, sortEntries } from "../../agent/core/deployment/index.ts";
import { isWithin, listParents } from "../../base/index.ts";
import { openOwnerNames } from "../../linux/host-checks/index.ts";
import { KEPT_INDEX, type KeptEntry, readKeptIndex } from "./kept-files.ts";
import { readPlace } from "./read-entry.ts";
import { unlessChanged } from "./real-paths.ts";
import { Stopped } from "./stopped.ts";
import { replaceEntries } from "./write-entries.ts";

/**
 * The entries for a copy, or for all copies in a folder, with the folders that have held them. Each
 * `copy` is a full path here. Empty if no index has them.
 */
export function listKept(given: string): readonly KeptEntry[] {
  const folder = [...listParents(given), given].findLast((one) =>
    existsSync(join(one, KEPT_INDEX)),
  );
  if (folder === undefined) return [];
  const all = readKeptIndex(folder).map((one) => ({ ...one, copy: one.copy && folder + one.copy }));
  const copies = all.filter(({ copy }) => copy !== "" && isWithin(copy, given) && existsSync(copy));
  const above = new Set(copies.flatMap(({ path }) => listParents(path)));
  return [...all.filter(({ path, copy }) => copy === "" && above.has(path)), ...copies];
}

/** Those of the entries that differ from what is in their place. Of two for a path, the last. */
export function listDue(entries: readonly KeptEntry[]) {
  const nameOf = openOwnerNames();
  const latest = new Map(entries.map((one) => [one.path, one]));
  return sortEntries(latest.values()).flatMap((entry) => {
    const found = unlessChanged(() => readPlace(entry.path, nameOf));
    if (found?.kind === entry.kind && found.content === entry.content) return [];
    if (found?.kind === "folder") throw new Stopped("failed", `${entry.path} is a folder now`);
    const present: FileEntry | null = found && { ...found, path: entry.path };
    return { entry, present, copy: latest.get(entry.path)?.copy ?? "" };
  });
}

/** Writes the entries. What they replace is kept in `keptFolder`; true if there was any. */
export function putBack(due: ReturnType<typeof listDue>, keptFolder: string): boolean {
  const copies = new Map(due.map(({ entry, copy }) => [entry.path, copy]));
  const written = due.map(({ entry }) => entry);
  const lost = [...byPath(due.flatMap(({ present }) => present ?? [])).values()];
  const originals = { placeOf: ({ path }: FileEntry) => copies.get(path) ?? "", has: () => false };
  // These are the host's own former files, so they get their former readers back.
  const asBefore = { mayExpose: true, isUndo: true };
  const places = { files: written, written, lost, locate: (path: string) => path };
  return replaceEntries(originals, { ...places, ...asBefore, known: [], keptFolder }).isKept;
}
