/**
 * The folders above the deployed ones. They may be all that protects a key, so a missing one is
 * created as it is on the source host. An existing one belongs to its host, and is never changed.
 */

import * as fs from "node:fs";
import { dirname } from "node:path";
import { byPath, type FileEntry, MODE_BITS } from "../../agent/core/deployment/index.ts";
import { compareText, groupBy, isWithin } from "../../base/index.ts";
import {
  listParents,
  openOwnerNames,
  readAccounts,
} from "../../resource-agents/host-checks/index.ts";
import { type Access, findNewReader } from "../plan/new-readers.ts";
import { readText } from "./read-changes.ts";
import { lstatOf, openResolver, realOf } from "./real-paths.ts";
import { Stopped } from "./stopped.ts";

const OTHERS_SEARCH = 0o001;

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

/**
 * The same for content, whose mode stays as it is: the closed folder behind its link comes last.
 */
export function describeWay(top: string, nameOf: (stat: fs.Stats) => string) {
  const parents = describeParents(top, nameOf);
  const gate = findGate(top);
  return gate
    ? [...parents, { path: top, mode: gate.mode & MODE_BITS, owner: nameOf(gate) }]
    : parents;
}

/** The closed folder into which a link leads, unless its target is closed itself. */
function findGate(path: string): fs.Stats | undefined {
  if ((fs.statSync(path).mode & 0o007) === 0) return undefined;
  const from = realOf(dirname(path));
  return listParents(realOf(path))
    .filter((folder) => !isWithin(from, folder))
    .map((folder) => fs.statSync(folder))
    .findLast(({ mode }) => (mode & OTHERS_SEARCH) === 0);
}

/** The folders that this host lacks above the written entries, outermost first. */
export function listMissingParents(
  originals: Parameters<typeof readText>[0],
  { files, written }: Pick<Readable, "files" | "written">,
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

/** For revisions of release 0.3.0: servers read keys as root, so a folder of keys is closed. */
function guessAccess(
  originals: Parameters<typeof readText>[0],
  files: readonly FileEntry[],
  folder: string,
) {
  const below = files.filter(({ path, kind }) => kind === "file" && isWithin(path, folder));
  const has = (word: string) => (one: FileEntry) => readText(originals, one).includes(word);
  const isForKeys = below.every(has("-----BEGIN ")) && below.some(has("PRIVATE KEY"));
  const owner = `${process.geteuid?.()}:${process.getegid?.()}`;
  return { mode: isForKeys ? 0o700 : 0o755, owner };
}

/** Entries to write, the entries of the source host around them, and their places here. */
interface Readable {
  readonly written: readonly FileEntry[];
  readonly files: readonly FileEntry[];
  readonly locate: (path: string) => string;
}

/** Throws if somebody could read a written file here who cannot read it on the source host. */
export function checkReaders({ written, files, locate }: Readable): void {
  if (written.length === 0) return;
  const accounts = readUsers();
  const [recorded, nameOf] = [listRecorded(files), openOwnerNames()];
  const coming = new Map(written.map((one) => [locate(one.path), one]));
  const missing = new Map(
    [...recorded].flatMap(([path, [access]]) =>
      access === undefined || fs.existsSync(path)
        ? []
        : [[openResolver()(path).real, access] as const],
    ),
  );
  const accessHere = (place: string): readonly Access[] => {
    const [next, stat] = [coming.get(place), lstatOf(place)];
    if (next?.kind === "folder") return [next];
    if (stat?.isDirectory()) return [{ path: place, mode: stat.mode, owner: nameOf(stat) }];
    return [missing.get(place) ?? []].flat();
  };
  const newFiles = written.filter(({ kind }) => kind === "file");
  for (const [folder, some] of groupBy(newFiles, ({ path }) => dirname(path))) {
    const source = [...listParents(folder), folder].flatMap((path) => recorded.get(path) ?? []);
    if (source.every(({ mode }) => mode & OTHERS_SEARCH)) continue;
    for (const file of some) {
      const target = listParents(locate(file.path)).flatMap(accessHere);
      const found = findNewReader(file, { source, target }, accounts);
      if (found === null) continue;
      const { path, mode, owner } = found.gate;
      throw new Stopped(
        "failed",
        `${found.who} could read "${file.path}". First give ${path} the mode ` +
          `${mode.toString(8)} and the owner ${owner}, as on the source host`,
      );
    }
  }
}

/** An owner without a name travels as a number, which may be somebody's here. */
export function checkNumbers(written: readonly FileEntry[]): void {
  const accounts = ["/etc/passwd", "/etc/group"].map(readAccounts);
  for (const [owner, [first]] of groupBy(written, (one) => one.owner)) {
    for (const [at, word] of owner.split(":").entries()) {
      const name = /^\d+$/.test(word) ? accounts[at]?.get(Number(word)) : undefined;
      if (name === undefined || name === word) continue;
      throw new Stopped(
        "failed",
        `"${first?.path}" would go to ${name}, because its ${at === 0 ? "owner" : "group"} ` +
          `${word} has no name on the source host. Give it another one there, with chown`,
      );
    }
  }
}

/** The access to each folder on the source host. One behind a link has two. */
function listRecorded(files: readonly FileEntry[]): ReadonlyMap<string, readonly Access[]> {
  const folders = files.filter(({ kind }) => kind === "folder");
  const all = [...folders, ...files.flatMap(({ parents = [] }) => parents)];
  const once = new Map(all.map((one) => [`${one.mode} ${one.owner} ${one.path}`, one]));
  return groupBy([...once.values()], ({ path }) => path);
}

/** The users of each group, also those who have it as their own. */
function readUsers(): ReadonlyMap<string, readonly string[]> {
  const [users = [], groups = []] = ["/etc/passwd", "/etc/group"].map((file) =>
    fs
      .readFileSync(file, "utf8")
      .split("\n")
      .map((line) => line.split(":")),
  );
  const byGroup = groupBy(users, ([, , , gid = ""]) => gid);
  return new Map(
    groups.map(([name = "", , gid = "", members = ""]) => [
      name,
      [...members.split(","), ...(byGroup.get(gid) ?? []).map(([user = ""]) => user)],
    ]),
  );
}
