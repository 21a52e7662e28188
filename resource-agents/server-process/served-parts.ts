/** Gathers the listeners and pages that a server's files name, for the service watch. */
import type { ServedListener } from "../contract.ts";

/** Most pages of one listener: large sites pass many paths on to the same few groups. */
const PAGES_MAX = 32;

/** A page, if it can be asked for as it is written. A name with a wildcard counts as none. */
export function toPages(site: string, path: string): ServedListener["pages"] {
  if (!/^\/[\w\-./~%:@,=+]*$/.test(path)) return [];
  const name = site.replace(/^\w+:\/\//, "").replace(/:\d+$/, "");
  return [{ site: /^[a-z0-9][\w.-]*$/i.test(name) ? name.toLowerCase() : "", path }];
}

/** Joins the listeners of one address and port. If any of them takes no HTTP, none is asked so. */
export function joinListeners(all: readonly ServedListener[]): readonly ServedListener[] {
  const joined = new Map<string, ServedListener>();
  // A file with an impossible port is refused by its server, which may still run.
  for (const one of all.filter(({ port }) => port >= 1 && port <= 65_535)) {
    const key = `${one.host} ${one.port}`;
    const known = joined.get(key) ?? { ...one, pages: [] };
    const kinds = [one.speaks, known.speaks];
    const speaks = (["tcp", "https"] as const).find((kind) => kinds.includes(kind)) ?? "http";
    const pages = new Map([...known.pages, ...one.pages].map((at) => [at.site + at.path, at]));
    joined.set(key, { ...one, speaks, pages: [...pages.values()].slice(0, PAGES_MAX) });
  }
  return [...joined.values()];
}
