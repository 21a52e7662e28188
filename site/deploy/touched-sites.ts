/** A change of content alone cannot reach the sites whose document roots it does not touch. */
import { dirname, resolve } from "node:path";
import type { FileEntry } from "../../agent/core/deployment/index.ts";
import { isWithin } from "../../base/index.ts";
import type { SiteRoots } from "../../resource-agents/server-process/server-files.ts";

export interface ContentUpdate {
  readonly changed: readonly string[];
  /** The content afterwards, for its links. */
  readonly entries: readonly Pick<FileEntry, "path" | "kind" | "content">[];
  /** The real path of a root. */
  readonly realOf: (path: string) => string;
}

/** The names of the sites that need no comparison. None, if a change lies in no known root. */
export function listUntouchedSites(sites: readonly SiteRoots[], update: ContentUpdate): string[] {
  const placed = sites.map(({ name, roots }) => ({
    name,
    roots: [...new Set([...roots, ...roots.map(update.realOf)])],
  }));
  const changed = withLinksTo(update);
  const touches = (paths: readonly string[], roots: readonly string[]): boolean =>
    roots.some((root) => paths.some((path) => overlap(root, path)));
  const all = placed.flatMap(({ roots }) => roots);
  if (!update.changed.every((path) => touches([path], all))) return [];
  // Several virtual hosts may have the same name, such as one for HTTP and one for HTTPS.
  const touched = new Set(
    placed.flatMap(({ name, roots }) => (touches(changed, roots) ? name : [])),
  );
  return [...new Set(placed.map(({ name }) => name))].filter((name) => !touched.has(name));
}

/** A link shows a change in the root that has the link. */
function withLinksTo({ changed, entries }: ContentUpdate): readonly string[] {
  const reached = [...changed];
  const links = new Set(entries.filter(({ kind }) => kind === "link"));
  for (const path of reached) {
    for (const link of links) {
      if (!overlap(resolve(dirname(link.path), link.content), path)) continue;
      links.delete(link);
      reached.push(link.path);
    }
  }
  return reached;
}

function overlap(a: string, b: string): boolean {
  return a === "/" || isWithin(a, b) || isWithin(b, a);
}
