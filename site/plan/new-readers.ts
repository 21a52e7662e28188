/** Decides whether a copy of a file has readers that the original lacks. ACLs are not known. */
import type { FileEntry } from "../../agent/core/deployment/index.ts";

const [READ, SEARCH] = [0o4, 0o1];

export type Access = Pick<FileEntry, "path" | "mode" | "owner">;

/** The folders above the file on each host. */
export interface Ways {
  readonly source: readonly Access[];
  readonly target: readonly Access[];
}

/** Somebody who could read only the copy, and the folder that keeps them from the original. */
export function findNewReader(
  file: Access,
  { source, target }: Ways,
  members: ReadonlyMap<string, readonly string[]>,
): { readonly who: string; readonly gate: Access } | null {
  /** Null: all users. An owner can always change the mode. */
  const listAdmitted = ({ mode, owner }: Access, right: number): readonly string[] | null => {
    if (mode & right) return null;
    const [user = "", group = ""] = owner.split(":");
    const others = mode & (right << 3) ? (members.get(group) ?? [`the group ${group}`]) : [];
    return [user, ...(group === "root" ? [] : others)].filter(
      (one) => one !== "root" && one !== "",
    );
  };
  const gates = [listAdmitted(file, READ), ...target.map((one) => listAdmitted(one, SEARCH))];
  const [first, ...rest] = gates.filter((one) => one !== null);
  const readers = first?.filter((user) => rest.every((one) => one.includes(user)));
  for (const gate of source.toReversed()) {
    const admitted = listAdmitted(gate, SEARCH);
    if (admitted === null) continue;
    const who =
      readers === undefined ? "all users" : readers.find((one) => !admitted.includes(one));
    if (who !== undefined) return { who, gate };
  }
  return null;
}
