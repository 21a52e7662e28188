/** The facts of a site that only its stored revisions tell. */
import { dirname, join } from "node:path";
import { parseJson } from "../../base/index.ts";
import { readText } from "../../linux/host-checks/index.ts";
import type { SiteSource } from "./site-source.ts";

/** The members of the revision store's records that matter here. */
interface StoredList {
  readonly revisions?: readonly { readonly files: string; readonly state: string }[];
  readonly site?: Pick<SiteSource, "contentRoots" | "writer">;
}

interface StoredEntry {
  readonly path: string;
  readonly kind: string;
  readonly isSingle?: true;
  readonly parents?: unknown;
}

/** A server that does not run has the users and the open files of its last deployment. */
export function withFormerWriter(source: SiteSource, stateFolder: string, resource: string) {
  if (!source.writer?.isStopped) return source;
  const text = readText(join(stateFolder, "revisions", "lists", resource));
  const { site }: StoredList = Object(parseJson(text));
  const { users = [], open = [] } = site?.writer ?? {};
  const all = [...new Set([...source.writer.users, ...users])].sort();
  return { ...source, writer: { ...source.writer, users: all, open } };
}

/**
 * The value for `contentRoots`. Up to release 0.3.0 an included folder was deployed whoever owned
 * it, and the document roots in such a folder stay content. Each deployment records the value,
 * because old revisions are dropped.
 */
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
