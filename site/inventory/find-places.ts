/** Turns the paths that the configuration and the operator name into real places, each once. */
import { dirname, resolve } from "node:path";
import { expandGlob } from "../../resource-agents/server-process/expand-glob.ts";
import type { SitePath } from "../../resource-agents/server-process/site-path.ts";
import type { RealPath } from "../files/real-paths.ts";
import type { ItemRole } from "./inventory-item.ts";
import { findTree, type SiteSource } from "./site-source.ts";

/** A path with several roles gets the first of these. */
const ROLE_ORDER: readonly ItemRole[] = [
  ...(["config", "certificate", "key", "ticket-key", "loaded", "data", "unit"] as const),
  ...(["server-folder", "root", "variable-root", "included", "module", "state"] as const),
  ...(["folder", "guessed"] as const),
];
/** A variable of nginx, a back reference, or a placeholder of mod_vhost_alias. */
const VARIABLE = /[$%]\{[^}]*\}|\$\w+|%(?:p|-?\d+\+?(?:\.-?\d+\+?)?)/g;

export interface Place extends RealPath {
  readonly role: ItemRole;
  readonly names: readonly string[];
  /** Patterns of the served paths below a root; `*`: all. */
  readonly served: readonly string[];
}

interface Mention {
  readonly path: string;
  readonly role: ItemRole;
  readonly served?: string;
}

/** `trees` are the server's folder and the included paths; `named` those with a final slash. */
export function findPlaces(source: SiteSource, follow: (path: string) => RealPath) {
  const searched = new Set<string>();
  const expand = (pattern: string): readonly string[] => {
    const { paths, folders } = expandGlob(pattern);
    for (const folder of folders) searched.add(folder);
    return paths;
  };
  const expandWord = (word: string) => (/^\/.*\*/.test(word) ? expand(word) : [plainPath(word)]);
  const own = source.configs.map(findTree);
  const included = source.included.flatMap(expandWord);
  const mentions: readonly Mention[] = [
    ...own.map((path) => ({ path, role: "server-folder" }) as const),
    ...included.map((path) => ({ path, role: "included" }) as const),
    ...(source.paths ?? []).flatMap((one) =>
      one.isPattern ? expand(one.path).map((path) => ({ ...one, path })) : toMention(one),
    ),
  ];
  const places = new Map<string, Place>();
  for (const { path, role, served } of mentions.filter((one) => one.path.startsWith("/"))) {
    const { real, links, isUnfollowed, end } = follow(path);
    const known = places.get(real);
    const keepsRole = known && ROLE_ORDER.indexOf(known.role) < ROLE_ORDER.indexOf(role);
    places.set(real, {
      real,
      ...(isUnfollowed && { isUnfollowed }),
      ...(end && { end }),
      role: keepsRole ? known.role : role,
      links: union(known?.links, links),
      names: union(known?.names, [path]),
      served: union(known?.served, served === undefined ? [] : [served]),
    });
  }
  return {
    places,
    trees: union(own, included),
    named: source.included.filter((word) => word.endsWith("/")).flatMap(expandWord),
    searched: [...searched],
  };
}

/** A full path without a final slash; a pattern that begins with `*` stays as it is. */
export function plainPath(word: string): string {
  return word.startsWith("/") ? resolve(word) : word;
}

/** A root with variables stands for the deepest folder that has none. */
function toMention({ path, role, served = path }: SitePath): Mention {
  if (role === "root") return { path, role, served: `${served.slice(path.length)}*` };
  if (role !== "variable-root") return { path, role };
  const pattern = path.replace(VARIABLE, "*");
  const folder = dirname(pattern.replace(/\*.*/s, "x"));
  return { path: folder, role, served: `${pattern.slice(folder.length)}*` };
}

function union(first: readonly string[] | undefined, second: readonly string[]): string[] {
  return [...new Set([...(first ?? []), ...second])];
}
