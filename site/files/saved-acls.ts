/** The ACLs of a backup, whole: with the mode, and with the defaults of folders. */
import { closeSync, constants, fstatSync, openSync } from "node:fs";
import type { SavedAcl } from "../../agent/core/deployment/index.ts";
import { groupBy } from "../../base/index.ts";
import { findProgram } from "../../linux/find-program.ts";
import { openOwnerNames } from "../../linux/host-checks/index.ts";
import { readAclLines } from "./read-acls.ts";
import { runForAll } from "./read-entry.ts";
import { inFolder, lstatOf, placeOf, unlessChanged } from "./real-paths.ts";

const OPEN_MAX = 200;
const NO_LINK = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;

/** The ACLs of those paths that have one, by their real places. */
export function saveAcls(paths: readonly string[]): readonly SavedAcl[] {
  const nameOf = openOwnerNames();
  return [...readAclLines([...new Set(paths)])].flatMap(([name, entries]) => {
    const path = unlessChanged(() => placeOf(name)) ?? name;
    const stat = lstatOf(path);
    return stat === null ? [] : { path, owner: nameOf(stat), entries };
  });
}

/**
 * Returns the paths that do not have their ACL afterwards. One that this host has already stays,
 * because it may lock out a user whom the saved one admits.
 */
export function restoreAcls(saved: readonly SavedAcl[]): readonly string[] {
  const paths = saved.map(({ path }) => path);
  const present = readAclLines(paths);
  const missing = findProgram("setfacl") ? saved.filter(({ path }) => !present.has(path)) : [];
  for (const same of groupBy(missing, ({ entries }) => entries.join()).values()) {
    for (let at = 0; at < same.length; at += OPEN_MAX) setAll(same.slice(at, at + OPEN_MAX));
  }
  const after = readAclLines(paths);
  return saved
    .filter(
      ({ path, entries }) => String(after.get(path)?.toSorted()) !== String(entries.toSorted()),
    )
    .map(({ path }) => path);
}

/** Sets one ACL on open files, so that no other user's link can lead it to another place. */
function setAll(same: readonly SavedAcl[]): void {
  const nameOf = openOwnerNames();
  const opened = same.flatMap(({ path, owner }) => {
    const file = unlessChanged(() => inFolder(path, (held) => openSync(held, NO_LINK)));
    return file === null ? [] : { file, owner };
  });
  try {
    // With another owner or group, the same entries would admit other users.
    const handles = opened
      .filter(({ file, owner }) => nameOf(fstatSync(file)) === owner)
      .map(({ file }) => `/proc/${process.pid}/fd/${file}`);
    // It refuses a user or group that this host lacks, which the caller then sees.
    runForAll(["setfacl", `--set=${same[0]?.entries.join()}`], handles);
  } finally {
    for (const { file } of opened) closeSync(file);
  }
}
