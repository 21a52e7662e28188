/** Which users can reach a file, by its own mode and those of the folders above it. */

import { readFileSync, realpathSync, type Stats } from "node:fs";
import { listParents, rememberByText } from "../../base/index.ts";
import { statOf } from "./read-files.ts";

const [READ, SEARCH] = [0o4, 0o1];

/** A file or folder that keeps other users out. `right`: the bit that a reader needs there. */
type Gate = Pick<Stats, "uid" | "gid" | "mode"> & { readonly path: string; readonly right: number };
type Readers = Readonly<Record<"who" | "why", string>>;

/** The names in /etc/passwd or /etc/group by their numbers; the first of several counts. */
export function readAccounts(file: string): ReadonlyMap<number, string> {
  const lines = readFileSync(file, "utf8").split("\n").reverse();
  const fields = lines.map((line) => line.split(":")).filter((each) => each.length > 2);
  return new Map(fields.map(([name = "", , id]) => [Number(id), name]));
}

/** Returns a function that gives `user:group` by name, because numbers differ between hosts. */
export function openOwnerNames(): (stat: Pick<Stats, "uid" | "gid">) => string {
  const [users, groups] = [readAccounts("/etc/passwd"), readAccounts("/etc/group")];
  return ({ uid, gid }) => `${users.get(uid) ?? uid}:${groups.get(gid) ?? gid}`;
}

/**
 * Returns a function that gives the users and groups that can read a file, and the modes that keep
 * the others out; null: the file is missing. It looks at each folder once. ACLs are not read.
 */
export function openReaderDescriber() {
  const [nameOf, statFolder] = [openOwnerNames(), rememberByText(statOf)];
  return (file: string): Readers | null => {
    const own = statOf(file);
    if (own === null) return null;
    const real = realpathSync.native(file);
    const gates = [...listParents(real), real].flatMap((path) => {
      const [stat, right] = path === real ? [own, READ] : [statFolder(path), SEARCH];
      return stat === null || stat.mode & right
        ? []
        : [{ uid: stat.uid, gid: stat.gid, mode: stat.mode, path, right }];
    });
    return describeGates(gates, nameOf);
  };
}

function describeGates(gates: readonly Gate[], nameOf: ReturnType<typeof openOwnerNames>): Readers {
  if (gates.length === 0) return { who: "all users", why: "" };
  const admitted = gates.map((gate) => {
    const [user, group] = nameOf(gate).split(":");
    const hasGroup = gate.gid !== 0 && gate.mode & (gate.right << 3);
    return [...(gate.uid === 0 ? [] : [user]), ...(hasGroup ? [`group ${group}`] : [])].join(", ");
  });
  const others = [...new Set(admitted)].sort().join(" if also ");
  const modes = gates.map(
    (one) => `${one.path} is ${(one.mode & 0o777).toString(8)} ${nameOf(one)}`,
  );
  return { who: admitted.includes("") ? "root" : `root, ${others}`, why: modes.join(", ") };
}
