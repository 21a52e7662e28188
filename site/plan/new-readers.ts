/** Decides whether a copy of a file has readers that the original lacks, by the kernel's rules. */
import type { Access } from "../../agent/core/deployment/index.ts";

const [READ, SEARCH] = [0o4, 0o1];

/** A file, and the folders above it from the top. */
export interface Way {
  readonly file: Access;
  readonly folders: readonly Access[];
}

/** The users of each group. */
export type Members = ReadonlyMap<string, readonly string[]>;

interface User {
  readonly name: string;
  readonly groups: readonly string[];
}

/**
 * Somebody who could read only the copy, and the entry that keeps them from the original. `former`
 * is the file that the copy replaces: a reader whom its ACL has added is not new.
 */
export function findNewReader(
  {
    source,
    target,
    former,
  }: Readonly<Record<"source" | "target", Way> & { former?: Access | undefined }>,
  members: Members,
): { readonly who: string; readonly gate: Access } | null {
  const findGate = ({ file, folders }: Way, user: User): Access | undefined =>
    folders.findLast((one) => !admits(one, user, SEARCH)) ??
    (admits(file, user, READ) ? undefined : file);
  const all = [source, target].flatMap(({ file, folders }) => [file, ...folders]);
  for (const user of listUsers(all, members)) {
    const gate = findGate(source, user);
    if (gate === undefined || findGate(target, user) !== undefined) continue;
    const isGranted =
      former && admits(former, user, READ) && !admits({ ...former, acl: [] }, user, READ);
    if (!isGranted) return { who: user.name, gate };
  }
  return null;
}

/** True if a file lets in a subject of an ACL, such as `user:anna` or `group:staff`. */
export function canRead(file: Access, subject: string, members: Members): boolean {
  const [kind, name = ""] = subject.split(":");
  const own = [...members].flatMap(([group, users]) => (users.includes(name) ? group : []));
  return admits(file, kind === "user" ? { name, groups: own } : { name: "", groups: [name] }, READ);
}

/** True if it keeps nobody from reading or entering. */
export function isOpenToAll({ mode, acl = [] }: Access, kind: "file" | "folder"): boolean {
  const right = kind === "file" ? READ : SEARCH;
  return acl.length === 0 && (mode & right) !== 0 && (mode & (right << 3)) !== 0;
}

/**
 * Replaces an ACL by a mode that admits nobody whom it kept out. Without its entry, a user or group
 * gets the rights of the owning group or those of others.
 */
export function withPlainMode<One extends Access>(access: One): One {
  const { mode, acl = [] } = access;
  if (acl.length === 0) return access;
  const commonRights = (entries: readonly string[]): number =>
    entries.reduce((all, entry) => all & parseRights(entry.slice(-3)), mode >> 3) & 0o7;
  const named = acl.filter((entry) => !entry.startsWith("group::"));
  const others = named.length === 0 ? mode & 0o7 : mode & commonRights(named);
  return { ...access, acl: [], mode: (mode & ~0o077) | (commonRights(acl) << 3) | others };
}

function parseRights(text: string): number {
  return [...text].reduce((bits, letter) => (bits << 1) | Number(letter !== "-"), 0);
}

/** All whom these entries treat differently. A group of another directory counts as one user. */
function listUsers(all: readonly Access[], members: Members) {
  const named = (kind: "user" | "group"): readonly string[] => {
    const names = all.flatMap((access) => [
      access.owner.split(":")[kind === "user" ? 0 : 1] ?? "",
      ...listEntries(access).flatMap((one) => (one.kind === kind ? one.name : [])),
    ]);
    return [...new Set(names)].filter((name) => name !== "" && name !== "root");
  };
  const groups = named("group").map((name) => ({
    name,
    users: members.get(name) ?? [`the group ${name}`],
  }));
  const users = new Set(["all users", ...named("user"), ...groups.flatMap((one) => one.users)]);
  return [...users]
    .filter((name) => name !== "" && name !== "root")
    .map((name): User => {
      const own = groups.filter((one) => one.users.includes(name));
      return { name, groups: own.map((one) => one.name) };
    });
}

/** An owner can always change the mode. With an ACL, the group's bits of the mode are its mask. */
function admits(access: Access, user: User, right: number): boolean {
  const [owner, group = ""] = access.owner.split(":");
  if (user.name === owner) return true;
  const listed = access.mode & 0o070 ? listEntries(access) : [];
  const entries = listed.length > 0 ? listed : [{ kind: "group", name: "", rights: right }];
  const own = entries.filter(({ kind, name }) => kind === "user" && name === user.name);
  const fitting =
    own.length > 0
      ? own
      : entries.filter(({ kind, name }) => kind === "group" && user.groups.includes(name || group));
  if (fitting.length === 0) return (access.mode & right) !== 0;
  return fitting.some(({ rights }) => (rights & right & (access.mode >> 3)) !== 0);
}

function listEntries({ acl = [] }: Access) {
  return acl.map((entry) => {
    const [kind = "", name = "", text = ""] = entry.split(":");
    return { kind, name, rights: (text[0] === "r" ? READ : 0) | (text[2] === "x" ? SEARCH : 0) };
  });
}
