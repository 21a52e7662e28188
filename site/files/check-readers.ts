/** Refuses copies that more users could read than their originals. */

import { existsSync } from "node:fs";
import { dirname } from "node:path";
import type { Access, FileEntry } from "../../agent/core/deployment/index.ts";
import { groupBy, listParents } from "../../base/index.ts";
import { openOwnerNames, readAccounts } from "../../linux/host-checks/index.ts";
import { isAclKnown } from "../../migrations/index.ts";
import { findNewReader, isOpenToAll, type Way } from "../plan/new-readers.ts";
import { type PlannedAcl, readMembers } from "./keep-acls.ts";
import { listRecorded } from "./parent-folders.ts";
import { readAcls } from "./read-acls.ts";
import { lstatOf, openResolver } from "./real-paths.ts";
import { Stopped } from "./stopped.ts";

/** What is to be written. */
export interface Readable {
  /** Sorted by path. */
  readonly written: readonly FileEntry[];
  /** Entries of the source host, for the folders above the written ones. */
  readonly files: readonly FileEntry[];
  readonly locate: (path: string) => string;
}

/** False if all users can read the originals, so that no copy can have more readers. */
export function hasClosedFile({ written, files }: Readable): boolean {
  const folders = [...listRecorded(files).values()].flat();
  return (
    folders.some((one) => !isOpenToAll(one, "folder")) ||
    written.some((one) => one.kind === "file" && !isOpenToAll(one, "file"))
  );
}

/** Throws if somebody could read a written file here who cannot read it on the source host. */
export function checkReaders(readable: Readable, planned: ReadonlyMap<string, PlannedAcl>): void {
  const recorded = listRecorded(readable.files);
  // Files of one folder with the same access have the same readers.
  const sorts = groupBy(
    readable.written.filter(({ kind }) => kind === "file"),
    ({ path, mode, owner, acl }) =>
      `${mode} ${owner} ${acl} ${dirname(path)} ${describePlanned(planned.get(path))}`,
  );
  const sources = [...sorts.values()]
    .flatMap((some) => some.slice(0, 1))
    .map((file) => ({
      file,
      folders: listParents(file.path).flatMap((path) => recorded.get(path) ?? []),
    }))
    .filter((way) => listClosed(way).length > 0);
  if (sources.length === 0) return;
  const [describeCopy, members] = [openCopies(readable, sources), readMembers()];
  for (const source of sources) {
    const { acl, former } = planned.get(source.file.path) ?? {};
    const copy = describeCopy(source.file);
    const target = acl === undefined ? copy : { ...copy, file: { ...copy.file, acl } };
    // ACLs that are not recorded may be the same as those of this host.
    const isRecorded = listClosed(source).every(isAclKnown);
    const found = findNewReader(
      { source, target: isRecorded ? target : withoutAcls(target), former },
      members,
    );
    if (found === null) continue;
    const plain = { source: withoutAcls(source), target: withoutAcls(target) };
    const { path, mode, owner } = found.gate;
    const remedy =
      findNewReader(plain, members) === null
        ? "ACLs are not copied. Give the folders above it the same ACLs on both hosts, and " +
          "protect the file by its owner and mode"
        : `First give ${path} the mode ${mode.toString(8)} and the owner ${owner}, as on the ` +
          "source host";
    throw new Stopped("failed", `${found.who} could read "${source.file.path}". ${remedy}`);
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

/** Returns a function that says how the copy of a file would be protected on this host. */
function openCopies({ written, files, locate }: Readable, sources: readonly Way[]) {
  const [resolve, nameOf] = [openResolver(), openOwnerNames()];
  const missing = [...listRecorded(files)].flatMap(([path, [access]]) =>
    access === undefined || existsSync(path) ? [] : [[resolve(path).real, access] as const],
  );
  const folders = written.filter(({ kind }) => kind === "folder");
  const coming = new Map([...missing, ...folders.map((one) => [locate(one.path), one] as const)]);
  const above = new Set(sources.flatMap(({ file }) => listParents(locate(file.path))));
  const present = new Map(
    [...above].flatMap((path) => {
      const stat = lstatOf(path);
      return stat?.isDirectory() ? [[path, { path, mode: stat.mode, owner: nameOf(stat) }]] : [];
    }),
  );
  const acls = readAcls([...present.keys()]);
  const inheritedBy = (place: string): readonly string[] =>
    acls.get(listParents(place).findLast((one) => present.has(one)) ?? "")?.inherited ?? [];
  const describeFolder = (place: string): readonly Access[] => {
    const access = coming.get(place) ?? present.get(place);
    const acl = present.has(place) ? (acls.get(place)?.own ?? []) : inheritedBy(place);
    return access === undefined ? [] : [{ ...access, acl }];
  };
  return (file: Access): Way => ({
    file: { ...file, acl: inheritedBy(locate(file.path)) },
    folders: listParents(locate(file.path)).flatMap(describeFolder),
  });
}

function describePlanned(planned: PlannedAcl | undefined): string {
  const { acl, former } = planned ?? {};
  return `${acl} ${former?.mode} ${former?.owner} ${former?.acl}`;
}

function listClosed({ file, folders }: Way): readonly Access[] {
  const closed = folders.filter((one) => !isOpenToAll(one, "folder"));
  return isOpenToAll(file, "file") ? closed : [...closed, file];
}

function withoutAcls({ file, folders }: Way): Way {
  return { file: { ...file, acl: [] }, folders: folders.map((one) => ({ ...one, acl: [] })) };
}
