/** Sums up the changes of the content, so that a plan of any size fits a screen. */
import type { FileChange, FolderChanges } from "../../agent/core/deployment/index.ts";
import { findInnermost, groupBy, listParents } from "../../base/index.ts";

const FOLDERS_MAX = 8;
const DEPTH_MAX = 3;

/** The counts by folder, as deep below the tops as the number of folders allows. */
export function sumUpByFolder(
  changes: readonly FileChange[],
  tops: readonly string[],
): readonly FolderChanges[] {
  const byTop = new Map(tops.map((top) => [top, listParents(top).length]));
  const filled = new Set(changes.flatMap(({ path }) => listParents(path)));
  const group = (depth: number) =>
    groupBy(changes, ({ path }) => {
      const folders = [...listParents(path), ...(filled.has(path) ? [path] : [])];
      return folders[(findInnermost(byTop, path) ?? 1) + depth] ?? folders.at(-1) ?? "";
    });
  let groups = group(DEPTH_MAX);
  for (let depth = DEPTH_MAX - 1; groups.size > FOLDERS_MAX && depth >= -1; depth--)
    groups = group(depth);
  return [...groups].map(([folder, some]) => {
    const count = (how: FileChange["how"]): number => some.filter((one) => one.how === how).length;
    return {
      ...{ folder, added: count("added"), changed: count("changed") },
      ...{ access: count("access"), removed: count("removed") },
    };
  });
}
