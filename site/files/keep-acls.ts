/** A replaced file is a new inode, and would lose the ACL that this host has given the old one. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname } from "node:path";
import type { Access, FileEntry } from "../../agent/core/deployment/index.ts";
import { groupBy, listParents } from "../../base/index.ts";
import { findProgram } from "../../linux/find-program.ts";
import { openOwnerNames } from "../../linux/host-checks/index.ts";
import { chooseAcl } from "../plan/choose-acl.ts";
import { type Members, withPlainMode } from "../plan/new-readers.ts";
import { readAcls } from "./read-acls.ts";
import { lstatOf } from "./real-paths.ts";

export interface AclFacts {
  readonly written: readonly FileEntry[];
  readonly locate: (path: string) => string;
  /** The common state, from which it follows what the source host has removed from an ACL. */
  readonly common?: ReadonlyMap<string, FileEntry> | undefined;
  /** True: the files are this host's own former ones, and get their ACLs back. */
  readonly isUndo?: boolean | undefined;
}

/** The ACL that a written file gets, and the file that it replaces. */
export interface PlannedAcl {
  readonly acl: readonly string[];
  readonly former: Access | undefined;
  /** True: it gets just that from its folder. */
  readonly isInherited: boolean;
}

/** By path, for those files that replace one where ACLs are in use. */
export function planAcls(facts: AclFacts): ReadonlyMap<string, PlannedAcl> {
  const { written, locate, common, isUndo } = facts;
  const replacing = written.flatMap((source) => {
    const stat = source.kind === "file" ? lstatOf(locate(source.path)) : null;
    const isRestored = isUndo === true && source.kind === "file" && Boolean(source.acl?.length);
    const present = stat?.isFile() ? { mode: stat.mode, uid: stat.uid, gid: stat.gid } : null;
    return present || isRestored ? { source, present, place: locate(source.path) } : [];
  });
  const acls = readAcls([...new Set(replacing.flatMap(({ place }) => [place, dirname(place)]))]);
  if (acls.size === 0 && !replacing.some(({ source }) => source.acl?.length)) return new Map();
  const [nameOf, members] = [openOwnerNames(), readMembers()];
  const users = new Set([...members.values()].flat());
  const hasAccount = (subject: string): boolean => {
    const [kind, name = ""] = subject.split(":");
    return (kind === "user" ? users : members).has(name) && findProgram("setfacl") !== null;
  };
  const planned = replacing.map(({ source, present, place }) => {
    const { path } = source;
    const [own = [], inherited = []] = [acls.get(place)?.own, acls.get(dirname(place))?.inherited];
    const former = present
      ? { path, mode: present.mode, owner: nameOf(present), acl: own }
      : undefined;
    const shared = common?.get(path)?.sharedAcl ?? [];
    const acl =
      former === undefined || (isUndo && source.acl?.length)
        ? (source.acl ?? [])
        : chooseAcl({ source, former, inherited, shared, hasAccount }, members);
    const isInherited = String(acl.toSorted()) === String(inherited.toSorted());
    return [path, { acl, former, isInherited }] as const;
  });
  return new Map(planned);
}

/**
 * For a restore, which sets ACLs last: entries whose ACL this host lacks get narrower modes.
 * The writer would otherwise refuse them all, because more users could read one of them.
 */
export function withoutLostAcls(files: readonly FileEntry[]): readonly FileEntry[] {
  const all = files.flatMap((one) => [one, ...(one.parents ?? [])]);
  const ways = all.flatMap(({ path, acl }) => (acl?.length ? [...listParents(path), path] : []));
  const present = readAcls([...new Set(ways)]);
  const adapt = <One extends Access>(one: One): One => {
    const isInherited = listParents(one.path).some((path) => present.get(path)?.inherited.length);
    return isInherited || present.get(one.path)?.own.length ? one : withPlainMode(one);
  };
  return files.map((one) =>
    one.parents ? { ...adapt(one), parents: one.parents.map(adapt) } : adapt(one),
  );
}

/** Replaces the ACL of an open file. Its mode has to be set afterwards. */
export function setAcl(file: number, acl: readonly string[]): void {
  const plain = ["user::rw-", ...(acl.length === 0 ? ["group::---"] : []), "other::---"];
  // Names from a directory service may have blanks and backslashes.
  const input = [...plain, ...acl]
    .map((entry) =>
      entry.replace(/[\\ ,#]/g, (one) => `\\${one.charCodeAt(0).toString(8).padStart(3, "0")}`),
    )
    .join("\n");
  const words = ["--set-file=-", `/proc/${process.pid}/fd/${file}`];
  const { status, stderr } = spawnSync("setfacl", words, { input: `${input}\n` });
  if (status !== 0) throw new Error(String(stderr ?? "").trim() || "setfacl has failed");
}

/** The users of each group, also those who have it as their own. */
export function readMembers(): Members {
  const [users = [], groups = []] = ["/etc/passwd", "/etc/group"].map((file) =>
    readFileSync(file, "utf8")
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
