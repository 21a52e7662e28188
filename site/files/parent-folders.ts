/**
 * The folders above the deployed ones. They may be all that protects a key, so a missing one is
 * created as it is on the source host. An existing one belongs to its host, and is never changed.
 */

import * as fs from "node:fs";
import { dirname } from "node:path";
import {
  type Access,
  byPath,
  type FileEntry,
  MODE_BITS,
} from "../../agent/core/deployment/index.ts";
import { compareText, groupBy, isWithin, listParents } from "../../base/index.ts";
import { guessParentMode } from "../../migrations/index.ts";
import { isOpenToAll } from "../plan/new-readers.ts";
import { readAcls } from "./read-acls.ts";
import { readText } from "./read-changes.ts";
import { openResolver } from "./real-paths.ts";

const OTHERS_SEARCH = 0o001;

type Gate = { readonly path: string; readonly stat: fs.Stats };

/** Describes the access to the entries of one scan. It looks at each folder above them once. */
export class AccessReader {
  readonly #nameOf: (stat: fs.Stats) => string;
  readonly #follow = openResolver();
  readonly #stats = new Map<string, fs.Stats>();
  readonly #gates = new Map<string, Gate | undefined>();

  constructor(nameOf: (stat: fs.Stats) => string) {
    this.#nameOf = nameOf;
  }

  /** For an outermost entry. Links on its path become plain folders and files in a copy. */
  describeTop(top: string): Pick<FileEntry, "mode" | "parents"> {
    const parents = this.describeParents(top);
    const gate = this.#findGate(top)?.stat;
    const isForRoot = gate?.uid === 0 && (gate.gid === 0 || (gate.mode & 0o010) === 0);
    const mode = this.#stat(top).mode & (isForRoot ? 0o700 : MODE_BITS);
    return dirname(top) === "/etc" ? { mode } : { mode, parents };
  }

  /** The access to the folders above a path, from the top. */
  describeParents(top: string): readonly Access[] {
    return listParents(top).map((path) =>
      this.#describe(path, this.#findGate(path)?.stat ?? this.#stat(path)),
    );
  }

  /** The same for content, whose mode stays as it is. A closed folder behind its link is last. */
  describeWay(top: string): readonly Access[] {
    const parents = this.describeParents(top);
    const gate = this.#findGate(top)?.stat;
    return gate ? [...parents, this.#describe(top, gate)] : parents;
  }

  /** Adds the ACLs of these entries, and those of the folders above them. */
  withAcls(files: readonly FileEntry[], locate: (path: string) => string): readonly FileEntry[] {
    const above = new Set(files.flatMap(({ parents = [] }) => parents.map(({ path }) => path)));
    const gates = new Map([...above].map((path) => [path, this.#findGate(path)?.path ?? path]));
    const places = files.flatMap(({ path, kind }) => (kind === "link" ? [] : locate(path)));
    const acls = readAcls([...gates.values(), ...places]);
    const withAcl = <One extends Access>(one: One, kind: "file" | "folder", place = ""): One => {
      const acl = acls.get(place)?.own ?? [];
      const mayMatter = (one.mode & 0o070) !== 0 && !isOpenToAll({ ...one, acl }, kind);
      return mayMatter ? { ...one, acl } : one;
    };
    return files.map((entry): FileEntry => {
      const { path, kind, parents } = entry;
      const own = kind === "link" ? entry : withAcl(entry, kind, locate(path));
      if (parents === undefined) return own;
      return { ...own, parents: parents.map((one) => withAcl(one, "folder", gates.get(one.path))) };
    });
  }

  #describe(path: string, stat: fs.Stats): Access {
    return { path, mode: stat.mode & MODE_BITS, owner: this.#nameOf(stat) };
  }

  #stat(path: string): fs.Stats {
    const stat = this.#stats.get(path) ?? fs.statSync(path);
    this.#stats.set(path, stat);
    return stat;
  }

  /** The closed folder into which a link leads, unless its target is closed itself. */
  #findGate(path: string): Gate | undefined {
    if (this.#gates.has(path)) return this.#gates.get(path);
    const from = this.#follow(dirname(path)).real;
    const isClosed = (this.#stat(path).mode & 0o007) === 0;
    const gate = (isClosed ? [] : listParents(this.#follow(path).real))
      .filter((folder) => !isWithin(from, folder))
      .map((folder) => ({ path: folder, stat: this.#stat(folder) }))
      .findLast(({ stat }) => (stat.mode & OTHERS_SEARCH) === 0);
    this.#gates.set(path, gate);
    return gate;
  }
}

/** The folders that this host lacks above the written entries, outermost first. */
export function listMissingParents(
  originals: Parameters<typeof readText>[0],
  { files, written }: Readonly<Record<"files" | "written", readonly FileEntry[]>>,
): readonly FileEntry[] {
  const [own, known] = [byPath(written), listRecorded(files)];
  const above = new Set(written.flatMap(({ path }) => listParents(path)));
  const isCreated = (path: string): boolean =>
    [...listParents(path), path].some((one) => own.has(one));
  return [...above]
    .filter((path) => !isCreated(path) && !fs.existsSync(path))
    .sort(compareText)
    .map((path): FileEntry => {
      const { mode, owner } = known.get(path)?.[0] ?? guessAccess(originals, files, path);
      return { path, kind: "folder", content: "", label: "", mode, owner };
    });
}

/** For a folder whose access is not recorded. */
function guessAccess(
  originals: Parameters<typeof readText>[0],
  files: readonly FileEntry[],
  folder: string,
) {
  const below = files.filter(({ path, kind }) => kind === "file" && isWithin(path, folder));
  const mode = guessParentMode(below.map((one) => () => readText(originals, one)));
  const owner = `${process.geteuid?.()}:${process.getegid?.()}`;
  return { mode, owner };
}

/** The access to each folder on the source host. One behind a link has two. */
export function listRecorded(files: readonly FileEntry[]): ReadonlyMap<string, readonly Access[]> {
  const folders = files.filter(({ kind }) => kind === "folder");
  const all = [...folders, ...files.flatMap(({ parents = [] }) => parents)];
  const once = new Map(all.map((one) => [`${one.mode} ${one.owner} ${one.path}`, one]));
  return groupBy([...once.values()], ({ path }) => path);
}
