/**
 * Up to release 0.3.0 an included folder was deployed whoever owned it. The document roots in such
 * a folder stay content. Only the stored revisions tell when a folder was included.
 */
import { dirname, join } from "node:path";
import { parseJson } from "../../base/index.ts";
import { readText } from "../../resource-agents/host-checks/index.ts";

/** The members of the revision store's records that matter here. */
interface StoredList {
  readonly revisions?: readonly { readonly files: string; readonly state: string }[];
  readonly site?: { readonly contentRoots?: readonly string[] };
}

interface StoredEntry {
  readonly path: string;
  readonly kind: string;
  readonly isSingle?: true;
  readonly parents?: unknown;
}

/** The value for `contentRoots`. Each deployment records it, because old revisions are dropped. */
export function listAdoptedRoots(stateFolder: string, resource: string): readonly string[] {
  const read = (...names: readonly string[]) =>
    parseJson(readText(join(stateFolder, "revisions", ...names)));
  const { site, revisions = [] }: StoredList = Object(read("lists", resource));
  if (site !== undefined) return site.contentRoots ?? [];
  const found = new Set<string>();
  for (const { files } of revisions.filter(({ state }) => state === "deployed")) {
    const entries: readonly StoredEntry[] = Object.values(Object(read("objects", files)));
    // Later releases store the folders above each included one.
    if (entries.some(({ parents }) => parents !== undefined)) break;
    const paths = new Set(entries.map(({ path }) => path));
    for (const { path, kind, isSingle } of entries) {
      const isIncluded = !paths.has(dirname(path)) && dirname(path) !== "/etc";
      if (kind === "folder" && !isSingle && isIncluded) found.add(path);
    }
  }
  return [...found];
}
