/** The files of this host as they would be after some changes, without writing any. */
import { basename, dirname, join, resolve } from "node:path";
import { byPath, type FileEntry, listChanges } from "../../agent/core/deployment/index.ts";
import { groupBy } from "../../base/index.ts";
import { listFolder, readLink } from "../../linux/host-checks/read-files.ts";
import type { FileView } from "../../resource-agents/server-process/file-access.ts";
import { readBytes } from "../files/read-entry.ts";
import { LINKS_MAX, lstatOf, openResolver, unlessChanged } from "../files/real-paths.ts";

/** A `.htaccess` file may be an upload. */
const TEXT_BYTES_MAX = 16 * 1024 * 1024;

/** The new state of a path; null: it is removed. `place` has the bytes of a file. */
export interface ViewChange {
  readonly path: string;
  readonly to: (Pick<FileEntry, "kind" | "content"> & { readonly place: string }) | null;
}

export class ChangedView implements FileView {
  /** The real paths of the files that were read. */
  readonly read = new Set<string>();
  /** By real path. */
  readonly changes: ReadonlyMap<string, ViewChange["to"]>;
  readonly #names: ReadonlyMap<string, readonly string[]>;
  readonly #real = new Map<string, string>([["/", "/"]]);

  /** Of two changes of one path, the later counts. */
  constructor(changes: readonly ViewChange[] = []) {
    const follow = openResolver();
    const placeOf = (path: string): string => join(follow(dirname(path)).real, basename(path));
    this.changes = new Map(changes.map(({ path, to }) => [placeOf(path), to]));
    this.#names = groupBy([...this.changes.keys()], dirname);
  }

  /** The path without links. It need not exist. */
  realOf(path: string, depth = 0): string {
    const known = this.#real.get(path);
    if (known !== undefined) return known;
    const place = join(this.realOf(dirname(path), depth), basename(path));
    const target = depth < LINKS_MAX ? this.#readLink(place) : null;
    const real = target === null ? place : this.realOf(resolve(dirname(place), target), depth + 1);
    this.#real.set(path, real);
    return real;
  }

  readonly readText = (path: string): string => {
    const real = this.realOf(path);
    const change = this.changes.get(real);
    this.read.add(real);
    if (change !== undefined && change?.kind !== "file") return "";
    const place = change?.place ?? real;
    if (!lstatOf(place)?.isFile()) return "";
    return unlessChanged(() => readBytes(place, TEXT_BYTES_MAX))?.toString() ?? "";
  };

  readonly listFolder = (path: string): readonly string[] => {
    const real = this.realOf(path);
    const changed = (this.#names.get(real) ?? []).map((one) => basename(one));
    const present = lstatOf(real)?.isDirectory() ? listFolder(real) : [];
    const all = new Set([...present, ...changed]);
    return [...all].filter((name) => this.changes.get(join(real, name)) !== null).sort();
  };

  readonly exists = (path: string): boolean => {
    const real = this.realOf(path);
    const change = this.changes.get(real);
    return change === undefined ? lstatOf(real) !== null : change !== null;
  };

  #readLink(place: string): string | null {
    const change = this.changes.get(place);
    if (change !== undefined) return change?.kind === "link" ? change.content : null;
    return lstatOf(place)?.isSymbolicLink() ? readLink(place) : null;
  }
}

/** Gives the file that has the bytes of an entry. */
export type Placer = (entry: FileEntry) => string;

/** Changes of entries as those of a view. A folder stays for as long as it has files. */
export function toViewChanges(
  changes: readonly Readonly<{ path: string } & Record<"from" | "to", FileEntry | null>>[],
  placeOf: Placer,
): readonly ViewChange[] {
  return changes.flatMap(({ path, from, to }): ViewChange | [] => {
    if (to === null) return from?.kind === "folder" ? [] : { path, to };
    return { path, to: { ...to, place: to.kind === "file" ? placeOf(to) : "" } };
  });
}

/** What turns one configuration into another. `gone`: as for `listChanges`. */
export function diffConfigurations(
  [from, to]: readonly [readonly FileEntry[], readonly FileEntry[]],
  gone: readonly string[],
  placeOf: Placer,
): readonly ViewChange[] {
  const [old, next] = [byPath(from), byPath(to)];
  const changes = listChanges(from, to, gone)
    .filter(({ how }) => how !== "access")
    .map(({ path }) => ({ path, from: old.get(path) ?? null, to: next.get(path) ?? null }));
  return toViewChanges(changes, placeOf);
}
